package dev.quorate.cli.backup;

import dev.quorate.Failure;
import dev.quorate.Remedy;
import dev.quorate.RemedyRenderer;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.VerifyService;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.verify.VerificationReport;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/// Verifies backups and archive segments.
@Command(
        name = "verify",
        description = {
            "Verify backups and the archive",
            "Reads the data back from the store. By default, verifies the newest backup. On a"
                + " mismatch, reports the object, the location and the revisions that cannot be"
                + " restored, and exits with code 13. An object that the store does not return is"
                + " not marked as corrupt: the exit code is 11, or 3 if only objects in cold"
                + " storage were left out."
        },
        footer = {
            "  quorate backup verify -c prod",
            "  quorate backup verify -c prod --all --level checksum",
            "  quorate backup verify -c prod --share 10%% --level hashkv"
        })
public final class BackupVerifyCommand extends RepositoryCommand {
    private static final int ALL_PERCENT = 100;

    /// The levels that can be requested. Only a drill reaches `restored`.
    enum Level {
        CHECKSUM,
        STRUCTURE,
        HASHKV
    }

    /// Parses a whole percentage such as `10%`.
    static final class Percentage implements ITypeConverter<Integer> {
        private static final Pattern FORM = Pattern.compile("([1-9]\\d?|100)%?");

        @Override
        public Integer convert(String text) {
            var form = FORM.matcher(text);
            if (!form.matches()) {
                throw new TypeConversionException(
                        "'%s' is not a whole percentage between 1%% and 100%%".formatted(text));
            }
            return Integer.valueOf(form.group(1));
        }
    }

    @Parameters(paramLabel = "ID", arity = "0..1", description = ID_HELP)
    private @Nullable String id;

    @Option(names = "--all", description = "Verify every backup and every archive segment.")
    private boolean all;

    @Option(
            names = "--share",
            paramLabel = "PERCENT",
            converter = Percentage.class,
            description =
                    "Verify this share of the stored data, such as 10%%, least recently verified"
                            + " first.")
    private @Nullable Integer share;

    @Option(
            names = "--level",
            paramLabel = "LEVEL",
            description = {
                "checksum: compare the checksum of the stored bytes.",
                "structure (default): also check the database structure, revision and key counts.",
                "hashkv: also compare the snapshot and later changes with the HashKV values that"
                        + " the cluster reported.",
                "Exits with code 3 if the given level is not reached."
            })
    private @Nullable Level level;

    @Mixin private IdentityOption identity;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if ((id != null ? 1 : 0) + (all ? 1 : 0) + (share != null ? 1 : 0) > 1) {
            throw usageError("ID, --all and --share are mutually exclusive");
        }
        try (var scope = openForReading().withIdentities(identity.identities())) {
            var service = services().verification(scope);
            var requested =
                    level == null
                            ? VerificationLevel.STRUCTURE
                            : VerificationLevel.valueOf(level.name());
            var percent = share == null ? ALL_PERCENT : share;
            var result =
                    all || share != null
                            ? service.verifyRepository(percent, requested, terminal())
                            : service.verifyBackup(id, requested, terminal());
            // Only a finding names revisions.
            boolean severalLineages =
                    (!result.report().ok() || !result.pendingRevisions().isEmpty())
                            && scope.hasSeveralLineages();
            terminal()
                    .print(
                            result,
                            output.format,
                            _ -> print(result, scope.name(), scope.verified(), severalLineages));
            var cluster = scope.cluster();
            if (!result.report().ok() && cluster.isPresent() && cluster.get().state().writable()) {
                services().inventory(cluster.get()).refresh(scope.address(), terminal());
            }
            warnOf(result.report().unread());
            int code = exitCode(result.report());
            if (code == ExitCode.DONE && level != null && !result.reached(requested)) {
                warnOfLevel(result, requested, scope.identities().any());
                return ExitCode.WARNINGS;
            }
            return code;
        }
    }

    private void warnOfLevel(
            VerifyService.Result result, VerificationLevel requested, boolean hasIdentity) {
        String problem = "the verification did not reach level " + requested.text();
        if (result.reached(VerificationLevel.STRUCTURE)) {
            terminal().warning(problem);
            return;
        }
        terminal().warning(problem + ", because encrypted objects could not be decrypted");
        terminal()
                .next(
                        Remedy.repeat()
                                .withAll(
                                        hasIdentity
                                                ? List.of("--identity", "FILE")
                                                : RemedyRenderer.UNKNOWN_KIT));
    }

    private static int exitCode(VerificationReport report) {
        if (!report.ok()) {
            return Failure.MISMATCH.exitCode();
        }
        if (report.unread().allCold()) {
            return ExitCode.WARNINGS;
        }
        return report.unread().any() ? Failure.STORE_UNREACHABLE.exitCode() : ExitCode.DONE;
    }

    private void print(
            VerifyService.Result result,
            String cluster,
            boolean verified,
            boolean severalLineages) {
        var terminal = terminal();
        var report = result.report();
        var table = new Table("ID", "REVISION", "LEVEL", "RESULT");
        for (var verdict : report.verdicts()) {
            var failure = verdict.level().verified() ? "MISMATCH" : "CORRUPT";
            String success = verified ? "ok" : "unverified";
            table.row(
                    verdict.backup().id().toString(),
                    Long.toString(verdict.backup().manifest().revision()),
                    verdict.level().text(),
                    verdict.ok() ? success : failure);
        }
        terminal.data(table, "No backups were checked.");
        if (all || share != null) {
            terminal.data(
                    "Checked %s and %s (%s)"
                            .formatted(
                                    Text.count(report.verdicts().size(), "backup"),
                                    Text.count(result.segments(), "segment"),
                                    Text.size(result.bytes())));
        }
        for (var item : result.items()) {
            item.note()
                    .ifPresent(note ->
                            terminal.note(
                                    "Backup %s reached only level %s: %s"
                                            .formatted(
                                                    item.id(),
                                                    item.level(),
                                                    Text.printable(note))));
        }
        for (var problem : report.problems()) {
            terminal.note("%s: %s".formatted(problem.object(), Text.printable(problem.problem())));
            MissingRange.revisionsOf(problem.affected())
                    .forEach(lost ->
                            terminal.note(
                                    "  %s cannot be restored"
                                            .formatted(lost.text(severalLineages))));
        }
        for (var pending : result.pendingRevisions()) {
            terminal.warning(
                    "%s cannot be restored until the base snapshot is uploaded"
                            .formatted(pending.text(severalLineages)));
            suggest(Subcommand.BACKUP_STATUS.on(cluster));
        }
        if (report.ok()) {
            return;
        }
        if (result.newestGood().isPresent()) {
            terminal.note(
                    "The newest backup without a known problem is %s."
                            .formatted(result.newestGood().get()));
            suggestRestore(cluster, result.newestGood().get().toString());
        } else {
            terminal.note(
                    "There is no good backup. If the cluster is down, use another copy of the"
                            + " store.");
            suggest(Subcommand.BACKUP_NOW.on(cluster));
        }
    }
}
