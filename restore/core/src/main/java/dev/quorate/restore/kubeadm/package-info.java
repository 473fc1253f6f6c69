/// Reads, checks and edits the static pod manifests of a kubeadm control plane.
@NullMarked
package dev.quorate.restore.kubeadm;

import org.jspecify.annotations.NullMarked;
