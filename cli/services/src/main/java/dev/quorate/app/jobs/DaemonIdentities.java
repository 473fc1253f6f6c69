package dev.quorate.app.jobs;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.app.Clusters;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.kit.KitReader;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.app.notify.DaemonConfig;
import dev.quorate.app.status.model.DaemonRecipients;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.UserText;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Manages the identities with which the daemon of this machine decrypts backups: those that its
/// options name, and those that `daemon install` has saved from recovery kits.
public final class DaemonIdentities {

    private final Clusters clusters;

    public DaemonIdentities(Clusters clusters) {
        this.clusters = clusters;
    }

    /// Returns the identities in the named files and the saved ones. A changed file takes effect at
    /// the next use.
    public AgeIdentities load(List<String> named) throws IOException {
        var files = new ArrayList<>(named.stream().map(Path::of).toList());
        for (Path file : files) {
            if (KitReader.isKit(file)) {
                throw ErrorCode.USAGE.error(
                        "the identity file %s is a recovery kit, which the daemon must not keep"
                                .formatted(file),
                        Remedy.check(
                                "pass it with --recovery-kit instead of --identity, and remove it"
                                        + " from daemon.yaml"));
            }
        }
        if (Files.isDirectory(directory())) {
            try (var saved = Files.list(directory())) {
                saved.filter(file -> file.toString().endsWith(".txt")).sorted().forEach(files::add);
            }
        }
        return AgeIdentities.follow(files.toArray(Path[]::new));
    }

    /// Returns the identities of a daemon that starts without options.
    public AgeIdentities configured() throws IOException {
        return load(DaemonConfig.read(clusters.stateRoot()).options().identities());
    }

    /// Returns the [#configured] identities for a command that was given none, if they open the new
    /// backups of a cluster that this machine manages. Others would turn a command that can do
    /// without an identity into an error.
    ///
    /// @param name null for the only cluster
    public AgeIdentities savedFor(@Nullable String name) {
        try (Cluster cluster = clusters.open(name)) {
            List<String> recipients = cluster.recipients();
            if (recipients.isEmpty() || new SettingsGate(cluster.state()).onlyRestores()) {
                return AgeIdentities.NONE;
            }
            AgeIdentities saved = configured();
            return saved.opens(recipients) ? saved : AgeIdentities.NONE;
        } catch (IOException | OperatorException _) {
            // The command reports a missing cluster, or asks for an identity if it needs one.
            return AgeIdentities.NONE;
        }
    }

    /// Returns the identities of a kit that a daemon may have. They do not open the escrow.
    public static AgeIdentities of(RecoveryKit kit) {
        return AgeIdentities.of(kit.backupIdentities().lines().toList());
    }

    private Path directory() {
        return clusters.stateRoot().resolve("identities");
    }

    /// Returns the file that [#save] writes.
    public Path fileFor(RecoveryKit kit) {
        return fileFor(kit.cluster());
    }

    private Path fileFor(String cluster) {
        return directory().resolve(cluster + ".txt");
    }

    /// Saves a kit's backup identity for the owner of the state directory, who runs the daemon.
    /// Earlier identities stay, because retained backups may need them.
    public void save(RecoveryKit kit) throws IOException {
        save(kit.cluster(), kit.backupIdentities());
    }

    /// Like [#save(RecoveryKit)], for the lines of an identity file.
    public void save(String cluster, String identities) throws IOException {
        Path file = fileFor(cluster);
        String saved = Files.exists(file) ? UserText.read(file) : "";
        if (saved.contains(identities)) {
            return;
        }
        DurableFiles.directory(clusters.stateRoot());
        DurableFiles.directoryOfOwner(directory());
        DurableFiles.replace(file, (identities + saved).getBytes(StandardCharsets.UTF_8));
        DurableFiles.giveToOwner(file);
    }

    /// Warns of each cluster with scheduled drills that its daemon cannot run, or that a daemon
    /// could not run if it started now. A failure of this check is also a warning.
    ///
    /// @return whether a remedy was reported, which also starts the daemon
    public boolean warnOfDrills(ProgressListener progress) {
        boolean warned = false;
        try {
            ManagerState manager = clusters.managerState();
            for (String name : manager.clusters()) {
                StoredClusterState state = manager.clusterDirectory(name);
                if (hasDrills(state)) {
                    warned |= warnOfDrills(name, recipientsFor(state), progress);
                }
            }
        } catch (IOException | OperatorException failed) {
            progress.warning(
                    "cannot check whether scheduled drills can run: "
                            + Errors.toOperatorException(failed).problem());
        }
        return warned;
    }

    /// Returns the keys of a cluster's running daemon, or else those that a daemon would load now.
    public DaemonRecipients recipientsFor(StoredClusterState state) throws IOException {
        Optional<DaemonRecipients> recorded = DaemonRecipients.file(state).readIfValid();
        if (recorded.isPresent() && clusters.managerState().daemon(state).isPresent()) {
            return recorded.get();
        }
        return DaemonRecipients.of(configured());
    }

    /// Warns if a cluster has scheduled drills that a daemon with these keys cannot run.
    public boolean warnOfDrills(String cluster, DaemonRecipients daemon, ProgressListener progress)
            throws IOException {
        ManagerState manager = clusters.managerState();
        StoredClusterState state = manager.clusterDirectory(cluster);
        if (hasDrills(state)
                && !daemon.canRead(new SettingsGate(state).recipients(manager.spec(state)))) {
            progress.warning(
                    "the scheduled drills of cluster \"%s\" cannot run: %s"
                            .formatted(cluster, DaemonRecipients.NO_IDENTITY));
            progress.next(daemon.remedy(cluster, state.hasRecoveryKit()));
            return true;
        }
        return false;
    }

    private boolean hasDrills(StoredClusterState state) throws IOException {
        if (state.record().state() != State.ACTIVE || new SettingsGate(state).onlyRestores()) {
            return false;
        }
        ClusterSpec spec = clusters.managerState().spec(state);
        return new ScheduleRecords(state)
                .schedule(JobType.DRILL, spec)
                .filter(schedule -> schedule.pauseState().pause().isEmpty())
                .isPresent();
    }
}
