package dev.quorate.cli.admin;

import dev.quorate.MonotonicClock;
import dev.quorate.Text;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.adoption.RegistrationService;
import dev.quorate.app.automation.SingleRun;
import dev.quorate.app.jobs.DaemonIdentities;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.app.notify.DaemonConfig;
import dev.quorate.app.notify.DaemonOptions;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.QuietOption;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.daemon.Daemon;
import dev.quorate.daemon.DaemonLog;
import dev.quorate.daemon.HttpListener;
import dev.quorate.daemon.LogFormat;
import dev.quorate.daemon.metrics.Metrics;
import dev.quorate.io.Shutdown;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.host.local.OomScore;
import dev.quorate.manager.host.ssh.SshConnection;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Implements `daemon run`.
@Command(
        name = "run",
        description = {
            "Run the daemon in the foreground",
            "The daemon monitors and repairs all clusters in the state directory, archives their"
                + " changes, runs scheduled jobs and renews certificates. Clusters keep running"
                + " when it stops. A second daemon on the same state directory stands by and takes"
                + " over if the first one fails.",
            "It serves the dashboard and the API, which need a login from `quorate ui`, and TLS"
                    + " except on loopback. /metrics, /healthz and /readyz on the same port need"
                    + " neither.",
            "With --spec and --signing-key, the daemon needs no persistent state. It starts while"
                + " etcd or the backup store is down, and continues the backups that the same key"
                + " has signed.",
            "Scheduled drills, and the dashboard's key sizes and restore plans, need --recovery-kit"
                    + " or --identity if backups are encrypted. Of a kit, the daemon uses only the"
                    + " backup identity. Options override those in daemon.yaml."
        },
        footer = {
            "  quorate daemon run",
            "  quorate daemon run --once --quiet",
            "  quorate daemon run --recovery-kit prod.kit --recovery-kit staging.kit",
            "  quorate daemon run --listen 192.0.2.10:7380 --log-format json",
            "  quorate daemon run --listen 0.0.0.0:7380 --tls-cert server.crt --tls-key server.key",
            "  quorate daemon run --spec prod.yaml --signing-key key.pem"
        })
public final class DaemonRunCommand extends BaseCommand {
    /// Longer than the slowest reconcile step.
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(50);

    @Option(
            names = "--spec",
            paramLabel = "FILE",
            arity = "1..*",
            description =
                    "Register the adopted clusters in these specs at startup. Requires"
                            + " --signing-key.")
    private List<Path> specs = List.of();

    @Option(
            names = "--signing-key",
            paramLabel = "FILE",
            description = "With --spec, the key from `certs signing-key` that signs the backups.")
    private @Nullable Path signingKey;

    @Option(
            names = "--once",
            description =
                    "Take a snapshot, run the verification and the retention if they are due, and"
                            + " exit. For cron.")
    private boolean once;

    @Option(
            names = "--recovery-kit",
            paramLabel = "FILE",
            converter = IdentityOption.FileName.class,
            description =
                    "Recovery kit that supplies a backup identity. Repeat it for each cluster.")
    private List<Path> kits = List.of();

    @Mixin private QuietOption quiet;
    @Mixin private ServerOptions server;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (specs.isEmpty() != (signingKey == null)) {
            throw usageError("--spec and --signing-key must be used together");
        }
        if (once) {
            return runOnce();
        }
        if (quiet.quiet) {
            throw usageError("--quiet needs --once");
        }
        var options = server.or(DaemonConfig.read(clusters().stateRoot()));
        var json = options.logFormat().equals(Optional.of("json"));
        // This comes early, because the first logger that is created decides the log format.
        DaemonLog.configure(
                json ? LogFormat.JSON : LogFormat.TEXT,
                spec.findOption("--verbose").<Boolean>getValue());
        try {
            return run(server.load(options, identities(options)));
        } catch (IOException | RuntimeException problem) {
            if (!json || problem instanceof ParameterException) {
                throw problem;
            }
            var failure = Errors.toOperatorException(problem);
            DaemonLog.failed(failure.withRemedy(forSameStore(failure.remedy())));
            return failure.failure().exitCode();
        }
    }

    private AgeIdentities identities(DaemonOptions options) throws IOException {
        AgeIdentities all = services().daemonIdentities().load(options.identities());
        for (Path kit : kits) {
            all = all.and(DaemonIdentities.of(RecoveryKit.read(kit)));
        }
        return all;
    }

    private void register(ProgressListener progress) throws IOException, InterruptedException {
        if (signingKey == null) {
            return;
        }
        for (var cluster :
                services()
                        .registration()
                        .register(
                                specs,
                                signingKey,
                                RegistrationService.Purpose.MANAGE,
                                false,
                                caller(),
                                progress)) {
            progress.note(
                    "registered cluster \"%s\" with backups in %s and the signing key %s"
                            .formatted(cluster.name(), cluster.store(), cluster.signer()));
        }
    }

    /// Returns the exit code of the first failure, or else that of a warning.
    private int runOnce() throws IOException, InterruptedException {
        for (String option :
                List.of(
                        "--listen",
                        "--tls-cert",
                        "--tls-key",
                        "--log-format",
                        "--identity",
                        "--recovery-kit")) {
            if (spec.commandLine().getParseResult().hasMatchedOption(option)) {
                throw usageError(option + " cannot be used with --once");
            }
        }
        register(terminal());
        SingleRun single = services().singleRun(terminal());
        var results = new ArrayList<SingleRun.Result>();
        try (var _ =
                terminal()
                        .interruptible(
                                "Completed backups are kept. The next run continues the jobs that"
                                        + " are due.")) {
            for (String cluster : single.clusters()) {
                results.add(single.run(cluster, caller(), terminal()));
                print(results.getLast());
            }
        }
        boolean warned = results.stream().anyMatch(result -> !result.warnings().isEmpty());
        return results.stream()
                .flatMap(result -> result.failure().stream())
                .map(failure -> failure.failure().exitCode())
                .findFirst()
                .orElse(warned ? ExitCode.WARNINGS : ExitCode.DONE);
    }

    private void print(SingleRun.Result result) {
        String prefix = result.cluster() + ": ";
        result.done().forEach(line -> terminal().data(prefix + line));
        for (SingleRun.Finding finding : result.warnings()) {
            terminal().warning(prefix + Text.printable(finding.text()));
            terminal().next(finding.remedy());
        }
        result.failure()
                .ifPresent(failure ->
                        terminal().error(failure.withProblem(prefix + failure.problem())));
    }

    private int run(ServerOptions.Loaded loaded) throws IOException, InterruptedException {
        OomScore.raiseForDaemon();
        var identities = loaded.identities();
        var progress = DaemonLog.progress();
        register(progress);
        var home = clusters().managerState();
        ClusterReconciler.Binaries binaries =
                version -> services().ports().installer().binaries(version, progress);
        var metrics = new Metrics(BuildVersion.read(), services().clock());
        var loops = services().forDaemon();
        var daemon =
                new Daemon(
                        home,
                        binaries,
                        loops.jobs(binaries, identities),
                        metrics,
                        HttpListener.of(
                                services(),
                                metrics,
                                identities,
                                loaded.listen(),
                                loaded.certificate(),
                                MonotonicClock.SYSTEM),
                        loops.ports());
        // A daemon that fails keeps its own exit code, because the action is then gone.
        try (var _ = Shutdown.onSignal(() -> stop(daemon))) {
            daemon.run();
        }
        return ExitCode.DONE;
    }

    /// Exits with code 0 after a clean shutdown, regardless of the signal.
    private static void stop(Daemon daemon) {
        try {
            var stopped = daemon.stop(STOP_TIMEOUT);
            SshConnection.closeAll();
            if (stopped) {
                Shutdown.exitWith(ExitCode.DONE);
            }
        } catch (InterruptedException told) {
            Thread.currentThread().interrupt();
        }
    }
}
