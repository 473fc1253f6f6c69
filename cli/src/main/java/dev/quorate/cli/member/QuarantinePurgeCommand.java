package dev.quorate.cli.member;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

@Command(
        name = "purge",
        description = {
            "Delete data that was set aside, for good.",
            "Look first that nothing on it is needed: it may be the last copy.",
            "Within a day it needs the cluster's name."
        },
        footer = "  quorate member quarantine purge local-2 aside-20260101T120000Z-removed -c dev")
public final class QuarantinePurgeCommand extends BaseCommand {
    private static final Duration FRESH = Duration.ofDays(1);

    @Parameters(index = "0", paramLabel = "HOST", description = "The host that it is on.")
    private String host = "";

    @Parameters(
            index = "1",
            paramLabel = "NAME",
            description = "Its name, as `aside list` shows it.")
    private String name = "";

    @Option(names = "--confirm", paramLabel = "NAME", description = "The cluster's name once more.")
    private @Nullable String confirm;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        try (var cluster = app().open(option.required())) {
            var at =
                    cluster.spec()
                            .host(host)
                            .orElseThrow(() ->
                                    new OperatorException(
                                            Failure.NOT_FOUND,
                                            ErrorCode.NO_SUCH_HOST,
                                            "cluster %s has no host '%s'"
                                                    .formatted(cluster.name(), host),
                                            "Nothing was changed.",
                                            "quorate member quarantine list -c " + cluster.name()));
            if (change.dryRun) {
                terminal.data("Would delete %s on %s. Nothing was changed.".formatted(name, host));
                return ExitCode.DONE;
            }
            var command =
                    "member quarantine purge %s %s -c %s".formatted(host, name, cluster.name());
            if (confirm != null || isFresh(cluster.hosts().asides(at))) {
                terminal.confirmByName(
                        change,
                        confirm,
                        cluster.name(),
                        "%s was set aside less than a day ago, and may be the last copy."
                                .formatted(name));
            } else {
                terminal.confirm(change, "Delete %s on %s for good".formatted(name, host));
            }
            try (var hold = hold(cluster, command)) {
                hold.check();
                cluster.hosts().purgeAside(at, name);
            }
            terminal.data("deleted %s on %s".formatted(name, host));
        }
        return ExitCode.DONE;
    }

    /// Also a full disk is no reason to do without: whoever sets data aside meanwhile may go on
    /// with the very directory that is being deleted.
    private HeldLock hold(Cluster cluster, String command) throws IOException {
        try {
            return cluster.lock(Role.OPERATION, command, caller().user(), change.lockTimeout());
        } catch (IOException failed) {
            throw full(failed, cluster.state().directory()).orElseThrow(() -> failed);
        }
    }

    /// What to do when there is no space for the file that keeps others off; empty when something
    /// else has failed.
    static Optional<OperatorException> full(IOException failed, Path home) {
        return Optional.of(String.valueOf(failed.getMessage()))
                .filter(why -> why.contains("No space left") || why.contains("quota exceeded"))
                .map(_ ->
                        new OperatorException(
                                Failure.HOST_ACCESS,
                                ErrorCode.STATE_DIR_FULL,
                                "the disk of %s has no space left, and to delete takes a few"
                                                .formatted(home)
                                        + " kilobytes",
                                "Nothing was deleted.",
                                "free them by something else, such as journalctl --vacuum-size=50M"
                                        + " or an old log; then run the same command again",
                                failed));
    }

    /// Whoever misses something misses it within a day.
    private boolean isFresh(List<QuarantinedData> asides) {
        var yesterday = app().clock().instant().minus(FRESH);
        return asides.stream()
                .anyMatch(aside -> aside.name().equals(name) && aside.when().isAfter(yesterday));
    }
}
