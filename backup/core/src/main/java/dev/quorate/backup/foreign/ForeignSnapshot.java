package dev.quorate.backup.foreign;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.repository.SnapshotUploader.Draft;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// A verified snapshot file that was written by another tool.
///
/// @param database the bare snapshot: `file` itself, or a copy in the temporary directory
/// @param packaging the compression and archive formats of `file`, outermost first
/// @param entry the name of the snapshot in its archive
/// @param modified the file's modification time; a snapshot does not record when it was taken
/// @param missingWrites why the database may lack acknowledged writes
public record ForeignSnapshot(
        Path file,
        Path database,
        List<String> packaging,
        Optional<String> entry,
        Instant modified,
        SnapshotReport report,
        List<MissingWrites> missingWrites) {
    private static final Corruption OTHER_PROGRAM =
            new Corruption(Kind.NOT_A_SNAPSHOT, 0, "it is the bbolt database of another program");

    /// Unpacks the file if necessary and verifies it. The file itself is only read.
    ///
    /// @param path the file, or a folder with one snapshot
    /// @throws OperatorException [Failure#MISMATCH] if it is damaged, [Failure#BAD_INPUT] if it is
    ///   not a snapshot
    public static ForeignSnapshot open(
            Path path, TemporaryDirectory temporary, TransferListener listener)
            throws IOException, InterruptedException {
        return open(SnapshotFolder.resolve(path, listener), temporary, listener);
    }

    /// Opens a file that has been found already.
    public static ForeignSnapshot open(
            SnapshotFolder.Found found, TemporaryDirectory temporary, TransferListener listener)
            throws IOException, InterruptedException {
        Path file = found.file();
        if (Files.notExists(file)) {
            throw ErrorCode.FILE_NOT_FOUND.error(
                    file + " does not exist",
                    Remedy.check("check the path, then run the command again"));
        }
        var database = file;
        try {
            // Opening a pipe would block until it has a writer.
            if (Files.exists(file) && !Files.isRegularFile(file)) {
                throw new SnapshotException(
                        Kind.NOT_A_REGULAR_FILE, 0, "the path is a device or pipe");
            }
            var modified =
                    Files.getLastModifiedTime(file).toInstant().truncatedTo(ChronoUnit.MILLIS);
            var unpacked = SnapshotUnpacker.unpack(file, temporary, listener);
            database = unpacked.database();
            listener.started("checking " + file.getFileName(), 0);
            try (var snapshot = SnapshotFile.open(database)) {
                return switch (snapshot.verify(TrailerRule.OPTIONAL)) {
                    case SnapshotVerdict.Intact(var report) ->
                            new ForeignSnapshot(
                                    file,
                                    database,
                                    unpacked.layers(),
                                    unpacked.entry(),
                                    modified,
                                    report,
                                    missingWrites(found, unpacked, report));
                    case SnapshotVerdict.Corrupt(var findings) ->
                            throw refusal(file, database, cause(snapshot, findings.getFirst()));
                };
            }
        } catch (SnapshotException unusable) {
            throw refusal(file, database, unusable.finding());
        }
    }

    private static List<MissingWrites> missingWrites(
            SnapshotFolder.Found found, SnapshotUnpacker.Unpacked unpacked, SnapshotReport report) {
        Path file = found.file();
        Path source = dataDirectory(file).orElse(file);
        var reasons = new ArrayList<MissingWrites>();
        // A checksum marks a snapshot that etcd has streamed, to which no log belongs.
        if (!report.trailerPresent()) {
            if (unpacked.hasLog()) {
                reasons.add(
                        MissingWrites.logInArchive(
                                file, unpacked.layers().contains(Wrapper.ZIP.label())));
            } else if (file.toAbsolutePath().endsWith("snap/db")
                    && Files.isDirectory(file.resolveSibling("../wal"))) {
                reasons.add(MissingWrites.logInDataDirectory(source));
            } else {
                found.folderWithLog().map(MissingWrites::logElsewhere).ifPresent(reasons::add);
            }
        }
        for (Corruption warning : report.warnings()) {
            if (warning.kind() == Kind.REVISIONS_MISSING) {
                reasons.add(MissingWrites.rescuable(warning.detail(), source));
            }
        }
        return reasons;
    }

    /// Returns all doubts about the database.
    public List<String> warnings() {
        return Stream.concat(
                        missingWrites.stream().map(MissingWrites::problem),
                        report.warnings().stream().map(Corruption::detail))
                .distinct()
                .toList();
    }

    /// Tells the bbolt database of another program, such as containerd, from a damaged snapshot.
    private static Corruption cause(SnapshotFile snapshot, Corruption finding)
            throws SnapshotException {
        return finding.kind() == Kind.BUCKET_MISSING
                        && Collections.disjoint(snapshot.buckets(), List.of("key", "meta"))
                ? OTHER_PROGRAM
                : finding;
    }

    private static OperatorException refusal(Path file, Path database, Corruption finding)
            throws IOException {
        var category =
                finding.kind() == Kind.EMPTY
                        ? Corruption.Category.FOREIGN
                        : finding.kind().category();
        var formats =
                Remedy.check(
                        "use the output of etcdctl snapshot save or a copy of member/snap/db, as it"
                                + " is or in a gzip, zstd, zip or tar file");
        String place;
        if (finding.kind() == Kind.PACKAGING_INVALID) {
            place = "at or before byte %d";
        } else if (database.equals(file)) {
            place = "at byte %d";
        } else {
            place = "at byte %d of the unpacked snapshot";
        }
        return switch (category) {
            case FOREIGN ->
                    ErrorCode.NOT_A_SNAPSHOT.error(
                            "%s is not an etcd snapshot: %s".formatted(file, finding.detail()),
                            formats.then(mayBeDamaged(file, finding) ? rescue(file) : Remedy.NONE));
            case UNSUPPORTED ->
                    ErrorCode.NOT_A_SNAPSHOT.error(
                            "cannot read %s: %s".formatted(file, finding.detail()), formats);
            case UNSTABLE ->
                    ErrorCode.FAILED.error(
                            "cannot verify %s: %s".formatted(file, finding.detail()),
                            Remedy.shell(
                                            "cp %s copy.db"
                                                    .formatted(ShellText.quoted(file.toString())))
                                    .comment("then use the copy"));
            case TRUNCATED, CORRUPT ->
                    ErrorCode.SNAPSHOT_CORRUPT
                            .error(
                                    "%s is damaged %s: %s"
                                            .formatted(
                                                    file,
                                                    place.formatted(finding.offset()),
                                                    finding.detail()),
                                    Remedy.check(
                                                    "copy the file again from its source, or use"
                                                            + " another snapshot")
                                            .then(rescue(file)))
                            .with("offset", finding.offset());
        };
    }

    /// Returns whether a file may be a damaged database rather than something else. Without its
    /// meta pages, a database does not look like one.
    private static boolean mayBeDamaged(Path file, Corruption finding) throws IOException {
        if (dataDirectory(file).isPresent()) {
            return true;
        }
        return finding.kind() == Kind.NOT_A_SNAPSHOT
                && !finding.equals(OTHER_PROGRAM)
                && DamagedFile.hasPages(file);
    }

    /// Returns the data directory whose database is this file.
    static Optional<Path> dataDirectory(Path file) {
        Path path = file.toAbsolutePath().normalize();
        return path.endsWith("member/snap/db")
                ? Optional.of(path.resolve("../../..").normalize())
                : Optional.empty();
    }

    /// Returns the command that rescues the file. It names the data directory if there is one,
    /// because its log has more writes and can fill holes.
    private static Remedy rescue(Path file) {
        return Subcommand.DR_RESCUE
                .with(dataDirectory(file).orElse(file).toString(), "--to-file", "rescued.db")
                .comment("if there is no intact copy");
    }

    /// Returns the minor version of the etcd that wrote the file, such as `3.5`. The patch version
    /// is not recorded. After a restore, the file has no cluster version.
    public String etcdVersion() {
        var state = report.state();
        return Stream.of(state.storageVersion(), state.clusterVersion())
                .filter(Objects::nonNull)
                .flatMap(text -> EtcdVersion.reported(text).stream())
                .findFirst()
                .map(EtcdVersion::line)
                .orElse(EtcdVersion.lineOfUnmarkedData(state.term() > 0));
    }

    /// Returns the lineage of this content, so that importing or restoring it again is recognized.
    public LineageId lineage() {
        return LineageId.ofImport(report.sha256());
    }

    /// Returns the ID that the file has as a backup.
    public BackupId id() {
        return new BackupId(modified, report.revision());
    }

    /// Returns the metadata for an upload of [#withTrailer].
    ///
    /// @throws OperatorException [Failure#REFUSED] if no supported etcd could restore the file
    public Draft draft(String clusterUid, AgeRecipients recipients, String toolVersion) {
        if (!EtcdVersion.ofLine(etcdVersion()).known()) {
            throw ErrorCode.UNSUPPORTED_VERSION.error(
                    "%s was written by etcd %s, which is not supported"
                            .formatted(file, etcdVersion()),
                    Remedy.check("restore the file with the tools of etcd " + etcdVersion()));
        }
        var source =
                new Manifest.Source(
                        Text.printable(String.valueOf(file.getFileName())),
                        MemberId.NONE,
                        report.revision());
        return new Draft(
                clusterUid,
                lineage(),
                lineage().clusterId(),
                etcdVersion(),
                source,
                report.revision(),
                toolVersion,
                modified,
                recipients,
                () -> new Checked(report.withTrailer(), List.of()));
    }

    /// Returns the snapshot in the form that etcd streams. If it has no SHA-256 trailer, one is
    /// appended to a copy. Call this at most once.
    public Path withTrailer(TemporaryDirectory temporary) throws IOException {
        if (report.trailerPresent()) {
            return database;
        }
        boolean original = database.equals(file);
        var copy = original ? temporary.resolve("copy.db", report.fileBytes()) : database;
        try (var out = Channels.newOutputStream(DurableFiles.append(copy))) {
            if (original) {
                Files.copy(file, out);
            }
            out.write(HexFormat.of().parseHex(report.sha256()));
        }
        return copy;
    }
}
