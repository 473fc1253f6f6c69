package dev.quorate.app.systemd;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Stopwatch;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.notify.Alerting;
import dev.quorate.app.notify.DaemonConfig;
import dev.quorate.app.notify.DaemonOptions;
import dev.quorate.app.status.ServiceStatus;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.StoreProvider;
import dev.quorate.backup.store.StoreSettings.SavedVariables;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.UserText;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.release.ExternalCommand;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.etcd.EtcdStateSettings;
import dev.quorate.net.ProxyVariables;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Writes, enables and starts the daemon's systemd unit, and checks that the daemon works there.
public final class DaemonInstaller {
    /// The settings that the unit takes from the environment. They hold no secrets.
    private static final List<String> SETTINGS =
            List.of(
                    "QUORATE_CACHE",
                    "QUORATE_ETCD_BIN",
                    "SSL_CERT_FILE",
                    "ETCD_UNSUPPORTED_ARCH",
                    EtcdStateSettings.URL,
                    EtcdStateSettings.CACERT,
                    EtcdStateSettings.CERT,
                    EtcdStateSettings.KEY,
                    EtcdStateSettings.IDENTITY);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    /// Longer than the unit's stop and start timeouts together.
    private static final Duration SYSTEMCTL_TIMEOUT = Duration.ofMinutes(3);

    private final Clusters clusters;
    private final StoreOpener stores;
    private final Machine machine;

    public DaemonInstaller(Clusters clusters, StoreOpener stores, Machine machine) {
        this.clusters = clusters;
        this.stores = stores;
        this.machine = machine;
    }

    /// An installation that has not been carried out.
    ///
    /// @param variables the names of the variables to copy to the credentials file
    /// @param options the daemon's options, as lines of `daemon.yaml`
    /// @param changes the options and lines of the unit that are removed (`-`) or added (`+`)
    /// @param config the new text of `daemon.yaml`, which may contain secrets; empty if unchanged
    public record Plan(
            Path unitFile,
            String user,
            Path stateDirectory,
            List<String> clusters,
            Path credentialsFile,
            List<String> variables,
            String unit,
            List<String> options,
            List<String> changes,
            Alerting alerting,
            @JsonIgnore Optional<String> config) {}

    /// @param copyCredentials whether to copy the variables of the proxy and of the remote stores
    public Plan plan(DaemonConfig config, DaemonOptions options, boolean copyCredentials)
            throws IOException {
        var root = clusters.stateRoot();
        var user = Files.exists(root) ? Files.getOwner(root).getName() : machine.userName();
        var launcher = Path.of(System.getProperty("quorate.launcher", "/usr/bin/quorate"));
        var installed =
                Files.isReadable(UnitFiles.UNIT)
                        ? Files.readAllLines(UnitFiles.UNIT)
                        : List.<String>of();
        var environment = UnitFiles.environment(installed);
        if (!root.toString().equals(environment.get("QUORATE_HOME"))) {
            installed = List.of();
            environment.clear();
        }
        // The shared state must be the one that this command sees.
        environment.keySet().removeIf(name -> name.startsWith(EtcdStateSettings.URL));
        environment.putAll(machine.environment());
        environment.keySet().retainAll(SETTINGS);
        environment.values().removeIf(String::isEmpty);
        environment.put("QUORATE_HOME", root.toString());
        var java = Path.of(System.getProperty("java.home"));
        if (!java.equals(launcher.resolve("../../runtime").normalize())) {
            environment.put("QUORATE_JDK", java.toString());
        }
        var unit = UnitFiles.unit(user, environment, List.of(launcher.toString(), "daemon", "run"));
        var changes = differences(config.options().lines(), options.lines());
        var file = root.resolve(DaemonConfig.FILE);
        var edited = changes.isEmpty() ? Optional.<String>empty() : config.edited(file, options);
        if (!changes.isEmpty() && edited.isEmpty()) {
            throw refusal(
                    Failure.REFUSED,
                    file + " is a link, or has a layout that Quorate cannot edit",
                    Remedy.check("set these options in the file, then run the same command again:")
                            .then(
                                    options.lines().stream()
                                            .map(Remedy::check)
                                            .collect(Remedy.inOrder())));
        }
        if (!installed.isEmpty()) {
            changes.addAll(differences(installed, unit.lines().toList()));
        }

        var names = new ArrayList<String>();
        var remoteStores = new ArrayList<StoreAddress>();
        for (var name : clusters.managerState().clusters()) {
            try (var cluster = clusters.open(name)) {
                if (cluster.record().state() != State.DESTROYED) {
                    names.add(name);
                    remoteStores.addAll(remoteStoresOf(cluster));
                }
            }
        }
        SortedMap<String, String> variables =
                copyCredentials ? storeVariables(providersOf(remoteStores)) : new TreeMap<>();
        return new Plan(
                UnitFiles.UNIT,
                user,
                root,
                names,
                UnitFiles.CREDENTIALS,
                List.copyOf(variables.keySet()),
                unit,
                options.lines(),
                changes,
                Alerting.ofInstallation(config, root),
                edited);
    }

    private static List<String> differences(List<String> before, List<String> after) {
        var lines = new ArrayList<String>();
        before.stream()
                .filter(line -> !after.contains(line))
                .forEach(line -> lines.add("- " + line));
        after.stream()
                .filter(line -> !before.contains(line))
                .forEach(line -> lines.add("+ " + line));
        return lines;
    }

    private static List<StoreAddress> remoteStoresOf(Cluster cluster) throws IOException {
        return Stream.concat(
                        Stream.of(cluster.backupStore()),
                        cluster.spec().backup().secondary().stream())
                .filter(StoreAddress::isRemote)
                .toList();
    }

    private List<StoreProvider> providersOf(List<StoreAddress> remoteStores) throws IOException {
        // Another machine may add a cluster to a shared state at any time.
        if (clusters.managerState().stateStore().shared()) {
            return Stores.plugIns();
        }
        return remoteStores.stream().map(Stores::provider).distinct().toList();
    }

    /// Returns the variables that these kinds of store read, and those for a proxy. Slack, the
    /// heartbeat and downloads need the proxy with any store.
    private SortedMap<String, String> storeVariables(List<StoreProvider> providers) {
        var variables = new TreeMap<String, String>();
        machine.environment()
                .forEach((name, value) -> {
                    boolean read =
                            providers.stream().anyMatch(provider -> provider.readsVariable(name));
                    // An empty proxy variable is copied too, because it turns the proxy off.
                    if (ProxyVariables.isVariable(name) || (read && !value.isEmpty())) {
                        variables.put(name, value);
                    }
                });
        return variables;
    }

    private SortedMap<String, String> valuesOf(Plan plan) {
        var values = new TreeMap<>(machine.environment());
        values.keySet().retainAll(plan.variables());
        return values;
    }

    /// Returns the variables of a plan whose credentials expire.
    public List<String> temporaryVariables(Plan plan) {
        return valuesOf(plan).entrySet().stream()
                .filter(each ->
                        Stores.plugIns().stream()
                                .anyMatch(provider ->
                                        provider.expires(each.getKey(), each.getValue())))
                .map(Map.Entry::getKey)
                .toList();
    }

    /// Warns of each cluster whose hosts accept no SSH key without this session's agent, because
    /// the daemon has none.
    public void warnOfSshAgent(Plan plan, ProgressListener progress)
            throws IOException, InterruptedException {
        if (machine.environment().getOrDefault("SSH_AUTH_SOCK", "").isEmpty()) {
            return;
        }
        ManagerState state = clusters.managerState();
        for (String name : plan.clusters()) {
            Optional<HostSpec> server =
                    state.spec(state.clusterDirectory(name)).accessibleHosts().stream()
                            .filter(host -> !host.local())
                            .findFirst();
            if (server.isPresent()
                    && new SshConnection(server.get(), clusters.sshRoot()).needsAgent()) {
                progress.warning(
                        "the daemon cannot log in to host %s of cluster \"%s\": the host refuses every key outside the SSH agent, and the daemon has no agent"
                                .formatted(server.get().name(), name));
                progress.next(
                        Remedy.check(
                                "give user %s a key without a passphrase that the hosts accept: in ~/.ssh/id_ed25519, or in the spec's ssh.identityFile"
                                        .formatted(plan.user())));
            }
        }
    }

    /// Throws if the plan cannot be carried out, or would break a daemon that works.
    ///
    /// @param arguments the command's arguments, for the remedy
    public void check(Plan plan, String arguments) throws IOException {
        if (!Files.isDirectory(Path.of("/run/systemd/system"))) {
            throw refusal(
                    Failure.REFUSED,
                    "systemd is not running on this machine",
                    Subcommand.DAEMON_RUN.run().comment("under your own process supervisor"));
        }
        var home = plan.stateDirectory().toString();
        if (!machine.root()) {
            var preserved = new ArrayList<>(plan.variables());
            SETTINGS.stream().filter(machine.environment()::containsKey).forEach(preserved::add);
            throw refusal(
                    Failure.HOST_ACCESS,
                    "only root can write " + plan.unitFile(),
                    Remedy.shell(
                            "sudo %sQUORATE_HOME=%s quorate %s"
                                    .formatted(
                                            preserved.isEmpty()
                                                    ? ""
                                                    : "--preserve-env="
                                                            + String.join(",", preserved)
                                                            + " ",
                                            ShellText.quoted(home),
                                            arguments)));
        }
        if (Files.exists(plan.unitFile())
                && !Files.readAllLines(plan.unitFile())
                        .contains(UnitFiles.environmentLine("QUORATE_HOME", home))) {
            throw refusal(
                    Failure.REFUSED,
                    "%s exists and is not for the state directory %s"
                            .formatted(plan.unitFile(), home),
                    Remedy.shell("systemctl cat quorate")
                            .comment("then set QUORATE_HOME to its state directory")
                            .or(
                                    Remedy.shell("systemctl disable --now quorate && rm")
                                            .with(plan.unitFile())
                                            .comment("remove that daemon")));
        }
        if (Files.exists(plan.credentialsFile())) {
            tryNewCredentials(plan);
        }
    }

    /// Keeps wrong credentials from replacing those that work. Each store that the new variables
    /// may affect is tried with the file as it would be written.
    private void tryNewCredentials(Plan plan) throws IOException {
        SavedVariables merged = CredentialsFile.parse(plan.credentialsFile(), credentials(plan));
        StoreOpener asDaemon =
                (address, settings) -> stores.open(address, settings.withSaved(merged));
        for (String name : plan.clusters()) {
            try (Cluster cluster = clusters.open(name)) {
                for (StoreAddress address : remoteStoresOf(cluster)) {
                    StoreProvider provider = Stores.provider(address);
                    if (provider.usesVariables(address)
                            && plan.variables().stream().anyMatch(provider::readsVariable)) {
                        tryStore(asDaemon, cluster, address);
                    }
                }
            }
        }
    }

    private static void tryStore(StoreOpener stores, Cluster cluster, StoreAddress address)
            throws IOException {
        boolean primary = address.equals(cluster.backupStore());
        try (var store =
                ClusterStore.open(
                        stores,
                        cluster,
                        primary ? StoreChoice.CONFIGURED : StoreChoice.of(address))) {
            var _ = store.repository().namedSigner();
        } catch (OperatorException failed) {
            // The daemon works while its secondary store is down.
            if (primary || failed.code() != ErrorCode.STORE_UNREACHABLE) {
                throw failed;
            }
        }
    }

    /// Returns the new text of the credentials file.
    private String credentials(Plan plan) throws IOException {
        Path file = plan.credentialsFile();
        return CredentialsFile.with(
                file, Files.exists(file) ? UserText.read(file) : "", valuesOf(plan));
    }

    private static OperatorException refusal(Failure failure, String cause, Remedy remedy) {
        return ErrorCode.SERVICE_NOT_INSTALLED
                .error("cannot install the daemon: " + cause, remedy)
                .as(failure);
    }

    /// Installs and restarts the daemon, then waits until it has reached each cluster and its
    /// store.
    public void install(Plan plan, Duration timeout) throws IOException, InterruptedException {
        if (!plan.variables().isEmpty()) {
            var file = plan.credentialsFile();
            String text = credentials(plan);
            Files.createDirectories(file.resolveSibling(""));
            DurableFiles.replace(file, text.getBytes(UTF_8));
        }
        if (plan.config().isPresent()) {
            var file = DurableFiles.directory(plan.stateDirectory()).resolve(DaemonConfig.FILE);
            DurableFiles.replace(file, plan.config().get().getBytes(UTF_8));
            DurableFiles.giveToOwner(file);
        }
        DurableFiles.replace(plan.unitFile(), plan.unit().getBytes(UTF_8));
        Files.setPosixFilePermissions(
                plan.unitFile(), PosixFilePermissions.fromString("rw-r--r--"));
        systemctl("daemon-reload");
        systemctl("enable", "quorate");
        // A restart also discards the status that an earlier daemon has reported.
        systemctl("restart", "quorate");
        awaitContact(timeout);
    }

    private void awaitContact(Duration timeout) throws IOException, InterruptedException {
        var begun = Stopwatch.start();
        var notFailingAt = Duration.ZERO;
        while (true) {
            var properties =
                    systemctl("show", "quorate", "--property=ActiveState,StatusText")
                            .lines()
                            .toList();
            var status =
                    new ServiceStatus(
                            properties.stream()
                                    .filter(line -> line.startsWith("StatusText="))
                                    .findFirst()
                                    .orElse("=")
                                    .split("=", 2)[1]);
            var elapsed = begun.elapsed();
            notFailingAt = status.isFailing() ? notFailingAt : elapsed;
            if (!properties.contains("ActiveState=active")) {
                throw failure("the daemon exited after it had started");
            } else if (status.isOk()) {
                return;
            } else if (status.isConfirmedAfter(elapsed.minus(notFailingAt))) {
                throw failure("the daemon is running, but " + status.detail());
            } else if (elapsed.compareTo(timeout) > 0) {
                throw failure(
                        "the daemon is not ready after %s: %s"
                                .formatted(Text.duration(timeout), status.detail()));
            }
            Deadline.pause(POLL_INTERVAL);
        }
    }

    private String systemctl(String... arguments) throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of("systemctl"));
        command.addAll(List.of(arguments));
        var result = new ExternalCommand(command, Path.of("/"), Map.of()).run(SYSTEMCTL_TIMEOUT);
        if (!result.succeeded()) {
            throw failure(
                    "%s failed: %s"
                            .formatted(
                                    String.join(" ", command),
                                    result.output().lines().findFirst().orElse("no output")));
        }
        return result.output();
    }

    private static OperatorException failure(String problem) {
        return ErrorCode.SERVICE_NOT_READY.error(
                problem,
                "The unit stays installed and keeps retrying. Backups may not be taken until this"
                        + " is fixed.",
                Remedy.shell("journalctl -u quorate -n 50 --no-pager")
                        .comment("fix the cause, then run the same command again"));
    }
}
