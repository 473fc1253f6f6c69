package dev.quorate.manager.release.install;

import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ExternalCommand;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Downloads and unpacks Debian's etcd packages without installing them. apt verifies their
/// signatures.
final class DebianPackages implements BinarySource {
    private static final List<String> PACKAGES = List.of("etcd-server", "etcd-client");
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration FETCH_TIMEOUT = Duration.ofMinutes(5);
    private static final List<String> FAIL_FAST_OPTIONS =
            List.of("-o", "Acquire::Retries=0", "-o", "Acquire::http::Timeout=5");

    private final Machine machine;

    DebianPackages(Machine machine) {
        this.machine = machine;
    }

    @Override
    public ReleaseOrigin origin() {
        return ReleaseOrigin.DEBIAN;
    }

    @Override
    public String title() {
        return "Debian packages";
    }

    @Override
    public String fetch(EtcdVersion version, Workspace workspace, ReleaseProgress progress)
            throws IOException, InterruptedException {
        var scratch = workspace.scratch();
        progress.phase("Searching apt for etcd " + version);
        var chosen = choose(offered(scratch), version);
        progress.phase("Downloading " + String.join(", ", chosen));
        var download = new ArrayList<>(List.of("download"));
        download.addAll(chosen);
        run(FETCH_TIMEOUT, scratch, "apt-get", download.toArray(String[]::new));
        var root = Files.createDirectory(scratch.resolve("root"));
        for (var file : packageFiles(scratch)) {
            run(QUERY_TIMEOUT, scratch, "dpkg-deb", "-x", file.toString(), root.toString());
        }
        for (var binary : EtcdBinary.values()) {
            var file = root.resolve("usr/bin").resolve(binary.fileName());
            if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
                Files.move(file, workspace.release().resolve(binary.fileName()));
            }
        }
        return String.join(" ", chosen);
    }

    /// Selects one candidate per package with the requested upstream version, as `package=version`.
    private static List<String> choose(List<Offer> offered, EtcdVersion wanted) throws IOException {
        var chosen = new ArrayList<String>();
        for (var name : PACKAGES) {
            offered.stream()
                    .filter(offer -> offer.name.equals(name) && offer.matches(wanted))
                    .findFirst()
                    .ifPresent(offer -> chosen.add(name + "=" + offer.version));
        }
        if (chosen.size() < PACKAGES.size()) {
            throw new IOException(
                    offered.isEmpty()
                            ? "etcd is not in the apt package lists (run `apt-get update` as root)"
                            : "apt offers %s, not %s"
                                    .formatted(
                                            String.join(
                                                    ", ",
                                                    offered.stream()
                                                            .map(Offer::version)
                                                            .distinct()
                                                            .toList()),
                                            wanted));
        }
        return chosen;
    }

    private List<Offer> offered(Path scratch) throws IOException, InterruptedException {
        var arguments = new ArrayList<>(List.of("madison"));
        arguments.addAll(PACKAGES);
        return run(QUERY_TIMEOUT, scratch, "apt-cache", arguments.toArray(String[]::new))
                .output()
                .lines()
                .map(line -> line.split("\\|"))
                .filter(fields -> fields.length == 3)
                .filter(fields -> !fields[2].strip().endsWith("Sources"))
                .map(fields -> new Offer(fields[0].strip(), fields[1].strip()))
                .toList();
    }

    private ExternalCommand.Result run(
            Duration limit, Path directory, String program, String... arguments)
            throws IOException, InterruptedException {
        var file =
                machine.program(program)
                        .orElseThrow(
                                () -> new IOException("%s not found in PATH".formatted(program)));
        var all = new ArrayList<>(List.of(file.toString()));
        if (program.equals("apt-get")) {
            all.addAll(FAIL_FAST_OPTIONS);
        }
        all.addAll(List.of(arguments));
        var environment = new TreeMap<>(machine.scrubbedEnvironment());
        environment.put("LC_ALL", "C");
        var result = new ExternalCommand(all, directory, environment).run(limit);
        if (!result.succeeded()) {
            throw new IOException(
                    "%s %s failed: %s".formatted(program, arguments[0], result.lastLine()));
        }
        return result;
    }

    private static List<Path> packageFiles(Path scratch) throws IOException {
        try (Stream<Path> files = Files.list(scratch)) {
            return files.filter(file -> file.toString().endsWith(".deb")).sorted().toList();
        }
    }

    private record Offer(String name, String version) {
        /// Returns whether the package contains exactly this release. A Debian version is
        /// `[epoch:]upstream-revision`. A `+` or `~` in the upstream part marks a modified release.
        boolean matches(EtcdVersion wanted) {
            var upstream = version.replaceFirst("^[0-9]+:", "").replaceFirst("-[^-]*$", "");
            return upstream.equals(wanted.toString());
        }
    }
}
