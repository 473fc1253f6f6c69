package dev.quorate.manager.release.install;

import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Finds the directories outside the cache that may contain etcd binaries.
final class SearchPath {
    static final String CONFIGURED = "QUORATE_ETCD_BIN";

    /// Set by the launcher of an installed Quorate.
    private static final String BUNDLED = "QUORATE_BUNDLED_ETCD";

    static final String PATH = "PATH";

    private final Machine machine;

    SearchPath(Machine machine) {
        this.machine = machine;
    }

    /// A directory that contains a program named etcd, of any version.
    record Location(ReleaseOrigin origin, Path directory) {
        Path etcd() {
            return directory.resolve(EtcdBinary.ETCD.fileName());
        }

        /// Returns the environment variable or the package that led to this directory.
        String variable() {
            if (origin == ReleaseOrigin.BUNDLED) {
                return "quorate-etcd";
            }
            return origin == ReleaseOrigin.CONFIGURED ? CONFIGURED : PATH;
        }
    }

    /// Returns the candidates for a version: each configured directory, and its subdirectory named
    /// after the version.
    List<Location> configured(EtcdVersion version) {
        return machine.directories(CONFIGURED).stream()
                .flatMap(directory -> binaryDirectories(directory, version))
                .map(directory -> new Location(ReleaseOrigin.CONFIGURED, directory))
                .toList();
    }

    List<Location> onPath() {
        return machine.directories(PATH).stream()
                .filter(SearchPath::containsEtcd)
                .map(directory -> new Location(ReleaseOrigin.ON_PATH, directory))
                .toList();
    }

    /// Returns all configured directories and their direct subdirectories that contain etcd.
    List<Location> configured() throws IOException {
        return below(CONFIGURED, ReleaseOrigin.CONFIGURED);
    }

    List<Location> bundled() throws IOException {
        return below(BUNDLED, ReleaseOrigin.BUNDLED);
    }

    List<Location> bundled(EtcdVersion version) throws IOException {
        return bundled().stream()
                .filter(place -> place.directory().endsWith(version.toString()))
                .toList();
    }

    private List<Location> below(String variable, ReleaseOrigin origin) throws IOException {
        var places = new ArrayList<Location>();
        for (var directory : machine.directories(variable)) {
            if (!Files.isDirectory(directory)) {
                continue;
            }
            try (Stream<Path> children = Files.list(directory)) {
                Stream.concat(Stream.of(directory), children.sorted())
                        .filter(SearchPath::containsEtcd)
                        .forEach(holder -> places.add(new Location(origin, holder)));
            }
        }
        return places;
    }

    static Stream<Path> binaryDirectories(Path directory, EtcdVersion version) {
        return Stream.concat(
                        Stream.of(directory),
                        Stream.of("" + version, "v" + version).map(directory::resolve))
                .filter(SearchPath::containsEtcd);
    }

    private static boolean containsEtcd(Path directory) {
        return Files.isRegularFile(directory.resolve(EtcdBinary.ETCD.fileName()));
    }
}
