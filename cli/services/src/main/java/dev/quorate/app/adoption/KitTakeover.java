package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.app.takeover.InheritedBackups;
import dev.quorate.app.takeover.ManagerRecovery;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;

import java.io.IOException;
import java.util.Set;

/// The takeover of an adoption whose recovery kit has a signing key that this state lacks. The key
/// comes from the escrow, so that every saved copy of the kit stays valid.
public record KitTakeover(RecoveryKit kit, StoreAddress store, ManagerRecovery.Escrowed escrowed) {
    /// The errors after which only a new signing key continues the backups.
    private static final Set<ErrorCode> UNUSABLE_ESCROW =
            Set.of(
                    ErrorCode.ESCROW_MISSING,
                    ErrorCode.ESCROW_DAMAGED,
                    ErrorCode.WRONG_IDENTITY,
                    ErrorCode.STATE_OUTDATED);

    /// Creates the recovery from a store, with the keys in a kit.
    public interface Recoveries {
        ManagerRecovery of(StoreAddress store, RecoveryKit kit);
    }

    /// Reads the escrow and the newest settings.
    ///
    /// @throws OperatorException if the escrow is unusable, or its cluster cannot be adopted
    static KitTakeover read(Recoveries recoveries, StoreAddress store, RecoveryKit kit)
            throws IOException {
        ManagerRecovery.Escrowed escrowed;
        try {
            escrowed = recoveries.of(store, kit).read(kit.cluster());
        } catch (OperatorException failed) {
            throw refused(failed, kit);
        }
        if (!escrowed.record().external()) {
            throw InheritedBackups.ofManagedCluster();
        }
        if (escrowed.record().state() == ClusterRecord.State.RESTORING) {
            throw ErrorCode.UNFINISHED.error(
                    "the earlier manager of cluster \"%s\" has not finished an in-place restore"
                            .formatted(kit.cluster()),
                    AdoptionErrors.UNCHANGED,
                    Subcommand.DR_RECOVER_MANAGER
                            .with("--recovery-kit", "FILE")
                            .comment("if its nodes still exist; shows how to resume")
                            .or(withNewKey(kit)));
        }
        return new KitTakeover(kit, store, escrowed);
    }

    /// Compares with the store and the nodes. Automatic repair is turned on after the adoption.
    ManagerRecovery.Candidate plan(Recoveries recoveries, AdoptedSpec spec)
            throws IOException, InterruptedException {
        try {
            return recoveries.of(store, kit).planAdoption(spec.withRepair(false));
        } catch (OperatorException failed) {
            throw refused(failed, kit);
        }
    }

    private static OperatorException refused(OperatorException failed, RecoveryKit kit) {
        if (!UNUSABLE_ESCROW.contains(failed.code())) {
            return failed;
        }
        if (failed.code() == ErrorCode.ESCROW_MISSING) {
            return failed.withRemedy(withNewKey(kit));
        }
        return failed.withRemedy(failed.remedy().first().or(withNewKey(kit)));
    }

    private static Remedy withNewKey(RecoveryKit kit) {
        return Remedy.repeat()
                .with("--trust", kit.fingerprint())
                .comment("creates a new signing key, so saved copies of the kit become outdated");
    }
}
