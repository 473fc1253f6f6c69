package dev.quorate.restore.verify;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Rejection;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Verifies a restored cluster against the snapshot file: one new cluster ID, the expected number
/// of voters, the file's HashKV on every member at the first served revision, and the same number
/// of keys.
///
/// If an earlier run was interrupted before verification, clients may have compacted the cluster
/// since. After a compaction the members can be compared only with each other.
///
/// Errors omit the hashes, because drill records store them unencrypted even if the backups are
/// encrypted.
///
/// @param sourceClusterId the ID of the source cluster, or `NONE` if it is unknown
public record RestoreVerifier(
        ClusterId sourceClusterId,
        RebuildResult rebuilt,
        KeyCount count,
        KeyComparison comparison) {
    /// HashKV reads the whole database (measured: 3.3s for 4 GB).
    private static final Duration HASH_DEADLINE = Duration.ofMinutes(5);

    private static final Duration READ_DEADLINE = Duration.ofSeconds(60);

    public RestoreVerifier(ClusterId sourceClusterId, RebuildResult rebuilt, KeyCount count) {
        this(sourceClusterId, rebuilt, count, KeyComparison.served(READ_DEADLINE));
    }

    public RestoreVerifier(ClusterId sourceClusterId, RebuildResult rebuilt) {
        this(sourceClusterId, rebuilt, KeyCount.served(READ_DEADLINE));
    }

    private SnapshotReport file() {
        return rebuilt.report();
    }

    /// @throws OperatorException [Failure#MISMATCH] if anything differs
    public RestoreVerification verify(Cluster cluster) throws IOException, InterruptedException {
        var view = cluster.observe(Duration.ofSeconds(5));
        Optional<Rejection> rejection = Rejection.byMajority(view);
        if (rejection.isPresent()) {
            throw rejection
                    .get()
                    .refusal(cluster.spec())
                    .error()
                    .withUnchanged("The restored cluster is running but not verified.");
        }
        var clusterId =
                view.membership()
                        .orElseThrow(() ->
                                unanswered(
                                        "cannot verify cluster %s: no member responds"
                                                .formatted(cluster.name()),
                                        null))
                        .clusterId();
        var inPlace = cluster.record().state() == ClusterRecord.State.RESTORING;
        int expected =
                inPlace
                        ? cluster.record().inPlace().orElseThrow().placements().size()
                        : cluster.spec().desiredMembers().orElse(0);
        check(
                view.voters().size() == expected,
                cluster,
                "found %s, expected %d"
                        .formatted(Text.count(view.voters().size(), "voter"), expected));
        // A member of an adopted cluster may be unreachable from this machine, and any member may
        // have been lost before a restore was resumed.
        var members =
                view.voters().stream()
                        .filter(voter ->
                                !inPlace
                                        || (voter.answered().isPresent()
                                                && Rejection.by(voter, view).isEmpty()))
                        .toList();
        if (members.isEmpty()) {
            throw unanswered(
                    "cannot verify cluster %s: no member responds".formatted(cluster.name()), null);
        }
        check(
                !new ClusterId(clusterId).equals(sourceClusterId),
                cluster,
                "its cluster ID %016x is the same as the source's".formatted(clusterId));
        try {
            var samples = samples(cluster, members);
            if (samples.isEmpty()) {
                return verifyAfterCompaction(cluster, members, clusterId);
            }
            boolean knownVersion = true;
            for (MemberView member : members) {
                knownVersion &= version(cluster, member).known();
            }
            compare(cluster, samples, knownVersion);
            var keys = keys(cluster, members, file().revision());
            check(
                    keys == file().keys(),
                    cluster,
                    "found %s at revision %d, expected %d"
                            .formatted(Text.count(keys, "key"), file().revision(), file().keys()));
            compareKeys(cluster, members, samples);
            return new RestoreVerification(
                    file().revision(),
                    file().compactRevision(),
                    Integer.toUnsignedLong(file().hashKv()),
                    keys,
                    clusterId,
                    members.size(),
                    true,
                    samples.stream().filter(this::confirmsFile).map(MemberHash::member).toList());
        } catch (EtcdException unanswered) {
            if (unanswered.kind() == EtcdException.Kind.DENIED) {
                throw AccessDenied.of(
                        cluster.spec(),
                        String.valueOf(unanswered.getMessage()),
                        "The restored cluster is running but not verified.");
            }
            throw unanswered(
                    "cannot verify cluster %s: a member did not respond: %s"
                            .formatted(cluster.name(), unanswered.getMessage()),
                    unanswered);
        }
    }

    private static OperatorException unanswered(String problem, @Nullable Throwable cause) {
        return ErrorCode.ETCD_TIMEOUT.error(
                problem,
                "The restored cluster is running but not verified.",
                Remedy.check("run the same command again to resume verification"),
                cause);
    }

    /// Returns each member's hash at the file's revision; empty if that revision is compacted.
    private List<MemberHash> samples(Cluster cluster, List<MemberView> members)
            throws EtcdException, IOException, InterruptedException {
        var hashes = new ConcurrentHashMap<MemberView, MemberHash>();
        var failures = new ConcurrentHashMap<MemberView, EtcdException>();
        cluster.context()
                .fanOut()
                .forEach(
                        members,
                        member -> {
                            // Older etcd versions return no hash at the compaction revision.
                            boolean newest =
                                    file().revision() == file().compactRevision()
                                            && !version(cluster, member).hashesAtCompactRevision();
                            try {
                                hashes.put(
                                        member,
                                        hash(cluster, member, newest ? 0 : file().revision()));
                            } catch (EtcdException unanswered) {
                                failures.put(member, unanswered);
                            }
                        });
        var samples = new ArrayList<MemberHash>();
        for (MemberView member : members) {
            EtcdException failure = failures.get(member);
            if (failure != null && failure.kind() != EtcdException.Kind.OUT_OF_RANGE) {
                throw failure;
            }
            MemberHash sample = hashes.get(member);
            if (sample == null || sample.compactRevision() > file().compactRevision()) {
                return List.of();
            }
            samples.add(sample);
        }
        return samples;
    }

    private static MemberHash hash(Cluster cluster, MemberView member, long revision)
            throws EtcdException, InterruptedException {
        return cluster.etcd().hash(member.endpoint(), revision, HASH_DEADLINE);
    }

    private static EtcdVersion version(Cluster cluster, MemberView member) throws IOException {
        return cluster.spec()
                .desiredVersion()
                .or(() ->
                        member.answered().flatMap(status -> EtcdVersion.reported(status.version())))
                .orElse(EtcdVersion.DEFAULT);
    }

    private RestoreVerification verifyAfterCompaction(
            Cluster cluster, List<MemberView> members, long clusterId)
            throws EtcdException, IOException, InterruptedException {
        var first = hash(cluster, members.getFirst(), 0);
        check(
                first.revision() >= file().revision()
                        && first.compactRevision() > file().compactRevision(),
                cluster,
                "the cluster is at revision %d (compacted at %d), the snapshot at %d (compacted at %d)"
                        .formatted(
                                first.revision(),
                                first.compactRevision(),
                                file().revision(),
                                file().compactRevision()));
        for (var member : members.subList(1, members.size())) {
            requireSame(cluster, first, member);
        }
        return new RestoreVerification(
                first.revision(),
                first.compactRevision(),
                Integer.toUnsignedLong(first.hash()),
                keys(cluster, members, first.revision()),
                clusterId,
                members.size(),
                false,
                List.of());
    }

    /// Fails if the member's HashKV differs from the first member's. The compaction revision is
    /// skipped, because some versions return no hash or a different one there.
    private static void requireSame(Cluster cluster, MemberHash first, MemberView member)
            throws EtcdException, IOException, InterruptedException {
        if (first.revision() == first.compactRevision()) {
            return;
        }
        // This linearizable read makes the member catch up with the first one.
        cluster.etcd().members(member.endpoint(), true, READ_DEADLINE);
        var other = hash(cluster, member, first.revision());
        if (other.compactRevision() == first.compactRevision() && other.hash() != first.hash()) {
            throw ErrorCode.VERIFICATION_FAILED.error(
                    "members %s and %s of %s have different data at revision %d"
                            .formatted(
                                    first.member(),
                                    other.member(),
                                    cluster.name(),
                                    first.revision()),
                    "The restored cluster is running but not verified.",
                    Subcommand.CLUSTER_STATUS
                            .on(cluster.name())
                            .comment("clients may have written data; check before you destroy it"));
        }
    }

    /// Compares the hashes. An expiring lease advances members that can hash only their latest
    /// revision. Such members are compared with each other here, and with the file in
    /// [#compareKeys]. So are members of an unknown etcd version with another hash than the file's.
    private void compare(Cluster cluster, List<MemberHash> samples, boolean knownVersion) {
        var first = samples.getFirst();
        check(
                samples.stream()
                        .allMatch(sample ->
                                sample.revision() != first.revision()
                                        || (sample.hash() == first.hash()
                                                && sample.compactRevision()
                                                        == first.compactRevision())),
                cluster,
                "its members have different data at revision " + first.revision());
        for (var sample : samples) {
            check(
                    sample.compactRevision() == file().compactRevision(),
                    cluster,
                    "a member is compacted at revision %d, expected %d"
                            .formatted(sample.compactRevision(), file().compactRevision()));
            check(
                    !knownVersion || sample.revision() != file().revision() || confirmsFile(sample),
                    cluster,
                    "the data of member %s differs from the snapshot at revision %d"
                            .formatted(sample.member(), sample.revision()));
        }
    }

    private boolean confirmsFile(MemberHash sample) {
        return sample.revision() == file().revision() && sample.hash() == file().hashKv();
    }

    /// Compares every key of the members whose hash does not confirm the file. That happens on etcd
    /// before 3.4.27 or 3.5.10 once a lease has expired.
    ///
    /// @param samples one per member, in the same order
    private void compareKeys(Cluster cluster, List<MemberView> members, List<MemberHash> samples)
            throws EtcdException, IOException, InterruptedException {
        for (int i = 0; i < members.size(); i++) {
            if (!confirmsFile(samples.get(i))) {
                var problem = comparison.of(cluster, members.get(i).endpoint(), rebuilt);
                check(
                        problem.isEmpty(),
                        cluster,
                        "member %s differs from the snapshot at revision %d: %s"
                                .formatted(
                                        samples.get(i).member(),
                                        file().revision(),
                                        problem.map(Problem::text).orElse("")));
            }
        }
    }

    private long keys(Cluster cluster, List<MemberView> members, long revision)
            throws EtcdException, IOException, InterruptedException {
        return count.of(cluster, members.stream().map(MemberView::endpoint).toList(), revision);
    }

    private static void check(boolean right, Cluster cluster, String otherwise) {
        if (!right) {
            throw ErrorCode.VERIFICATION_FAILED.error(
                    "restored cluster %s does not match the backup: %s"
                            .formatted(cluster.name(), otherwise),
                    "The backup is unchanged. Do not let clients use the restored cluster.",
                    Subcommand.CLUSTER_DESTROY
                            .on(cluster.name())
                            .comment("then restore another backup"));
        }
    }
}
