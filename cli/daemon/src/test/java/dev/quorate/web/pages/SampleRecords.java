package dev.quorate.web.pages;

import dev.quorate.NeededKey;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.app.activity.ActivitySeries;
import dev.quorate.app.activity.ActivitySeries.Bucket;
import dev.quorate.app.activity.ActivitySeries.Writes;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.status.model.BackupDoubts;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Health;
import dev.quorate.app.status.model.Incident;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.app.status.model.RemediationStatus;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/// Builds the records that pages show.
final class SampleRecords {

    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
    static final Frame FRAME =
            new Frame("test", "/", List.of(), Optional.of(NOW.minusSeconds(3)), NOW);

    private SampleRecords() {}

    static Condition condition(Condition.Reason type, String message, String remedy) {
        return new Condition(
                type.type(),
                type,
                type.severity(),
                "",
                message,
                Optional.of(NOW.minusSeconds(90)),
                Optional.of(remedy.lines().map(Remedy::shell).collect(Remedy.inOrder())));
    }

    /// Returns a cluster with three members, of which the first `healthy` respond.
    static LiveStatus.Entry cluster(String name, int healthy, Condition... conditions) {
        var window =
                new RecoveryWindow(
                        List.of(
                                new RecoveryWindow.Range(
                                        new RevisionRange(LINEAGE, 1, 4_811_940),
                                        List.of(1L),
                                        NOW.minus(Duration.ofDays(9)),
                                        NOW.minusSeconds(3),
                                        NOW.minusSeconds(3),
                                        true,
                                        true)),
                        List.of(),
                        Optional.empty());
        return cluster(name, healthy, window, conditions);
    }

    static LiveStatus.Entry cluster(
            String name, int healthy, RecoveryWindow window, Condition... conditions) {
        var spec = spec(name);
        var newest =
                Optional.of(
                        new RepositorySummary.Newest(
                                "b1", 4_800_000, NOW.minusSeconds(2460), "hashkv", NOW));
        var summary =
                new RepositorySummary(
                        1,
                        NOW,
                        newest,
                        window,
                        List.of(),
                        List.of(),
                        0,
                        Optional.empty(),
                        false,
                        "",
                        Optional.empty());
        var drill =
                new LatestDrill(
                        1,
                        NOW.minus(Duration.ofDays(2)),
                        Optional.empty(),
                        41_000,
                        Map.of(),
                        Optional.empty(),
                        7);
        var recovery =
                new BackupStatus(
                        spec,
                        window.start().orElseThrow(),
                        true,
                        newest,
                        Optional.of(summary),
                        Optional.empty(),
                        false,
                        List.of(),
                        Optional.of(drill),
                        Optional.empty(),
                        Optional.empty(),
                        BackupDoubts.NONE.given(List.of(conditions)),
                        NOW);
        var status =
                new ClusterStatus(
                        name,
                        "managed",
                        healthy > 0,
                        healthy > 0 ? "7" : "",
                        Optional.empty(),
                        Health.of(List.of(conditions)),
                        List.of(conditions),
                        Incident.of(List.of(conditions), Optional.empty()),
                        new ClusterStatus.QuorumStatus(3, healthy, 2, healthy - 2),
                        Optional.empty(),
                        Optional.of(4_811_940L).filter(_ -> healthy > 0),
                        healthy > 1,
                        IntStream.range(0, 3)
                                .mapToObj(i -> member(name + "-" + (i + 1), i, i < healthy))
                                .toList(),
                        Optional.empty(),
                        new ClusterStatus.BackupTarget(
                                "s3://etcd-backups", false, "unknown", NeededKey.UNENCRYPTED),
                        recovery,
                        new ClusterStatus.Certificates(
                                Optional.of(Instant.parse("2026-05-20T00:00:00Z"))),
                        Optional.empty(),
                        new RemediationStatus(
                                Optional.of(1L), Optional.empty(), List.of(), Optional.empty()),
                        Optional.empty());
        return new LiveStatus.Entry(
                name, Optional.of(status), Optional.of(NOW.minusSeconds(3)), Optional.empty());
    }

    private static ClusterSpec spec(String name) {
        try {
            return new LocalClusterSpec(
                            (count, _) ->
                                    IntStream.range(0, count)
                                            .mapToObj(i -> new PortPair(20_000 + i, 21_000 + i))
                                            .toList(),
                            Set.of())
                    .create(name, 3, EtcdVersion.DEFAULT, Path.of("/data"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static MemberStatus member(String name, int index, boolean up) {
        var answered = Optional.of(0L).filter(_ -> up);
        return new MemberStatus(
                name,
                "id" + index,
                "",
                Optional.of(index == 0 ? "leader" : "follower"),
                up ? MemberStatus.State.HEALTHY : MemberStatus.State.DOWN,
                answered.map(_ -> "3.6.18"),
                Optional.of("https://192.0.2.1" + index + ":2379"),
                Optional.empty(),
                answered.map(_ -> 1200L << 20),
                answered.map(_ -> 900L << 20),
                new MemberStatus.Raft(answered, answered, answered),
                List.of(),
                Optional.of(new Problem("no space left on device")).filter(_ -> !up),
                answered,
                Optional.empty());
    }

    /// Returns a chart of buckets that end now.
    static Chart chart(int buckets, int stepMinutes, IntFunction<Optional<Writes>> writes) {
        var step = Duration.ofMinutes(stepMinutes);
        var from = NOW.minus(step.multipliedBy(buckets));
        var all =
                IntStream.range(0, buckets)
                        .mapToObj(i ->
                                new Bucket(
                                        from.plus(step.multipliedBy(i)),
                                        writes.apply(i),
                                        writes.apply(i).map(_ -> (900L + 2L * i) << 20),
                                        writes.apply(i).map(_ -> (700L + i) << 20)))
                        .toList();
        return new Chart(
                new TimeRange(from, NOW, TimeRange.Kind.PRESET),
                new ActivitySeries(from, NOW, step, all),
                "/clusters/prod/recovery");
    }

    static Optional<Writes> writes(long puts, long deletes) {
        return Optional.of(new Writes(1, puts, deletes, puts, NOW, deletes, NOW, 0));
    }
}
