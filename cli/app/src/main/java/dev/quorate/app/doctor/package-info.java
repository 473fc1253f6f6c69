/// Checks whether this machine and servers can run etcd clusters, and records the host keys of
/// servers.
@NullMarked
package dev.quorate.app.doctor;

import org.jspecify.annotations.NullMarked;
