package dev.quorate.tests.hosts.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.ShellText;
import dev.quorate.manager.release.Machine;
import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.support.hosts.Artifacts;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/// Compares the contents of the packages and the image with the licenses that they carry.
class LicensesIT {
    private static final Pattern LIBRARY =
            Pattern.compile("\\(([\\w.-]+):([\\w.-]+):([\\w.-]+) - ");
    private static final Pattern LEGAL_FILE =
            Pattern.compile("(?i)(?!.*\\.class$).*(licen[cs]e|notice|copying).*[^/]");

    /// A copy of the checkout, with the Debian package unpacked in `deb`.
    @TempDir private static Path checkout;

    @TempDir private Path directory;

    /// Only `-Pdist` collects the libraries' licenses. It runs in a copy, and compiles nothing.
    @BeforeAll
    static void buildPackages() {
        assumeTrue(Machine.current().program("dpkg-deb").isPresent(), "the test needs Debian");
        shell(checkout)
                .succeed(
                        """
                        tar -C "$SOURCES" -c --exclude=.git --exclude=./target --exclude=./src/test/target \
                            --exclude='./cli/dist/target/quorate[-_]*' --exclude=./cli/dist/target/lib/licenses \
                            --exclude='./cli/dist/target/lib/*.aot*' --exclude=dependency-maven-plugin-markers . | tar -xo
                        mvn -B -ntp -Dquick -Dmaven.main.skip=true -Dmaven.test.skip=true -Pdist \
                            -Dimage.skip=true -Detcd.skip=true -pl cli/dist -am package
                        dpkg-deb --extract cli/dist/target/quorate_*.deb deb
                        """);
    }

    @Test
    void listsTheLibraryOfEveryClassAndHasItsLegalFiles() throws IOException {
        var licenses = checkout.resolve("deb/usr/lib/quorate/licenses");
        var unlisted =
                new TreeSet<>(entries(checkout.resolve("deb/usr/lib/quorate/lib/quorate.jar")));
        unlisted.removeIf(name -> !name.endsWith(".class") || name.contains("dev/quorate/"));
        assertThat(unlisted).contains("picocli/CommandLine.class");

        var listed = LIBRARY.matcher(Files.readString(licenses.resolve("THIRD-PARTY.txt")));
        while (listed.find()) {
            String library = listed.group(2) + "-" + listed.group(3);
            Path jar =
                    repository()
                            .resolve(
                                    listed.group(1).replace('.', '/'),
                                    listed.group(2),
                                    listed.group(3),
                                    library + ".jar");
            for (String entry : entries(jar)) {
                unlisted.remove(entry);
                if (LEGAL_FILE.matcher(entry).matches()) {
                    assertThat(licenses.resolve(library + "-jar").resolve(entry)).isNotEmptyFile();
                }
            }
        }

        assertThat(unlisted).as("classes of libraries that are not listed").isEmpty();
    }

    @Test
    void tarballChartAndRoleHaveTheirLicenses() {
        var shell = shell(checkout);

        shell.succeed(
                """
                mkdir tarball; tar -C tarball --strip-components=1 -xf cli/dist/target/quorate-*-linux-*.tar.gz
                diff -r tarball/licenses deb/usr/lib/quorate/licenses
                diff -r tarball/runtime/legal deb/usr/lib/quorate/runtime/legal
                cmp LICENSE tarball/LICENSE
                tar -xOf cli/dist/target/*-chart.tgz quorate/LICENSE | cmp LICENSE
                tar -xOf cli/dist/target/*-ansible.tar.gz quorate/LICENSE | cmp LICENSE
                """);
        assertRuntimeIsLicensed(checkout.resolve("tarball/runtime"));
    }

    @ParameterizedTest
    @CsvSource({
        "rm logback.txt, ch.qos.logback:logback-core",
        "rm -r slf4j-api-*, org.slf4j:slf4j-api",
        "sed -i /quartz/d index.txt, org.quartz-scheduler:quartz",
        "sed -i /libzstd/d index.txt, linux/amd64/libzstd-jni",
        "rm public-suffix-list.txt, org/publicsuffix/list/effective_tld_names.dat",
        "rm jackson-core-*/META-INF/Fast*, tools/jackson/core/internal/shaded/fdp"
    })
    void refusesToPackageALibraryOrPartWithoutAText(String removal, String component) {
        shell(directory)
                .run(
                        """
                        cp -r %s/cli/dist/target/lib .; (cd lib/licenses; %s)
                        "$SOURCES/cli/dist/src/build" lib/quorate.jar 0.0.0 output --fast
                        """
                                .formatted(ShellText.quoted(checkout.toString()), removal))
                .expectRefusal(1, "no license text", component);

        assertThat(directory.resolve("output")).doesNotExist();
    }

    @Test
    void refusesToPackageAGoModuleWithoutAText() {
        shell(checkout)
                .run(
                        """
                        sed -i '/^Module: go.uber.org.zap /d' cli/dist/src/licenses/go-licenses.txt
                        cli/dist/src/etcd-package cli/dist/target/lib/quorate.jar 0.0.0 refused
                        """)
                .expectRefusal(1, "no license text", "go.uber.org/zap v");

        assertThat(checkout.resolve("refused")).doesNotExist();
    }

    @Test
    void etcdPackagesHaveTheLicenseOfEveryGoModule() throws IOException {
        shell(directory)
                .succeed(
                        """
                        tar --strip-components=1 -xf %1$s/*.tar.gz; dpkg-deb --extract %1$s/*.deb .
                        diff -r etcd usr/lib/quorate/etcd
                        """
                                .formatted(ShellText.quoted(Artifacts.etcdPackages().toString())));

        assertThat(directory.resolve("usr/share/doc/quorate-etcd/copyright")).isNotEmptyFile();
        assertEtcdIsLicensed(directory.resolve("etcd"));
    }

    @Test
    void imageHasTheLicensesOfItsSystemFilesRuntimeAndEtcd() throws IOException {
        var shell = shell(directory);
        shell.succeed(
                """
                tar -xf %s; mkdir fs
                for layer in $(grep -oP '"Layers": \\K.*' manifest.json | grep -oP 'blobs/[^"]+'); do tar -C fs -xof "$layer"; done
                """
                        .formatted(ShellText.quoted(Artifacts.image().toString())));

        var owners =
                shell.succeed(
                        """
                        cd fs; find usr/bin usr/lib usr/lib64 -path usr/lib/quorate -prune -o -type f -printf '/%p\\n' |
                            sed 'p; s,^/usr,,' | { xargs dpkg-query --search || true; } | sed -n '/^diversion/!s/[:,].*//p' | sort -u
                        """);
        assertThat(owners.lines())
                .contains("libc6", "libc-bin", "openssh-client")
                .allSatisfy(name ->
                        assertThat(directory.resolve("fs/usr/share/doc/" + name + "/copyright"))
                                .isNotEmptyFile());
        assertThat(directory.resolve("fs/usr/share/common-licenses/GPL-3")).isNotEmptyFile();
        assertRuntimeIsLicensed(directory.resolve("fs/usr/lib/quorate/runtime"));
        assertEtcdIsLicensed(directory.resolve("fs/usr/lib/quorate/etcd"));
    }

    private static void assertRuntimeIsLicensed(Path runtime) {
        assertThat(runtime.resolve("legal/LICENSE")).content().contains("\"CLASSPATH\" EXCEPTION");
        assertThat(runtime.resolve("legal/NOTICE")).content().contains("JAVA_RUNTIME_VERSION");
        assertThat(runtime.resolve("legal/java.base/unicode.md")).isNotEmptyFile();
        assertThat(shell(runtime).succeed("find legal -xtype l")).as("broken links").isEmpty();
    }

    /// Reads the modules from the build information, without the build's own code.
    private static void assertEtcdIsLicensed(Path etcd) throws IOException {
        String licenses = Files.readString(etcd.resolve("go-licenses.txt"));
        assertThat(licenses).contains("Module: std (LICENSE)", "The Go Authors");
        List<String> programs = shell(etcd).succeed("ls */etcd*").lines().toList();
        assertThat(programs).hasSizeGreaterThanOrEqualTo(9);

        for (String program : programs) {
            String content = Files.readString(etcd.resolve(program), StandardCharsets.ISO_8859_1);
            var modules =
                    Pattern.compile("\ndep\t(\\S+)\t")
                            .matcher(content)
                            .results()
                            .map(match -> match.group(1))
                            .toList();
            String recorded =
                    Files.readString(etcd.resolve(program).resolveSibling("go-modules.txt"));
            assertThat(modules)
                    .as(program)
                    .contains("google.golang.org/grpc")
                    .filteredOn(module ->
                            !licenses.contains("Module: " + module + " (")
                                    || !recorded.contains("\n" + module + " "))
                    .isEmpty();
        }
    }

    /// Returns Maven's local repository, which Failsafe names in a system property.
    private static Path repository() {
        return Path.of(
                System.getProperty(
                        "localRepository", System.getProperty("user.home") + "/.m2/repository"));
    }

    private static List<String> entries(Path jar) throws IOException {
        try (var zip = new ZipFile(jar.toFile())) {
            return zip.stream().map(ZipEntry::getName).toList();
        }
    }

    private static Workstation shell(Path directory) {
        String java = System.getProperty("java.home");
        return Workstation.withoutTools(directory)
                .with(
                        Map.of(
                                "SOURCES",
                                Guide.ROOT.toString(),
                                "JAVA_HOME",
                                java,
                                "QUORATE_JDK",
                                java));
    }
}
