package dev.quorate.cli.snapshot;

import static dev.quorate.cli.backup.BackupView.field;

import dev.quorate.Text;
import dev.quorate.app.snapshot.SnapshotFileService;
import dev.quorate.app.snapshot.SnapshotFileService.Verified;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.ExitCode;

import java.util.List;

/// Formats the verification result of a snapshot file as text.
final class SnapshotView {
    static final String FILE_HELP =
            "The output of etcdctl snapshot save or a copy of member/snap/db. May be in a gzip,"
                    + " zstd, zip or tar file, or in a directory.";

    private SnapshotView() {}

    static List<String> lines(Verified file) {
        var packaging =
                file.packaging().isEmpty()
                        ? ""
                        : " (%s%s)"
                                .formatted(
                                        String.join(", ", file.packaging()),
                                        file.entry().map(", entry "::concat).orElse(""));
        return List.of(
                field("File", Text.printable(file.file()) + packaging),
                field(
                        "Verified",
                        file.checksumVerified()
                                ? "checksum and structure"
                                : SnapshotFileService.NO_CHECKSUM),
                field(
                        "Snapshot",
                        "revision %d, %s, %s, etcd %s"
                                .formatted(
                                        file.revision(),
                                        Text.count(file.keys(), "key"),
                                        Text.size(file.bytes()),
                                        file.etcdVersion())),
                field("Auth", file.authEnabled() ? "enabled" : "disabled"));
    }

    /// Prints the warnings and returns the exit code.
    static int warn(Verified file, Terminal terminal) {
        file.warnings().forEach(terminal::warning);
        return file.warnings().isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
    }
}
