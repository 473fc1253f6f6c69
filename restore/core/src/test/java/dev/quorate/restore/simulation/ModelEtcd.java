package dev.quorate.restore.simulation;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.EtcdException.Kind;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.restore.simulation.Machine.MemberData;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/// The etcd client for a single-member cluster.
///
/// @param asked called on each poll of a watch, with true if the watch has caught up
record ModelEtcd(Machine machine, Consumer<Boolean> asked) implements Etcd, WatchClient {
    private static final long TERM = 2;

    private MemberData serving(Endpoint endpoint) throws EtcdException {
        return machine.serving()
                .orElseThrow(
                        () -> new EtcdException(Kind.UNREACHABLE, endpoint + " does not answer"));
    }

    @Override
    public void maintain(Endpoint endpoint, Maintenance request, Duration deadline) {
        throw new UnsupportedOperationException();
    }

    @Override
    public EndpointProbe probe(Endpoint endpoint, Duration deadline) {
        return machine.serving()
                .map(life ->
                        new EndpointProbe(Optional.of(status(life)), true, true, List.of(), ""))
                .orElse(new EndpointProbe(Optional.empty(), false, false, List.of(), "no answer"));
    }

    private static EndpointProbe.Status status(MemberData life) {
        var revision = life.store().revision();
        return new EndpointProbe.Status(
                life.clusterId(),
                life.member(),
                Optional.of(life.member()),
                false,
                TERM,
                revision,
                revision,
                revision,
                World.VERSION,
                "3.6.0",
                1 << 16,
                1 << 16,
                List.of());
    }

    @Override
    public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
            throws EtcdException {
        var life = serving(endpoint);
        return new MemberList(
                life.clusterId(),
                life.member(),
                TERM,
                barrier,
                List.of(
                        new EtcdMember(
                                life.member(),
                                life.name(),
                                List.of(machine.peerUrl()),
                                List.of("https://" + endpoint),
                                false)));
    }

    @Override
    public ChangeOutcome change(Endpoint endpoint, MembershipChange change, Duration deadline) {
        throw new IllegalStateException("membership changes are not modeled");
    }

    @Override
    public MemberHash hash(Endpoint endpoint, long revision, Duration deadline)
            throws EtcdException {
        var life = serving(endpoint);
        var store = life.store();
        var at = revision == 0 ? store.revision() : revision;
        if (at < store.compactRevision() || at > store.revision()) {
            throw new EtcdException(Kind.OUT_OF_RANGE, "revision " + revision);
        }
        return new MemberHash(
                life.member(),
                at,
                store.compactRevision(),
                store.hash(at, store.compactRevision()).value());
    }

    @Override
    public long snapshot(Endpoint endpoint, OutputStream sink, Duration idleDeadline)
            throws EtcdException, IOException {
        var bytes = serving(endpoint).store().snapshot();
        sink.write(bytes);
        return bytes.length;
    }

    @Override
    public WatchStream watch(Endpoint endpoint, long startRevision, Duration deadline)
            throws EtcdException {
        return new ModelWatch(serving(endpoint).store(), startRevision, asked);
    }

    @Override
    public StoreRevision revision(Endpoint endpoint, Duration deadline) throws EtcdException {
        var life = serving(endpoint);
        return new StoreRevision(life.clusterId(), life.store().revision());
    }

    @Override
    public boolean readable(Endpoint endpoint, long revision, Duration deadline)
            throws EtcdException {
        var store = serving(endpoint).store();
        return revision <= store.revision() && revision >= store.compactRevision();
    }

    @Override
    public OptionalLong grantedSeconds(Endpoint endpoint, long lease, Duration deadline) {
        return OptionalLong.empty();
    }

    @Override
    public Set<Long> leases(Endpoint endpoint, Duration deadline) {
        return Set.of();
    }

    @Override
    public AuthState auth(Endpoint endpoint, Duration deadline) {
        return AuthState.UNKNOWN;
    }

    @Override
    public void close() {}
}
