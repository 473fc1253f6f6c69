/// Lays out the manager's state in a state store, and the files that stay on this machine.
@NullMarked
package dev.quorate.manager.state.directory;

import org.jspecify.annotations.NullMarked;
