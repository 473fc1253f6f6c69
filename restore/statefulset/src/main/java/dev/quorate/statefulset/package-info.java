/// Repairs and restores the etcd of a StatefulSet, through the Kubernetes API.
@NullMarked
package dev.quorate.statefulset;

import org.jspecify.annotations.NullMarked;
