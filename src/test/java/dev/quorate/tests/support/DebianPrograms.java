package dev.quorate.tests.support;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// HAProxy, nginx, Prometheus and Alertmanager from Debian. The packages are unpacked and not
/// installed, so no service starts on this machine.
///
/// @param root the directory with the packages' files
public record DebianPrograms(Path root) {
    private static final String UNPACK =
            """
            set -e
            # Tests in several JVMs share this directory.
            exec 9>lock
            flock 9
            if [ -e root/usr/bin/prometheus-alertmanager ]; then exit; fi
            rm -rf root root.partial ./*.deb
            # The machine's own package lists may be missing or outdated, and only root can update them.
            mkdir -p lists/partial
            apt_get() { apt-get -o "Dir::State::lists=$PWD/lists" -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= "$@"; }
            apt_get update
            apt_get download haproxy nginx libnginx-mod-stream prometheus prometheus-alertmanager \
                $(apt_get -s --no-install-recommends install haproxy nginx | awk '/^Inst lib/ {print $2}')
            for deb in *.deb; do dpkg-deb -x "$deb" root.partial; done
            # Debian's Alertmanager has no flag for its template directory. This makes the path relative to the root.
            LC_ALL=C sed -i 's|/usr/share/prometheus/alertmanager|usr//share/prometheus/alertmanager|g' \
                root.partial/usr/bin/prometheus-alertmanager
            mv root.partial root
            rm -r lists ./*.deb
            """;

    /// Unpacks the programs into the cache on first use. Skips the test on other systems than
    /// Debian.
    public static synchronized DebianPrograms unpack() throws IOException, InterruptedException {
        assumeTrue(
                Files.readAllLines(Path.of("/etc/os-release")).contains("ID=debian"),
                "the packages of HAProxy, nginx and Prometheus need Debian");
        var directory = TestCache.directory("debian-programs");
        var programs = new DebianPrograms(directory.resolve("root"));
        if (!Files.exists(programs.root.resolve("usr/bin/prometheus-alertmanager"))) {
            programs.shell(directory, UNPACK).expect(0);
        }
        return programs;
    }

    /// Returns shell commands that put the programs and their libraries on the search paths.
    public String exports() {
        return "export PATH='%1$s/usr/sbin:%1$s/usr/bin':\"$PATH\" LD_LIBRARY_PATH='%1$s'/usr/lib/$(uname -m)-linux-gnu\n"
                .formatted(root);
    }

    /// Runs a script with the programs on its path. Both streams go to [CommandRun#out].
    public CommandRun shell(Path directory, String script)
            throws IOException, InterruptedException {
        // A pipe would stay open for as long as a program runs in the background.
        var output = Files.createTempFile(directory, "output-", ".log");
        var code =
                new ProcessBuilder("sh", "-c", exports() + script)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start()
                        .waitFor();
        return new CommandRun(script, code, Files.readString(output, StandardCharsets.UTF_8), "");
    }
}
