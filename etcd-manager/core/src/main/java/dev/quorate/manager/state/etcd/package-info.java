/// Keeps the state in an etcd cluster, so that managers on several machines can share it.
@NullMarked
package dev.quorate.manager.state.etcd;

import org.jspecify.annotations.NullMarked;
