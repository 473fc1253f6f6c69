package dev.quorate.daemon.metrics;

import dev.quorate.Remedy;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.ObjectiveSettings;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.cron.Cron;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/// A fixture of a three-member cluster: its state directory and synthetic probe results.
record ClusterFixture(StoredClusterState state, ManagedSpec spec) {
    static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

    static ClusterFixture in(Path root, String name) throws IOException {
        var state = ManagerState.open(root).newCluster(name);
        var spec =
                new LocalClusterSpec(
                                (count, _) ->
                                        IntStream.range(0, count)
                                                .mapToObj(i -> new PortPair(20_000 + i, 21_000 + i))
                                                .toList(),
                                Set.of())
                        .create(name, 3, EtcdVersion.DEFAULT, root.resolve("data"));
        state.write(
                new ClusterRecord(
                        ClusterRecord.FORMAT,
                        name,
                        "uid",
                        new Incarnation("i"),
                        NOW.minus(Duration.ofDays(9)),
                        ClusterRecord.State.ACTIVE,
                        ""));
        ClusterPki.create(
                state.pki(),
                name,
                new ClusterPki.Validity(Duration.ofDays(3650), Duration.ofDays(90)),
                NOW);
        return new ClusterFixture(state, protectedBy(spec));
    }

    AdoptedSpec adoptedSpec() {
        var access =
                new AdoptedAccess(
                        List.of(URI.create("https://127.0.0.1:2379")),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        AdoptedAccess.InstallationKind.OTHER);
        return new AdoptedSpec(
                spec.name(), access, spec.policies(), ClusterSpec.ReplacementSettings.OFF);
    }

    /// Adds drills and objectives to a spec.
    private static ManagedSpec protectedBy(ManagedSpec spec) {
        return new ManagedSpec(
                spec.name(),
                spec.version(),
                spec.members(),
                spec.hosts(),
                spec.etcd(),
                spec.tls(),
                List.of(),
                spec.replacement(),
                new ClusterSpec.Policies(
                        spec.backup(),
                        new ObjectiveSettings(
                                Optional.of(Duration.ofSeconds(30)),
                                Optional.of(Duration.ofMinutes(10))),
                        Optional.of(new CronSchedule(Cron.parse("0 2 * * 0"), ZoneId.of("UTC"))),
                        Optional.empty()));
    }

    /// Writes the records of a backup, a repository scan, a drill and the snapshot schedule.
    ClusterFixture withBackup() throws IOException {
        Files.createDirectories(state.directory().resolve("records"));
        Files.writeString(
                state.directory().resolve("records").resolve("last-backup.json"),
                """
                {"format": 1, "id": "x", "revision": 41, "compactRevision": 12,
                 "takenAt": "2026-03-01T11:00:00Z", "tookMillis": 1500, "options": [], "storedBytes": 4096,
                 "location": "file:///store", "suspect": false,
                 "store": "file:///store", "level": "structure", "elsewhere": []}
                """);
        Files.writeString(
                state.directory().resolve("records").resolve("store.json"),
                """
                {"format": 1, "at": "2026-03-01T11:50:00Z", "newest": null,
                 "window": {
                   "ranges": [{"lineage": "00000000000000c1-aa", "firstRevision": 13,
                               "lastRevision": 40, "bases": [13], "start": "2026-02-20T11:00:00Z",
                               "until": "2026-03-01T11:50:00Z", "end": "2026-03-01T11:50:00Z",
                               "startsLineage": false, "endsLineage": true}],
                   "missing": [{"lineage": "00000000000000c1-aa", "firstRevision": 5,
                                "lastRevision": 9, "reasons": ["compacted"], "intended": false},
                               {"lineage": "00000000000000c1-aa", "firstRevision": 11,
                                "lastRevision": 12, "intended": true,
                                "reasons": ["removed by the retention policy"]}]},
                 "snapshots": [],
                 "levels": [{"level": "hashkv", "takenAt": "2026-03-01T11:00:00Z",
                             "verifiedAt": "2026-03-01T11:30:00Z"}],
                 "storedBytes": 65536, "restoreMillis": 4200, "baseMissing": false,
                 "store": "file:///another"}
                """);
        Files.writeString(
                state.directory().resolve("records").resolve("last-drill.json"),
                """
                {"format": 1, "at": "2026-03-01T02:00:00Z", "problem": "a key differs",
                 "tookMillis": 3900, "phases": {"fetch": 900, "start": 3000},
                 "passedAt": "2026-02-22T02:00:00Z", "revision": 41}
                """);
        Files.writeString(
                state.directory().resolve("records").resolve("schedule-snapshot.json"),
                """
                {"format": 1, "completedSlot": "2026-03-01T11:00:00Z", "failures": 0, "totalProblems": 3,
                 "waitingFor": "",
                 "lastSuccess": {"slot": "2026-03-01T11:00:00Z", "startedAt": "2026-03-01T11:00:00Z",
                          "endedAt": "2026-03-01T11:00:02Z", "message": "x"}}
                """);
        ArchiverHeartbeat.write(state, archive(), "", NOW);
        return this;
    }

    /// Writes one successful and one refused repair to the journal.
    List<Journal.Operation> operations() throws IOException {
        var journal = state.journal();
        for (var how : List.of("all is well", "refused: the quorum is lost")) {
            var at = how.startsWith("refused") ? NOW.plusSeconds(60) : NOW;
            var id = Journal.id(new Intent.Repair(), at);
            var writer =
                    journal.begin(
                            id, new Intent.Repair(), Optional.empty(), "daemon", "heal", 1, at);
            writer.end(
                    how.startsWith("refused")
                            ? JournalEntry.Outcome.REFUSED
                            : JournalEntry.Outcome.DONE,
                    how,
                    at.plusSeconds(4));
        }
        return journal.operations();
    }

    /// Returns a view in which all members are healthy and the first is the leader.
    ClusterView healthyView() {
        return view(3);
    }

    /// Returns a view in which `serving` members are healthy and the others are down.
    ClusterView view(int serving) {
        var members = new ArrayList<Member>();
        var hosts = new ArrayList<HostView>();
        for (int i = 0; i < 3; i++) {
            var host = spec.hosts().get(i);
            var id = new MemberId(i + 1);
            members.add(new Member(id, name(i), List.of(host.peerUrl()), List.of(), false));
            hosts.add(i < serving ? serving(host, i) : crashed(host, i));
        }
        return new ClusterView(NOW, Optional.of(new Membership(7, 2, serving > 1, members)), hosts);
    }

    String name(int index) {
        return "%s-%d".formatted(spec.name(), index + 1);
    }

    private HostView serving(HostSpec host, int index) {
        return new HostView(
                host,
                true,
                Optional.of(dataOwner(index)),
                Optional.of(NOW.minusSeconds(600)),
                Data.PRESENT,
                Optional.empty(),
                new Answered(
                        new MemberId(index + 1),
                        7,
                        Optional.of(new MemberId(1)),
                        false,
                        2,
                        100,
                        100 - 10L * index,
                        42,
                        "3.6.18",
                        "3.6.0",
                        8192,
                        4096,
                        true,
                        true,
                        index == 0 ? List.of("NOSPACE") : List.of(),
                        List.of(
                                "memberID:1 alarm:NOSPACE ",
                                "memberID:9 alarm:CORRUPT ",
                                "alarm:CORRUPT ")));
    }

    ClusterView timedOutView() {
        var late = new ProbeResult.NoResponse("deadline exceeded", EtcdException.Kind.DEADLINE);
        List<HostView> hosts =
                healthyView().hosts().stream()
                        .map(host ->
                                new HostView(
                                        host.spec(),
                                        true,
                                        host.dataOwner(),
                                        host.runningSince(),
                                        host.data(),
                                        Optional.empty(),
                                        late))
                        .toList();
        return new ClusterView(NOW.plusSeconds(30), Optional.empty(), hosts);
    }

    private HostView crashed(HostSpec host, int index) {
        return new HostView(
                host,
                true,
                Optional.of(dataOwner(index)),
                Optional.empty(),
                Data.PRESENT,
                Optional.empty(),
                new ProbeResult.NoResponse("connection refused"));
    }

    private DataOwner dataOwner(int index) {
        return new DataOwner(
                true,
                "",
                new Incarnation("i"),
                name(index),
                Optional.of(new MemberId(index + 1)),
                Stage.JOINED);
    }

    static ReconcileStatus decision(String kind, String code) {
        return ReconcileStatus.of(
                ReconcileStatus.Kind.valueOf(kind.toUpperCase(Locale.ROOT)),
                code,
                "why",
                Remedy.NONE,
                NOW,
                Optional.empty());
    }

    static ArchiverStatus archive() {
        var lineage = new LineageId("0000000000000007-abc");
        return new ArchiverStatus(
                ArchiverStatus.State.STREAMING,
                Optional.of(lineage),
                42,
                40,
                42,
                Optional.of(NOW.minusSeconds(2)),
                1,
                512,
                77,
                2,
                List.of(Gap.ofLoss(lineage, 5, 9, "compacted", NOW)),
                Optional.of(17L),
                1,
                new ArchiverStatus.Uploads(6, 3072, 2),
                false,
                Optional.empty());
    }
}
