package dev.quorate.app.status.model;

import dev.quorate.NeededKey;
import dev.quorate.Remedy;
import dev.quorate.RemedyStep.Place;
import dev.quorate.Subcommand;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.List;

/// The public keys of a daemon's identities. The daemon records them for each of its clusters, so
/// that the status knows whether scheduled drills can run before the first one is due.
public record DaemonRecipients(List<String> recipients) {

    /// Says why a drill cannot run.
    public static final String NO_IDENTITY =
            "the backups are encrypted, and the daemon has no identity for them";

    public static DaemonRecipients of(AgeIdentities identities) {
        return new DaemonRecipients(identities.recipients().texts());
    }

    public static StateRecord<DaemonRecipients> file(StoredClusterState state) {
        return state.record("daemon-recipients.json", DaemonRecipients.class);
    }

    /// Returns whether the daemon can read backups for these recipients; none means unencrypted.
    public boolean canRead(List<String> ofBackups) {
        return ofBackups.isEmpty()
                || ofBackups.stream()
                        .anyMatch(each -> recipients.stream().anyMatch(each::equalsIgnoreCase));
    }

    /// Returns the key that the daemon's advice must ask for. Commands share the identities of a
    /// daemon that the unit runs, because it has no flags that could give it others.
    public NeededKey adviceFor(List<String> ofBackups, boolean hasKit, Place place) {
        if (ofBackups.isEmpty()) {
            return NeededKey.UNENCRYPTED;
        }
        if (place == Place.SERVER_WITH_UNIT && canRead(ofBackups)) {
            return NeededKey.SAVED;
        }
        return NeededKey.ofOperator(hasKit);
    }

    /// Returns the key that the advice of this cluster's daemon must ask for on this machine.
    public static NeededKey adviceFor(StoredClusterState state, List<String> ofBackups)
            throws IOException {
        return file(state)
                .readIfValid()
                .orElse(new DaemonRecipients(List.of()))
                .adviceFor(ofBackups, state.hasRecoveryKit(), Machine.current().place());
    }

    /// Returns the ways to end [#NO_IDENTITY].
    public Remedy remedy(String cluster, boolean hasKit) {
        Remedy supply = Remedy.startDaemonWith(NeededKey.ofOperator(hasKit).option());
        if (!hasKit && !recipients.isEmpty()) {
            supply =
                    Remedy.check("below, also repeat each --identity that the daemon has now")
                            .then(supply);
        }
        return supply.or(
                Subcommand.BACKUP_SCHEDULE_PAUSE
                        .on(cluster)
                        .with("drill", "--reason", "REASON")
                        .comment("if you run the drills by hand"));
    }
}
