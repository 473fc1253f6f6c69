/// Checks whether this machine can run etcd clusters.
@NullMarked
package dev.quorate.app.doctor;

import org.jspecify.annotations.NullMarked;
