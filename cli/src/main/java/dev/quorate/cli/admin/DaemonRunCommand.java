package dev.quorate.cli.admin;

import dev.quorate.app.BuildVersion;
import dev.quorate.app.jobs.Jobs;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.ListenOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.daemon.Daemon;
import dev.quorate.daemon.DaemonLog;
import dev.quorate.daemon.ListenAddress;
import dev.quorate.daemon.LogFormat;
import dev.quorate.daemon.metrics.Metrics;
import dev.quorate.manager.control.ClusterReconciler;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;

/// Implements `daemon run`.
@Command(
        name = "run",
        description = {
            "Run the daemon in the foreground",
            "The daemon monitors and repairs all clusters in the state directory, archives their"
                + " changes, runs scheduled jobs and renews certificates. Clusters keep running"
                + " when it stops. A second daemon on the same state directory stands by and takes"
                + " over if the first one fails.",
            "It serves /metrics, /healthz and /readyz over HTTP, without TLS or authentication.",
            "--identity is needed only for drills of encrypted backups."
        },
        footer = {
            "  quorate daemon run",
            "  quorate daemon run --listen 192.0.2.10:7380 --log-format json"
        })
public final class DaemonRunCommand extends BaseCommand {
    /// Longer than the slowest reconcile step.
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(50);

    @Option(
            names = "--listen",
            paramLabel = "ADDRESS:PORT|off",
            converter = ListenOption.class,
            description = {
                "Address for /metrics, /healthz and /readyz, or off (default: 127.0.0.1:7380)",
                "If the default port is in use, the daemon runs without metrics until the port is"
                        + " free."
            })
    private @Nullable ListenAddress listen;

    @Option(
            names = "--log-format",
            paramLabel = "text|json",
            defaultValue = "text",
            description = "Format of the log on standard error (default: ${DEFAULT-VALUE})")
    private LogFormat logFormat = LogFormat.TEXT;

    @Mixin private IdentityOption identity;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var identities = identity.identities();
        DaemonLog.configure(logFormat, spec.findOption("--verbose").<Boolean>getValue());
        var terminal = terminal();
        var home = app().stateDirectory();
        ClusterReconciler.Binaries binaries = version -> app().binaries(version, terminal);
        var daemon =
                new Daemon(
                        home,
                        binaries,
                        Jobs.of(app(), binaries, identities).forDaemon(),
                        new Metrics(BuildVersion.read(), app().clock()),
                        listen == null ? ListenAddress.DEFAULT : listen,
                        app().clock());
        var hook = new Thread(() -> stop(daemon), "stop");
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            daemon.run();
        } finally {
            removeHook(hook);
        }
        return ExitCode.DONE;
    }

    /// Removes the hook, so that a daemon that fails keeps its own exit code.
    private static void removeHook(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException stoppedBySignal) {
            // The JVM is already shutting down, and the hook will end the process.
        }
    }

    /// Exits with code 0 after a clean shutdown, regardless of the signal.
    private static void stop(Daemon daemon) {
        try {
            if (daemon.stop(STOP_TIMEOUT)) {
                Runtime.getRuntime().halt(ExitCode.DONE);
            }
        } catch (InterruptedException told) {
            Thread.currentThread().interrupt();
        }
    }
}
