package dev.quorate.cli.restore;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.restore.Runbook;
import dev.quorate.app.restore.RunbookFacts;
import dev.quorate.backup.catalog.DrillRecords;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

@Command(
        name = "runbook",
        description = {
            "Write what to type when something of this cluster is lost: a member, a majority, data,"
                    + " the manager, everything. In Markdown, with its own names, addresses and"
                    + " times.",
            "It is written without the cluster, and without the store, too. Keep it elsewhere."
        },
        footer = "  quorate dr runbook -c dev --to-file dev.md")
public final class DrRunbookCommand extends BaseCommand {
    private static final Duration LOOK_DEADLINE = Duration.ofSeconds(2);

    @Option(
            names = "--to-file",
            paramLabel = "FILE",
            description = "Write it there instead; a file that exists is replaced.")
    private @Nullable Path file;

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().clusters().withBackups(app().open(option.name))) {
            option.name = cluster.name();
            var facts = facts(cluster);
            var lines = Runbook.lines(facts);
            facts.storeProblem()
                    .ifPresent(problem -> terminal.note("warning: the store: " + problem));
            if (file == null) {
                lines.forEach(terminal::data);
            } else {
                write(file.toAbsolutePath(), lines);
                terminal.data("%s: %d lines".formatted(file, lines.size()));
            }
            return facts.storeProblem().isPresent() ? ExitCode.WARNINGS : ExitCode.DONE;
        }
    }

    private static void write(Path target, List<String> lines) throws IOException {
        var partial = target.resolveSibling(target.getFileName() + ".partial");
        Files.write(
                partial,
                lines,
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.WRITE);
        Files.move(
                partial,
                target,
                StandardCopyOption.ATOMIC_MOVE,
                StandardCopyOption.REPLACE_EXISTING);
    }

    private RunbookFacts facts(Cluster cluster) throws IOException, InterruptedException {
        var now = app().clock().instant();
        var members = members(cluster);
        var key = cluster.pki().signer().verifyingKey();
        try (var scope = BackupScope.named(app(), option.name, store.address(spec.commandLine()))) {
            var backups = scope.catalogue();
            var window = RecoveryWindow.of(backups, scope.log().catalogue(), key);
            return new RunbookFacts(
                    cluster.spec(),
                    members,
                    app().stateDirectory().root(),
                    Optional.of(scope.address()),
                    store.arguments(),
                    key.fingerprint(),
                    backups.backups().stream()
                            .filter(backup -> backup.choosable(key))
                            .max(
                                    RepositorySummary.newestAt(
                                            app().clock().instant(),
                                            backup -> backup.manifest().takenAt())),
                    window.newest().stream().findFirst(),
                    DrillRecords.open(scope.store(), scope.name()).newest(key, 1).stream()
                            .findFirst(),
                    Optional.empty(),
                    BuildVersion.read(),
                    now);
        } catch (OperatorException unreadable) {
            if (unreadable.failure() != Failure.STORE_UNREACHABLE) {
                throw unreadable;
            }
            var specified = cluster.spec();
            return new RunbookFacts(
                    specified,
                    members,
                    app().stateDirectory().root(),
                    store.address(spec.commandLine()).or(() -> specified.backup().store()),
                    store.arguments(),
                    key.fingerprint(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.of(unreadable.problem()),
                    BuildVersion.read(),
                    now);
        }
    }

    /// As the cluster itself has them, while it can be asked.
    private static List<String> members(Cluster cluster) throws IOException, InterruptedException {
        var seen =
                cluster.observe(LOOK_DEADLINE).members().stream()
                        .map(member -> member.member().name())
                        .filter(name -> !name.isEmpty())
                        .toList();
        return seen.isEmpty()
                ? ClusterRegistry.placements(cluster.spec()).stream()
                        .map(placement -> placement.member())
                        .toList()
                : seen;
    }
}
