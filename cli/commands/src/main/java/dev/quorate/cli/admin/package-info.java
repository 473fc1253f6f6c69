/// The `daemon`, `etcd`, `etcdctl` and `doctor` commands.
@NullMarked
package dev.quorate.cli.admin;

import org.jspecify.annotations.NullMarked;
