/// Tests of the adoption and in-place restore of kubeadm clusters, on test hosts.
@NullMarked
package dev.quorate.tests.hosts.kubeadm;

import org.jspecify.annotations.NullMarked;
