package dev.quorate.backup.verify;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.segment.EncryptionHeader;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.backup.snapshot.mvcc.RebuildException;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Holds a snapshot and the changes behind it against what members of the living cluster said of
/// their data when those changes were archived.
final class HashKvVerifier {
    private final ChangeLog log;
    private final LogCatalog catalogue;
    private final ScratchDirectory scratch;
    private final Optional<MemberId> only;

    /// @param only the member that is all of the cluster; empty where it may have others
    HashKvVerifier(
            ChangeLog log,
            LogCatalog catalogue,
            ScratchDirectory scratch,
            Optional<MemberId> only) {
        this.log = log;
        this.catalogue = catalogue;
        this.scratch = scratch;
        this.only = only;
    }

    /// What the comparison says.
    sealed interface Answer {
        record Proven(Sampled sample) implements Answer {}

        /// Snapshot and changes give other data than several members had.
        record Contradicted(String problem, Sampled sample) implements Answer {}

        /// They give other data than one member had, and nobody can tell which is damaged.
        record Disputed(String problem) implements Answer {}

        /// There is nothing to compare with, or not all that is needed for it.
        record Unknown(String why) implements Answer {}
    }

    /// @param file of the snapshot, proven sound
    Answer of(Manifest manifest, Path file) throws IOException, InterruptedException {
        var entry = nearest(manifest);
        if (entry.isEmpty()) {
            return new Answer.Unknown("no member was asked for its HashKV after it");
        }
        try {
            return compare(manifest, file, marks(entry.get(), manifest));
        } catch (SegmentException | NoSuchFileException lost) {
            // What is wrong with a segment is told where all of them are looked at.
            return new Answer.Unknown(
                    "a segment behind it cannot be read: %s".formatted(lost.getMessage()));
        } catch (OperatorException refused) {
            if (refused.failure() != Failure.WRONG_KEY) {
                throw refused;
            }
            return new Answer.Unknown(refused.problem());
        }
    }

    private Answer compare(Manifest manifest, Path file, List<HashKvSample> marks)
            throws IOException, InterruptedException {
        try (var base = SnapshotFile.open(file)) {
            var rebuild =
                    Rebuild.from(base)
                            .events(new LogEventSource(log, catalogue, manifest.lineage(), scratch))
                            .upTo(marks.getFirst().revision());
            return compare(rebuild, marks, manifest.source().member());
        } catch (RebuildException hole) {
            return new Answer.Unknown(
                    "the changes up to revision %d are not all there: %s"
                            .formatted(marks.getFirst().revision(), hole.getMessage()));
        }
    }

    /// The segment with the first sample that covers all of the snapshot.
    private Optional<Entry> nearest(Manifest manifest) {
        return catalogue.segments().stream()
                .filter(entry -> entry.lineage().equals(manifest.lineage()))
                .filter(entry -> first(listed(entry), manifest).isPresent())
                .min(
                        Comparator.comparing(
                                (Entry entry) -> first(listed(entry), manifest).orElseThrow(),
                                telling(manifest.source().member())));
    }

    /// What others say than the member that gave the snapshot comes first. The fewer changes are
    /// between the two, the sooner it is compared.
    private static Comparator<HashKvSample> telling(MemberId source) {
        return Comparator.comparing((HashKvSample mark) -> mark.member().equals(source))
                .thenComparingLong(HashKvSample::revision);
    }

    /// Of an encrypted segment with their hashes masked.
    private static List<HashKvSample> listed(Entry entry) {
        return entry.segment().seal().map(EncryptionHeader::marks).orElse(entry.segment().marks());
    }

    private static Optional<HashKvSample> first(List<HashKvSample> marks, Manifest manifest) {
        return marks.stream()
                .filter(mark -> mark.revision() >= manifest.revision())
                .filter(mark -> mark.compactRevision() >= manifest.compactRevision())
                .min(telling(manifest.source().member()));
    }

    /// The samples of all members at the revision of the nearest.
    private List<HashKvSample> marks(Entry entry, Manifest manifest) throws IOException {
        var marks = log.marks(entry, scratch);
        var nearest = first(marks, manifest).orElseThrow();
        return marks.stream().filter(mark -> mark.revision() == nearest.revision()).toList();
    }

    private Answer compare(Rebuild rebuild, List<HashKvSample> marks, MemberId source)
            throws IOException, InterruptedException {
        var agreed = new ArrayList<HashKvSample>();
        var contradicting = new ArrayList<HashKvSample>();
        for (var mark : marks) {
            if (rebuild.hashKv(mark.revision(), mark.compactRevision())
                    instanceof HashKv.Hash ours) {
                (ours.agreesWith(mark.hash()) ? agreed : contradicting).add(mark);
            }
        }
        if (contradicting.isEmpty()) {
            if (agreed.isEmpty()) {
                return new Answer.Unknown("what members said cannot be compared with it");
            }
            return vouched(agreed, source)
                    ? new Answer.Proven(sampled(agreed))
                    : new Answer.Unknown("nobody but the member that gave it said the same");
        }
        var told =
                contradicting.stream()
                        .map(HashKvVerifier::contradiction)
                        .collect(Collectors.joining("; "));
        if (!agreed.isEmpty()) {
            return new Answer.Disputed("members had different data: " + told);
        }
        return contradicting.stream().map(HashKvSample::member).distinct().count() > 1
                ? new Answer.Contradicted(told, sampled(contradicting))
                : new Answer.Disputed("it or the only member that was asked is damaged: " + told);
    }

    /// No member vouches alone for what it gave, where there are others.
    private boolean vouched(List<HashKvSample> agreed, MemberId source) {
        return only.equals(Optional.of(source))
                || agreed.stream().anyMatch(mark -> !mark.member().equals(source));
    }

    /// Without the hashes: proofs keep it in the clear, also of what is encrypted.
    private static String contradiction(HashKvSample mark) {
        return "with the changes up to revision %d its HashKV is not that of member %s (compacted at %d)"
                .formatted(mark.revision(), mark.member(), mark.compactRevision());
    }

    private static Sampled sampled(List<HashKvSample> marks) {
        var last = marks.getLast();
        return new Sampled(
                marks.stream().map(HashKvSample::member).toList(),
                last.revision(),
                last.compactRevision(),
                last.at());
    }
}
