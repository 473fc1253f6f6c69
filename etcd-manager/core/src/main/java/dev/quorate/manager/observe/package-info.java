/// Observes the current state of a cluster's hosts and members.
@NullMarked
package dev.quorate.manager.observe;

import org.jspecify.annotations.NullMarked;
