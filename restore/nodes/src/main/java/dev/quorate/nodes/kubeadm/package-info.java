/// Reads, checks and edits the static pod manifests of a kubeadm control plane.
@NullMarked
package dev.quorate.nodes.kubeadm;

import org.jspecify.annotations.NullMarked;
