package dev.quorate.backup.verify;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.UnreadableException;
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
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/// Compares a snapshot plus its archived changes with the HashKV samples that members reported
/// during archiving.
final class HashKvVerifier {
    private final ChangeLog log;
    private final LogCatalog catalog;
    private final ScratchDirectory scratch;
    private final Optional<MemberId> only;

    /// @param only the member of a single-member cluster; empty if the cluster may have more
    HashKvVerifier(
            ChangeLog log, LogCatalog catalog, ScratchDirectory scratch, Optional<MemberId> only) {
        this.log = log;
        this.catalog = catalog.withoutMismatches();
        this.scratch = scratch;
        this.only = only;
    }

    /// The result of the comparison.
    sealed interface Answer {
        record Verified(Sampled sample) implements Answer {}

        /// The snapshot and changes differ from the samples of several members.
        record Mismatch(String problem, Sampled sample) implements Answer {}

        /// The snapshot and changes differ from one member's sample, so either side may be corrupt.
        record Disputed(String problem) implements Answer {}

        /// The answer when the archive has no comparable sample.
        record Unknown(String why) implements Answer {}

        /// The answer when a segment with a sample, or one before it, cannot be read.
        record Unreadable(String why) implements Answer {}
    }

    /// @param file the snapshot file, which has passed the `structure` check
    /// @param digest its keyspace digest
    Answer of(Manifest manifest, Path file, OptionalLong digest)
            throws IOException, InterruptedException {
        var entry = nearest(manifest);
        if (entry.isEmpty()) {
            return new Answer.Unknown("the archive has no HashKV sample for this snapshot");
        }
        try {
            // The samples of another branch say nothing about this snapshot.
            var chain = catalog.withSegments(catalog.leadingTo(List.of(entry.get())));
            if (!continues(chain, manifest, digest)) {
                return new Answer.Unknown(
                        "the archive continues different data than this snapshot's");
            }
            return compare(manifest, file, chain, samples(entry.get(), manifest));
        } catch (SegmentException | NoSuchFileException lost) {
            // The segment check reports the details.
            return new Answer.Unreadable(
                    "a segment after the snapshot cannot be read: %s".formatted(lost.getMessage()));
        } catch (UnreadableException failure) {
            return new Answer.Unreadable(failure.problem());
        } catch (OperatorException refused) {
            if (refused.failure() != Failure.WRONG_KEY) {
                throw refused;
            }
            return new Answer.Unreadable(refused.problem());
        }
    }

    private boolean continues(LogCatalog chain, Manifest manifest, OptionalLong digest)
            throws IOException {
        for (var entry : chain.segments()) {
            if (entry.first() - 1 <= manifest.revision() && manifest.revision() <= entry.last()) {
                return Agreement.of(digest, log.digestAt(entry, manifest.revision(), scratch))
                        != Agreement.DIFFERENT;
            }
        }
        return true;
    }

    private Answer compare(
            Manifest manifest, Path file, LogCatalog chain, List<HashKvSample> samples)
            throws IOException, InterruptedException {
        try (var base = SnapshotFile.open(file)) {
            var rebuild =
                    Rebuild.from(base)
                            .events(new LogEventSource(log, chain, manifest.lineage(), scratch))
                            .upTo(samples.getFirst().revision());
            return compare(rebuild, samples, manifest.source().member());
        } catch (RebuildException hole) {
            return new Answer.Unknown(
                    "the archive is incomplete up to revision %d: %s"
                            .formatted(samples.getFirst().revision(), hole.getMessage()));
        }
    }

    /// Returns the segment with the best sample at or after the snapshot's revision.
    private Optional<Entry> nearest(Manifest manifest) {
        return catalog.segments().stream()
                .filter(entry -> entry.lineage().equals(manifest.lineage()))
                .filter(entry -> first(listed(entry), manifest).isPresent())
                .min(
                        Comparator.comparing(
                                (Entry entry) -> first(listed(entry), manifest).orElseThrow(),
                                preference(manifest.source().member())));
    }

    /// Orders the samples: first those from members other than the snapshot's source, then those
    /// that need the fewest changes replayed.
    private static Comparator<HashKvSample> preference(MemberId source) {
        return Comparator.comparing((HashKvSample sample) -> sample.member().equals(source))
                .thenComparingLong(HashKvSample::revision);
    }

    /// Returns the samples in the footer, which are masked for an encrypted segment.
    private static List<HashKvSample> listed(Entry entry) {
        return entry.segment()
                .encryption()
                .map(EncryptionHeader::samples)
                .orElse(entry.segment().samples());
    }

    private static Optional<HashKvSample> first(List<HashKvSample> samples, Manifest manifest) {
        return samples.stream()
                .filter(sample -> sample.revision() >= manifest.revision())
                .filter(sample -> sample.compactRevision() >= manifest.compactRevision())
                .min(preference(manifest.source().member()));
    }

    /// Returns the samples of all members at the revision of the best sample.
    private List<HashKvSample> samples(Entry entry, Manifest manifest) throws IOException {
        var samples = log.samples(entry, scratch);
        var nearest = first(samples, manifest).orElseThrow();
        return samples.stream().filter(sample -> sample.revision() == nearest.revision()).toList();
    }

    private Answer compare(Rebuild rebuild, List<HashKvSample> samples, MemberId source)
            throws IOException, InterruptedException {
        var agreed = new ArrayList<HashKvSample>();
        var contradicting = new ArrayList<HashKvSample>();
        for (var sample : samples) {
            if (rebuild.hashKv(sample.revision(), sample.compactRevision())
                    instanceof HashKv.Hash ours) {
                if (ours.matches(sample.hash())) {
                    agreed.add(sample);
                } else if (ours.contradicts(sample.hash())) {
                    contradicting.add(sample);
                }
            }
        }
        if (contradicting.isEmpty()) {
            if (agreed.isEmpty()) {
                return new Answer.Unknown(
                        "the HashKV samples are not comparable with the snapshot");
            }
            return confirmed(agreed, source)
                    ? new Answer.Verified(sampled(agreed))
                    : new Answer.Unknown(
                            "only the member that provided the snapshot confirmed its HashKV");
        }
        var details =
                contradicting.stream()
                        .map(HashKvVerifier::mismatch)
                        .collect(Collectors.joining("; "));
        if (!agreed.isEmpty()) {
            return new Answer.Disputed("the members disagree with each other: " + details);
        }
        return contradicting.stream().map(HashKvSample::member).distinct().count() > 1
                ? new Answer.Mismatch(details, sampled(contradicting))
                : new Answer.Disputed(
                        "either the backup or the only sampled member is corrupt: " + details);
    }

    /// Returns whether a member other than the snapshot's source agrees. The source member cannot
    /// confirm its own snapshot unless it is the only member.
    private boolean confirmed(List<HashKvSample> agreed, MemberId source) {
        return only.equals(Optional.of(source))
                || agreed.stream().anyMatch(sample -> !sample.member().equals(source));
    }

    /// Describes a mismatch without the hashes, because verification records are not encrypted.
    private static String mismatch(HashKvSample sample) {
        return "HashKV at revision %d does not match member %s (compact revision %d)"
                .formatted(sample.revision(), sample.member(), sample.compactRevision());
    }

    private static Sampled sampled(List<HashKvSample> samples) {
        var last = samples.getLast();
        return new Sampled(
                samples.stream().map(HashKvSample::member).toList(),
                last.revision(),
                last.compactRevision(),
                last.at());
    }
}
