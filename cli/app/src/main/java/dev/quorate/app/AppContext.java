package dev.quorate.app;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.certs.Tls;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.plan.RestoreSuggestion;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.local.FreePorts;
import dev.quorate.manager.spec.local.PortChooser;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.etcd.EtcdStateSettings;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;

/// The entry point of the application layer: the state directory, its clusters and the etcd
/// binaries. Nothing is opened until it is used, so `--help` touches no file.
public final class AppContext {
    /// The timeout for probing one member. Only a hung member takes this long.
    public static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

    private final Map<String, String> variables;
    private final InstantSource clock;
    private final FileSystem files;
    private final SharedStates shared = new SharedStates();
    private volatile @Nullable ManagerState opened;

    /// @param variables the environment variables of the process
    public AppContext(Map<String, String> variables, InstantSource clock) {
        this(variables, clock, FileSystems.getDefault());
    }

    /// @param files holds the state directory. A test can pass a file system in memory.
    public AppContext(Map<String, String> variables, InstantSource clock, FileSystem files) {
        this.files = files;
        this.variables = variables;
        this.clock = clock;
    }

    public Map<String, String> variables() {
        return variables;
    }

    public InstantSource clock() {
        return clock;
    }

    /// Returns `$QUORATE_HOME`. The default is `/var/lib/quorate` for root, and the XDG state
    /// directory for other users.
    public Path stateRoot() {
        var configured = variables.getOrDefault("QUORATE_HOME", "");
        if (!configured.isEmpty()) {
            return files.getPath(configured).toAbsolutePath().normalize();
        }
        if ("root".equals(System.getProperty("user.name"))) {
            return files.getPath("/var/lib/quorate");
        }
        var xdg = variables.getOrDefault("XDG_STATE_HOME", "");
        var home = variables.getOrDefault("HOME", System.getProperty("user.home"));
        return (xdg.startsWith("/") ? files.getPath(xdg) : files.getPath(home, ".local", "state"))
                .resolve("quorate");
    }

    /// Returns the state that `$QUORATE_STATE` names, or else the state in [#stateRoot].
    public ManagerState managerState() throws IOException {
        var url = variables.getOrDefault(EtcdStateSettings.URL, "");
        var directory = url.isEmpty() ? ManagerState.open(stateRoot()) : managerState(url);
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

    /// Sends deferred writes and disconnects from shared state, which frees this context's locks.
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

    public ClusterRegistry clusters() throws IOException {
        Tls.prepare();
        return new ClusterRegistry(managerState(), clock, new SecureRandom());
    }

    /// Refuses a spec that is unsafe in shared state, and warns about a doubtful one.
    public <S extends ClusterSpec> S checkSharing(S spec, ProgressListener progress)
            throws IOException {
        var check = managerState().sharing();
        check.requireSafe(spec);
        check.warning(spec).ifPresent(progress::warning);
        return spec;
    }

    public PortChooser ports() {
        var first = variables.getOrDefault("QUORATE_FIRST_PORT", "");
        return first.isEmpty() ? FreePorts.of(stateRoot()) : FreePorts.from(first);
    }

    public EtcdReleases releases() {
        return new EtcdReleases(machine(), Clock.systemUTC());
    }

    /// Returns this machine with the environment variables of this context.
    public Machine machine() {
        var machine = Machine.current();
        return new Machine(variables, machine.osName(), machine.osArch(), machine.userName());
    }

    public EtcdBinaries binaries(EtcdVersion version, ProgressListener listener)
            throws IOException, InterruptedException {
        return binaries(version, machine().platform(), listener);
    }

    /// Finds or installs the binaries for a server.
    public EtcdBinaries binaries(EtcdVersion version, Platform platform, ProgressListener listener)
            throws IOException, InterruptedException {
        try (var progress = new InstallProgress(listener)) {
            return releases().obtain(version, platform, progress);
        }
    }

    /// Opens a cluster. The caller closes it.
    ///
    /// @param named the cluster name, or null to open the only cluster that is not destroyed
    public Cluster open(@Nullable String named) throws IOException {
        if (named != null) {
            return clusters().open(named);
        }
        var state = managerState();
        var names = new ArrayList<String>();
        for (var name : state.clusters()) {
            if (state.cluster(name).orElseThrow().record().state() != State.DESTROYED) {
                names.add(name);
            }
        }
        if (names.size() == 1) {
            return clusters().open(names.getFirst());
        }
        throw (names.isEmpty() ? ErrorCode.NO_CLUSTER : ErrorCode.AMBIGUOUS_CLUSTER)
                .error(
                        names.isEmpty()
                                ? "no clusters found in " + state.stateStore().location("")
                                : "no cluster specified, and there are several: "
                                        + String.join(", ", names),
                        names.isEmpty()
                                ? "quorate cluster adopt NAME --discover  # back up the etcd on"
                                        + " this machine\n"
                                        + "quorate cluster create NAME --local 3  # or create a"
                                        + " cluster\n"
                                        + ClusterRegistry.RECOVER_MANAGER
                                : "add -c NAME to the command, for example -c " + names.getFirst());
    }

    /// Opens a cluster whose members or certificates a command is about to read or change.
    ///
    /// @throws OperatorException [Failure#REFUSED] if the cluster is external
    public Cluster openManaged(@Nullable String named) throws IOException {
        var cluster = open(named);
        if (cluster.isExternal()) {
            try (cluster) {
                cluster.requireManaged();
            }
        }
        return cluster;
    }

    /// Throws if the cluster was destroyed and therefore has no members, health or plan.
    public static void requireNotDestroyed(Cluster cluster) throws IOException {
        if (cluster.record().state() == State.DESTROYED && cluster.isExternal()) {
            throw ErrorCode.CLUSTER_DESTROYED.error(
                    "cluster %s was forgotten".formatted(cluster.name()),
                    "Its backups were not changed.",
                    "quorate backup list -c " + cluster.name());
        }
        if (cluster.record().state() == State.DESTROYED) {
            throw ErrorCode.CLUSTER_DESTROYED.error(
                    "cluster %s was destroyed".formatted(cluster.name()),
                    "Its backups and quarantined data were not changed.",
                    "%s  # plans a restore as a new cluster\nquorate member quarantine list -c %s  # lists its quarantined data"
                            .formatted(RestoreSuggestion.latest(cluster.spec()), cluster.name()));
        }
    }
}
