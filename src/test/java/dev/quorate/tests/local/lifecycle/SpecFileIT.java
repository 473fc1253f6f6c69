package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Text;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests a cluster that is created from the shortest spec, and changes to that spec.
class SpecFileIT {
    @RegisterExtension static final Quorate QUORATE = Quorate.forTheClass();

    private static final String KEY =
            "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj";
    private static final String PLAIN =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: short}
            spec:
              members: 3
              hosts:
                - {name: a, local: true}
                - {name: b, local: true}
                - {name: c, local: true}
            """;
    private static final String ENCRYPTED =
            PLAIN + "  backup: {encryption: {recipients: [%s]}}\n".formatted(KEY);

    private static CreatedCluster cluster;

    @BeforeAll
    static void create() throws IOException {
        QUORATE.succeed("cluster", "create", "-f", file(ENCRYPTED));
        cluster = QUORATE.cluster("short", "3.6.18");
    }

    @AfterAll
    static void remove() throws IOException {
        cluster.remove();
    }

    private static String file(String spec) throws IOException {
        return Files.writeString(Files.createTempFile(QUORATE.stateRoot(), "spec", ".yaml"), spec)
                .toString();
    }

    @Test
    void localHostsKeepTheirChosenPortsAndDirectories() throws IOException {
        var same =
                QUORATE.succeed(
                        "cluster", "apply", "--dry-run", "-c", "short", "-f", file(ENCRYPTED));
        var larger =
                QUORATE.succeed(
                        "cluster",
                        "apply",
                        "--dry-run",
                        "-c",
                        "short",
                        "-f",
                        file(
                                ENCRYPTED.replace(
                                        "  backup", "    - {name: d, local: true}\n  backup")),
                        "-o",
                        "json");

        assertThat(cluster.endpoints()).hasSize(3);
        assertThat(same.out()).startsWith("Nothing to do");
        assertThat(larger.json().path("changes").findValuesAsString("field"))
                .containsExactly("hosts[d]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--dry-run", "--yes"})
    void rejectsUnknownFlag(String option) throws IOException {
        var misspelled = file(ENCRYPTED + "  etcd: {flags: {snapshot-cuont: 10000}}\n");

        QUORATE.run("cluster", "apply", option, "-c", "short", "-f", misspelled)
                .expectRefusal(2, ":11:18: ", "did you mean snapshot-count?");
    }

    @ParameterizedTest
    @ValueSource(strings = {"store", "state/store"})
    void warnsIfAnEarlierClusterOfTheSameNameHasBackupsInTheStore(
            String path, @TempDir Path directory) throws IOException {
        var store = "file://" + Files.createDirectories(directory.resolve(path));
        var other = new InProcessCli(directory.resolve("state"));
        String[] create = {
            "cluster",
            "create",
            "--dry-run",
            "-f",
            file(PLAIN + "  backup: {store: '%s'}\n".formatted(store))
        };
        assertThat(other.succeed(create).err()).doesNotContain("backups of");

        QUORATE.succeed("backup", "now", "-c", "short", "--store", store);

        assertThat(other.succeed(create).err()).contains("backups of the new cluster will fail");
    }

    @Test
    void successorThatShortensTheRetentionNeedsTheClusterName() throws IOException {
        String spec =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: heir}
                spec: {members: 1, hosts: [{name: a, local: true}], backup: {retention: {window: %s}}}
                """;
        QUORATE.succeed("cluster", "create", "-f", file(spec.formatted("200d")), "--yes");
        QUORATE.succeed("backup", "now", "-c", "heir");
        QUORATE.succeed("cluster", "destroy", "-c", "heir", "--confirm", "heir");
        String restore = "restore run -c heir --latest --as heir -f " + file(spec.formatted("2d"));

        QUORATE.run((restore + " --yes").split(" "))
                .expectRefusal(
                        7,
                        "this weakens the protection of cluster \"heir\": backup.retention.window"
                                + " 200d -> 2d");
        QUORATE.succeed((restore + " --confirm heir").split(" "));

        QUORATE.succeed("backup", "prune", "-c", "heir", "--yes");
    }

    @Test
    void removingEncryptionIsShownAndNeedsTheClusterName() throws IOException {
        var stored = cluster.directory().resolve("cluster.yaml");
        var plain = file(PLAIN);

        var plan = QUORATE.succeed("cluster", "apply", "--dry-run", "-c", "short", "-f", plain);
        assertThat(plan.err())
                .contains(
                        "- backup.encryption.recipients: "
                                + Text.withShortKeys(KEY)
                                + "  (weakens protection)");
        assertThat(plan.out()).contains("Would update 1 field of the spec");

        QUORATE.run("cluster", "apply", "-c", "short", "-f", plain, "--yes")
                .expectRefusal(7, "--confirm short");
        assertThat(stored).content().contains(KEY);

        QUORATE.succeed("cluster", "apply", "-c", "short", "-f", plain, "--confirm", "short");
        assertThat(stored).content().doesNotContain(KEY);

        QUORATE.succeed("cluster", "apply", "-c", "short", "-f", file(ENCRYPTED), "--yes");
        assertThat(stored).content().contains(KEY);
    }

    @Test
    void etcdctlTalksOnlyToTheGivenMember() throws Exception {
        var url = "https://" + cluster.endpoints().get(1);

        var separate =
                QUORATE.succeedInSubprocess(
                        "etcdctl", "-c", "short", "--", "--endpoints", url, "endpoint", "status");
        var joined =
                QUORATE.succeedInSubprocess(
                        "etcdctl", "-c", "short", "--", "endpoint", "status", "--endpoints=" + url);

        assertThat(separate.out().lines()).singleElement().asString().startsWith(url);
        assertThat(joined.out().lines()).singleElement().asString().startsWith(url);
    }
}
