/// Runs the control loop that observes a cluster, plans a step and applies it.
@NullMarked
package dev.quorate.manager.control;

import org.jspecify.annotations.NullMarked;
