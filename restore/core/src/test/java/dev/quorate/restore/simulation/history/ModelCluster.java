package dev.quorate.restore.simulation.history;

import dev.quorate.backup.snapshot.mvcc.RandomHistory;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchClient.StoreRevision;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.manager.etcd.WatchStream.Change;
import dev.quorate.manager.etcd.WatchStream.Message;
import dev.quorate.manager.plan.model.RemediationState.Maintenance;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/// Three members with one history. All instances have the same IDs and addresses, as clones do.
final class ModelCluster implements Etcd, WatchClient {

    static final List<Endpoint> MEMBERS =
            List.of(
                    new Endpoint("127.0.0.1", 1),
                    new Endpoint("127.0.0.1", 2),
                    new Endpoint("127.0.0.1", 3));

    /// Every written value starts with this text, and a lie replaces it with [#WRONG].
    static final String RIGHT = "right";

    static final String WRONG = "WRONG";

    long clusterId = 0xc1;
    SmallEtcd data;

    /// Added to the IDs and peer ports of all members, when the owner has replaced them.
    int generation;

    /// The data of the first member, while that serves as a cluster of its own and the others are
    /// down.
    Optional<SmallEtcd> alone = Optional.empty();

    /// Members that serve other data than the rest.
    final Map<Endpoint, SmallEtcd> corrupt = new HashMap<>();

    /// The values that the next watch to deliver them gets wrong.
    final Set<String> lies = new HashSet<>();

    final List<Endpoint> snapshotSources = new ArrayList<>();
    Optional<Endpoint> watched = Optional.empty();

    /// Present if the cluster has users and leases.
    Optional<ModelAccounts> accounts = Optional.empty();

    boolean listsDepartedMembers;
    int failingSnapshots;

    /// Blocks a watch that has delivered everything.
    Runnable onIdle = () -> {};

    ModelCluster(SmallEtcd data) {
        this.data = data;
    }

    SmallEtcd serving() {
        return alone.orElse(data);
    }

    private boolean up(Endpoint member) {
        return alone.isEmpty() || member.equals(MEMBERS.getFirst());
    }

    private SmallEtcd dataOf(Endpoint member) throws EtcdException {
        if (!up(member)) {
            throw new EtcdException(EtcdException.Kind.UNREACHABLE, "connection refused");
        }
        return corrupt.getOrDefault(member, serving());
    }

    private MemberId id(Endpoint member) {
        return new MemberId(member.port() + 10L * generation);
    }

    @Override
    public EndpointProbe probe(Endpoint member, Duration deadline) {
        if (!up(member)) {
            return new EndpointProbe(
                    Optional.empty(), false, false, List.of(), "connection refused");
        }
        var leader = id(alone.isPresent() ? member : MEMBERS.getLast());
        long index = serving().revision();
        long revision = corrupt.getOrDefault(member, serving()).revision();
        var status =
                new EndpointProbe.Status(
                        clusterId,
                        id(member),
                        Optional.of(leader),
                        false,
                        2,
                        index,
                        index,
                        revision,
                        "3.6.14",
                        "3.6.0",
                        1 << 16,
                        1 << 16,
                        List.of());
        return new EndpointProbe(Optional.of(status), true, true, List.of(), "");
    }

    @Override
    public MemberList members(Endpoint member, boolean barrier, Duration deadline)
            throws EtcdException {
        var _ = dataOf(member);
        var listed =
                MEMBERS.stream()
                        .filter(other -> up(other) || listsDepartedMembers)
                        .map(other ->
                                new EtcdMember(
                                        id(other),
                                        "node" + other.port(),
                                        List.of("http://" + other + generation),
                                        List.of("http://" + other),
                                        false))
                        .toList();
        return new MemberList(clusterId, id(member), 2, barrier, listed);
    }

    @Override
    public MemberHash hash(Endpoint member, long revision, Duration deadline) throws EtcdException {
        var store = dataOf(member);
        if (!readable(member, revision, deadline)) {
            throw new EtcdException(EtcdException.Kind.OUT_OF_RANGE, "revision " + revision);
        }
        return new MemberHash(
                id(member),
                revision,
                store.compactRevision(),
                store.hash(revision, store.compactRevision()).value());
    }

    @Override
    public long snapshot(Endpoint member, OutputStream sink, Duration idleDeadline)
            throws EtcdException, IOException {
        if (failingSnapshots > 0) {
            failingSnapshots--;
            throw new IOException("No space left on device");
        }
        SmallEtcd store = dataOf(member);
        byte[] bytes =
                accounts.map(model -> store.snapshot(model.records(store)))
                        .orElseGet(store::snapshot);
        snapshotSources.add(member);
        sink.write(bytes);
        return bytes.length;
    }

    @Override
    public WatchStream watch(Endpoint member, long startRevision, Duration deadline)
            throws EtcdException {
        return new Watch(member, dataOf(member), startRevision);
    }

    private final class Watch implements WatchStream {
        private static final int REVISIONS_PER_MESSAGE = 3;

        private final Endpoint member;
        private final SmallEtcd store;
        private long next;

        Watch(Endpoint member, SmallEtcd store, long start) {
            this.member = member;
            this.store = store;
            this.next = start;
        }

        @Override
        public Optional<Message> next(Duration wait) throws EtcdException {
            if (!dataOf(member).equals(store)) {
                throw new EtcdException(EtcdException.Kind.UNREACHABLE, "the member has restarted");
            }
            watched = Optional.of(member);
            if (next < store.compactRevision()) {
                return Optional.of(new Message.Canceled(store.compactRevision(), "compacted"));
            }
            if (next > store.revision()) {
                onIdle.run();
                return Optional.empty();
            }
            long last = Math.min(store.revision(), next + REVISIONS_PER_MESSAGE - 1);
            var changes =
                    store.changesFrom(next).stream()
                            .filter(change -> change.revision() <= last)
                            .map(this::deliver)
                            .toList();
            next = last + 1;
            return Optional.of(new Message.Changed(changes, false));
        }

        private long leaseOf(SmallEtcd.Change change) {
            return store.changes().stream()
                    .filter(put ->
                            put.lease() != 0 && Arrays.equals(put.encoded(), change.keyValue()))
                    .mapToLong(RandomHistory.Change::lease)
                    .findFirst()
                    .orElse(0);
        }

        private Change deliver(SmallEtcd.Change change) {
            var text = new String(change.keyValue(), StandardCharsets.ISO_8859_1);
            var delivered = lies.removeIf(text::contains) ? text.replace(RIGHT, WRONG) : text;
            return new Change(
                    change.deletion(),
                    change.revision(),
                    leaseOf(change),
                    delivered.getBytes(StandardCharsets.ISO_8859_1));
        }

        @Override
        public void close() {}
    }

    @Override
    public StoreRevision revision(Endpoint member, Duration deadline) throws EtcdException {
        return new StoreRevision(clusterId, dataOf(member).revision());
    }

    @Override
    public boolean readable(Endpoint member, long revision, Duration deadline)
            throws EtcdException {
        var store = dataOf(member);
        return store.compactRevision() <= revision && revision <= store.revision();
    }

    @Override
    public OptionalLong grantedSeconds(Endpoint member, long lease, Duration deadline) {
        return accounts.isPresent()
                ? OptionalLong.of(ModelAccounts.ttl(lease))
                : OptionalLong.empty();
    }

    @Override
    public Set<Long> leases(Endpoint member, Duration deadline) {
        return Set.of();
    }

    @Override
    public WatchClient.AuthState auth(Endpoint member, Duration deadline) {
        return accounts.map(ModelAccounts::status).orElse(WatchClient.AuthState.UNKNOWN);
    }

    @Override
    public ChangeOutcome change(Endpoint member, MembershipChange change, Duration deadline) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void maintain(Endpoint member, Maintenance request, Duration deadline) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
}
