/// Client interfaces for etcd. Each call goes to one endpoint and has a deadline.
@NullMarked
package dev.quorate.manager.etcd;

import org.jspecify.annotations.NullMarked;
