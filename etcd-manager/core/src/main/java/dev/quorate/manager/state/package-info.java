/// Defines the manager's persistent state: cluster records, the journal, events and locks.
@NullMarked
package dev.quorate.manager.state;

import org.jspecify.annotations.NullMarked;
