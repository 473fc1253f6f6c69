/// Runs the real backup, archive, retention and restore code against a deterministic model of the
/// store and of etcd. See `docs/development/simulation.md`.
@NullMarked
package dev.quorate.restore.simulation;

import org.jspecify.annotations.NullMarked;
