package dev.quorate.cli.command;

import dev.quorate.Text;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.backup.repository.EndorsementScan;
import dev.quorate.manager.spec.ClusterSpec;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Prints what a new signing key endorses and excludes.
public final class EndorsementView {
    private static final int BACKUPS_MAX = 10;

    private EndorsementView() {}

    public static void print(
            Terminal terminal,
            EndorsementScan.Summary objects,
            Optional<Instant> leakedSince,
            ClusterSpec spec) {
        terminal.note(
                "Endorse    %s, including %s"
                        .formatted(
                                Text.count(objects.endorsedObjects(), "object"),
                                Text.count(objects.endorsedBackups(), "backup")));
        if (leakedSince.isEmpty()) {
            terminal.note("Exclude    nothing; if the old key may have leaked, use --leaked-since");
            return;
        }
        List<String> backups = objects.excludedBackups();
        terminal.note(
                "Exclude    %s received since %s, including %s"
                        .formatted(
                                Text.count(objects.excludedObjects(), "object"),
                                Text.time(leakedSince.get()),
                                Text.count(backups.size(), "backup")));
        backups.stream().limit(BACKUPS_MAX).forEach(id -> terminal.note("           " + id));
        if (backups.size() > BACKUPS_MAX) {
            terminal.note("           and %d more".formatted(backups.size() - BACKUPS_MAX));
        }
        warnOfKits(terminal, spec.backup().escrow());
    }

    /// Warns after a leak. Only a cluster with an escrow can have a recovery kit.
    public static void warnOfKits(Terminal terminal, List<String> escrowRecipients) {
        if (!escrowRecipients.isEmpty()) {
            terminal.wrappedWarning(RecoveryKits.UNSAFE_AFTER_LEAK);
        }
    }
}
