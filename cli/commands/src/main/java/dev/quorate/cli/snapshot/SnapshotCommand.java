package dev.quorate.cli.snapshot;

import dev.quorate.cli.command.CommandGroup;

import picocli.CommandLine.Command;

/// Groups the `snapshot` commands.
@Command(
        name = "snapshot",
        description = "Verify and inspect snapshot files of any tool",
        footerHeading = "%nExamples:%n",
        footer = {
            "  quorate snapshot verify snapshot.db",
            "  quorate snapshot show k0s_backup.tar.gz"
        })
public final class SnapshotCommand extends CommandGroup {}
