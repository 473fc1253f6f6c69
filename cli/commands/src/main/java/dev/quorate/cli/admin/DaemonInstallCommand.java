package dev.quorate.cli.admin;

import dev.quorate.Subcommand;
import dev.quorate.app.jobs.DaemonIdentities;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.app.notify.DaemonConfig;
import dev.quorate.app.status.model.DaemonRecipients;
import dev.quorate.app.systemd.DaemonInstaller.Plan;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Implements `daemon install`.
@Command(
        name = "install",
        description = {
            "Install and start the daemon as a systemd service",
            "Writes /etc/systemd/system/quorate.service, which runs as the owner of the state"
                + " directory. Copies the proxy variables, and AWS_* or AZURE_* for a remote store,"
                + " to /etc/quorate/store.env (mode 0600). Succeeds only when the running daemon"
                + " has reached each cluster and its backup store.",
            "Needs root. Options are saved in daemon.yaml in the state directory. Run it again to"
                + " change options or the credentials; other options stay, and local members keep"
                + " running. --dry-run prints the changes and the unit.",
            "Scheduled drills, and the dashboard's key sizes and restore plans, need --recovery-kit"
                + " or --identity if backups are encrypted. Of a kit, only the backup identity is"
                + " saved, beside those of earlier kits."
        },
        footer = {
            "  quorate daemon install",
            "  quorate daemon install --recovery-kit prod.kit",
            "  quorate daemon install --dry-run",
            "  quorate daemon install --listen 192.0.2.10:7380 --yes"
        })
public final class DaemonInstallCommand extends BaseCommand {
    @Mixin private ServerOptions server;

    @Option(
            names = "--no-credentials",
            description = "Do not copy the variables of the stores and the proxy.")
    private boolean noCredentials;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "Time allowed for the daemon to become ready (default: 10m).")
    private Duration timeout = Duration.ofMinutes(10);

    @Mixin private ConfirmOptions options;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        // A daemon that works must not be replaced by one that exits at once.
        var config = DaemonConfig.read(clusters().managerState().root());
        var wanted = server.or(config);
        Optional<RecoveryKit> kit = givenKit();
        // This also refuses the kit of another cluster with the same name.
        if (kit.isPresent() && services().kitReader().isInState(kit.get(), terminal)) {
            Optional<String> outdated = services().kitReader().whyOutdated(kit.get());
            if (outdated.isPresent()) {
                terminal.warning("the recovery kit is outdated: " + outdated.get());
                terminal.next(RecoveryKits.refresh(kit.get().cluster()));
            }
        }
        AgeIdentities identities =
                services()
                        .daemonIdentities()
                        .load(wanted.identities())
                        .and(kit.map(DaemonIdentities::of).orElse(AgeIdentities.NONE));
        var _ = server.load(wanted, identities);
        var installer = services().daemonInstaller();
        var plan = installer.plan(config, wanted, !noCredentials);
        installer.warnOfSshAgent(plan, terminal);
        if (options.dryRun) {
            describe(plan);
            plan.alerting().lines().forEach(terminal::note);
            plan.alerting().warn(terminal);
            warnOfDrills(plan, identities);
            terminal.print(plan, output.format, _ -> terminal.data(plan.unit().stripTrailing()));
            return ExitCode.DONE;
        }
        installer.check(plan, terminal.arguments());
        describe(plan);
        terminal.confirm(
                options,
                plan.variables().isEmpty()
                        ? "Install and start the daemon"
                        : "Copy the credentials, and install and start the daemon");
        if (kit.isPresent()) {
            services().daemonIdentities().save(kit.get());
        }
        try (var _ =
                terminal.task(
                        "Waiting for the daemon to reach each cluster and its backup store")) {
            installer.install(plan, timeout);
        }
        if (kit.isPresent()) {
            terminal.note(
                    "Saved only the kit's backup identity. Move the recovery kit off this machine"
                            + " now.");
        }
        warnOfDrills(plan, identities);
        terminal.print(plan, output.format, this::printText);
        return ExitCode.DONE;
    }

    private void warnOfDrills(Plan plan, AgeIdentities identities) throws IOException {
        for (String cluster : plan.clusters()) {
            services()
                    .daemonIdentities()
                    .warnOfDrills(cluster, DaemonRecipients.of(identities), terminal());
        }
    }

    private void describe(Plan plan) {
        var terminal = terminal();
        terminal.note(
                "Unit         %s (user %s, state directory %s)"
                        .formatted(plan.unitFile(), plan.user(), plan.stateDirectory()));
        plan.options().forEach(line -> terminal.note("Option       " + line));
        plan.changes().forEach(line -> terminal.note("Change       " + line));
        if (!plan.variables().isEmpty()) {
            terminal.note(
                    "Credentials  %s (mode 0600): %s"
                            .formatted(
                                    plan.credentialsFile(), String.join(", ", plan.variables())));
        }
        if (givenKit().isPresent()) {
            terminal.note(
                    "Identity     %s (mode 0600): opens the backups, but not the escrow"
                            .formatted(services().daemonIdentities().fileFor(givenKit().get())));
        }
        for (String variable : services().daemonInstaller().temporaryVariables(plan)) {
            terminal.warning(variable + " is temporary, and backups will fail when it expires");
        }
    }

    private void printText(Plan plan) {
        var terminal = terminal();
        terminal.data("Daemon installed and running (quorate.service)");
        plan.clusters()
                .forEach(name ->
                        terminal.data(
                                "The daemon reached cluster \"%s\" and its backup store"
                                        .formatted(name)));
        plan.alerting().lines().forEach(terminal::data);
        plan.alerting().warn(terminal);
        if (plan.clusters().isEmpty()) {
            terminal.warning(
                    "no clusters found in %s; the daemon picks up new ones automatically"
                            .formatted(plan.stateDirectory()));
        } else {
            terminal.nextAfterStatus(Subcommand.CLUSTER_STATUS.on(plan.clusters().getFirst()));
        }
    }
}
