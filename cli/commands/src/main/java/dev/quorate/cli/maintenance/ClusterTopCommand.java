package dev.quorate.cli.maintenance;

import dev.quorate.OperatorException;
import dev.quorate.app.Errors;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.top.Ranking;
import dev.quorate.app.top.TopReport;
import dev.quorate.app.top.TopRequest;
import dev.quorate.app.top.TopService;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.DecoderOptions;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.HistoryRangeOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.KeyBytes;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.Optional;

/// Implements `quorate cluster top`.
@Command(
        name = "top",
        description = {
            "Show who fills etcd: the keys, objects and controllers that write the most",
            "Ranks the last hour of the archive by prefix and key, and Kubernetes objects by kind,"
                + " namespace, object and field manager. Without a readable, current archive, it"
                + " uses --live. Exits with code 3 if the period has a gap."
        },
        footer = {
            "  quorate cluster top -c prod",
            "  quorate cluster top -c prod --since now-6h --prefix /registry/pods/ --sort writes"
        })
public final class ClusterTopCommand extends BaseCommand {
    @Option(
            names = "--prefix",
            paramLabel = "PREFIX",
            converter = KeyBytes.Option.class,
            description = "Only keys with this prefix. They are grouped one level below it.")
    private KeyBytes prefix = new KeyBytes(new byte[0]);

    @Option(
            names = "--sort",
            paramLabel = "MEASURE",
            description = "Rank by bytes or writes (default: bytes).")
    private Ranking.Order order = Ranking.Order.BYTES;

    @Option(names = "--limit", paramLabel = "N", description = "Rows in each table (default: 5).")
    private int limit = 5;

    @Option(
            names = "--live",
            description =
                    "Rank the revisions since the last compaction, from a snapshot of one member.")
    private boolean live;

    @Mixin private ClusterArgument cluster;
    @Mixin private HistoryRangeOptions range;
    @Mixin private DecoderOptions storage;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private HistoryOptions history;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (limit < 1) {
            throw usageError("--limit must be at least 1");
        }
        TopReport report = read();
        terminal()
                .print(report, output.format, new TopView(terminal(), output.format, order)::print);
        report.warnings().forEach(terminal()::warning);
        if (report.writes() == report.deletions() && !output.format.document()) {
            terminal().note("No key was put in this period.");
        }
        return report.warnings().isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
    }

    private TopReport read() throws IOException, InterruptedException {
        Optional<String> ofBackups = givenOptions().forBackupHistory();
        if (ofBackups.isPresent()) {
            if (live) {
                throw usageError("--live cannot be used with " + ofBackups.get());
            }
            HistoryQuery period =
                    range.query(KeyScope.all(), services().clock().instant(), spec.commandLine());
            try (BackupScope scope = openScope()) {
                return service(storage.decoder(scope))
                        .ofBackups(services().openHistory(scope, terminal()), period, terminal());
            }
        }
        TopService ofMember = service(storage.decoder());
        try (Cluster running = clusters().open(cluster.name())) {
            if (!live && running.spec().backup().archive().isPresent()) {
                Optional<TopReport> archived = readCurrentArchive();
                if (archived.isPresent()) {
                    return archived.get();
                }
            }
            return ofMember.ofMember(running, terminal());
        }
    }

    /// Status suggests this command without options, so it must work without the store or its key.
    private Optional<TopReport> readCurrentArchive() throws IOException, InterruptedException {
        String cause;
        try (BackupScope scope = openScope()) {
            TopService service = service(storage.decoder(scope));
            TrustedHistory stored = services().openHistory(scope, terminal());
            Optional<String> lag = service.lag(stored, terminal());
            if (lag.isEmpty()) {
                HistoryQuery all = HistoryQuery.of(KeyScope.all());
                return Optional.of(service.ofBackups(stored, all, terminal()));
            }
            cause = lag.get();
        } catch (OperatorException unreadable) {
            cause = unreadable.problem();
        } catch (IOException unreadable) {
            cause = Errors.toOperatorException(unreadable).problem();
        }
        terminal().note("Reading a member instead of the archive: " + cause);
        return Optional.empty();
    }

    private BackupScope openScope() throws IOException {
        var identities = identity.identities();
        BackupScope scope =
                trust.open(
                                services().repositories(),
                                cluster.name(),
                                store.choice(spec.commandLine()))
                        .choosing(history.choice())
                        .withIdentities(identities);
        markIfUnverified(scope);
        return scope;
    }

    private TopService service(ObjectDecoder decoder) {
        return services()
                .top(new TopRequest(new KeyScope.Prefix(prefix.bytes()), order, limit, decoder));
    }
}
