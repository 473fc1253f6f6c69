package dev.quorate.tests.local.installation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.ShellText;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.tests.support.CondaProgram;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests the release command and the workflows of hosted CI.
class ReleaseIT {
    @TempDir private Path directory;

    @Test
    void workflowsPassActionlint() throws Exception {
        var actionlint = CondaProgram.install("actionlint", "actionlint", "1.7.12");

        Workstation.withoutTools(Guide.ROOT)
                .succeed(ShellText.quoted(actionlint) + " .github/workflows/*.yml");
    }

    @Test
    void workflowSignsTheFilesOfBothArchitectures() throws IOException {
        String workflow = Files.readString(Guide.ROOT.resolve(".github/workflows/release.yml"));
        String combine =
                workflow.replaceFirst(
                        "(?s).*Check and combine the files\\s+run: \\|\n(.*?) +- name:.*", "$1");
        var shell = Workstation.withoutTools(directory);
        for (String architecture : List.of("amd64", "arm64")) {
            assertThat(workflow).contains("{architecture: " + architecture);
            shell.succeed(
                    "mkdir -p built/release-%1$s; cd $_; echo %1$s | tee quorate_%1$s.deb >quorate-chart.tgz; sha256sum quorate* >SHA256SUMS"
                            .formatted(architecture));
        }

        shell.succeed(combine);

        assertThat(shell.succeed("cd target/release; sha256sum --check SHA256SUMS").lines())
                .containsExactlyInAnyOrder(
                        "quorate_amd64.deb: OK", "quorate_arm64.deb: OK", "quorate-chart.tgz: OK");
        shell.run("echo altered >built/release-arm64/quorate_arm64.deb\n" + combine).expect(1);
    }

    @Test
    void bundlesEveryMinorVersionThatEtcdSupports() {
        var shell = Workstation.withoutTools(Guide.ROOT);
        String print = "root=$PWD; . cli/dist/src/program.sh; echo ";

        assertThat(List.of(shell.succeed(print + "$bundled_etcd").split(" ")))
                .map(EtcdVersion::parse)
                .isEqualTo(
                        EtcdVersion.knownLines().stream()
                                .map(EtcdVersion::ofLine)
                                .filter(version -> version.endOfSupport().isEmpty())
                                .toList());
        assertThat(shell.succeed(print + "$default_etcd"))
                .isEqualTo(EtcdVersion.DEFAULT.toString());
    }

    @Test
    void refusesAReleaseWithoutAMaintainer() {
        Workstation.withoutTools(Guide.ROOT)
                .run("cli/dist/src/release -Drelease.maintainer= -Drelease.url=https://example.com")
                .expectRefusal(2, "-Drelease.maintainer is missing");
    }

    @ParameterizedTest
    @CsvSource({"25, true", "25.0.2, true", "$java_minimum, false", "25.0.100, false"})
    void warnsOfAJdkBelowTheMinimum(String version, boolean warns) {
        var output =
                Workstation.withoutTools(Guide.ROOT)
                        .succeed(
                                "root=$PWD; . cli/dist/src/program.sh; java_version=%s; warn_of_old_java 2>&1"
                                        .formatted(version));

        assertThat(output.contains("is older than")).as(output).isEqualTo(warns);
    }

    @Test
    @Tag("explore")
    void buildsASignedReleaseWithAReproducibleJar() throws IOException {
        for (var tool : List.of("rpmbuild", "gpg")) {
            assumeTrue(Machine.current().program(tool).isPresent(), tool + " is missing");
        }
        var variables =
                Map.of(
                        "GNUPGHOME",
                        directory + "/gpg",
                        "JAVA_HOME",
                        System.getProperty("java.home"),
                        "SOURCES",
                        Guide.ROOT.toString());
        var shell = Workstation.withoutTools(directory).with(variables);
        var files =
                Workstation.withoutTools(directory.resolve("first/target/release")).with(variables);
        var guide = Guide.read("docs/RELEASING.md");
        try {
            shell.succeed(
                    """
                    mkdir -m 700 gpg first
                    gpg --batch --passphrase '' --quick-generate-key jane@example.com ed25519
                    tar -C "$SOURCES" -c --exclude=.git --exclude=target . | tar -C first -xo
                    cd first; git init -q; git add -A; git -c user.name=test -c user.email=test commit -qm sources
                    """
                            + guide.script("Build a release"));
            assertThat(files.succeed(guide.script("Verify a release")).lines()).hasSize(11);
        } finally {
            shell.run("gpgconf --kill all");
        }

        for (var query :
                List.of(
                        "dpkg-deb --field quorate_*.deb",
                        "rpm --dbpath \"$PWD/../db\" -qip *.rpm")) {
            assertThat(files.succeed(query))
                    .contains("Jane Doe <jane@example.com>", "https://example.com/quorate");
        }
        for (var query :
                List.of(
                        "tar -xOf *-chart.tgz quorate/values.yaml",
                        "tar -xOf *-image.tar index.json")) {
            assertThat(files.succeed(query)).contains("example.com/etcd/quorate");
        }
        assertThat(files.succeed("jq -r .components[].name *.cdx.json").lines())
                .contains("jetcd-core", "picocli", "netty-handler", "openjdk", "etcd")
                .doesNotContain("assertj-core");
        files.succeed("tar -xf quorate-[0-9]*-linux-*.tar.gz --strip-components=1");
        assertLicenseTexts(files);

        shell.succeed(
                """
                umask 077; git clone -q first second; cd second
                TZ=Asia/Tokyo mvn -B -q -Dquick -Dmaven.test.skip=true -pl cli/dist -am package
                cmp cli/dist/target/lib/quorate.jar ../first/target/release/lib/quorate.jar
                """);
    }

    /// One text covers the Apache license, and MIT-0 needs none. Vert.x offers a choice of two.
    private static void assertLicenseTexts(Workstation files) {
        var texts =
                files.succeed("ls licenses")
                        .lines()
                        .map(name -> name.replaceFirst("\\.txt$|-\\d.*-jar$", ""))
                        .toList();
        assertThat(
                        files.succeed(
                                        "grep -vE '^ *(\\([^)]*\\) )*\\([^)]*(Apache|MIT-0)'"
                                                + " licenses/THIRD-PARTY.txt | grep -oP"
                                                + " '\\([\\w.-]+:\\K[\\w.-]+'")
                                .lines())
                .contains("zstd-jni")
                .as("libraries that need a text in cli/dist/src/licenses")
                .filteredOn(library -> texts.stream().noneMatch(library::startsWith))
                .isEmpty();
    }
}
