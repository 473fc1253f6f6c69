package dev.quorate.app.wiring;

import dev.quorate.Clock;
import dev.quorate.ProcessorTime;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.adoption.EtcdChecks;
import dev.quorate.app.backup.ClaimService;
import dev.quorate.app.recovery.Installations;
import dev.quorate.app.rescue.CopiedDataReader;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.KeptStores;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.restore.install.EtcdutlRestore;
import dev.quorate.restore.install.RestoreTool;

import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Map;
import java.util.random.RandomGenerator;

/// The interfaces to everything outside the process that recovery and status depend on. Only the
/// wiring receives this record; a service gets the ports that it uses.
///
/// @param connector etcd, the hosts and time
/// @param ids the source of incarnations
public record Ports(
        ClusterConnector connector,
        Clusters.StatePort state,
        Installations installations,
        StoreOpener stores,
        EtcdInstaller installer,
        RestoreTool restoreTool,
        ProcessorTime processor,
        EtcdChecks etcdChecks,
        RandomGenerator ids) {
    public Ports {
        connector =
                connector
                        .withPublisher(new ClaimService(stores))
                        .withData(cluster -> new CopiedDataReader(cluster));
    }

    /// Returns the real ports. Lambdas, unlike method references, load no class until they are
    /// called.
    public static Ports system(Map<String, String> variables, InstantSource clock) {
        return new Ports(
                ClusterConnector.system(clock)
                        .withNodes(new InstalledNodes(Installations.PLUG_INS, variables, clock)),
                root -> ManagerState.open(root),
                Installations.PLUG_INS,
                (address, settings) -> Stores.open(address, settings),
                EtcdInstaller.on(Machine.current().withVariables(variables)),
                (binaries, snapshot, input) ->
                        EtcdutlRestore.forSnapshot(binaries, snapshot, input),
                ProcessorTime.SYSTEM,
                new EtcdChecks.OverNetwork(clock),
                () -> new SecureRandom().nextLong());
    }

    /// Returns the ports of a daemon, which keeps its stores open.
    Ports keepingStores() {
        return new Ports(
                connector,
                state,
                installations,
                new KeptStores(stores, clock()),
                installer,
                restoreTool,
                processor,
                etcdChecks,
                ids);
    }

    /// Returns the stores that a daemon keeps open. For a command, it has none and sees no upload.
    KeptStores keptStores() {
        return stores instanceof KeptStores kept ? kept : new KeptStores(stores, clock());
    }

    public Clock clock() {
        return connector.clock();
    }
}
