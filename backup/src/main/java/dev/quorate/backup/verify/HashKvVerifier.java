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

/// Compares a snapshot plus its archived changes with the HashKV samples that members reported
/// during archiving.
final class HashKvVerifier {
    private final ChangeLog log;
    private final LogCatalog catalogue;
    private final ScratchDirectory scratch;
    private final Optional<MemberId> only;

    /// @param only the member of a single-member cluster; empty if the cluster may have more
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

    /// The result of the comparison.
    sealed interface Answer {
        record Proven(Sampled sample) implements Answer {}

        /// The snapshot and changes differ from the samples of several members.
        record Contradicted(String problem, Sampled sample) implements Answer {}

        /// The snapshot and changes differ from one member's sample, so either side may be corrupt.
        record Disputed(String problem) implements Answer {}

        /// No comparable sample exists, or data needed for the comparison is unavailable.
        record Unknown(String why) implements Answer {}
    }

    /// @param file the snapshot file, which has passed the `structure` check
    Answer of(Manifest manifest, Path file) throws IOException, InterruptedException {
        var entry = nearest(manifest);
        if (entry.isEmpty()) {
            return new Answer.Unknown("the archive has no HashKV sample for this snapshot");
        }
        try {
            return compare(manifest, file, marks(entry.get(), manifest));
        } catch (SegmentException | NoSuchFileException lost) {
            // The segment check reports the details.
            return new Answer.Unknown(
                    "a segment after the snapshot cannot be read: %s".formatted(lost.getMessage()));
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
                    "the archive is incomplete up to revision %d: %s"
                            .formatted(marks.getFirst().revision(), hole.getMessage()));
        }
    }

    /// Returns the segment with the best sample at or after the snapshot's revision.
    private Optional<Entry> nearest(Manifest manifest) {
        return catalogue.segments().stream()
                .filter(entry -> entry.lineage().equals(manifest.lineage()))
                .filter(entry -> first(listed(entry), manifest).isPresent())
                .min(
                        Comparator.comparing(
                                (Entry entry) -> first(listed(entry), manifest).orElseThrow(),
                                telling(manifest.source().member())));
    }

    /// Prefers samples from members other than the snapshot's source, then samples that need the
    /// fewest changes replayed.
    private static Comparator<HashKvSample> telling(MemberId source) {
        return Comparator.comparing((HashKvSample mark) -> mark.member().equals(source))
                .thenComparingLong(HashKvSample::revision);
    }

    /// Returns the samples in the footer, which are masked for an encrypted segment.
    private static List<HashKvSample> listed(Entry entry) {
        return entry.segment().seal().map(EncryptionHeader::marks).orElse(entry.segment().marks());
    }

    private static Optional<HashKvSample> first(List<HashKvSample> marks, Manifest manifest) {
        return marks.stream()
                .filter(mark -> mark.revision() >= manifest.revision())
                .filter(mark -> mark.compactRevision() >= manifest.compactRevision())
                .min(telling(manifest.source().member()));
    }

    /// Returns the samples of all members at the revision of the best sample.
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
                return new Answer.Unknown(
                        "the HashKV samples are not comparable with the snapshot");
            }
            return vouched(agreed, source)
                    ? new Answer.Proven(sampled(agreed))
                    : new Answer.Unknown(
                            "only the member that provided the snapshot confirmed its HashKV");
        }
        var told =
                contradicting.stream()
                        .map(HashKvVerifier::contradiction)
                        .collect(Collectors.joining("; "));
        if (!agreed.isEmpty()) {
            return new Answer.Disputed("the members disagree with each other: " + told);
        }
        return contradicting.stream().map(HashKvSample::member).distinct().count() > 1
                ? new Answer.Contradicted(told, sampled(contradicting))
                : new Answer.Disputed(
                        "either the backup or the only sampled member is corrupt: " + told);
    }

    /// The source member cannot confirm its own snapshot unless it is the only member.
    private boolean vouched(List<HashKvSample> agreed, MemberId source) {
        return only.equals(Optional.of(source))
                || agreed.stream().anyMatch(mark -> !mark.member().equals(source));
    }

    /// Omits the hashes, because verification records are not encrypted.
    private static String contradiction(HashKvSample mark) {
        return "HashKV at revision %d does not match member %s (compact revision %d)"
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
