package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.manager.state.directory.ManagerState;

import java.util.Optional;

/// Requires a store for the backups of an adopted cluster. Quorate often runs on a node of such a
/// cluster, where the state directory shares etcd's disk.
public final class StoreRequirement {
    /// The remedy for a command that reads the store from a spec file.
    public static final Remedy IN_SPEC =
            Remedy.check(
                    "in the spec, set backup.store to file:///DIR, "
                            + StoreAddressParser.remoteForms());

    private StoreRequirement() {}

    /// Checks the spec of an adoption. A cluster that takes no backups needs no store.
    ///
    /// @throws OperatorException if the spec names none
    static void checkNew(ClusterSpec spec, ManagerState state) {
        check(
                spec,
                state,
                Remedy.repeat()
                        .with("--store", "ADDRESS", "--recovery-kit", "FILE")
                        .comment(
                                "ADDRESS is a directory on another disk, "
                                        + StoreAddressParser.remoteForms()));
    }

    /// Checks a change that may turn the backups on. Earlier backups continue where they are.
    static void checkChange(ClusterSpec current, ClusterSpec desired, ManagerState state) {
        if (!current.backup().isAutomatic()) {
            check(desired, state, IN_SPEC);
        }
    }

    private static void check(ClusterSpec spec, ManagerState state, Remedy remedy) {
        Optional<StoreAddress> store = spec.backup().store();
        boolean named = store.isPresent() && !state.isAssignedStore(store.get());
        if (spec.backup().isAutomatic() && !named) {
            throw ErrorCode.STORE_REQUIRED.error(
                    "cluster \"%s\" needs a backup store: in the state directory, its only backups and their signing key would be lost with this machine"
                            .formatted(spec.name()),
                    remedy);
        }
    }
}
