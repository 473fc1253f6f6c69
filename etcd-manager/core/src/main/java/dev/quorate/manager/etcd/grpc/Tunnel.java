package dev.quorate.manager.etcd.grpc;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.spec.StatefulSetSpec;

import java.io.IOException;

/// Reaches the pods of a StatefulSet from outside Kubernetes. The module that has the Kubernetes
/// client provides it.
public interface Tunnel {
    /// Returns whether an endpoint needs this tunnel.
    boolean carries(StatefulSetSpec set, Endpoint endpoint);

    /// Returns a loopback address that accepts one connection and forwards it to the endpoint.
    Endpoint open(StatefulSetSpec set, Endpoint endpoint) throws IOException, InterruptedException;
}
