/// Restores the etcd of a StatefulSet in place, through the Kubernetes API.
@NullMarked
package dev.quorate.statefulset;

import org.jspecify.annotations.NullMarked;
