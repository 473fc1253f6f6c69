package dev.quorate.cli.admin;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.cli.cluster.ClusterListCommand;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.ReconcileStatus;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

@Command(
        name = "status",
        description = {
            "Show whether a daemon runs, and for each cluster what it last decided and why.",
            "Exit code 0 it runs and is content, 3 it does not run, or waits or refuses something."
        },
        footer = "  quorate daemon status -o json")
public final class DaemonStatusCommand extends BaseCommand {
    @Mixin private OutputOptions output;

    /// @param note absent when no daemon has decided anything about it yet, or it cannot be read
    private record Watched(String cluster, Optional<ReconcileStatus> note) {
        boolean content() {
            return note.map(ReconcileStatus::kind).filter("healthy"::equals).isPresent();
        }

        Stream<ReconcileStatus> all() {
            return note.stream().flatMap(ReconcileStatus::all);
        }
    }

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        var home = app().stateDirectory();
        var daemon = home.watch().holder(Role.LEADER);
        var clusters = new ArrayList<Watched>();
        for (var name : home.clusters()) {
            try {
                var cluster = home.cluster(name).orElseThrow();
                if (cluster.record().state() != State.DESTROYED) {
                    clusters.add(new Watched(name, cluster.watchNote()));
                }
            } catch (OperatorException | IOException unreadable) {
                // The others are wanted all the more then.
                ClusterListCommand.warn(terminal, name, unreadable);
                clusters.add(new Watched(name, Optional.empty()));
            }
        }
        if (output.format.document()) {
            terminal.data(document(daemon, clusters), output.format);
        } else {
            print(terminal, daemon, clusters, output.format);
        }
        return daemon.isPresent() && clusters.stream().allMatch(Watched::content)
                ? ExitCode.DONE
                : ExitCode.WARNINGS;
    }

    private static void print(
            Terminal terminal, Optional<Holder> daemon, List<Watched> clusters, Format format) {
        terminal.data(
                daemon.map(holder ->
                                "Daemon   runs, pid %d, watching since %s"
                                        .formatted(holder.pid(), Text.time(holder.since())))
                        .orElse("Daemon   does not run"));
        if (clusters.isEmpty()) {
            return;
        }
        terminal.data("");
        var table =
                new Table("CLUSTER", "DECISION", "SINCE", "UNTIL", "WHY").fitting(format, "WHY");
        for (var watched : clusters) {
            if (watched.note().isEmpty()) {
                table.row(watched.cluster(), "none yet", "", "", "");
            }
            watched.all()
                    .forEach(note ->
                            table.row(
                                    watched.cluster(),
                                    said(note),
                                    Text.time(note.since()),
                                    note.until().map(Text::time).orElse(""),
                                    note.text()));
        }
        terminal.data(table);
        if (daemon.isEmpty()) {
            terminal.note("next:  quorate daemon run; what is shown was decided before it ended");
        }
        for (var watched : clusters) {
            watched.all()
                    .filter(note -> !note.remedy().isEmpty())
                    .forEach(note ->
                            terminal.note(
                                    "next:  %s: %s".formatted(watched.cluster(), note.remedy())));
        }
    }

    /// With the code by which the page on the daemon explains it.
    public static String said(ReconcileStatus note) {
        return note.code().isEmpty() ? note.kind() : note.kind() + " " + note.code();
    }

    private static Document document(Optional<Holder> daemon, List<Watched> clusters) {
        return new Document()
                .with("running", daemon.isPresent())
                .with("pid", daemon.map(Holder::pid).orElse(null))
                .with("since", daemon.map(holder -> holder.since().toString()).orElse(null))
                .with("person", daemon.map(Holder::person).orElse(null))
                .with(
                        "clusters",
                        clusters.stream()
                                .map(watched ->
                                        new Document()
                                                .with("name", watched.cluster())
                                                .with("decision", decision(watched.note()))
                                                .fields())
                                .toList());
    }

    /// The last decision as a document; null when there is none yet.
    public static @Nullable Object decision(Optional<ReconcileStatus> note) {
        return note.<Object>map(said ->
                        document(said)
                                .with(
                                        "beside",
                                        said.all()
                                                .skip(1)
                                                .map(other -> document(other).fields())
                                                .toList())
                                .fields())
                .orElse(null);
    }

    private static Document document(ReconcileStatus note) {
        return new Document()
                .with("kind", note.kind())
                .with("code", note.code().isEmpty() ? null : note.code())
                .with("reason", note.text())
                .with("remedy", note.remedy().isEmpty() ? null : note.remedy())
                .with("since", note.since().toString())
                .with("until", note.until().map(Instant::toString).orElse(null));
    }
}
