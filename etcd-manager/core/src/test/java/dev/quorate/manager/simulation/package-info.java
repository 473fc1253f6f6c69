/// Runs the real planner, reconciler and step executor against a deterministic model of etcd,
/// hosts, disks and networks. See `docs/development/simulation.md`.
@NullMarked
package dev.quorate.manager.simulation;

import org.jspecify.annotations.NullMarked;
