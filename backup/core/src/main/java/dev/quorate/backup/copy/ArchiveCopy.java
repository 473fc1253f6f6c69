package dev.quorate.backup.copy;

import dev.quorate.backup.catalog.ArchiveMatch;
import dev.quorate.backup.catalog.AuthChange;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.RepositoryLayout.SegmentLocation;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.segment.Segment;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.log.segment.SegmentFile;
import dev.quorate.backup.log.segment.SegmentFooter;
import dev.quorate.backup.log.segment.SegmentFormat;
import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.DiskReserve;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Copies the segments of a repository and their records. Segments are compared by name, so a run
/// reads few footers however long the archive is.
final class ArchiveCopy {
    private final CopyPass pass;
    private final RepositoryLayout layout;
    private final RepositoryCopy.Context context;

    /// The last revision that retention has removed from each store.
    private final Map<LineageId, Long> sourcePruned = new HashMap<>();

    private final Map<LineageId, Long> targetPruned = new HashMap<>();

    /// The target's segments at the start. A merged segment from this run covers nothing, because
    /// the target can delete its parts only if it has all of them.
    private final Map<LineageId, List<SegmentName>> earlier = new HashMap<>();

    /// The target's gap records that an accepted one may replace.
    private final Set<ObjectKey> unaccepted = new HashSet<>();

    private final Map<ObjectKey, Boolean> authentic = new HashMap<>();
    private @Nullable Segment previous;
    private @Nullable Lineages lineages;
    private boolean unexplainedStart;

    ArchiveCopy(CopyPass pass, RepositoryCopy.Context context) {
        this.pass = pass;
        this.layout = pass.layout;
        this.context = context;
    }

    void run() throws IOException, InterruptedException {
        for (var key : pass.keys(layout.gaps())) {
            Optional<CopyPass.Document> stored;
            try {
                stored = pass.inTarget(new ObjectKey(key));
            } catch (UnreadableException _) {
                // At worst, pruned segments are copied again.
                continue;
            }
            if (stored.isEmpty()) {
                continue;
            }
            Map<String, ?> fields = stored.get().json().fields();
            if (Gap.Kind.RETENTION.name().equals(fields.get("kind"))) {
                var gap = stored.get().as(Gap.class);
                targetPruned.merge(gap.lineage(), gap.last(), Math::max);
            } else if (!fields.containsKey("acceptedAt")) {
                unaccepted.add(new ObjectKey(key));
            }
        }
        for (var key : pass.keys(layout.log())) {
            RepositoryLayout.parseSegmentKey(new ObjectKey(key), layout.log())
                    .ifPresent(at ->
                            earlier.computeIfAbsent(at.lineage(), _ -> new ArrayList<>())
                                    .add(at.name()));
        }
        pass.each(layout.gaps(), object -> gap(object.key()));
        pass.each(
                layout.log(),
                object -> {
                    var place = wanted(object);
                    if (place.isPresent() && !covered(place.get())) {
                        segment(object, place.get());
                    }
                });
        pass.each(layout.matches(), object -> match(object.key()));
        pass.each(layout.authChanges(), object -> authChange(object.key()));
    }

    private void authChange(ObjectKey key) throws IOException, InterruptedException {
        if (pass.has(key)) {
            return;
        }
        var document = pass.read(key);
        var change = document.as(AuthChange.class);
        CopyPass.requireName(layout.authChange(change).equals(key));
        if (change.revision() >= targetPruned.getOrDefault(change.lineage(), 0L)) {
            pass.write(key, document);
        }
    }

    private void match(ObjectKey key) throws IOException, InterruptedException {
        if (pass.has(key)) {
            return;
        }
        var document = pass.read(key);
        var match = document.as(ArchiveMatch.class);
        CopyPass.requireName(layout.match(match).equals(key));
        if (match.revision() >= targetPruned.getOrDefault(match.lineage(), 0L)) {
            pass.write(key, document);
        }
    }

    /// Returns whether two sides of a fork may both have written some of these revisions.
    private boolean contested(SegmentLocation place) throws IOException {
        if (lineages == null) {
            pass.requireListings();
            lineages =
                    Lineages.read(
                            pass.target,
                            layout,
                            pass.trusted,
                            RecordIndex.none(pass.target, layout));
        }
        return lineages.successors(place.lineage()).stream()
                .filter(next -> place.name().last() > next.origin().orElseThrow().revision())
                .flatMap(next -> next.fork().stream())
                .flatMap(fork -> fork.segments().stream())
                .anyMatch(end -> place.name().first() <= end.revision());
    }

    /// Returns whether the target's archive extends to a revision, or retention has removed it.
    boolean reaches(LineageId lineage, long revision) {
        return Math.max(end(lineage, Long.MAX_VALUE), sourcePruned.getOrDefault(lineage, 0L))
                >= revision;
    }

    boolean unexplainedStart() {
        return unexplainedStart;
    }

    /// Returns the last revision that the target has or had in segments that start before `first`.
    private long end(LineageId lineage, long first) {
        var folder = layout.log(lineage);
        return pass.keys(folder).stream()
                .flatMap(key -> SegmentName.parse(key.substring(folder.length())).stream())
                .filter(name -> name.first() < first)
                .mapToLong(SegmentName::last)
                .reduce(targetPruned.getOrDefault(lineage, 0L), Math::max);
    }

    private void gap(ObjectKey key) throws IOException, InterruptedException {
        CopyPass.Document document;
        try {
            document = pass.read(key);
        } catch (UnreadableException failure) {
            // Records of retention start at revision 1 and are never copied, so they would be
            // reported forever.
            if (failure.cold() && key.text().contains("/%020d-".formatted(1))) {
                return;
            }
            throw failure;
        }
        var gap = document.as(Gap.class);
        CopyPass.requireName(layout.gap(gap).equals(key));
        if (gap.kind() == Gap.Kind.RETENTION) {
            sourcePruned.merge(gap.lineage(), gap.last(), Math::max);
        } else if (gap.accepted() && unaccepted.contains(key)) {
            pass.write(key, document);
        } else if (!pass.has(key) && gap.last() > targetPruned.getOrDefault(gap.lineage(), 0L)) {
            pass.write(key, document);
        }
    }

    /// Returns the location of a segment that the target neither has nor has pruned.
    private Optional<SegmentLocation> wanted(StoredObject object) {
        return RepositoryLayout.parseSegmentKey(object.key(), layout.log())
                .filter(at -> !pass.has(object.key()))
                .filter(at -> at.name().last() > targetPruned.getOrDefault(at.lineage(), 0L));
    }

    /// Returns whether one segment in the target has all of these revisions, as after a merge.
    private boolean covered(SegmentLocation place) throws IOException {
        for (var name : earlier.getOrDefault(place.lineage(), List.of())) {
            if (name.first() <= place.name().first() && name.last() >= place.name().last()) {
                var key = layout.segment(place.lineage(), name);
                if (!authentic.containsKey(key)) {
                    authentic.put(
                            key, inTarget(new SegmentLocation(place.lineage(), name)).isPresent());
                }
                if (authentic.getOrDefault(key, false)) {
                    return !contested(place);
                }
            }
        }
        return false;
    }

    private void segment(StoredObject object, SegmentLocation place)
            throws IOException, InterruptedException {
        var segment = footer(pass.source, object, place);
        if (segment.encryption().isEmpty()) {
            pass.requireUnencryptedAdmitted();
        }
        if (!continuesTarget(segment)) {
            pass.requireListings();
            copyPredecessor(segment);
            explainStart(segment);
        }
        var file = context.scratch().newFile();
        try {
            try (var in = StoredInput.open(pass.source, object.key(), segment.objectBytes())) {
                DiskReserve.copy(in, file);
            }
            var _ = SegmentFile.open(file, place.lineage(), place.name(), pass.trusted);
            ContentDigest digest;
            try (var in = Files.newInputStream(file)) {
                digest = ContentDigest.of(in);
            }
            CopyPass.requireName(digest.sha256().startsWith(place.name().hash8()));
            context.listener().started("copying " + place.name(), digest.bytes());
            try (var in = Files.newInputStream(file)) {
                pass.write(object.key(), digest, in);
            }
        } finally {
            Files.deleteIfExists(file);
        }
        previous = segment;
        pass.segments++;
    }

    private boolean continuesTarget(Segment segment) throws IOException {
        if (previous != null && previous.after().equals(segment.before())) {
            return true;
        }
        var folder = layout.log(segment.lineage());
        var ending = "-%020d-".formatted(segment.first() - 1);
        for (var key : pass.keys(folder)) {
            var place =
                    key.contains(ending)
                            ? RepositoryLayout.parseSegmentKey(new ObjectKey(key), layout.log())
                            : Optional.<SegmentLocation>empty();
            if (place.isPresent()
                    && inTarget(place.get())
                            .filter(at -> at.after().equals(segment.before()))
                            .isPresent()) {
                return true;
            }
        }
        return false;
    }

    /// Copies the covered segments that end just before `next`. Two archivers split the same
    /// revisions differently. A segment that another covers is then still needed, because only it
    /// leads to the next.
    private void copyPredecessor(Segment next) throws IOException, InterruptedException {
        try (var listed = layout.list(pass.source, layout.log(next.lineage()))) {
            for (var object : (Iterable<StoredObject>) listed::iterator) {
                var place = wanted(object).filter(at -> at.name().last() == next.first() - 1);
                if (place.isPresent() && covered(place.get())) {
                    pass.attempt(object, _ -> segment(object, place.get()));
                }
            }
        }
    }

    /// Records the revisions that the source had pruned before they could be copied, or has only
    /// unencrypted. Verification of the target would otherwise report them as lost.
    private void explainStart(Segment segment) throws IOException, InterruptedException {
        long pruned =
                Math.max(
                        sourcePruned.getOrDefault(segment.lineage(), 0L),
                        lastUnencryptedBefore(segment));
        long first = end(segment.lineage(), segment.first()) + 1;
        if (pruned < first
                || pruned < segment.first() - 1
                || (first > 1 && first >= segment.first())) {
            return;
        }
        if (context.signer().isEmpty()) {
            unexplainedStart = true;
            return;
        }
        var gap = Gap.ofPreviousStore(segment.lineage(), first, pruned, context.clock().instant());
        if (!pass.has(layout.gap(gap))) {
            var bytes = SignedJson.write(gap, context.signer().get());
            pass.write(layout.gap(gap), new CopyPass.Document(SignedJson.read(bytes)));
        }
    }

    private long lastUnencryptedBefore(Segment next) {
        return pass.unencrypted().stream()
                .filter(key -> key.text().startsWith(layout.log(next.lineage())))
                .flatMap(key -> RepositoryLayout.parseSegmentKey(key, layout.log()).stream())
                .mapToLong(place -> place.name().last())
                .filter(last -> last < next.first())
                .max()
                .orElse(0);
    }

    private Optional<Segment> inTarget(SegmentLocation place) throws IOException {
        var found = pass.target.find(layout.segment(place.lineage(), place.name()));
        try {
            return found.isEmpty()
                    ? Optional.empty()
                    : Optional.of(footer(pass.target, found.get(), place));
        } catch (SegmentException | UnreadableException unusable) {
            return Optional.empty();
        }
    }

    /// Reads the signed footer, whose size then limits the download.
    private Segment footer(BackupStore store, StoredObject object, SegmentLocation place)
            throws IOException {
        long from = Math.max(0, object.bytes() - SegmentFormat.FOOTER_BYTES_MAX);
        var segment =
                SegmentFooter.decode(
                        StoredInput.read(
                                store, object.key(), from, SegmentFormat.FOOTER_BYTES_MAX));
        SegmentFile.requireSigner(segment, pass.trusted);
        SegmentFile.requireName(segment, object.bytes(), place.lineage(), place.name());
        return segment;
    }
}
