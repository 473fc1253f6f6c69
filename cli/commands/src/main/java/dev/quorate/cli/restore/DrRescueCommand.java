package dev.quorate.cli.restore;

import dev.quorate.Text;
import dev.quorate.app.adoption.EtcdDiscovery;
import dev.quorate.app.rescue.RescueService.Rescued;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.EtcdVersionOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.RancherServer;
import dev.quorate.restore.rescue.RescueResult.Names;
import dev.quorate.restore.rescue.Verdict;
import dev.quorate.restore.rescue.read.Damage;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Implements `quorate dr rescue`.
@Command(
        name = "rescue",
        description = {
            "Rescue the data of an etcd that does not start",
            "Explains the damage in the data directories of stopped members, or in a database or"
                + " snapshot file, and writes a verified snapshot file. Never changes its input,"
                + " and needs no backup or state directory. Exits with code 0 if the result is"
                + " exact, 3 if it is not, and 13 if no key was found."
        },
        footer = {
            "  quorate dr rescue /var/lib/etcd",
            "  quorate dr rescue /var/lib/etcd --dry-run",
            "  quorate dr rescue /var/lib/etcd --to-file /root/rescued.db",
            "  quorate dr rescue snapshot.db --to-file rescued.db",
            "  quorate dr rescue node1/etcd node2/etcd node3/etcd --to-file rescued.db"
        })
public final class DrRescueCommand extends BaseCommand {

    private static final int SHOWN_MAX = 10;
    private static final String INDENT = " ".repeat(11);

    @Parameters(
            paramLabel = "PATH",
            arity = "1..*",
            description =
                    "The data directory of a stopped member, or a copy. All must be from one"
                        + " cluster. Or one database or snapshot file, which may be compressed.")
    private List<Path> directories = List.of();

    @Option(names = "--to-file", paramLabel = "FILE", description = "The snapshot file to create.")
    private @Nullable Path file;

    @Option(
            names = "--include-doubtful",
            description = "Keep keys that may have been deleted or have another value.")
    private boolean includeDoubtful;

    @Option(
            names = "--etcd-version",
            paramLabel = "VERSION",
            description =
                    "The etcd release that replays the log (default: one of the data's minor"
                            + " version).")
    private @Nullable String version;

    @Option(names = "--dry-run", description = "Only explain the damage.")
    private boolean dryRun;

    @Mixin private OutputOptions output;
    @Mixin DiskReserveOption reserve;
    @Mixin YesOption yes;

    @Override
    protected boolean changesState() {
        return false;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (file == null && !dryRun) {
            throw usageError("specify --to-file FILE, or --dry-run");
        }
        var release =
                Optional.ofNullable(version)
                        .map(text -> EtcdVersionOption.parse(text, spec.commandLine()));
        var terminal = terminal();
        boolean inDataDirectory =
                directories.stream()
                        .anyMatch(path ->
                                !Files.isRegularFile(path)
                                        || path.toAbsolutePath().endsWith("snap/db"));
        if (!output.format.document() && inDataDirectory) {
            terminal.data(
                    "Stop etcd's service first, and keep it stopped: failed starts overwrite data"
                            + " that can be rescued.");
            Optional<RancherServer> server = EtcdDiscovery.localServerOf(directories);
            if (server.isPresent()) {
                terminal.data("  " + server.get().stopCommand());
            } else {
                terminal.data("  systemd: systemctl stop etcd");
                terminal.data("  kubeadm: systemctl stop kubelet");
            }
            terminal.data("");
        }
        try (var service = services().rescue(directories, terminal)) {
            var diagnosis = service.diagnosis();
            if (!output.format.document()) {
                print(diagnosis.damage());
            }
            if (dryRun || file == null) {
                terminal.print(
                        diagnosis, output.format, _ -> terminal.data("Nothing was changed."));
                if (file == null) {
                    terminal.next(terminal.realRun().with("--to-file", "rescued.db"));
                }
                return ExitCode.DONE;
            }
            var rescued = service.rescue(file, includeDoubtful, release, terminal);
            terminal.print(rescued, output.format, this::print);
            return rescued.result().verdict() == Verdict.EXACT ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private void print(List<Damage> damage) {
        if (damage.isEmpty()) {
            field("Damage", "none found");
        }
        for (var found : damage) {
            field(
                    "Damage",
                    (directories.size() > 1 ? found.directory() + ": " : "") + found.description());
            if (!found.etcdErrors().isEmpty()) {
                field(
                        "",
                        found.etcdErrors().stream()
                                .collect(
                                        Collectors.joining(
                                                "\" or \"", "etcd can report this as \"", "\".")));
            }
        }
    }

    private void print(Rescued rescued) {
        var result = rescued.result();
        field(
                "Verdict",
                result.verdict().label()
                        + ": "
                        + switch (result.verdict()) {
                            case EXACT -> "the file has everything that was written to this data";
                            case EXACT_TO_REVISION ->
                                    "the file is the true state at revision %d, and later writes may be lost"
                                            .formatted(result.revision());
                            case DOUBTFUL ->
                                    "surviving pages cover the damage, but the result cannot be"
                                            + " verified";
                            case PARTIAL -> "some keys are or may be lost";
                            case UNPROVEN ->
                                    "keys may be lost or stale, and deleted keys may have returned";
                        });
        field(
                "Rescued",
                "revision %d, %s, in %s"
                        .formatted(
                                result.revision(),
                                Text.count(result.keys(), "key"),
                                rescued.file()));
        field("Source", result.source());
        var ranges = result.lost().revisions();
        if (!ranges.isEmpty()) {
            field(
                    "Lost",
                    "any keys that were last written at revisions "
                            + ranges.stream()
                                    .limit(SHOWN_MAX)
                                    .map(range ->
                                            range.from()
                                                    + (range.to() > range.from()
                                                            ? "-" + range.to()
                                                            : ""))
                                    .collect(Collectors.joining(", "))
                            + more(ranges.size()));
        }
        print("Lost", result.lost().names(), "that the log mentions:");
        print(
                "Doubtful",
                result.doubtful().names(),
                "that may be deleted or wrong, "
                        + (includeDoubtful
                                ? "included:"
                                : "left out (keep with --include-doubtful):"));
        result.notes().forEach(note -> field("Note", note));
        print(
                "If Quorate manages the cluster, or has adopted it with its hosts:",
                rescued.procedures().quorate());
        print("For kubeadm, as root:", rescued.procedures().kubeadm());
        print("For plain etcd, as root:", rescued.procedures().etcd());
        print("For k3s and RKE2, as root:", rescued.procedures().rancher());
    }

    private void print(String label, Names names, String description) {
        if (names.keyCount() > 0) {
            field(label, Text.count(names.keyCount(), "key") + " " + description);
            names.keys().stream()
                    .limit(SHOWN_MAX)
                    .forEach(name -> field("", "  " + name.object().orElse(name.key())));
            if (names.keyCount() > SHOWN_MAX) {
                field("", " " + more(names.keyCount()));
            }
        }
    }

    private static String more(long count) {
        return count > SHOWN_MAX
                ? " and %d more (listed by -o json)".formatted(count - SHOWN_MAX)
                : "";
    }

    private void print(String heading, List<String> commands) {
        if (commands.isEmpty()) {
            return;
        }
        terminal().data("\n" + heading);
        commands.forEach(line -> terminal().data("  " + line));
    }

    private void field(String label, String text) {
        Text.wrapped(RestoreView.field(label, text), INDENT).forEach(terminal()::data);
    }
}
