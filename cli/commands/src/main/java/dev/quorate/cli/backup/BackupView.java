package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.BackupInfo;
import dev.quorate.backup.capture.BackupTimes;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.catalog.VerificationEvidence;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// Formats backups as text.
public final class BackupView {
    /// A smaller backup takes a few seconds, so its phases are of no interest.
    private static final long TIMED_BYTES_MIN = 100L << 20;

    private BackupView() {}

    static Table table(List<BackupInfo> backups, boolean wide, Instant now) {
        var headings =
                new ArrayList<>(
                        List.of(
                                "ID",
                                "AGE",
                                "REVISION",
                                "KEYS",
                                "SIZE",
                                "STORED",
                                "ETCD",
                                "VERIFIED",
                                "SIGNER",
                                "NOTE"));
        if (wide) {
            headings.addAll(List.of("VERIFIED AT", "COMPACTED", "MEMBER", "LINEAGE"));
        }
        boolean withHolds = backups.stream().anyMatch(backup -> backup.hold().isPresent());
        if (withHolds) {
            headings.addAll(List.of("NAME", "HELD UNTIL", "REASON"));
        }
        var table = new Table(headings.toArray(String[]::new));
        for (var backup : backups) {
            var cells =
                    new ArrayList<>(
                            List.of(
                                    backup.id(),
                                    Text.ageOfEvent(
                                            Duration.between(backup.origin().takenAt(), now)),
                                    Long.toString(backup.origin().revision()),
                                    Long.toString(backup.contents().keys()),
                                    Text.size(backup.contents().rawBytes()),
                                    Text.size(backup.contents().storedBytes()),
                                    backup.origin().etcdVersion(),
                                    backup.verification().level(),
                                    backup.signature().signer(),
                                    note(backup, now)));
            if (wide) {
                var compacted =
                        backup.origin().compactRevision() < 0
                                ? "never"
                                : Long.toString(backup.origin().compactRevision());
                cells.addAll(
                        List.of(
                                Text.time(backup.verification().at()),
                                compacted,
                                backup.origin().sourceMember(),
                                backup.lineage().text()));
            }
            if (withHolds) {
                cells.addAll(backup.hold().map(BackupView::holdCells).orElse(List.of("", "", "")));
            }
            table.row(cells.toArray(String[]::new));
        }
        return table;
    }

    private static List<String> holdCells(HoldTerms hold) {
        return List.of(
                Text.printable(hold.name().orElse("")), end(hold), Text.printable(hold.reason()));
    }

    private static String end(HoldTerms hold) {
        return hold.expiresAt().map(Text::time).orElse("its release");
    }

    private static List<String> holdLines(BackupInfo backup) {
        if (backup.hold().isEmpty()) {
            return backup.held() ? List.of(field("Held", "until released")) : List.of();
        }
        HoldTerms hold = backup.hold().get();
        var lines = new ArrayList<String>();
        hold.name().ifPresent(name -> lines.add(field("Name", name)));
        lines.add(field("Held", "until " + end(hold)));
        if (!hold.reason().isEmpty()) {
            lines.add(field("Reason", hold.reason()));
        }
        return lines;
    }

    private static String note(BackupInfo backup, Instant now) {
        var notes = new ArrayList<String>();
        if (backup.imported()) {
            notes.add("imported");
        }
        if (backup.hold().flatMap(HoldTerms::expiresAt).filter(now::isAfter).isPresent()) {
            notes.add("hold expired");
        } else if (backup.held()) {
            notes.add("held");
        }
        if (backup.source().suspect()) {
            notes.add("suspect");
        }
        return String.join(",", notes);
    }

    /// Returns the result lines for a new backup.
    static List<String> summary(BackupInfo backup, BackupTimes times) {
        var verified =
                switch (backup.source().level()) {
                    case CORRUPT -> "FAILED verification";
                    case CHECKSUM -> "checksum verified";
                    case STRUCTURE -> "structure verified";
                    case HASHKV -> "verified against the cluster";
                    case RESTORED -> "verified by a restore";
                };
        var lines = new ArrayList<String>();
        lines.add(
                "Backup %s created: revision %d, %s"
                        .formatted(
                                backup.id(),
                                backup.origin().revision(),
                                Text.count(backup.contents().keys(), "key")));
        lines.add(
                "  %s (%s compressed%s), %s"
                        .formatted(
                                Text.size(backup.contents().rawBytes()),
                                Text.size(backup.contents().storedBytes()),
                                backup.encryption().isPresent() ? " and encrypted" : "",
                                verified));
        lines.add("  " + backup.location());
        if (backup.hold().isPresent()) {
            HoldTerms hold = backup.hold().get();
            String held = hold.name().map("Named %s, and held"::formatted).orElse("Held");
            lines.add("  %s until %s".formatted(held, end(hold)));
        }
        if (backup.contents().rawBytes() >= TIMED_BYTES_MIN) {
            lines.add("Total time: " + times.text());
        }
        return lines;
    }

    /// Returns all metadata of a backup, one field per line.
    static List<String> lines(BackupInfo backup, boolean withLineage) {
        var manifest = backup.source().manifest();
        var lines = new ArrayList<String>();
        lines.add(field("Backup", backup.id()));
        lines.addAll(holdLines(backup));
        lines.add(
                field(
                        "Cluster",
                        backup.imported()
                                ? backup.cluster()
                                : "%s (ID %s)"
                                        .formatted(backup.cluster(), backup.checks().clusterId())));
        if (withLineage) {
            lines.add(field("Lineage", backup.lineage().text()));
        }
        lines.add(
                backup.imported()
                        ? field(
                                "Imported",
                                "%s from %s (modified %s), etcd %s"
                                        .formatted(
                                                Text.time(manifest.verifiedAt()),
                                                backup.origin().sourceMember(),
                                                Text.time(backup.origin().takenAt()),
                                                backup.origin().etcdVersion()))
                        : field(
                                "Taken",
                                "%s from %s (ID %s), etcd %s, Quorate %s"
                                        .formatted(
                                                Text.time(backup.origin().takenAt()),
                                                backup.origin().sourceMember(),
                                                manifest.source().member(),
                                                backup.origin().etcdVersion(),
                                                manifest.toolVersion())));
        var compacted =
                backup.origin().compactRevision() < 0
                        ? "never compacted"
                        : "compacted at " + backup.origin().compactRevision();
        lines.add(field("Revision", backup.origin().revision() + ", " + compacted));
        backup.encryption()
                .ifPresent(age ->
                        lines.add(field("Encrypted", "to " + String.join(", ", age.recipients()))));
        lines.add(
                field(
                        "Content",
                        "%s, HashKV %d"
                                .formatted(
                                        Text.count(backup.contents().keys(), "key"),
                                        backup.checks().hashKv())));
        lines.add(
                field(
                        "Size",
                        Text.size(backup.contents().rawBytes())
                                + ", sha256 "
                                + backup.contents().sha256()));
        lines.add(
                field(
                        "Stored",
                        Text.size(backup.contents().storedBytes())
                                + ", sha256 "
                                + backup.checks().storedSha256()));
        lines.add(
                field(
                        "Auth",
                        "%s, revision %d"
                                .formatted(
                                        manifest.auth().enabled() ? "enabled" : "disabled",
                                        manifest.auth().revision())));
        lines.add(
                field(
                        "Verified",
                        backup.verification().level()
                                + " at "
                                + Text.time(backup.verification().at())));
        backup.source()
                .evidence()
                .ifPresent(evidence -> lines.add(field("Evidence", text(evidence))));
        backup.source().problem().ifPresent(problem -> lines.add(field("Problem", problem.text())));
        lines.add(
                field(
                        "Signer",
                        backup.signature().signer()
                                + backup.signature()
                                        .signerFingerprint()
                                        .map(key -> " (" + key + ")")
                                        .orElse("")));
        backup.suspicions().forEach(text -> lines.add(field("Suspect", text)));
        lines.add(field("Location", backup.location()));
        return lines.stream().map(Text::printable).toList();
    }

    /// Returns a line with a label and an aligned value.
    static String restoredFrom(LineageOrigin origin, boolean withLineage) {
        if (origin.lineage().imported()) {
            return field("Restored", "from a snapshot file at revision " + origin.revision());
        }
        return field(
                "Restored",
                "from cluster %s at revision %d%s"
                        .formatted(
                                origin.cluster(),
                                origin.revision(),
                                withLineage ? " (lineage %s)".formatted(origin.lineage()) : ""));
    }

    public static String field(String label, String value) {
        return "%-10s %s".formatted(label, value);
    }

    private static String text(VerificationEvidence evidence) {
        return switch (evidence) {
            case VerificationEvidence.Sampled(var members, var revision, _, var sampledAt) ->
                    "HashKV of %s at revision %d, sampled %s"
                            .formatted(
                                    members.stream()
                                            .map(MemberId::toString)
                                            .collect(Collectors.joining(" and ")),
                                    revision,
                                    Text.time(sampledAt));
            case VerificationEvidence.Restored(
                            var etcdVersion,
                            var revision,
                            var keys,
                            var millis) ->
                    "restored at revision %d with etcd %s, %s compared, serving after %s"
                            .formatted(
                                    revision,
                                    etcdVersion,
                                    Text.count(keys, "key"),
                                    Text.seconds(Duration.ofMillis(millis)));
        };
    }
}
