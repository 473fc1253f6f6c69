package dev.quorate.manager.replace;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.replace.DataReport.Activity;
import dev.quorate.manager.replace.DataReport.Copy;
import dev.quorate.manager.replace.DataReport.Stage;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.InPlace;
import dev.quorate.manager.state.ClusterRecord.Previous;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.ClusterRecord.State;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/// Decides how a replacement of data continues. All methods are pure functions.
///
/// The record says what was asked for, and may be outdated. Progress comes only from the
/// [DataReport]. The rules rely on the order of the phases: no new member starts before all of them
/// have their data.
public final class DataReplacementPlanner {
    private DataReplacementPlanner() {}

    /// The action that a command takes about the cluster's last replacement.
    public enum Course {
        /// It chooses a source and begins a new incarnation.
        BEGIN,
        /// It continues the unfinished replacement.
        RESUME,
        /// It refuses, because the request is that of a replacement in phase [Phase#LOST].
        REFUSE
    }

    /// Returns the next phase.
    ///
    /// @param unverified whether a snapshot remains to be compared with the members
    public static Phase next(Intent.Restore request, DataReport report, boolean unverified) {
        var incarnation = request.incarnation();
        var intact =
                intact(request, report).placements().stream()
                        .map(at -> report.on(at.host()))
                        .toList();
        if (!started(incarnation, report) && intact.size() < request.placements().size()) {
            if (!report.unstaged(request).isEmpty()) {
                return Phase.STAGE;
            }
            return report.hosts().stream()
                            .anyMatch(at ->
                                    !at.incarnation().equals(incarnation)
                                            && at.activity() != Activity.STOPPED)
                    ? Phase.STOP
                    : Phase.SWAP;
        }
        var finished = intact.stream().allMatch(at -> at.stage() == Stage.FINISHED);
        if (intact.size() <= request.placements().size() / 2) {
            return finished ? Phase.DONE : Phase.LOST;
        }
        if (finished && !unverified) {
            return Phase.DONE;
        }
        if (intact.stream().anyMatch(at -> at.activity() != Activity.SERVING)) {
            return Phase.START;
        }
        return unverified ? Phase.VERIFY : Phase.PUBLISH;
    }

    /// Returns the request without the members that lack its data or are unreachable.
    public static Intent.Restore intact(Intent.Restore request, DataReport report) {
        return new Intent.Restore(
                request.incarnation(),
                request.placements().stream()
                        .filter(at -> report.on(at.host()).has(request.incarnation()))
                        .toList());
    }

    /// Returns whether a majority of the new members serves.
    static boolean serves(Intent.Restore request, DataReport report) {
        long serving =
                intact(request, report).placements().stream()
                        .filter(at -> report.on(at.host()).activity() == Activity.SERVING)
                        .count();
        return serving > request.placements().size() / 2;
    }

    private static boolean started(Incarnation incarnation, DataReport report) {
        return report.hosts().stream()
                .anyMatch(at -> at.incarnation().equals(incarnation) && at.started());
    }

    /// Decides whether a request resumes the unfinished replacement. A quorum recovery resumes any
    /// replacement, because that loses nothing more.
    ///
    /// @param record the result of [#current]
    /// @param snapshot whether the snapshot of the record's incarnation exists
    public static Course course(
            ClusterRecord record, DataReport report, Request asked, boolean snapshot) {
        if (record.state() != State.RESTORING
                || !(asked.equals(record.inPlace().orElseThrow().request())
                        || asked.equals(Request.RECOVERY))) {
            return Course.BEGIN;
        }
        var request = record.restore();
        return switch (next(request, report, snapshot)) {
            case STAGE, STOP, SWAP ->
                    snapshot
                                    && mayInstall(request, report)
                                    && request.placements().stream()
                                            .allMatch(at ->
                                                    report.on(at.host()).stage() != Stage.UNKNOWN)
                            ? Course.RESUME
                            : Course.BEGIN;
            case START, VERIFY, PUBLISH -> Course.RESUME;
            case LOST ->
                    asked.kind() == Request.Kind.RECOVERY || !mayHaveServed(record, report)
                            ? Course.BEGIN
                            : Course.REFUSE;
            // A record that was derived from the hosts has no members to resume with.
            case DONE -> request.placements().isEmpty() ? Course.BEGIN : Course.RESUME;
        };
    }

    /// Returns whether data may still be installed for this incarnation. That requires evidence
    /// that no quorum of the new members has existed. Empty hosts are no evidence: they may have
    /// been wiped after they served, and the same incarnation would reuse their revisions.
    static boolean mayInstall(Intent.Restore request, DataReport report) {
        var incarnation = request.incarnation();
        return report.staged().containsValue(incarnation)
                || mostNeverStarted(request, report)
                || request.placements().stream()
                        .map(at -> report.on(at.host()).incarnation())
                        .anyMatch(found -> !found.isNone() && !found.equals(incarnation));
    }

    private static boolean mostNeverStarted(Intent.Restore request, DataReport report) {
        long never =
                request.placements().stream()
                        .map(at -> report.on(at.host()))
                        .filter(at ->
                                at.incarnation().equals(request.incarnation()) && !at.started())
                        .count();
        return 2 * never >= request.placements().size();
    }

    /// Returns whether clients may have written to the record's incarnation.
    public static boolean mayHaveServed(ClusterRecord record, DataReport report) {
        return record.state() != State.RESTORING
                || (started(record.incarnation(), report)
                        && !mostNeverStarted(record.restore(), report));
    }

    /// Returns the state that a new replacement replaces, and that its undo returns to. A
    /// replacement that never served has no state of its own.
    ///
    /// @param saved the backup of the record's incarnation that was just taken
    public static Previous replaced(
            ClusterRecord record, DataReport report, Optional<String> saved) {
        return mayHaveServed(record, report)
                ? new Previous(record.incarnation(), saved)
                : record.inPlace().orElseThrow().previous();
    }

    /// Returns the hosts whose writes the plan of a new replacement has not seen: the unreachable
    /// ones, and those with a member that has outlived an earlier replacement.
    static List<String> unfenced(
            ClusterRecord record, DataReport report, List<String> unreachable) {
        var hosts = new TreeSet<>(unreachable);
        List<String> earlier = record.inPlace().flatMap(InPlace::unfenced).orElse(List.of());
        for (Copy copy : report.hosts()) {
            boolean superseded =
                    !copy.incarnation().isNone()
                            && !copy.incarnation().equals(record.incarnation());
            if (superseded
                    && (record.state() != State.RESTORING || earlier.contains(copy.host()))) {
                hosts.add(copy.host());
            }
        }
        return List.copyOf(hosts);
    }

    /// Returns the state whose best copy an undo or a quorum recovery restores. Returns empty for a
    /// restore, which names its source, and for an undo of a cluster that was never replaced.
    public static Optional<Previous> source(
            ClusterRecord record, DataReport report, Request asked) {
        return switch (asked.kind()) {
            case RESTORE -> Optional.empty();
            case RECOVERY -> Optional.of(replaced(record, report, Optional.empty()));
            // An undo that starts over keeps its source, instead of undoing itself.
            case UNDO ->
                    record.inPlace()
                            .map(last ->
                                    last.request().equals(asked) && !mayHaveServed(record, report)
                                            ? last.source().orElseThrow()
                                            : last.previous());
        };
    }

    /// Returns whether the members of the [#source] may accept writes until the replacement stops
    /// them. Stopped members count too, because they can be started while a prompt waits.
    public static boolean sourceMayChange(ClusterRecord record, Request asked) {
        return switch (asked.kind()) {
            case RESTORE -> false;
            case RECOVERY -> true;
            case UNDO -> record.state() == State.RESTORING;
        };
    }

    /// Returns whether a member whose data the recorded replacement has read is running, so that
    /// the snapshot may lack its writes. The writes on unfenced hosts are saved as a split brain
    /// instead.
    public static boolean sourceRunsAgain(ClusterRecord record, DataReport report) {
        InPlace last = record.inPlace().orElseThrow();
        if (last.source().isEmpty()) {
            return false;
        }
        Incarnation source = last.source().get().incarnation();
        List<String> unfenced = last.unfenced().orElse(List.of());
        return report.hosts().stream()
                .filter(at -> at.incarnation().equals(source) && !unfenced.contains(at.host()))
                .anyMatch(at -> at.activity() != Activity.STOPPED);
    }

    /// Returns the record as the hosts and the backups show it: with the newest incarnation, and
    /// `ACTIVE` if nothing remains of its replacement.
    ///
    /// @param backedUp incarnations that the backup store knows; may be incomplete
    /// @param unverified whether a snapshot remains to be compared with the record's incarnation
    public static ClusterRecord current(
            ClusterRecord record,
            DataReport report,
            Set<Incarnation> backedUp,
            boolean unverified) {
        if (record.state() != State.ACTIVE && record.state() != State.RESTORING) {
            return record;
        }
        var served = served(report, backedUp);
        var newest =
                Stream.concat(
                                served.stream(),
                                report.hosts().stream()
                                        .map(Copy::incarnation)
                                        .filter(found -> !found.isNone()))
                        .reduce(
                                record.incarnation(),
                                BinaryOperator.maxBy(Comparator.naturalOrder()));
        var known = newest.equals(record.incarnation());
        var next = known ? record : unrecorded(record, report, newest, served);
        if (next.state() != State.RESTORING) {
            return next;
        }
        var done =
                started(newest, report)
                        ? next(next.restore(), report, known && unverified) == Phase.DONE
                        : served.contains(newest);
        return done ? next.in(State.ACTIVE) : next;
    }

    /// Returns the incarnations that are known to have had a quorum.
    private static Set<Incarnation> served(DataReport report, Set<Incarnation> backedUp) {
        var served = new HashSet<>(backedUp);
        var once = new HashSet<Incarnation>();
        Stream.concat(report.hosts().stream(), report.quarantined().stream())
                .filter(Copy::started)
                .filter(copy -> copy.stage() == Stage.FINISHED || !once.add(copy.incarnation()))
                .forEach(copy -> served.add(copy.incarnation()));
        return served;
    }

    /// Describes a replacement that the record does not know. Ordinary repair can complete it for
    /// managed members, but not for those of an adopted cluster.
    private static ClusterRecord unrecorded(
            ClusterRecord record,
            DataReport report,
            Incarnation incarnation,
            Set<Incarnation> served) {
        var recorded = replaced(record, report, Optional.empty());
        var previous =
                served.stream()
                        .filter(other -> !other.equals(incarnation))
                        .filter(other -> other.isNewerThan(recorded.incarnation()))
                        .max(Comparator.naturalOrder())
                        .map(other -> new Previous(other, Optional.empty()))
                        .orElse(recorded);
        List<Placement> placements = List.of();
        if (record.external()) {
            placements =
                    report.hosts().stream()
                            .map(at -> new Placement(at.host(), at.member()))
                            .toList();
        }
        var command = record.external() ? "restore undo -c " : "dr recover-quorum -c ";
        return record.restoring(
                incarnation,
                "",
                new InPlace(
                        incarnation.began(),
                        Request.UNKNOWN,
                        command + record.name(),
                        placements,
                        0,
                        0,
                        previous,
                        Optional.empty()));
    }
}
