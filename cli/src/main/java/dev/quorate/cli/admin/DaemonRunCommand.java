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

@Command(
        name = "run",
        description = {
            "Watch over all clusters of this home, in the foreground, until it is told to stop.",
            "Members go on without it. A second one on the same home stands by and takes over.",
            "It serves its metrics, /healthz and /readyz over HTTP.",
            "It needs an identity only to hold drills of encrypted backups."
        },
        footer = "  quorate daemon run")
public final class DaemonRunCommand extends BaseCommand {
    /// Longer than the longest step.
    private static final Duration STOP_PATIENCE = Duration.ofSeconds(50);

    @Option(
            names = "--listen",
            paramLabel = "ADDRESS:PORT|off",
            converter = ListenOption.class,
            description = {
                "Where /metrics, /healthz and /readyz are served, to whoever reaches it; or off.",
                "Default: 127.0.0.1:7380, and it watches without when that is taken."
            })
    private @Nullable ListenAddress listen;

    @Option(
            names = "--log-format",
            paramLabel = "text|json",
            defaultValue = "text",
            description = "How the log on standard error is written. Default: ${DEFAULT-VALUE}")
    private LogFormat logFormat = LogFormat.TEXT;

    @Mixin private IdentityOption identity;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var identities = identity.identities();
        DaemonLog.begin(logFormat);
        var terminal = terminal();
        var home = app().stateDirectory();
        ClusterReconciler.Binaries binaries = version -> app().binaries(version, terminal);
        var daemon =
                new Daemon(
                        home,
                        binaries,
                        Jobs.of(app(), binaries, identities).duties(),
                        new Metrics(BuildVersion.read(), app().clock()),
                        listen == null ? ListenAddress.DEFAULT : listen,
                        app().clock());
        var hook = new Thread(() -> stop(daemon), "stop");
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            daemon.run();
        } finally {
            forget(hook);
        }
        return ExitCode.DONE;
    }

    /// What ended by itself ends with its own exit code.
    private static void forget(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException stoppedBySignal) {
            // The hook itself ends the process.
        }
    }

    /// An orderly end is no failure, whatever signal asked for it.
    private static void stop(Daemon daemon) {
        try {
            if (daemon.stop(STOP_PATIENCE)) {
                Runtime.getRuntime().halt(ExitCode.DONE);
            }
        } catch (InterruptedException told) {
            Thread.currentThread().interrupt();
        }
    }
}
