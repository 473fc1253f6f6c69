package dev.quorate.app.adoption;

import dev.quorate.Text;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.NodeLayout;
import dev.quorate.manager.spec.RancherServer;
import dev.quorate.restore.adopted.ServerSettings;
import dev.quorate.restore.adopted.UnitVariables;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Reads the unit and the configuration of a k3s or RKE2 server. The process is of no use, because
/// it overwrites its arguments to hide the server token.
///
/// A flag takes precedence over the configuration files, and those over a variable.
record RancherDiscovery(
        MachineFiles files, Path root, AdoptedAccess.InstallationKind installation) {
    /// In the order of precedence; see systemd.unit(5).
    private static final List<String> UNIT_DIRECTORIES =
            List.of(
                    "etc/systemd/system",
                    "run/systemd/system",
                    "usr/local/lib/systemd/system",
                    "usr/lib/systemd/system",
                    "lib/systemd/system");

    private static final String WILDCARD = ".*[*?\\[].*";

    /// Returns the product's defaults if it is not installed.
    ///
    /// @throws dev.quorate.OperatorException if a setting cannot be determined
    RancherServer server() {
        try {
            // k3s's installer names the unit k3s-NAME if INSTALL_K3S_NAME is set.
            for (Path file :
                    unitFiles("", installation.label() + "(-[\\w.-]+)?\\.service").reversed()) {
                Optional<RancherServer> server = serverOf(file);
                if (server.isPresent()) {
                    return server.get();
                }
            }
            return configured(Optional.empty(), List.of(), new UnitVariables());
        } catch (IllegalArgumentException unknown) {
            throw EtcdDiscovery.unknownSettings(installation.label(), unknown);
        } catch (IOException e) {
            Path file =
                    e instanceof FileSystemException at && at.getFile() != null
                            ? Path.of(at.getFile())
                            : root.resolve("etc");
            throw AdoptionErrors.unreadable(
                    "the settings of %s in".formatted(installation.label()), file, e);
        }
    }

    /// Returns empty for an agent, a masked unit, or a unit that only has a similar name.
    private Optional<RancherServer> serverOf(Path file) throws IOException {
        String name = file.getFileName().toString();
        List<String> unit = readUnit(file);
        List<String> command = UnitVariables.words(String.join(" ", values(unit, "ExecStart")));
        boolean usual =
                name.equals(
                        new RancherServer(installation, NodeLayout.UNKNOWN).unit() + ".service");
        if (command.isEmpty() || (!usual && !command.contains("server"))) {
            return Optional.empty();
        }
        UnitVariables variables = variables(unit);
        List<String> arguments = variables.expand(command);
        if (arguments.contains("server")) {
            return Optional.of(configured(Optional.of(name), flagsIn(arguments), variables));
        }
        if (arguments.contains("agent")) {
            return Optional.empty();
        }
        throw new IllegalArgumentException(
                "is started by %s, whose ExecStart does not show the server's flags"
                        .formatted(file));
    }

    /// Returns the flags with their values. Unlike etcd, k3s and RKE2 accept other words too.
    private static List<String> flagsIn(List<String> command) {
        var flags = new ArrayList<String>();
        boolean expectsValue = false;
        for (String word : command) {
            if (expectsValue || ServerSettings.isFlag(word)) {
                flags.add(word);
            }
            expectsValue = ServerSettings.isFlag(word) && !word.contains("=");
        }
        return flags;
    }

    private RancherServer configured(
            Optional<String> name, List<String> arguments, UnitVariables variables)
            throws IOException {
        ServerSettings flags = ServerSettings.of(Map.of(), arguments);
        Optional<Path> configFile =
                variable(variables, "CONFIG_FILE")
                        .or(() -> flags.get("config"))
                        .or(() -> flags.get("c"))
                        .map(RancherDiscovery::absolute);

        Map<String, String> values =
                readConfig(
                        configFile.orElse(
                                new RancherServer(installation, NodeLayout.UNKNOWN).configFile()));
        values.putAll(flags.values());
        var settings = new ServerSettings(values);
        Optional<Path> data =
                settings.get("d")
                        .or(() -> settings.get("data-dir"))
                        .or(() -> variable(variables, "DATA_DIR"))
                        .map(RancherDiscovery::absolute);
        return new RancherServer(
                installation,
                new NodeLayout(
                        name,
                        NodeLayout.Directories.of(data),
                        NodeLayout.UNKNOWN.wal(),
                        configFile,
                        joinPort(settings)));
    }

    private Optional<String> variable(UnitVariables variables, String suffix) {
        return variables.get(installation.name() + "_" + suffix).filter(value -> !value.isEmpty());
    }

    /// Returns the port at which k3s servers join, if it is configured. RKE2's port cannot be
    /// changed.
    private Optional<Integer> joinPort(ServerSettings settings) {
        if (installation != AdoptedAccess.InstallationKind.K3S) {
            return Optional.empty();
        }
        for (String flag : List.of("supervisor-port", "https-listen-port")) {
            // 0 selects the default.
            String port = settings.get(flag).orElse("0");
            if (!port.matches("0|[1-9]\\d{0,4}") || Integer.parseInt(port) > 65_535) {
                throw new IllegalArgumentException(
                        "has a %s that is not a port: %s".formatted(flag, port));
            }
            if (!port.equals("0")) {
                return Optional.of(Integer.valueOf(port));
            }
        }
        return Optional.empty();
    }

    private Map<String, String> readConfig(Path file) throws IOException {
        Path main = RunningEtcd.below(root, file);
        var all = new ArrayList<Path>(List.of(main));
        files.list(Path.of(main + ".d")).stream()
                .filter(dropIn -> dropIn.toString().matches(".*\\.ya?ml"))
                .forEach(all::add);
        var values = new HashMap<String, String>();
        for (Path each : all) {
            if (files.exists(each)) {
                values.putAll(files.readConfig(each).values());
            }
        }
        return values;
    }

    private UnitVariables variables(List<String> unit) throws IOException {
        var variables = new UnitVariables();
        UnitVariables.words(String.join(" ", values(unit, "Environment")))
                .forEach(variables::assign);
        for (String pattern : values(unit, "EnvironmentFile")) {
            for (Path file : matching(absolute(pattern.replaceFirst("^-", "")))) {
                variables.readFile(readIfPresent(file));
            }
        }
        return variables;
    }

    /// Expands the wildcards in the name of an environment file.
    private List<Path> matching(Path pattern) throws IOException {
        Path file = RunningEtcd.below(root, pattern);
        if (!pattern.toString().matches(WILDCARD)) {
            return List.of(file);
        }
        if (pattern.resolveSibling("").toString().matches(WILDCARD)) {
            throw new IllegalArgumentException(
                    "has a wildcard in the directory of its environment file " + pattern);
        }
        PathMatcher name = file.getFileSystem().getPathMatcher("glob:" + file.getFileName());
        return files.list(file.resolveSibling("")).stream()
                .filter(entry -> name.matches(entry.getFileName()))
                .toList();
    }

    /// Returns the lines of a unit and its drop-ins, with continuation lines joined.
    private List<String> readUnit(Path file) throws IOException {
        String name = file.getFileName().toString();
        var text = new StringBuilder(readIfPresent(file));
        for (Path dropIn : unitFiles(name + ".d", ".*\\.conf")) {
            text.append("\n\n").append(readIfPresent(dropIn));
        }
        return text.toString()
                .replaceAll("(?m)^[ \\t]*[#;].*\\n", "")
                .replace("\\\n", " ")
                .replaceAll("%[Np]", name.replaceFirst("\\.service$", ""))
                .replace("%n", name)
                .lines()
                .toList();
    }

    private List<Path> unitFiles(String subdirectory, String pattern) throws IOException {
        var byName = new TreeMap<String, Path>();
        for (String directory : UNIT_DIRECTORIES) {
            for (Path file : files.list(root.resolve(directory).resolve(subdirectory))) {
                String name = file.getFileName().toString();
                if (name.matches(pattern)) {
                    byName.putIfAbsent(name, file);
                }
            }
        }
        return List.copyOf(byName.values());
    }

    private String readIfPresent(Path file) throws IOException {
        return files.exists(file) ? files.read(file) : "";
    }

    /// Returns the values that a unit assigns to a key. An empty assignment clears the earlier
    /// ones.
    private static List<String> values(List<String> unit, String key) {
        var values = new ArrayList<String>();
        for (String line : unit) {
            String[] parts = line.split("=", 2);
            if (parts.length < 2 || !parts[0].strip().equals(key)) {
                continue;
            }
            if (parts[1].isBlank()) {
                values.clear();
            } else {
                values.add(parts[1].strip());
            }
        }
        return values;
    }

    private static Path absolute(String path) {
        if (path.matches("(?s).*%[A-Za-z].*")) {
            throw new IllegalArgumentException(
                    "has a specifier of systemd that Quorate cannot resolve in " + path);
        }
        return Path.of("/").resolve(Text.printable(path)).normalize();
    }
}
