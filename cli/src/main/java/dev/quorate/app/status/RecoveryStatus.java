package dev.quorate.app.status;

import dev.quorate.Text;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.RepositorySummary.Newest;
import dev.quorate.cli.output.Document;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.restore.drill.LatestDrill;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// How safe a cluster's history is, as far as it is known without asking a store.
///
/// @param createdAt of the cluster: its history begins there
/// @param daemon whether one watches over it
/// @param newest the last backup that a restore takes unasked
public record RecoveryStatus(
        ClusterSpec spec,
        Instant createdAt,
        boolean daemon,
        Optional<Newest> newest,
        Optional<RepositorySummary> survey,
        Optional<ArchiverHeartbeat> archiver,
        List<Schedule> schedules,
        Optional<LatestDrill> drill,
        Instant now) {
    private static final String LOOSE =
            "no restore takes it unasked, since every snapshot that leads there is suspect or"
                    + " damaged";

    public static RecoveryStatus of(Cluster cluster, Instant now) throws IOException {
        var spec = cluster.spec();
        var survey = RepositorySummary.read(cluster.state());
        return new RecoveryStatus(
                spec,
                cluster.record().createdAt(),
                cluster.daemon().isPresent(),
                newest(LatestBackup.read(cluster.state()), survey, now),
                survey,
                ArchiverHeartbeat.read(cluster.state()),
                new ScheduleRecords(cluster.state()).schedules(spec),
                LatestDrill.read(cluster.state()),
                now);
    }

    /// Whoever has asked the store since knows what has become of the last one.
    private static Optional<Newest> newest(
            Optional<LatestBackup> taken, Optional<RepositorySummary> survey, Instant now) {
        var last =
                taken.flatMap(LatestBackup::choosable)
                        .filter(backup ->
                                survey.filter(answer -> answer.answersFor(backup)).isEmpty())
                        .map(backup ->
                                new Newest(
                                        backup.id(),
                                        backup.revision(),
                                        backup.takenAt(),
                                        backup.level(),
                                        backup.storedAt()));
        return Stream.of(survey.flatMap(RepositorySummary::newest), last)
                .flatMap(Optional::stream)
                .max(RepositorySummary.newestAt(now, Newest::takenAt));
    }

    /// Changes that no restore would bring back unasked protect nobody.
    private Optional<ArchiverHeartbeat> protecting() {
        return archiver.filter(_ -> !loose());
    }

    /// A snapshot that was taken since may lead there.
    private boolean loose() {
        return survey.filter(answer ->
                        newest.filter(last -> last.takenAt().isAfter(answer.at())).isEmpty())
                .map(RepositorySummary::baseMissing)
                .orElse(false);
    }

    /// Up to when everything is stored elsewhere; empty when nothing is known to be.
    private Optional<Instant> storedUntil() {
        return Stream.of(
                        newest.map(Newest::takenAt),
                        survey.flatMap(RepositorySummary::window)
                                .map(RepositorySummary.Window::end),
                        protecting().flatMap(ArchiverHeartbeat::currentAsOf))
                .flatMap(Optional::stream)
                .filter(moment -> !moment.isAfter(now))
                .max(Comparator.naturalOrder());
    }

    /// Everything before is safe: stored, or from before there was the cluster.
    private Instant safeUntil() {
        return storedUntil().filter(createdAt::isBefore).orElse(createdAt);
    }

    /// What would be lost with the cluster now.
    private Duration exposed() {
        var exposed = Duration.between(safeUntil(), now);
        return exposed.isNegative() ? Duration.ZERO : exposed;
    }

    /// The newest point that is stored, in words.
    public String restorable() {
        return Stream.of(
                        newest.map(Newest::revision),
                        survey.flatMap(RepositorySummary::window)
                                .map(RepositorySummary.Window::lastRevision),
                        protecting().map(ArchiverHeartbeat::archivedRevision))
                .flatMap(Optional::stream)
                .filter(revision -> revision > 0)
                .max(Comparator.naturalOrder())
                .map(revision ->
                        "a restore would bring back revision %d%s"
                                .formatted(
                                        revision,
                                        storedUntil()
                                                .map(until -> ", of " + Text.time(until))
                                                .orElse("")))
                .orElse("no backup of it is known here");
    }

    public boolean objectiveMissed() {
        return rpoMissed() || rtoMissed();
    }

    private boolean rpoMissed() {
        return spec.objectives().rpo().filter(rpo -> exposed().compareTo(rpo) > 0).isPresent();
    }

    /// By the last drill. How long one took that failed says nothing.
    private boolean rtoMissed() {
        return drill.filter(last -> last.problem().isEmpty())
                .map(last -> Duration.ofMillis(last.tookMillis()))
                .filter(took ->
                        spec.objectives().rto().filter(rto -> took.compareTo(rto) > 0).isPresent())
                .isPresent();
    }

    private String lastSnapshot() {
        return newest.map(backup ->
                        "%s ago, revision %d (%s)"
                                .formatted(
                                        Text.age(Duration.between(backup.takenAt(), now)),
                                        backup.revision(),
                                        backup.id()))
                .orElse("");
    }

    private Optional<Instant> next(JobType kind) {
        return schedules.stream()
                .filter(schedule -> schedule.kind() == kind)
                .findFirst()
                .flatMap(schedule -> schedule.nextAfter(now));
    }

    private boolean archiving() {
        return archiver.filter(note -> note.running(now) && !note.stuck()).isPresent();
    }

    private Optional<Long> archivedRevision() {
        return archiver.map(ArchiverHeartbeat::archivedRevision)
                .filter(revision -> revision > 0)
                .or(() ->
                        survey.flatMap(RepositorySummary::window)
                                .map(RepositorySummary.Window::lastRevision));
    }

    private Optional<Instant> windowEnd() {
        return survey.flatMap(RepositorySummary::window)
                .map(window ->
                        protecting()
                                .flatMap(ArchiverHeartbeat::currentAsOf)
                                .filter(current -> current.isAfter(window.end()))
                                .orElse(window.end()));
    }

    private List<RepositorySummary.Hole> gaps() {
        return survey.flatMap(RepositorySummary::window)
                .map(RepositorySummary.Window::gaps)
                .orElse(List.of());
    }

    /// Nobody misses what the rules of retention removed.
    private String gapText() {
        long missed = gaps().stream().filter(gap -> !gap.intended()).count();
        return missed == 0 ? "" : ", %d gaps".formatted(missed);
    }

    public Document document() {
        return new Document()
                .with("lastSnapshot", lastSnapshot().isEmpty() ? null : lastSnapshot())
                .with("lastSnapshotId", newest.map(Newest::id).orElse(null))
                .with("lastSnapshotAt", newest.map(each -> each.takenAt().toString()).orElse(null))
                .with("level", newest.map(Newest::level).orElse(null))
                .with("nextSnapshot", next(JobType.SNAPSHOT).map(Instant::toString).orElse(null))
                .with("lastDrill", drillDocument())
                .with("nextDrill", next(JobType.DRILL).map(Instant::toString).orElse(null))
                .with("archiving", archiving())
                .with("archivedRevision", archivedRevision().orElse(null))
                .with("rpoSeconds", exposed().toMillis() / 1_000.0)
                .with(
                        "rpoObjectiveSeconds",
                        spec.objectives().rpo().map(Duration::toSeconds).orElse(null))
                .with("objectiveMissed", objectiveMissed())
                .with(
                        "windowStart",
                        survey.flatMap(RepositorySummary::window)
                                .map(window -> window.start().toString())
                                .orElse(null))
                .with("windowEnd", windowEnd().map(Instant::toString).orElse(null))
                .with(
                        "gaps",
                        gaps().stream()
                                .map(gap ->
                                        new Document()
                                                .with("firstRevision", gap.firstRevision())
                                                .with("lastRevision", gap.lastRevision())
                                                .with("reasons", gap.reasons())
                                                .fields())
                                .toList());
    }

    public List<String> lines() {
        var lines = new ArrayList<String>();
        lines.add(
                "Protect  last backup %s%s"
                        .formatted(
                                newest.map(last -> lastSnapshot() + ", " + last.level())
                                        .orElse("none known"),
                                comes(JobType.SNAPSHOT)));
        if (spec.backup().archive().isPresent() || archiver.isPresent()) {
            lines.add("Archive  " + archiveText());
        }
        windowEnd()
                .ifPresent(end ->
                        lines.add(
                                "Window   %s to %s%s"
                                        .formatted(
                                                Text.time(
                                                        survey.flatMap(RepositorySummary::window)
                                                                .orElseThrow()
                                                                .start()),
                                                Text.time(end),
                                                gapText())));
        spec.objectives()
                .rpo()
                .ifPresent(rpo ->
                        lines.add(
                                "RPO      %s now, objective %s%s"
                                        .formatted(
                                                Text.age(exposed()),
                                                Text.age(rpo),
                                                rpoMissed() ? ": MISSED" : "")));
        if (drill.isPresent() || spec.drills().isPresent()) {
            lines.add(
                    "Drill    %s%s"
                            .formatted(
                                    drill.map(this::drillText).orElse("none yet"),
                                    comes(JobType.DRILL)));
        }
        schedules.stream()
                .filter(schedule -> schedule.standing().problem().isPresent())
                .forEach(schedule ->
                        lines.add(
                                "Failing  %s: %s"
                                        .formatted(
                                                schedule.kind().text(),
                                                schedule.standing()
                                                        .problem()
                                                        .orElseThrow()
                                                        .text())));
        return lines;
    }

    /// Schedules are a daemon's: without one nothing comes.
    private String comes(JobType kind) {
        if (!daemon) {
            return "";
        }
        return next(kind)
                .map(next -> ", next in " + Text.age(Duration.between(now, next)))
                .orElse("");
    }

    private String drillText(LatestDrill last) {
        var age = Text.age(Duration.between(last.at(), now));
        if (last.problem().isPresent()) {
            return "FAILED %s ago: %s".formatted(age, Text.printable(last.problem().get()));
        }
        var took = Duration.ofMillis(last.tookMillis());
        return "passed %s ago: back in %s%s"
                .formatted(
                        age,
                        Text.seconds(took),
                        spec.objectives()
                                .rto()
                                .map(rto ->
                                        ", objective %s%s"
                                                .formatted(
                                                        Text.age(rto),
                                                        rtoMissed() ? ": MISSED" : ""))
                                .orElse(""));
    }

    private @Nullable Object drillDocument() {
        return drill.map(last ->
                        new Document()
                                .with("at", last.at().toString())
                                .with("ageSeconds", Duration.between(last.at(), now).toSeconds())
                                .with("passed", last.problem().isEmpty())
                                .with("problem", last.problem().orElse(null))
                                .with("seconds", last.tookMillis() / 1_000.0)
                                .with("revision", last.revision())
                                .fields())
                .orElse(null);
    }

    private String archiveText() {
        if (spec.backup().archive().isEmpty()) {
            return "off";
        }
        var revision = archivedRevision().map(last -> "revision %d".formatted(last)).orElse("none");
        if (!archiving()) {
            var problem = archiver.map(ArchiverHeartbeat::problem).filter(text -> !text.isEmpty());
            return revision
                    + (daemon
                            ? ", nothing is archived now"
                                    + problem.map(text -> ": " + text).orElse("")
                            : ", not running: no daemon runs");
        }
        var note = archiver.orElseThrow();
        return "%s, %s%s%s"
                .formatted(
                        revision,
                        note.state(),
                        note.currentAsOf()
                                .map(current ->
                                        ", all up to %s ago"
                                                .formatted(
                                                        Text.age(Duration.between(current, now))))
                                .orElse(""),
                        note.problem().isEmpty()
                                ? loose() ? "; " + LOOSE : ""
                                : ": " + note.problem());
    }

    /// What to type when something is wrong.
    public Optional<String> next() {
        var failing =
                schedules.stream()
                        .flatMap(schedule -> schedule.standing().problem().stream())
                        .map(problem -> problem.remedy())
                        .filter(remedy -> !remedy.isEmpty())
                        .findFirst();
        if (!rpoMissed()) {
            return failing.or(() ->
                    rtoMissed()
                            ? Optional.of("quorate dr status -c " + spec.name())
                            : Optional.empty());
        }
        if (!daemon) {
            return Optional.of("quorate daemon run");
        }
        return failing.or(() ->
                Optional.of(
                        spec.backup().archive().isPresent()
                                ? "quorate backup archive status -c " + spec.name()
                                : "quorate backup now -c " + spec.name()));
    }
}
