/// Tests Kubernetes objects in backups, and the adoption and restore of kubeadm control planes.
@NullMarked
package dev.quorate.tests.kubernetes;

import org.jspecify.annotations.NullMarked;
