package dev.quorate.restore.verify;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Observer;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Compares a restored cluster with the file that its members were made from: one cluster id, the
/// wanted number of voters, on all of them the HashKV that the file itself gives at the first
/// served revision, and the same number of keys.
///
/// Where an earlier run was interrupted before the proof, clients may have used the cluster since.
/// When its history was compacted, nobody can tell any more that it was what the file holds: then
/// its members are compared with each other.
///
/// What it finds wrong is told without the hashes: records of drills keep it in the clear, also
/// where backups are encrypted.
///
/// @param sourceClusterId etcd's id of the source, 16 hexadecimal digits
public record RestoreVerifier(
        String sourceClusterId, RebuildResult rebuilt, KeyCount count, KeyComparison comparison) {
    /// HashKV reads the whole database (research: 4 GB, 3.3 s).
    private static final Duration HASH_DEADLINE = Duration.ofMinutes(5);

    private static final Duration READ_DEADLINE = Duration.ofSeconds(60);

    public RestoreVerifier(String sourceClusterId, RebuildResult rebuilt, KeyCount count) {
        this(sourceClusterId, rebuilt, count, KeyComparison.served(READ_DEADLINE));
    }

    public RestoreVerifier(String sourceClusterId, RebuildResult rebuilt) {
        this(sourceClusterId, rebuilt, KeyCount.served(READ_DEADLINE));
    }

    private SnapshotReport file() {
        return rebuilt.report();
    }

    /// @throws OperatorException [Failure#MISMATCH] when anything differs
    public RestoreVerification prove(Cluster cluster) throws IOException, InterruptedException {
        var view = cluster.observe(Duration.ofSeconds(5));
        var clusterId =
                view.membership()
                        .orElseThrow(() ->
                                unanswered(
                                        "no member of %s answers".formatted(cluster.name()), null))
                        .clusterId();
        var members = view.voters();
        check(
                members.size() == cluster.spec().members(),
                cluster,
                "it has %d voters, %d are wanted"
                        .formatted(members.size(), cluster.spec().members()));
        check(
                !"%016x".formatted(clusterId).equals(sourceClusterId),
                cluster,
                "its cluster id %016x is that of the source".formatted(clusterId));
        try {
            var samples = samples(cluster, members);
            if (samples.isEmpty()) {
                return used(cluster, members, clusterId);
            }
            compare(cluster, samples);
            var keys = keys(cluster, members, file().revision());
            check(
                    keys == file().keys(),
                    cluster,
                    "it has %d keys at revision %d, the file has %d"
                            .formatted(keys, file().revision(), file().keys()));
            compareKeys(cluster, members, samples);
            return new RestoreVerification(
                    file().revision(),
                    file().compactRevision(),
                    Integer.toUnsignedLong(file().hashKv()),
                    keys,
                    clusterId,
                    members.size(),
                    true);
        } catch (EtcdException unanswered) {
            if (unanswered.kind() == EtcdException.Kind.DENIED) {
                throw AccessDenied.of(
                        cluster.name(),
                        String.valueOf(unanswered.getMessage()),
                        "The restored cluster runs, unproven.");
            }
            throw unanswered(
                    "a member of %s did not answer: %s"
                            .formatted(cluster.name(), unanswered.getMessage()),
                    unanswered);
        }
    }

    private static OperatorException unanswered(String problem, @Nullable Throwable cause) {
        return new OperatorException(
                Failure.CLUSTER_UNREACHABLE,
                ErrorCode.ETCD_TIMEOUT,
                problem,
                "The restored cluster runs, unproven.",
                "run the same command again: it goes on with the proof",
                cause);
    }

    /// What the members have at the revision of the file; empty when history was compacted beyond
    /// it.
    private List<MemberHash> samples(Cluster cluster, List<MemberView> members)
            throws EtcdException, IOException, InterruptedException {
        // Older etcd gives no hash at the revision that it was compacted at.
        boolean newest =
                file().revision() == file().compactRevision()
                        && !cluster.spec().version().hashesAtCompactRevision();
        var samples = new ArrayList<MemberHash>();
        for (var member : members) {
            try {
                var sample = hash(cluster, member, newest ? 0 : file().revision());
                if (sample.compactRevision() > file().compactRevision()) {
                    return List.of();
                }
                samples.add(sample);
            } catch (EtcdException unanswered) {
                if (unanswered.kind() == EtcdException.Kind.OUT_OF_RANGE) {
                    return List.of();
                }
                throw unanswered;
            }
        }
        return samples;
    }

    private static MemberHash hash(Cluster cluster, MemberView member, long revision)
            throws EtcdException, InterruptedException {
        return cluster.etcd().hash(endpoint(member), revision, HASH_DEADLINE);
    }

    private static Endpoint endpoint(MemberView member) {
        return Observer.endpoint(member.host().orElseThrow().host());
    }

    private RestoreVerification used(Cluster cluster, List<MemberView> members, long clusterId)
            throws EtcdException, IOException, InterruptedException {
        var first = hash(cluster, members.getFirst(), 0);
        check(
                first.revision() >= file().revision()
                        && first.compactRevision() > file().compactRevision(),
                cluster,
                "it is at revision %d, compacted at %d; the file at %d, compacted at %d"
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
                false);
    }

    /// At the revision of a compaction some versions give no hash, or another one.
    private static void requireSame(Cluster cluster, MemberHash first, MemberView member)
            throws EtcdException, IOException, InterruptedException {
        if (first.revision() == first.compactRevision()) {
            return;
        }
        // After it, this member has all that the first one had.
        cluster.etcd().members(endpoint(member), true, READ_DEADLINE);
        var other = hash(cluster, member, first.revision());
        if (other.compactRevision() == first.compactRevision() && other.hash() != first.hash()) {
            throw new OperatorException(
                    Failure.MISMATCH,
                    ErrorCode.MEMBERS_DIFFER,
                    "members %s and %s of %s have different data at revision %d"
                            .formatted(
                                    first.member(),
                                    other.member(),
                                    cluster.name(),
                                    first.revision()),
                    "The restored cluster runs, unproven.",
                    "clients may have written to it: look at it before anything is given up:"
                            + " quorate cluster status "
                            + cluster.name());
        }
    }

    /// A lease that runs out moves the revision of members that can only be asked for their newest:
    /// then they are compared among themselves, and [#compareKeys] holds them against the file.
    private void compare(Cluster cluster, List<MemberHash> samples) {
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
                    "a member is compacted at %d, the file at %d"
                            .formatted(sample.compactRevision(), file().compactRevision()));
            check(
                    sample.revision() != file().revision() || sample.hash() == file().hashKv(),
                    cluster,
                    "member %s has other data than the file at revision %d"
                            .formatted(sample.member(), sample.revision()));
        }
    }

    /// @param samples one of each member, in their order
    private void compareKeys(Cluster cluster, List<MemberView> members, List<MemberHash> samples)
            throws EtcdException, IOException, InterruptedException {
        for (int i = 0; i < members.size(); i++) {
            if (samples.get(i).revision() != file().revision()) {
                var problem = comparison.of(cluster, endpoint(members.get(i)), rebuilt);
                check(
                        problem.isEmpty(),
                        cluster,
                        "member %s has other keys than the file at revision %d: %s"
                                .formatted(
                                        samples.get(i).member(),
                                        file().revision(),
                                        problem.orElse("")));
            }
        }
    }

    private long keys(Cluster cluster, List<MemberView> members, long revision)
            throws EtcdException, IOException, InterruptedException {
        return count.of(
                cluster, members.stream().map(RestoreVerifier::endpoint).toList(), revision);
    }

    private static void check(boolean right, Cluster cluster, String otherwise) {
        if (!right) {
            throw new OperatorException(
                    Failure.MISMATCH,
                    ErrorCode.RESTORE_VERIFICATION_FAILED,
                    "the restored cluster %s is not what was kept: %s"
                            .formatted(cluster.name(), otherwise),
                    "The backup is unchanged; do not let clients use the restored cluster.",
                    "end it and choose another backup: quorate cluster destroy " + cluster.name());
        }
    }
}
