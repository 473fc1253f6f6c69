/// Simulates clones, rollbacks, emptied members and wrong changes on nodes that share their stores.
@NullMarked
package dev.quorate.restore.simulation.history;

import org.jspecify.annotations.NullMarked;
