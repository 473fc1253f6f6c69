package dev.quorate.app.adoption;

import static dev.quorate.app.adoption.AdoptionErrors.badInput;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.NodeLayout;
import dev.quorate.manager.spec.RancherServer;
import dev.quorate.net.Urls;
import dev.quorate.restore.adopted.ServerSettings;
import dev.quorate.restore.adopted.UnitVariables;

import java.io.IOException;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// Finds the endpoint and credentials of the etcd on one machine: from the running process, or else
/// from the known locations of common installers. It does not connect to etcd.
public final class EtcdDiscovery {
    static final Remedy USE_FLAGS =
            Remedy.check(
                    "instead of --discover, pass --endpoints, and for TLS also --cacert, --cert and"
                            + " --key");

    private static final int MAIN_PORT = 2379;
    private static final String DEBIAN_DEFAULTS = "etc/default/etcd";

    private final Path root;
    private final MachineFiles files;
    private final String machine;

    /// @param root the directory that contains `proc`, `etc` and `var`; `/` except in tests
    public EtcdDiscovery(Path root) {
        this(root, new MachineFiles.Local(), "this machine");
    }

    /// @param machine names the machine in messages
    EtcdDiscovery(Path root, MachineFiles files, String machine) {
        this.root = root;
        this.files = files;
        this.machine = machine;
    }

    /// The result of discovery.
    ///
    /// @param source where the settings come from, such as `etcd process 812 (kubeadm static pod)`
    /// @param notes each in lowercase and without a final period
    /// @param member etcd's `--name`
    /// @param advertised the client URL for other machines
    public record Found(
            AdoptedAccess spec,
            String source,
            List<String> notes,
            Optional<String> member,
            Optional<URI> advertised) {
        public Found {
            notes = List.copyOf(notes);
        }
    }

    /// @throws OperatorException if there is no etcd, no permission, or no clear choice
    public Found discover() {
        var found = new ArrayList<Found>();
        var notes = new ArrayList<String>();
        var unreadable = new ArrayList<OperatorException>();
        for (var process : processes(notes)) {
            try {
                if (process.isManaged()) {
                    continue;
                }
                if (!process.isTrusted()) {
                    notes.add(
                            "ignored etcd process %d, which belongs to another user's login account, and which systemd does not report as the main process of a unit"
                                    .formatted(process.pid()));
                } else if (process.sharesNetwork()) {
                    found.add(fromProcess(process));
                } else {
                    notes.add(
                            "ignored etcd process %d in another network namespace"
                                    .formatted(process.pid()));
                }
            } catch (IllegalArgumentException unknown) {
                unreadable.add(unknownSettings("etcd process " + process.pid() + where(), unknown));
            } catch (IOException e) {
                // A process that has exited is no error.
                if (files.isVisible(process.proc("cmdline"))) {
                    var file =
                            e instanceof FileSystemException at && at.getFile() != null
                                    ? Path.of(at.getFile())
                                    : process.proc("environ");
                    unreadable.add(
                            AdoptionErrors.unreadable(
                                    "the settings of etcd process %d in".formatted(process.pid()),
                                    file,
                                    e));
                }
            }
        }
        // The unreadable process could be the main one, so no other may take its place.
        if (!unreadable.isEmpty() && found.stream().noneMatch(EtcdDiscovery::isMain)) {
            throw unreadable.getFirst();
        }
        var chosen = found.isEmpty() ? fromKnownLocations(notes) : choose(found);
        notes.addAll(chosen.notes());
        unreadable.forEach(problem -> notes.add(problem.problem()));
        found.stream()
                .filter(other -> !other.equals(chosen))
                .forEach(other ->
                        notes.add(
                                "%s is not included; to adopt it too, use %s"
                                        .formatted(other.source(), flags(other.spec()))));
        return new Found(
                chosen.spec(), chosen.source(), notes, chosen.member(), chosen.advertised());
    }

    /// Lists the etcd processes, or adds a note that says why it cannot.
    private List<RunningEtcd> processes(List<String> notes) {
        try {
            return RunningEtcd.list(files, root);
        } catch (IOException e) {
            notes.add("cannot list the processes: " + Text.printable(ErrorText.of(e)));
            return List.of();
        }
    }

    /// Calls [#serverOf] for this machine.
    public static Optional<RancherServer> localServerOf(List<Path> paths) {
        return new EtcdDiscovery(Path.of("/")).serverOf(paths);
    }

    /// Returns the k3s or RKE2 server whose data or snapshots include one of the paths. It need not
    /// be running.
    public Optional<RancherServer> serverOf(List<Path> paths) {
        for (InstallationKind installation : List.of(InstallationKind.RKE2, InstallationKind.K3S)) {
            try {
                RancherServer server = candidate(installation);
                Path data = RunningEtcd.below(root, server.directory().resolve("db"));
                for (Path path : paths) {
                    // etcd's own directory may be a link to another disk.
                    if (isInside(path, data) || isInside(path, data.resolve("etcd"))) {
                        return Optional.of(server);
                    }
                }
            } catch (IOException _) {
                // This product is not installed, or the user cannot read its files.
            }
        }
        return Optional.empty();
    }

    /// If the server's settings are unknown, only a path in the usual directory can identify it. A
    /// rescue must not depend on those settings.
    private RancherServer candidate(InstallationKind installation) {
        try {
            return new RancherDiscovery(files, root, installation).server();
        } catch (OperatorException _) {
            return new RancherServer(installation, NodeLayout.UNKNOWN);
        }
    }

    /// @param unknown has a reason that completes the subject
    static OperatorException unknownSettings(String subject, IllegalArgumentException unknown) {
        return badInput(
                ErrorCode.DISCOVERY_FAILED,
                Text.printable(subject + " " + unknown.getMessage()),
                USE_FLAGS);
    }

    private Found fromProcess(RunningEtcd process) throws IOException {
        var settings = process.settings();
        var certificate = settings.get("cert-file").orElse("");
        var unit = process.unit();
        InstallationKind installation;
        if (certificate.contains("/rancher/rke2/")
                || certificate.endsWith("/server/tls/etcd/server-client.crt")) {
            installation = InstallationKind.RKE2;
        } else if (certificate.startsWith("/etc/ssl/etcd/ssl/")) {
            installation = InstallationKind.KUBESPRAY;
        } else if (certificate.matches("/etc/kubernetes/(pki|ssl)/etcd/server\\.crt")) {
            installation = InstallationKind.KUBEADM;
        } else if (process.command().getFirst().equals("/usr/bin/etcd")
                && files.isVisible(root.resolve(DEBIAN_DEFAULTS))) {
            installation = InstallationKind.DEBIAN;
        } else {
            installation = unit.isPresent() ? InstallationKind.SYSTEMD : InstallationKind.OTHER;
        }
        var kind =
                installation == InstallationKind.OTHER
                        ? ""
                        : " (%s)".formatted(describe(installation));
        var discovered = new DiscoveredSpec(settings, files, process::hostPath);
        NodeLayout layout =
                installation == InstallationKind.RKE2
                        ? new RancherDiscovery(files, root, installation).server().layout()
                        : discovered.layout(process.supervisor());
        return discovered.derive(
                installation, unit, layout, "etcd process " + process.pid() + kind + where());
    }

    private String where() {
        return files instanceof SshFiles ? " on " + machine : "";
    }

    private static boolean isMain(Found found) {
        return Urls.port(found.spec().endpoints().getFirst()) == MAIN_PORT;
    }

    private Found choose(List<Found> found) {
        var main =
                found.size() == 1 ? found : found.stream().filter(EtcdDiscovery::isMain).toList();
        if (main.size() == 1) {
            return main.getFirst();
        }
        throw badInput(
                ErrorCode.DISCOVERY_FAILED,
                "found %d etcd processes%s and cannot tell which is the main one"
                        .formatted(found.size(), where()),
                found.stream()
                        .map(each ->
                                Remedy.check("instead of --discover, pass " + flags(each.spec()))
                                        .comment(each.source()))
                        .collect(Remedy.inOrder()));
    }

    private static String flags(AdoptedAccess spec) {
        return "--endpoints "
                + spec.endpoints().getFirst()
                + spec.caFile()
                        .map(file -> " --cacert " + ShellText.quoted(file.toString()))
                        .orElse("")
                + spec.client()
                        .map(client ->
                                ShellText.arguments(
                                        List.of(
                                                "--cert",
                                                client.certFile().toString(),
                                                "--key",
                                                client.keyFile().toString())))
                        .orElse("");
    }

    private Found fromKnownLocations(List<String> ignored) {
        for (var installation : List.of(InstallationKind.RKE2, InstallationKind.K3S)) {
            RancherServer rancher = new RancherDiscovery(files, root, installation).server();
            String server = rancher.directory().toString().substring(1);
            if (exists(server + "/db/etcd/member")) {
                var tls = "/" + server + "/tls/etcd/";
                var settings =
                        Map.of(
                                "listen-client-urls", "https://127.0.0.1:" + MAIN_PORT,
                                "cert-file", tls + "server-client.crt",
                                "key-file", tls + "server-client.key",
                                "trusted-ca-file", tls + "server-ca.crt");
                var values = new HashMap<>(settings);
                try {
                    var written = files.readConfig(root.resolve(server + "/db/etcd/config"));
                    Stream.of("name", "advertise-client-urls")
                            .forEach(name ->
                                    written.get(name).ifPresent(value -> values.put(name, value)));
                } catch (IOException e) {
                    // Only discovery over SSH needs these values.
                    if (files instanceof SshFiles) {
                        throw badInput(
                                ErrorCode.DISCOVERY_FAILED,
                                "cannot read etcd's settings on %s: %s"
                                        .formatted(machine, ErrorText.of(e)),
                                Remedy.check(
                                        "run the command on %s, with --discover instead of --ssh"
                                                .formatted(machine)));
                    }
                }
                try {
                    return fromFiles(
                            new ServerSettings(values),
                            installation,
                            server,
                            _ -> rancher.layout());
                } catch (IllegalArgumentException unknown) {
                    throw unknownSettings(installation.label() + "'s etcd" + where(), unknown);
                }
            }
            if (exists(server + "/db/state.db")) {
                throw badInput(
                        ErrorCode.NOT_ETCD,
                        "%s on %s stores its data in SQLite (%s), not in etcd"
                                .formatted(
                                        installation.label(),
                                        machine,
                                        root.resolve(server + "/db/state.db")),
                        Remedy.check(
                                "back up that file, or restart k3s with --cluster-init to migrate"
                                        + " to etcd"));
            }
        }
        // Kubespray can leave both of the first two files; the manifest then belongs to the server.
        for (var location :
                List.of(
                        Map.entry("etc/kubernetes/manifests/etcd.yaml", InstallationKind.KUBEADM),
                        Map.entry("etc/etcd.env", InstallationKind.KUBESPRAY),
                        Map.entry(DEBIAN_DEFAULTS, InstallationKind.DEBIAN))) {
            if (exists(location.getKey())) {
                var file = root.resolve(location.getKey());
                try {
                    return fromFiles(
                            settingsIn(file),
                            location.getValue(),
                            location.getKey(),
                            found -> found.layout(Optional.empty()));
                } catch (IllegalArgumentException unknown) {
                    throw unknownSettings(file + where(), unknown);
                } catch (IOException e) {
                    throw AdoptionErrors.unreadable("etcd's settings in", file, e);
                }
            }
        }
        throw nothingFound(ignored);
    }

    /// Reads a static pod manifest or an environment file, and any configuration file that it
    /// names.
    private ServerSettings settingsIn(Path file) throws IOException {
        ServerSettings settings;
        if (file.toString().endsWith(".yaml")) {
            settings = ServerSettings.ofManifest(files.read(file));
        } else {
            var variables = new UnitVariables();
            // Debian's init script reads the file with a shell, and its unit adds DAEMON_ARGS.
            variables.readFile(files.read(file).replaceAll("(?m)^[ \\t]*export ", ""));
            settings =
                    ServerSettings.of(
                            variables.ofEtcd(), variables.expand(List.of("$DAEMON_ARGS")));
        }
        Optional<String> config = settings.get("config-file");
        if (config.isEmpty()) {
            return settings;
        }
        return files.readConfig(RunningEtcd.below(root, Path.of("/").resolve(config.get())));
    }

    /// @param obstacles why processes were ignored, or could not be listed
    private OperatorException nothingFound(List<String> obstacles) {
        String problem = "found no etcd to adopt on %s: ".formatted(machine);
        String noFiles = "no files of kubeadm, Kubespray, k3s, RKE2 or Debian's package";
        if (!obstacles.isEmpty()) {
            return badInput(
                    ErrorCode.DISCOVERY_FAILED,
                    problem + String.join("; ", obstacles) + "; " + noFiles,
                    Remedy.check(
                            "name the cluster with --endpoints instead, and for TLS also pass"
                                    + " --cacert, --cert and --key"));
        }
        return badInput(
                ErrorCode.DISCOVERY_FAILED,
                problem + "no process, and " + noFiles,
                files instanceof SshFiles
                        ? Remedy.check("list only etcd's nodes in --ssh")
                        : Remedy.check(
                                        "run the same command on a machine where etcd runs, or use"
                                                + " --ssh USER@HOST")
                                .then(USE_FLAGS));
    }

    /// @param layout finds the node's layout
    private Found fromFiles(
            ServerSettings settings,
            InstallationKind installation,
            String location,
            Function<DiscoveredSpec, NodeLayout> layout) {
        var discovered =
                new DiscoveredSpec(
                        settings,
                        files,
                        path ->
                                Optional.of(path)
                                        .filter(Path::isAbsolute)
                                        .map(absolute -> RunningEtcd.below(root, absolute)));
        return discovered.derive(
                installation,
                Optional.empty(),
                layout.apply(discovered),
                "%s (%s)".formatted(root.resolve(location), describe(installation)) + where());
    }

    /// Returns whether a path exists. Unlike [Files#exists], it does not mistake a closed directory
    /// for a missing installation.
    private boolean exists(String location) {
        var path = root.resolve(location);
        try {
            return files.exists(path);
        } catch (AccessDeniedException e) {
            throw AdoptionErrors.unreadable("the path", path, e);
        }
    }

    private static String describe(InstallationKind installation) {
        return switch (installation) {
            case KUBEADM -> "kubeadm static pod";
            case KUBESPRAY -> "Kubespray";
            case RKE2 -> "RKE2";
            case DEBIAN -> "Debian package";
            case K3S, SYSTEMD, STATEFULSET, OTHER -> installation.label();
        };
    }

    private static boolean isInside(Path path, Path directory) throws IOException {
        return Files.exists(directory) && path.toRealPath().startsWith(directory.toRealPath());
    }
}
