/// Decodes the keys and values that a Kubernetes API server stores in etcd.
@NullMarked
package dev.quorate.backup.kubernetes;

import org.jspecify.annotations.NullMarked;
