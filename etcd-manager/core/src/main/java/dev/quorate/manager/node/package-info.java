/// Observes and changes the members of an adopted kubeadm or systemd cluster, through their nodes.
/// The planner, the journal and the control loop are those of a managed cluster.
@NullMarked
package dev.quorate.manager.node;

import org.jspecify.annotations.NullMarked;
