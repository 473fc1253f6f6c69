package dev.quorate.tests.local.installation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ShellText;
import dev.quorate.certs.SigningKey;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Reads the state directory and the repository of each release, which
/// `src/test/compatibility/write` has written.
class CompatibilityIT {
    private static final String WRITTEN_IN = "/tmp/quorate-fixture";
    private static final String RAISE_FORMAT = "sed -i -E 's/(\"format\" *: *)[0-9]+/\\1999/' ";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    static List<Path> releases() throws IOException {
        try (var files = Files.list(Guide.ROOT.resolve("src/test/compatibility"))) {
            return files.filter(file -> file.toString().endsWith(".tar.gz")).sorted().toList();
        }
    }

    private String shell(String script) {
        return Workstation.withoutTools(directory).succeed(script);
    }

    private void unpack(Path release) {
        shell(
                "tar -xpf '%s'; sed -i \"s|%s|$PWD|g\" state/clusters/*/{cluster.yaml,journal/*} expected/*"
                        .formatted(release, WRITTEN_IN));
    }

    /// Runs a command shortly after the fixture was written, when its certificates were valid.
    private CommandRun run(String state, String command) {
        var clock =
                InstantSource.offset(
                        InstantSource.system(),
                        Duration.between(
                                Instant.now(), Instant.parse(shell("cat time")).plusSeconds(60)));
        return new InProcessCli(
                        directory.resolve(state),
                        clock,
                        Map.of("QUORATE_IDENTITY", directory + "/identity"))
                .run(command.split(" "));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void reportsWhatTheReleaseReported(Path release) throws IOException {
        unpack(release);

        var commands = Files.readAllLines(directory.resolve("commands"));
        assertThat(commands).isNotEmpty();
        for (var i = 0; i < commands.size(); i++) {
            int exitCode = Integer.parseInt(shell("cat expected/" + i + ".exit"));
            assertContains(
                    commands.get(i) + ": ",
                    run("state", commands.get(i) + " -o json").expect(exitCode).json(),
                    JsonMapper.shared().readTree(directory.resolve("expected/" + i + ".json")));
        }
        run("state", "backup verify -c prod --all").expect(0);
        run("state", "certs issue app -c prod --to-dir " + directory.resolve("app")).expect(0);
        var trusted =
                SigningKey.load(directory.resolve("state/clusters/prod/pki/signer/key.pem"))
                        .verifyingKey()
                        .fingerprint();
        assertThat(
                        run(
                                        "new",
                                        "dr recover-manager -c prod --dry-run --store file://%s/store --trust %s"
                                                .formatted(directory, trusted))
                                .toString())
                .contains("Would recover");
    }

    /// A new kind of object needs a step in `src/test/compatibility/write`, and a fixture of the
    /// coming release.
    @Test
    void newestFixtureHasEveryKindOfObject() throws IOException {
        List<String> files = shell("tar -tf '%s'".formatted(releases().getLast())).lines().toList();
        String layout = Guide.read("docs/reference/formats.md").section("Layout").text();

        var missing = new ArrayList<String>();
        for (MatchResult row :
                Pattern.compile("(?m)^\\| `([a-z]\\S+)`").matcher(layout).results().toList()) {
            String pattern = "store/prod/" + row.group(1).replaceAll("[A-Z]+", "[^/]+");
            if (files.stream().noneMatch(file -> file.matches(pattern))) {
                missing.add(row.group(1));
            }
        }

        // These need a kubeadm node and a clone. SignedDocumentsTest pins their bytes instead.
        assertThat(missing)
                .containsOnly("control-plane/NODE/TIME.json", "lineages/choice-SEQUENCE.json");
    }

    /// Allows added fields, and other wording in messages.
    private static void assertContains(String path, JsonNode actual, JsonNode expected) {
        if (expected.isObject()) {
            expected.forEachEntry(
                    (name, value) -> assertContains(path + "/" + name, actual.path(name), value));
        } else if (expected.isArray()) {
            assertThat(actual).as(path).hasSameSizeAs(expected);
            for (var i = 0; i < expected.size(); i++) {
                assertContains(path + "/" + i, actual.path(i), expected.path(i));
            }
        } else if (path.matches("backup status .*/items/\\d+/until")) {
            // Up to 0.2.0, this was the time of the first snapshot of the last revision.
            assertThat(Instant.parse(actual.asString()))
                    .as(path)
                    .isAfterOrEqualTo(expected.asString());
        } else if (expected.isString() && path.matches(".*/(step|reason|message|command)")) {
            assertThat(actual.isString()).as(path).isTrue();
        } else {
            assertThat(actual.toString()).as(path).isEqualTo(expected.toString());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster status prod",
                "cluster apply -c prod --yes",
                "cluster pause prod --reason test --yes",
                "cluster forget adopted --yes",
                "cluster create new --local 1",
                "backup prune -c prod --yes",
                "certs renew -c prod --yes",
                "restore run -c prod --latest --in-place --confirm prod",
                "ui --token"
            })
    void refusesNewerStateAndChangesNoFile(String command) throws IOException {
        unpack(releases().getLast());
        shell(RAISE_FORMAT + "state/instance.json");
        var digests = "find . -type f -exec sha256sum {} + | sort";
        var before = shell(digests);

        run("state", command).expectRefusal(6, "newer Quorate version (format 999");

        assertThat(shell(digests)).isEqualTo(before);
    }

    @Test
    void runningDaemonExitsWhenANewerVersionRaisesTheFormat() throws Exception {
        var daemon = quorate.start("daemon", "run", "--listen", "off");
        assertThat(daemon.awaitCondition(() -> daemon.errors().contains("daemon is active")))
                .isTrue();

        shell(RAISE_FORMAT + ShellText.quoted(quorate.stateRoot() + "/instance.json"));

        assertThat(daemon.await().expect(6).err()).contains("newer Quorate version (format 999");
    }
}
