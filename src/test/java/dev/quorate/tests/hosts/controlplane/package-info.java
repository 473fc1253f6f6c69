/// Tests of kubeadm control planes that lose nodes or data, on test hosts.
@NullMarked
package dev.quorate.tests.hosts.controlplane;

import org.jspecify.annotations.NullMarked;
