package dev.quorate.app.restore;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.Text;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.manager.replace.PlanNote;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.restore.plan.NearestPoint;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RevisionTime;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The description of a planned restore, as `-o json` prints it.
///
/// @param bytes the download size
/// @param contents empty if the backup was not inspected
/// @param differences how the spec of the new cluster differs from that of the source
public record RestorePreview(
        boolean restorable,
        Target target,
        LineageId lineage,
        Base base,
        Segments segments,
        long bytes,
        Duration estimateSeconds,
        Estimate estimate,
        Optional<RestoreContents> contents,
        Lost lost,
        List<String> explanation,
        @JsonProperty("notes") List<PlanNote> caveats,
        List<SpecDiff.Change> differences,
        Nearest nearest) {
    static RestorePreview of(RestoreService.Plan plan) {
        Estimate estimate = plan.estimator().estimate(plan);
        var point = plan.point();
        var chain = point.chain();
        var manifest = chain.base().manifest();
        var lineage = point.lineage();
        var notAfter = point.time().map(RevisionTime::notAfter);
        var time =
                manifest.revision() == point.revision()
                        ? notAfter.or(() -> Optional.of(manifest.takenAt()))
                        : notAfter;
        var lost = plan.lost();
        Optional<Point> next = Optional.empty();
        if (lost.events().isPresent()) {
            next =
                    lost.firstRevision()
                            .map(revision -> new Point(lineage, revision, Optional.empty()));
        }
        return new RestorePreview(
                true,
                new Target(
                        point.target().kind(),
                        point.target().requested(),
                        Optional.of(point.revision()),
                        time,
                        point.time().map(RevisionTime::notBefore),
                        notAfter),
                lineage,
                new Base(
                        manifest.id().toString(), manifest.revision(), chain.base().level().text()),
                Segments.of(chain),
                chain.storedBytes(),
                estimate.phases().total(),
                estimate,
                plan.contents(),
                lost,
                point.explanation(),
                plan.request().caveats(plan),
                plan.source()
                        .flatMap(
                                before -> plan.spec().map(after -> SpecDiff.between(before, after)))
                        .orElse(List.of()),
                new Nearest(Optional.of(new Point(lineage, point.revision(), time)), next));
    }

    /// The requested target, its revision, and the interval in which that was committed.
    public record Target(
            String kind,
            String requested,
            Optional<Long> revision,
            Optional<Instant> time,
            Optional<Instant> notBefore,
            Optional<Instant> notAfter) {}

    /// The backup that the restore starts from.
    public record Base(String id, long revision, String level) {}

    /// The archive segments that are replayed.
    public record Segments(
            int count, Optional<Long> firstRevision, Optional<Long> lastRevision, long bytes) {
        static Segments of(RestoreChain chain) {
            var segments = chain.segments();
            return segments.isEmpty()
                    ? new Segments(0, Optional.empty(), Optional.empty(), 0)
                    : new Segments(
                            segments.size(),
                            Optional.of(segments.getFirst().first()),
                            Optional.of(segments.getLast().last()),
                            chain.segmentBytes());
        }
    }

    /// The expected duration; `firstGuess` if no similar restore has been measured.
    public record Estimate(@JsonUnwrapped PhaseTimes phases, boolean firstGuess) {}

    /// The changes that are not restored; see [RestorePoint.DataLoss].
    ///
    /// @param revisionCompared whether the running cluster confirmed the last revision
    /// @param dataCompared whether the data of the running cluster was found to continue the
    ///   backups. Without that, an empty range does not mean that nothing is lost.
    /// @param clusterDiffers whether the running cluster has another history
    /// @param usersAndRoles how they may differ from those of the target
    public record Lost(
            Optional<Long> firstRevision,
            Optional<Long> lastRevision,
            Optional<Long> events,
            boolean revisionCompared,
            boolean dataCompared,
            boolean clusterDiffers,
            List<LineageId> laterLineages,
            Optional<String> usersAndRoles) {
        private static final String NOT_COMPARED =
                "; only revision numbers were compared, not keys or values";

        static Lost of(RestorePoint point, Agreement cluster) {
            var lost = point.lost();
            var last = Optional.of(lost.last()).filter(revision -> revision > point.revision());
            boolean differs = cluster == Agreement.DIFFERENT;
            return new Lost(
                    last.map(_ -> point.revision() + 1),
                    last,
                    differs ? Optional.empty() : lost.events(),
                    lost.live() && !differs,
                    cluster == Agreement.EQUAL,
                    differs,
                    lost.later(),
                    point.users().loss());
        }

        public String text() {
            if (usersAndRoles.isPresent()) {
                return usersAndRoles.get() + "; keys: " + keysText();
            }
            return keysText();
        }

        private String keysText() {
            var parts = new ArrayList<String>();
            firstRevision.ifPresent(first -> parts.add(revisions(first)));
            laterLineages.forEach(
                    lineage -> parts.add("all changes in the later lineage " + lineage));
            if (!laterLineages.isEmpty()) {
                parts.add("any later changes that have no backup");
            }
            if (clusterDiffers) {
                parts.add(
                        "unknown: the running cluster has different data than this restore point");
            }
            if (!parts.isEmpty()) {
                return String.join("; ", parts);
            }
            if (dataCompared) {
                return "none: the running cluster has the same v3 keys";
            }
            return revisionCompared
                    ? "the running cluster has no later revision" + NOT_COMPARED
                    : "none recorded, but not confirmed by a running cluster";
        }

        private String revisions(long first) {
            String range =
                    RevisionRange.text(first, lastRevision.orElseThrow())
                            + events.map(count -> " (%s)".formatted(Text.count(count, "change")))
                                    .orElse("");
            if (!revisionCompared) {
                return range + ", possibly more";
            }
            return range
                    + ", up to the running cluster's revision"
                    + (dataCompared ? "" : NOT_COMPARED);
        }
    }

    /// The restorable points on both sides of the target.
    public record Nearest(Optional<Point> before, Optional<Point> after) {}

    /// A restorable point.
    ///
    /// @param writtenBefore the time of the next snapshot, if the revision's own time is unknown
    public record Point(
            LineageId lineage,
            long revision,
            Optional<Instant> time,
            Optional<Instant> writtenBefore) {
        public Point(LineageId lineage, long revision, Optional<Instant> time) {
            this(lineage, revision, time, Optional.empty());
        }

        public String timeText() {
            return new NearestPoint(lineage, revision, time, writtenBefore).timeText();
        }

        static Point of(NearestPoint point) {
            return new Point(point.lineage(), point.revision(), point.at(), point.writtenBefore());
        }
    }
}
