package dev.quorate.cli.certs;

import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.app.certs.CaRotationService;
import dev.quorate.certs.CaRotation.Phase;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.command.CommandGroup;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.manager.control.ManagedCluster;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// Groups the commands that replace a cluster's CAs.
@Command(
        name = "rotate-ca",
        description = "Replace the CAs of a cluster without downtime",
        footerHeading = "%nExamples:%n",
        footer = {
            "  quorate certs rotate-ca start -c prod",
            "  quorate certs rotate-ca finish -c prod --confirm prod"
        })
public final class RotateCaCommand extends CommandGroup {
    /// Plans one of the commands and runs it.
    @OverrideOptions.Checks({SafetyCheck.OUTDATED_ESCROW, SafetyCheck.PREFLIGHT})
    abstract static class Stage extends ChangeCommand {
        @Mixin private ClusterOption option;
        @Mixin private OverrideOptions override;

        abstract Phase first();

        Optional<Path> caDirectory() {
            return Optional.empty();
        }

        abstract int run(CaRotationService.Plan plan, ManagedCluster cluster)
                throws IOException, InterruptedException;

        @Override
        public Integer call() throws IOException, InterruptedException {
            try (var cluster = clusters().openManaged(option.required())) {
                awaitReady(cluster);
                var plan =
                        services()
                                .caRotation()
                                .plan(
                                        cluster,
                                        first(),
                                        caDirectory(),
                                        override.reasonFor(
                                                SafetyCheck.OUTDATED_ESCROW, spec.commandLine()));
                if (plan.leavesCompanyCa()) {
                    warn(
                            "this replaces your company's CAs with self-signed ones, which clients"
                                + " that trust only its root reject; to stay with that root, start"
                                + " the rotation with --ca-dir DIR");
                }
                if (!plan.brokenClients().isEmpty()) {
                    warn(
                            "these client certificates will stop working: "
                                    + String.join(", ", plan.brokenClients()));
                }
                if (cluster.spec().members() == 1 && !plan.outage()) {
                    warn("the cluster is unavailable while its only member restarts");
                }
                return run(plan.with(override.applyTo(plan.change())), cluster);
            }
        }

        final void warn(String text) {
            terminal().wrappedWarning(text);
        }
    }

    /// Implements `quorate certs rotate-ca start`.
    @Command(
            name = "start",
            description = {
                "Create new CAs and make the members trust them too",
                "Restarts the members one at a time, and writes a bundle with the old and the new"
                        + " CA for clients. Members keep their certificates. From then on, `certs"
                        + " issue` signs with the new CA."
            },
            footer = {
                "  quorate certs rotate-ca start -c prod",
                "  quorate certs rotate-ca start -c prod --dry-run",
                "  quorate certs rotate-ca start -c prod --ca-dir prod-cas"
            })
    public static final class Start extends Stage {
        @Option(
                names = "--ca-dir",
                paramLabel = "DIR",
                description =
                        "Use the CAs in peer-ca/ and client-ca/ of this directory instead of"
                                + " creating self-signed ones.")
        private @Nullable Path caDirectory;

        @Override
        Optional<Path> caDirectory() {
            return Optional.ofNullable(caDirectory);
        }

        @Override
        Phase first() {
            return Phase.STARTING;
        }

        @Override
        int run(CaRotationService.Plan plan, ManagedCluster cluster)
                throws IOException, InterruptedException {
            if (plan.outage()) {
                warn(
                        "a CA is outside its validity, so the cluster stays down until the rotation"
                                + " is finished");
            }
            int code =
                    execute(plan.change(), prompt("Start the CA rotation"), "CA rotation started");
            if (!change.dryRun) {
                terminal()
                        .next(
                                Remedy.check(
                                                "give every client %s as its CA file, and a new certificate:"
                                                        .formatted(plan.bundle()))
                                        .then(
                                                Subcommand.CERTS_ISSUE
                                                        .on(cluster.name())
                                                        .with("NAME", "--to-dir", "DIR"))
                                        .then(
                                                Phase.STARTED
                                                        .nextCommand(cluster.name())
                                                        .comment("after that")));
            }
            return code;
        }
    }

    /// Implements `quorate certs rotate-ca finish`.
    @Command(
            name = "finish",
            description = {
                "Switch the members to the new CAs and drop the old ones",
                "Clients that lack the new CA or still use an old certificate can no longer"
                    + " connect. This cannot be rolled back. You must type the cluster's name or"
                    + " pass --confirm."
            },
            footer = {
                "  quorate certs rotate-ca finish -c prod",
                "  quorate certs rotate-ca finish -c prod --dry-run",
                "  quorate certs rotate-ca finish -c prod --confirm prod"
            })
    public static final class Finish extends Stage {
        @Option(
                names = "--confirm",
                paramLabel = "NAME",
                description = "Confirm by repeating the cluster's name.")
        private @Nullable String confirm;

        @Override
        Phase first() {
            return Phase.SWITCHING;
        }

        @Override
        int run(CaRotationService.Plan plan, ManagedCluster cluster)
                throws IOException, InterruptedException {
            warn(
                    "every client must trust the CAs in %s, and needs a certificate that was issued after the rotation started"
                            .formatted(plan.bundle()));
            return execute(
                    plan.change(),
                    () ->
                            terminal()
                                    .confirmByName(
                                            change,
                                            confirm,
                                            cluster.name(),
                                            "This drops the old CAs of cluster \"%s\" and cannot be rolled back."
                                                    .formatted(cluster.name())),
                    "CA rotation finished");
        }
    }

    /// Implements `quorate certs rotate-ca rollback`.
    @Command(
            name = "rollback",
            description = {
                "Abandon a CA rotation that has not been finished",
                "Restarts the members one at a time, so that they trust only the old CAs."
            },
            footer = {
                "  quorate certs rotate-ca rollback -c prod",
                "  quorate certs rotate-ca rollback -c prod --dry-run"
            })
    public static final class Rollback extends Stage {
        @Override
        Phase first() {
            return Phase.ROLLING_BACK;
        }

        @Override
        int run(CaRotationService.Plan plan, ManagedCluster cluster)
                throws IOException, InterruptedException {
            return execute(
                    plan.change(), prompt("Roll back the CA rotation"), "CA rotation rolled back");
        }
    }
}
