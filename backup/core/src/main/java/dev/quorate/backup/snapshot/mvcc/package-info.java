/// Reads etcd's MVCC key history and computes HashKV from it.
@NullMarked
package dev.quorate.backup.snapshot.mvcc;

import org.jspecify.annotations.NullMarked;
