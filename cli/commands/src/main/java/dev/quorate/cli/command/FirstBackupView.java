package dev.quorate.cli.command;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.backup.BackupInfo;
import dev.quorate.app.backup.FirstBackup;
import dev.quorate.app.cluster.KitUpdate;
import dev.quorate.app.wiring.Services;
import dev.quorate.backup.history.Branch;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.Capability;

import java.io.IOException;

/// Prints the end of `cluster create` and `cluster adopt`: the first backup and the next steps.
public record FirstBackupView(
        Services services, Terminal terminal, String name, FirstBackup.Taken first, KitUpdate kit) {

    /// Prints the backup, the signing key and, unless a kit has them, the commands to save.
    ///
    /// @param outcome follows the cluster's name, such as `adopted`
    public void print(String outcome) {
        BackupInfo backup = first.backup();
        terminal.data(
                "Cluster \"%s\" %s: backup %s at revision %d (verified: %s)"
                        .formatted(
                                name,
                                outcome,
                                backup.id(),
                                backup.origin().revision(),
                                backup.verification().level()));
        if (backup.source().manifest().undecided()) {
            terminal.data(
                    "This etcd does not continue the backups. None is deleted, and --latest refuses"
                            + " until you choose the earlier or the present data.");
        } else if (backup.source().lostHistory()) {
            terminal.data(
                    "This etcd does not have the data in the backups. The earlier backups stay the"
                            + " latest, and none is deleted.");
        } else {
            backup.suspicions()
                    .forEach(reason -> terminal.warning("the backup is suspect: " + reason));
            terminal.next(backup.source().acceptLoss());
        }
        terminal.data("Signing key: " + first.signer());
        if (first.hasKit()) {
            return;
        }

        if (!first.earlierSigners().isEmpty()) {
            terminal.data(
                    "Save the new fingerprint. It also covers the earlier backups, and replaces "
                            + String.join(", ", first.earlierSigners()));
        }
        terminal.data("");
        first.restoreCommand().lines().forEach(terminal::data);
        if (!first.recoveryCommand().equals(first.restoreCommand())) {
            first.recoveryCommand().lines().forEach(terminal::data);
        }
    }

    /// Checks the prerequisites of a restore, prints the next steps, and returns the exit code.
    public int finish() throws IOException, InterruptedException {
        try (Cluster cluster = services.clusters().open(name)) {
            if (first.backup().source().lostHistory()) {
                terminal.next(restoreSteps(cluster).or(first.backup().source().acceptLoss()));
            } else if (backsUpAMinority(cluster)) {
                // One new member on an old address looks like an emptied one.
                terminal.next(
                        Subcommand.CLUSTER_STATUS
                                .on(name)
                                .comment("if the cluster's other members still exist")
                                .or(Remedy.check("only if they are gone, restore the backups:"))
                                .then(restoreSteps(cluster)));
                return ExitCode.WARNINGS;
            } else {
                terminal.next(daemonStep().then(checkRestore(cluster)));
            }
        }
        return first.backup().suspicions().isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
    }

    private static boolean backsUpAMinority(Cluster cluster) throws IOException {
        return HistoryLedger.findings(cluster.state()).stream()
                .flatMap(findings -> findings.branches().stream())
                .anyMatch(branch -> branch.own() && branch.standing() == Branch.Standing.MINORITY);
    }

    /// Returns the steps that restore the earlier backups into a cluster that has lost their data.
    private Remedy restoreSteps(Cluster cluster) throws IOException, InterruptedException {
        // Status has yet to learn of those backups.
        var _ = services.inventory(cluster).scan();
        Remedy missing = checkRestore(cluster);
        if (cluster.can(Capability.REPLACE_DATA)) {
            terminal.remark(
                    "if the backups have users, the restore first checks Quorate's login against"
                            + " them");
        }
        Remedy restore = HistoryLedger.restoreAfterLoss(cluster);
        return cluster.can(Capability.REPLACE_DATA) ? missing.then(restore) : restore;
    }

    private Remedy daemonStep() {
        if (first.daemonRunning()) {
            return Subcommand.CLUSTER_STATUS.on(name);
        }
        String purpose = "starts scheduled snapshots and continuous archiving";
        return Subcommand.DAEMON_INSTALL
                .run()
                .withAll(kit.arguments())
                .comment(purpose)
                .inContainer(Subcommand.DAEMON_RUN.run().comment(purpose));
    }

    /// Returns the steps that an in-place restore still needs.
    private Remedy checkRestore(Cluster cluster) throws IOException, InterruptedException {
        return ReadinessView.print(services.readiness().checkLatest(cluster, terminal), terminal);
    }
}
