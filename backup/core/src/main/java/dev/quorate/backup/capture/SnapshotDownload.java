package dev.quorate.backup.capture;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Manifest.Source;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.StreamDigest;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.io.DiskReserve;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Streams a snapshot to a file, trying members in order until one provides an intact snapshot.
final class SnapshotDownload {
    private static final Duration CALL_DEADLINE = Duration.ofSeconds(10);
    private static final Duration IDLE_DEADLINE = Duration.ofSeconds(30);
    private static final String NO_BACKUP = "No backup was taken. Existing backups are unchanged.";
    private static final int BUFFER_BYTES = 256 << 10;

    private final String cluster;
    private final ClusterSpec spec;
    private final Etcd etcd;
    private final InstantSource clock;
    private final TransferListener listener;
    private final List<String> warnings = new ArrayList<>();
    private Optional<OperatorException> corruptSource = Optional.empty();

    /// The reports of verified snapshots, because verification reads the whole file.
    private final Map<Downloaded, SnapshotReport> verified = new ConcurrentHashMap<>();

    SnapshotDownload(ClusterSpec spec, Etcd etcd, InstantSource clock, TransferListener listener) {
        this.cluster = spec.name();
        this.spec = spec;
        this.etcd = etcd;
        this.clock = clock;
        this.listener = listener;
    }

    /// A downloaded snapshot that is not verified yet.
    ///
    /// @param digest has received the same bytes as the file
    /// @param etcdVersion the version of the source member
    /// @param takenAt the time just after the linearizable read, truncated to milliseconds
    /// @param revision the snapshot's revision, not yet verified
    /// @param members all candidates; those that failed come last, because their data may be
    ///   corrupt
    record Downloaded(
            Path file,
            StreamDigest digest,
            Source source,
            String etcdVersion,
            Instant takenAt,
            long revision,
            List<MemberView> members) {}

    /// Processes a downloaded snapshot.
    @FunctionalInterface
    interface Handler<T> {
        /// @throws OperatorException from [#verify], which makes the download try the next member
        T of(Downloaded snapshot) throws IOException, InterruptedException;
    }

    /// Returns the reasons why members were skipped.
    List<String> warnings() {
        return List.copyOf(warnings);
    }

    /// Returns the error for the first member whose snapshot was corrupt, if any.
    Optional<OperatorException> corruptSource() {
        return corruptSource;
    }

    /// @param candidates at least one member, in order of preference
    /// @param file created by this method; may be left behind after a failure
    <T> T to(Path file, List<MemberView> candidates, Handler<T> use)
            throws IOException, InterruptedException {
        var members = new ArrayList<>(candidates);
        for (var candidate : candidates) {
            try {
                return use.of(from(candidate, file, List.copyOf(members)));
            } catch (EtcdException failed) {
                if (failed.kind() == EtcdException.Kind.DENIED) {
                    var text = String.valueOf(failed.getMessage());
                    throw AccessDenied.of(spec, text, NO_BACKUP);
                }
                warnings.add(
                        "cannot get a snapshot from %s: %s"
                                .formatted(candidate.member().label(), failed.getMessage()));
            } catch (OperatorException corrupt) {
                if (corrupt.code() != ErrorCode.SNAPSHOT_CORRUPT) {
                    throw corrupt;
                }
                corruptSource = corruptSource.or(() -> Optional.of(corrupt));
                warnings.add(
                        "%s; if this happens again, run: %s"
                                .formatted(
                                        corrupt.problem(),
                                        replaceCommand(candidate.member().label())));
            }
            Files.deleteIfExists(file);
            Collections.rotate(members, -1);
        }
        throw corruptSource.orElseGet(() ->
                ErrorCode.NO_SNAPSHOT.error(
                        String.join("; ", warnings),
                        NO_BACKUP,
                        Subcommand.CLUSTER_STATUS
                                .on(cluster)
                                .comment("check the members")
                                .then(Remedy.check("repeat the command"))));
    }

    /// @param members all candidates
    private Downloaded from(MemberView member, Path file, List<MemberView> members)
            throws EtcdException, IOException, InterruptedException {
        var endpoint = member.endpoint();
        // After a linearizable read, the member has applied all acknowledged writes. The snapshot
        // must contain at least the member's revision at that point.
        etcd.members(endpoint, true, CALL_DEADLINE);
        var probe = etcd.probe(endpoint, CALL_DEADLINE);
        var status =
                probe.status()
                        .orElseThrow(
                                () -> new EtcdException(EtcdException.Kind.OTHER, probe.problem()));
        var takenAt = clock.instant().truncatedTo(ChronoUnit.MILLIS);
        listener.started(
                "streaming from " + member.member().label(),
                member.answered().map(Answered::dbSize).orElse(0L));
        var ownerOnly =
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
        Files.createFile(file, ownerOnly);
        var digest = new StreamDigest();
        try (var out =
                new BufferedOutputStream(
                        DiskReserve.output(file, StandardOpenOption.TRUNCATE_EXISTING),
                        BUFFER_BYTES)) {
            etcd.snapshot(endpoint, new ObservedOutput(out, digest, listener), IDLE_DEADLINE);
            out.flush();
        }
        var source = new Source(member.member().label(), status.member(), status.revision());
        return new Downloaded(
                file, digest, source, status.version(), takenAt, revision(file, source), members);
    }

    private long revision(Path file, Source source) throws IOException {
        try (var snapshot = SnapshotFile.open(file)) {
            return snapshot.revision();
        } catch (SnapshotException unreadable) {
            throw rejected(source, unreadable.finding());
        }
    }

    /// Rejects a snapshot that is truncated, contains a corrupt page, or is older than the member's
    /// revision before the download.
    SnapshotReport verify(Downloaded downloaded) throws IOException, InterruptedException {
        var known = verified.get(downloaded);
        if (known != null) {
            return known;
        }
        var source = downloaded.source();
        try (var snapshot = SnapshotFile.open(downloaded.file())) {
            return switch (snapshot.verifyReceived(downloaded.digest())) {
                case SnapshotVerdict.Corrupt(var findings) ->
                        throw rejected(source, findings.getFirst());
                case SnapshotVerdict.Intact(var report) -> {
                    if (report.revision() < source.barrierRevision()) {
                        throw corrupt(
                                source,
                                "its revision is %d, but the member was already at revision %d"
                                        .formatted(report.revision(), source.barrierRevision()));
                    }
                    verified.put(downloaded, report);
                    yield report;
                }
            };
        } catch (SnapshotException unreadable) {
            throw rejected(source, unreadable.finding());
        }
    }

    private OperatorException rejected(Source source, Corruption finding) {
        if (finding.kind() != Corruption.Kind.FORMAT_UNSUPPORTED) {
            return corrupt(source, finding.toString());
        }
        return ErrorCode.UNSUPPORTED_VERSION.error(
                "cannot read the snapshot from member %s: %s"
                        .formatted(source.name(), finding.detail()),
                "The snapshot was not uploaded. Existing backups are unchanged.",
                Remedy.check(
                        "upgrade Quorate, and take snapshots with etcdctl snapshot save until"
                                + " then"));
    }

    private OperatorException corrupt(Source source, String why) {
        return ErrorCode.SNAPSHOT_CORRUPT.error(
                "the snapshot from member %s is corrupt: %s".formatted(source.name(), why),
                "The snapshot was not uploaded. Existing backups are unchanged.",
                Remedy.check("repeat the command")
                        .then(
                                replaceCommand(source.name())
                                        .comment(
                                                "if it fails again, the member's data is"
                                                        + " corrupt")));
    }

    private Remedy replaceCommand(String member) {
        return switch (spec) {
            case ManagedSpec _ -> Subcommand.MEMBER_REPLACE.on(cluster).with(member);
            case AdoptedSpec _ -> Subcommand.DR_RUNBOOK.on(cluster);
        };
    }

    /// Hashes the stream and reports its progress.
    private static final class ObservedOutput extends FilterOutputStream {
        private final StreamDigest digest;
        private final TransferListener listener;

        ObservedOutput(OutputStream sink, StreamDigest digest, TransferListener listener) {
            super(sink);
            this.digest = digest;
            this.listener = listener;
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] buffer, int offset, int length) throws IOException {
            out.write(buffer, offset, length);
            digest.write(buffer, offset, length);
            listener.transferred(length);
        }
    }
}
