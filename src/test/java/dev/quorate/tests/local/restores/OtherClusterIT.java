package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Restores the backups of one local cluster in place into another.
class OtherClusterIT {
    private static final String VERSION = "3.6.18";

    @RegisterExtension final Quorate first = Quorate.forEachTest();
    @RegisterExtension final Quorate second = Quorate.forEachTest();

    @TempDir private Path directory;

    @Test
    void kitAloneRestoresEveryKindOfTargetAndLeavesItsRepositoryUnchanged() throws Exception {
        Path store = Files.createDirectory(directory.resolve("store"));
        Path kit = directory.resolve("old.kit");
        CreatedCluster old =
                create(first, "old", " --store file://%s --recovery-kit %s".formatted(store, kit));
        var daemon = first.start("daemon", "run", "--listen", "off");
        etcdctl(old, "put config early");
        String backup =
                run(first, "backup now -c old --wait -o json")
                        .expect(0)
                        .json()
                        .path("id")
                        .asString();
        etcdctl(old, "put gone soon");
        awaitArchived(3);
        Instant between = Instant.now();
        awaitArchived("--to-time " + between);
        etcdctl(old, "del gone");
        etcdctl(old, "put config late");
        awaitArchived(5);
        daemon.kill();
        Map<Path, String> before = files(store);

        CreatedCluster fresh = create(second, "new", "");
        etcdctl(fresh, "put installer 1");
        String inPlace = " -c new --in-place --recovery-kit " + kit;
        CommandRun unnamed = run(second, "restore run --latest" + inPlace).expect(2);
        assertThat(unnamed.err()).contains("--recovery-kit %s --from-cluster old".formatted(kit));
        inPlace += " --from-cluster old";
        Map<String, Long> targets =
                Map.of(
                        "--latest",
                        5L,
                        "--to-revision 4",
                        4L,
                        "--before-delete gone",
                        3L,
                        "--to-time " + between,
                        3L,
                        "--to-backup " + backup,
                        2L);
        for (var target : targets.entrySet()) {
            JsonNode plan =
                    run(second, "restore plan -o json " + target.getKey() + inPlace)
                            .expect(0)
                            .json();
            assertThat(plan.path("revision").asLong())
                    .as(target.getKey())
                    .isEqualTo(target.getValue());
            assertThat(plan.path("fromCluster").asString()).isEqualTo("old");
        }

        CommandRun plan = run(second, "restore plan --latest" + inPlace).expect(0);
        assertThat(plan.out())
                .contains(
                        "all present data of cluster new: 1 key at revision 2",
                        "the backups of cluster old",
                        "new would back up the same data in plain text");
        String suggested = plan.err().replaceFirst("(?s).*next: +quorate (.*?)\n.*", "$1");
        assertThat(run(second, suggested + " --yes").expectRefusal(7, "--confirm new").err())
                .containsPattern(
                        "weakens the protection of cluster \"new\": backup.encryption.recipients"
                                + " age1.* -> none");
        CommandRun restored = run(second, suggested + " --confirm new").expect(0);

        assertThat(etcdctl(fresh, "get --from-key a").lines()).containsExactly("config", "late");
        assertThat(restored.err()).contains("quorate restore undo -c new  #");
        JsonNode newest =
                run(second, "backup list -c new -o json")
                        .json()
                        .path("items")
                        .valueStream()
                        .toList()
                        .getLast();
        assertThat(run(second, "backup show -c new " + newest.path("id").asString()).out())
                .contains("Restored   from cluster old at revision 5");

        run(second, "restore undo -c new --confirm new").expect(0);
        assertThat(etcdctl(fresh, "get --from-key a").lines()).containsExactly("installer", "1");
        assertThat(files(store)).isEqualTo(before);
    }

    @Test
    void sourceMayHaveTheNameOfTheTarget() throws Exception {
        Path store = Files.createDirectory(directory.resolve("store"));
        Path kit = directory.resolve("prod.kit");
        CreatedCluster old =
                create(first, "prod", " --store file://%s --recovery-kit %s".formatted(store, kit));
        etcdctl(old, "put config old");
        run(first, "backup now -c prod").expect(0);
        CreatedCluster fresh = create(second, "prod", withKit(directory.resolve("fresh.kit")));

        CommandRun restored =
                run(
                                second,
                                "restore run -c prod --latest --in-place --confirm prod"
                                        + " --from-cluster prod --recovery-kit "
                                        + kit)
                        .expect(0);

        assertThat(etcdctl(fresh, "get --from-key a").lines()).containsExactly("config", "old");
        assertThat(restored.err())
                .contains("restore undo -c prod --recovery-kit FILE")
                .doesNotContain("weakens", "plain text", kit.toString());
    }

    @Test
    void planNamesTheLaterWritesOfASourceThatStillRuns() throws Exception {
        CreatedCluster old = create(first, "old", "");
        create(first, "new", "");
        run(first, "backup now -c old").expect(0);
        run(first, "backup now -c new").expect(0);
        etcdctl(old, "put config late");

        String restore = "restore run -c new --latest --in-place --dry-run --from-cluster ";
        assertThat(run(first, restore + "old").expect(0).err())
                .contains(
                        "of cluster old: revision 2, up to the running cluster's revision",
                        "Cluster old is still running");
        assertThat(run(first, restore + "new").expect(0).err())
                .contains("every write after revision 1");
        run(first, restore + "other").expectRefusal(5, "\"other\" not found");
        run(first, "restore plan -c new --latest --from-cluster old")
                .expectRefusal(2, "requires --in-place");
    }

    @Test
    void newClusterWithoutItsSourcesEncryptionWeakensProtection() throws Exception {
        Path kit = directory.resolve("old.kit");
        create(first, "old", withKit(kit));
        run(first, "backup now -c old").expect(0);
        Path spec =
                Files.writeString(
                        directory.resolve("copy.yaml"),
                        """
                        apiVersion: quorate.dev/v1
                        kind: EtcdCluster
                        metadata: {name: copy}
                        spec:
                          version: %s
                          members: 1
                          hosts: [{name: a, local: true}]
                          backup: {encryption: {enabled: false}}
                        """
                                .formatted(VERSION));

        run(
                        first,
                        "restore run --latest --as copy --yes -f %s --recovery-kit %s"
                                .formatted(spec, kit))
                .expectRefusal(7, "weakens the protection", "--confirm copy");
    }

    @Test
    void keysFromEncryptedBackupsNeedTheNameOfATargetWithoutEncryption() throws Exception {
        Path kit = directory.resolve("old.kit");
        CreatedCluster old = create(first, "old", withKit(kit));
        etcdctl(old, "put config secret");
        run(first, "backup now -c old").expect(0);
        etcdctl(old, "del config");
        CreatedCluster plain = create(first, "plain", "");
        String restore =
                "restore keys --key config --to-revision 2 --yes --recovery-kit %s --into "
                        .formatted(kit);

        assertThat(run(first, restore + "plain --dry-run").expect(0).err())
                .contains("weakens the protection of cluster \"plain\"");
        run(first, restore + "plain")
                .expectRefusal(
                        7, "plain would back up the same data in plain text", "--confirm plain");

        assertThat(etcdctl(plain, "get config")).isEmpty();
        run(first, restore + "plain --confirm plain").expect(0);
        assertThat(etcdctl(plain, "get config")).contains("secret");
        assertThat(run(first, restore + "old").expect(0).err()).doesNotContain("weakens");
    }

    /// Returns the options for a new kit, which needs a store outside the state directory.
    private String withKit(Path kit) throws IOException {
        return " --store file://%s --recovery-kit %s"
                .formatted(Files.createTempDirectory(directory, "store"), kit);
    }

    private static CreatedCluster create(Quorate quorate, String name, String options) {
        run(
                        quorate,
                        "cluster create -c %s --local 1 --etcd-version %s%s"
                                .formatted(name, VERSION, options))
                .expect(0);
        return quorate.cluster(name, VERSION);
    }

    private void awaitArchived(long revision) {
        awaitArchived("--to-revision " + revision);
    }

    private void awaitArchived(String target) {
        await().atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(500))
                .until(() -> run(first, "restore plan -c old " + target).exitCode() == 0);
    }

    private static Map<Path, String> files(Path root) throws IOException {
        var files = new TreeMap<Path, String>();
        try (Stream<Path> found = Files.walk(root)) {
            for (Path file : found.filter(Files::isRegularFile).toList()) {
                files.put(file, Files.size(file) + " " + Files.getLastModifiedTime(file));
            }
        }
        return files;
    }

    private static String etcdctl(CreatedCluster cluster, String arguments) throws Exception {
        return cluster.etcdctl(cluster.endpoints().getFirst(), arguments.split(" "));
    }

    private static CommandRun run(Quorate quorate, String command) {
        return quorate.run(command.split(" "));
    }
}
