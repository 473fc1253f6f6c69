package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.spec.value.ClusterVersion;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;

/// Forwards every call. Planted bugs override single methods.
public class ForwardingEtcd implements Etcd {
    private final Etcd delegate;

    protected ForwardingEtcd(Etcd delegate) {
        this.delegate = delegate;
    }

    @Override
    public EndpointProbe probe(Endpoint endpoint, Duration deadline) throws InterruptedException {
        return delegate.probe(endpoint, deadline);
    }

    @Override
    public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
            throws EtcdException, InterruptedException {
        return delegate.members(endpoint, barrier, deadline);
    }

    @Override
    public ChangeOutcome change(Endpoint endpoint, MembershipChange change, Duration deadline)
            throws InterruptedException {
        return delegate.change(endpoint, change, deadline);
    }

    @Override
    public ClusterVersion clusterVersion(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        return delegate.clusterVersion(endpoint, deadline);
    }

    @Override
    public MemberHash hash(Endpoint endpoint, long revision, Duration deadline)
            throws EtcdException, InterruptedException {
        return delegate.hash(endpoint, revision, deadline);
    }

    @Override
    public long snapshot(Endpoint endpoint, OutputStream sink, Duration idleDeadline)
            throws EtcdException, IOException, InterruptedException {
        return delegate.snapshot(endpoint, sink, idleDeadline);
    }

    @Override
    public void maintain(Endpoint endpoint, Maintenance request, Duration deadline)
            throws EtcdException, InterruptedException {
        delegate.maintain(endpoint, request, deadline);
    }

    @Override
    public void close() {
        delegate.close();
    }
}
