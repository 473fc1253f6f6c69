package dev.quorate.app.adoption;

import dev.quorate.Text;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.NodeLayout;
import dev.quorate.manager.spec.RancherServer;
import dev.quorate.restore.adopted.ServerSettings;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads the unit and the configuration of a k3s or RKE2 server. The process is of no use, because
/// it overwrites its arguments to hide the server token.
///
/// A flag takes precedence over the configuration files, and those over a variable.
record RancherDiscovery(
        MachineFiles files, Path root, AdoptedAccess.InstallationKind installation) {
    /// In the order of precedence; see systemd.unit(5).
    private static final List<String> UNIT_DIRECTORIES =
            List.of("etc/systemd/system", "usr/local/lib/systemd/system", "usr/lib/systemd/system");

    private static final Pattern WORD = Pattern.compile("(?:[^\\s'\"]++|'[^']*+'|\"[^\"]*+\")++");

    /// Returns the product's defaults if it is not installed.
    RancherServer server() {
        try {
            // k3s's installer names the unit k3s-NAME if INSTALL_K3S_NAME is set.
            for (Path file :
                    unitFiles("", installation.label() + "(-[\\w.-]+)?\\.service").reversed()) {
                String name = file.getFileName().toString();
                List<String> unit = readUnit(file);
                if (values(unit, "ExecStart").stream()
                        .anyMatch(line -> words(line).contains("server"))) {
                    return configured(Optional.of(name), unit);
                }
            }
            return configured(Optional.empty(), List.of());
        } catch (IOException e) {
            Path file =
                    e instanceof FileSystemException at && at.getFile() != null
                            ? Path.of(at.getFile())
                            : root.resolve("etc");
            throw AdoptionErrors.unreadable(
                    "the settings of %s in".formatted(installation.label()), file, e);
        }
    }

    private RancherServer configured(Optional<String> name, List<String> unit) throws IOException {
        Map<String, String> variables = variables(unit);
        String prefix = installation.name() + "_";
        String command = String.join(" ", values(unit, "ExecStart"));
        String expanded =
                Pattern.compile("\\$\\{?(\\w+)}?")
                        .matcher(command)
                        .replaceAll(found -> Matcher.quoteReplacement(valueOf(found, variables)));
        ServerSettings flags = ServerSettings.of(List.of(), words(expanded));
        Optional<Path> configFile =
                Optional.ofNullable(variables.get(prefix + "CONFIG_FILE"))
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
                        .or(() -> Optional.ofNullable(variables.get(prefix + "DATA_DIR")))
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

    /// Returns the port at which k3s servers join, if it is configured. RKE2's port cannot be
    /// changed.
    private Optional<Integer> joinPort(ServerSettings settings) {
        if (installation != AdoptedAccess.InstallationKind.K3S) {
            return Optional.empty();
        }
        return settings.get("supervisor-port")
                .or(() -> settings.get("https-listen-port"))
                .filter(port -> port.matches("[1-9]\\d{0,4}"))
                .map(Integer::valueOf)
                .filter(port -> port <= 65_535);
    }

    private Map<String, String> readConfig(Path file) throws IOException {
        Path main = RunningEtcd.below(root, file);
        var all = new ArrayList<Path>(List.of(main));
        files.list(Path.of(main + ".d")).stream()
                .filter(dropIn -> dropIn.toString().matches(".*\\.ya?ml"))
                .forEach(all::add);
        var values = new HashMap<String, String>();
        for (Path each : all) {
            ServerSettings.ofYaml(readIfPresent(each))
                    .ifPresent(settings -> values.putAll(settings.values()));
        }
        return values;
    }

    private Map<String, String> variables(List<String> unit) throws IOException {
        var assignments = new ArrayList<>(words(String.join(" ", values(unit, "Environment"))));
        for (String file : values(unit, "EnvironmentFile")) {
            String text =
                    readIfPresent(RunningEtcd.below(root, absolute(file.replaceFirst("^-", ""))));
            text.lines().forEach(line -> assignments.add(String.join(" ", words(line))));
        }
        var variables = new HashMap<String, String>();
        for (String assignment : assignments) {
            String[] parts = assignment.split("=", 2);
            if (parts.length == 2 && !parts[1].isEmpty()) {
                variables.put(parts[0], parts[1]);
            }
        }
        return variables;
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
                .replace("%N", name.replaceFirst("\\.service$", ""))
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

    /// Expands a variable. An empty `${NAME}` remains an argument, and an empty `$NAME` does not.
    private static String valueOf(MatchResult reference, Map<String, String> variables) {
        String value = variables.getOrDefault(reference.group(1), "");
        return value.isEmpty() && reference.group().endsWith("}") ? "''" : value;
    }

    private static List<String> words(String line) {
        return WORD.matcher(line)
                .results()
                .map(word -> word.group().replaceAll("['\"]", ""))
                .toList();
    }

    private static Path absolute(String path) {
        return Path.of("/").resolve(Text.printable(path)).normalize();
    }
}
