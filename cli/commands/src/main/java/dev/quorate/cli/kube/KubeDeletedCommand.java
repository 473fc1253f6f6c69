package dev.quorate.cli.kube;

import dev.quorate.RemedyStep;
import dev.quorate.Text;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.kube.KubeDeletionService;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DecoderOptions;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/// Implements `quorate kube deleted`.
@Command(
        name = "deleted",
        description = {
            "List deleted Kubernetes objects, grouped into incidents",
            "Leaves out routine deletions, such as events, leases and objects that controllers"
                    + " replace. Exits with code 3 if part of the history is missing, or an"
                    + " object is malformed."
        },
        footer = {
            "  quorate kube deleted -c prod --since 1h",
            "  quorate kube deleted -c prod --since 7d -o wide"
        })
public final class KubeDeletedCommand extends BaseCommand {
    @Option(
            names = "--since",
            paramLabel = "TIME",
            description =
                    "How far back to search: a duration such as 1h (default: 24h), or a time such"
                            + " as 2026-01-02T03:04:05Z.")
    private String since = "24h";

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private HistoryOptions history;
    @Mixin private DecoderOptions storage;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var start =
                TargetOptions.time(
                        "--since",
                        since.matches("(\\d+[a-z]+)+") ? "now-" + since : since,
                        services().clock().instant(),
                        spec.commandLine());
        var query = HistoryQuery.of(KeyScope.all()).times(start, Instant.MAX);
        var terminal = terminal();
        try (var scope =
                trust.open(services().repositories(), option.name, store.choice(spec.commandLine()))
                        .choosing(history.choice())
                        .withIdentities(identity.identities())) {
            markIfUnverified(scope);
            List<String> options =
                    Stream.of(
                                    store.arguments(),
                                    trust.arguments(scope),
                                    history.arguments(),
                                    identity.arguments(),
                                    storage.arguments())
                            .flatMap(List::stream)
                            .toList();
            TrustedHistory stored = services().openHistory(scope, terminal);
            var found =
                    services()
                            .kubeDeletions(stored)
                            .find(query, storage.decoder(scope), options, terminal);
            terminal.print(
                    found,
                    output.format,
                    _ ->
                            terminal.data(
                                    table(found),
                                    "No deletions found since %s.".formatted(Text.time(start))));
            if (!found.kubernetes() && found.items().isEmpty()) {
                terminal.note(
                        "No Kubernetes object was written in this period. Check that --etcd-prefix"
                                + " matches the API server's.");
            }
            if (found.routine() > 0) {
                terminal.note(Text.count(found.routine(), "routine deletion") + " not shown.");
            }
            services().keyHistory(stored).reportEnd(query, found.newest(), terminal);
            found.warnings().forEach(terminal::warning);
            for (var gap : found.gaps()) {
                terminal.warning(
                        "cannot search %s: %s"
                                .formatted(
                                        gap.revisions().text(),
                                        Text.printable(String.join("; ", gap.reasons()))));
            }
            found.items().reversed().stream()
                    .max(Comparator.comparingInt(incident -> incident.objects().size()))
                    .ifPresent(largest -> terminal.next(largest.restore()));
            return found.gaps().isEmpty() && found.warnings().isEmpty()
                    ? ExitCode.DONE
                    : ExitCode.WARNINGS;
        }
    }

    private Table table(KubeDeletionService.Incidents found) {
        var wide = output.format == Format.WIDE;
        var table =
                new Table("TIME", "OBJECTS", "REVISION BEFORE", wide ? "COMMAND" : "DELETED")
                        .fitting(output.format, "DELETED");
        for (var incident : found.items()) {
            Iterator<String> lines =
                    wide
                            ? incident.restore().steps().stream().map(RemedyStep::text).iterator()
                            : List.of(incident.summary()).iterator();
            table.row(
                    (incident.timed() ? "" : "≤") + Text.time(incident.time()),
                    Text.number(incident.objects().size()),
                    Long.toString(incident.revisionBefore()),
                    lines.next());
            lines.forEachRemaining(line -> table.row("", "", "", line));
        }
        return table;
    }
}
