/// The gRPC and jetcd implementations of the etcd client interfaces.
@NullMarked
package dev.quorate.manager.etcd.grpc;

import org.jspecify.annotations.NullMarked;
