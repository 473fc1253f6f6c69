package dev.quorate.app;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Warning;
import dev.quorate.certs.Tls;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.plan.model.RestoreSuggestion;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.etcd.EtcdStateSettings;
import dev.quorate.manager.state.etcd.StateCipher;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// Finds the manager's state and opens the clusters in it. Nothing is opened until it is used, so
/// `--help` touches no file, and a backup store can be read while a shared state is unavailable.
public final class Clusters {
    private final Map<String, String> variables;
    private final StatePort directories;
    private final ClusterConnector connector;
    private final RandomGenerator ids;
    private final CipherPort ciphers;
    private final SharedStates shared;
    private volatile @Nullable ManagerState opened;

    /// Opens the state in a directory.
    public interface StatePort {
        ManagerState open(Path root) throws IOException;
    }

    /// Creates the cipher of the shared state at a URL, from the identity that the variables name.
    public interface CipherPort {
        StateCipher open(String url, Map<String, String> variables) throws IOException;
    }

    /// @param variables the environment variables that locate the state
    public Clusters(
            Map<String, String> variables,
            StatePort directories,
            ClusterConnector connector,
            RandomGenerator ids,
            CipherPort ciphers) {
        this.variables = variables;
        this.directories = directories;
        this.connector = connector;
        this.ids = ids;
        this.ciphers = ciphers;
        this.shared = new SharedStates(ciphers);
    }

    /// See [Machine#stateRoot].
    public Path stateRoot() {
        return Machine.current().withVariables(variables).stateRoot();
    }

    /// Returns the state that `$QUORATE_STATE` names, or else the state in [#stateRoot].
    public ManagerState managerState() throws IOException {
        var url = variables.getOrDefault(EtcdStateSettings.URL, "");
        var directory = url.isEmpty() ? directories.open(stateRoot()) : managerState(url);
        opened = directory.requireCurrent();
        return directory;
    }

    /// Returns the state if [#managerState()] has opened it.
    public Optional<ManagerState> openedState() {
        return Optional.ofNullable(opened);
    }

    /// Returns the state at an `etcd://` URL. The connection stays open until [#close].
    public ManagerState managerState(String url) throws IOException {
        return shared.open(url, variables, stateRoot());
    }

    /// Returns connections to shared state that the caller closes, apart from those of this object.
    SharedStates newConnections() {
        return new SharedStates(ciphers);
    }

    /// Sends deferred writes and disconnects from shared state, which frees this process's locks.
    public void close() {
        shared.close();
    }

    /// Returns [#stateRoot] for SSH connections, with the host keys that other machines have
    /// trusted.
    public Path sshRoot() {
        if (!variables.getOrDefault(EtcdStateSettings.URL, "").isEmpty()) {
            try {
                var _ = managerState().stateStore().files(ManagerState.KNOWN_HOSTS);
            } catch (IOException unreadable) {
                throw new UncheckedIOException(unreadable);
            }
        }
        return stateRoot();
    }

    /// Returns whether a cluster's new backups are encrypted.
    public boolean encryptsBackups(String name) throws IOException {
        try (Cluster cluster = open(name)) {
            return !cluster.recipients().isEmpty();
        }
    }

    public ClusterRegistry registry() throws IOException {
        Tls.prepare();
        return new ClusterRegistry(managerState(), connector, ids);
    }

    /// Refuses a spec that is unsafe in shared state, and warns about a doubtful one.
    public <S extends ClusterSpec> S checkSharing(S spec, ProgressListener progress)
            throws IOException {
        var check = managerState().sharing();
        check.requireSafe(spec);
        check.warning(spec).map(Warning::text).ifPresent(progress::warning);
        return spec;
    }

    /// Opens a cluster. The caller closes it.
    ///
    /// @param named the cluster name, or null to open the only cluster that is not destroyed
    public Cluster open(@Nullable String named) throws IOException {
        String name = resolve(named);
        return registry().open(name);
    }

    private String resolve(@Nullable String named) throws IOException {
        return named == null ? onlyName() : named;
    }

    /// Returns the names of the clusters that are not destroyed.
    public List<String> names() throws IOException {
        var state = managerState();
        var names = new ArrayList<String>();
        for (var name : state.clusters()) {
            if (state.cluster(name).orElseThrow().record().state() != State.DESTROYED) {
                names.add(name);
            }
        }
        return names;
    }

    /// Returns the only one of [#names].
    ///
    /// @throws OperatorException if there is none, or several
    public String onlyName() throws IOException {
        List<String> names = names();
        if (names.isEmpty()) {
            throw ErrorCode.NO_CLUSTER.error(
                    "no clusters found in " + managerState().stateStore().location(""),
                    ClusterRegistry.FIRST_STEPS);
        }
        if (names.size() > 1) {
            throw ErrorCode.AMBIGUOUS_CLUSTER.error(
                    "no cluster specified, and there are several: " + String.join(", ", names),
                    Remedy.check("add -c NAME to the command, for example -c " + names.getFirst()));
        }
        return names.getFirst();
    }

    /// Opens a cluster for a command that needs a managed one. The caller closes it.
    ///
    /// @throws OperatorException [Failure#REFUSED] if the cluster is adopted
    public ManagedCluster openManaged(@Nullable String named) throws IOException {
        String name = resolve(named);
        return registry().openManaged(name);
    }

    /// Opens a cluster for a command that needs an adopted one. The caller closes it.
    ///
    /// @param refusal explains what to do instead with a managed cluster
    public AdoptedCluster openAdopted(@Nullable String named, Refusal refusal) throws IOException {
        return switch (open(named)) {
            case AdoptedCluster adopted -> adopted;
            case ManagedCluster managed -> {
                try (managed) {
                    throw refusal.of(managed);
                }
            }
        };
    }

    /// Creates the error of a command that does not apply to a managed cluster.
    public interface Refusal {
        OperatorException of(ManagedCluster cluster) throws IOException;
    }

    /// Opens a cluster for a command that needs a capability.
    ///
    /// @throws OperatorException [Failure#REFUSED] if the cluster lacks it
    public Cluster openFor(@Nullable String named, Capability needed) throws IOException {
        Cluster cluster = open(named);
        if (!cluster.can(needed)) {
            try (cluster) {
                cluster.require(needed);
            }
        }
        return cluster;
    }

    /// Throws if the cluster was destroyed and therefore has no members, health or plan.
    public static void requireNotDestroyed(Cluster cluster) throws IOException {
        if (cluster.record().state() != State.DESTROYED) {
            return;
        }
        throw switch (cluster) {
            case AdoptedCluster _ ->
                    ErrorCode.CLUSTER_DESTROYED.error(
                            "cluster %s was forgotten".formatted(cluster.name()),
                            "Its backups were not changed.",
                            Subcommand.BACKUP_LIST.on(cluster.name()));
            case ManagedCluster _ ->
                    ErrorCode.CLUSTER_DESTROYED.error(
                            "cluster %s was destroyed".formatted(cluster.name()),
                            "Its backups and quarantined data were not changed.",
                            RestoreSuggestion.latest(cluster.spec())
                                    .comment("plans a restore as a new cluster")
                                    .then(
                                            Subcommand.MEMBER_QUARANTINE_LIST
                                                    .on(cluster.name())
                                                    .comment("lists its quarantined data")));
        };
    }
}
