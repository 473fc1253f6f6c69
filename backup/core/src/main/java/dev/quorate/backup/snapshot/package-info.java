/// Reads and verifies etcd snapshot files without running etcd.
@NullMarked
package dev.quorate.backup.snapshot;

import org.jspecify.annotations.NullMarked;
