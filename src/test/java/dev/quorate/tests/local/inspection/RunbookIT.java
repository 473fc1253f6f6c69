package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.TestKeys;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.S3Server;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Causes each incident that the runbook covers, and recovers by running the runbook's commands.
class RunbookIT {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Set<Integer> DONE_OR_WARNED = Set.of(0, 3);

    @TempDir private Path root;

    @AfterEach
    void killMembers() {
        MemberProcess.killAll(root);
    }

    @Test
    void recoversUnencryptedClusterWithDirectoryStore() throws Exception {
        try (var fixture = ArchivedCluster.start(root.resolve("home"), "--local", "3")) {
            runAll(new Scenario(fixture, Map.of()));
        }
    }

    @Test
    void recoversEncryptedClusterWithS3Store() throws Exception {
        System.setProperty("aws.accessKeyId", S3Server.ACCESS_KEY_ID);
        System.setProperty("aws.secretAccessKey", S3Server.SECRET_ACCESS_KEY);
        try (var server = S3Server.start(Files.createDirectory(root.resolve("s3")))) {
            server.createBucket("runbook");
            var encryption = EncryptionFixture.in(root);
            var stateRoot = root.resolve("home");
            var bucket =
                    """
                        store: s3://runbook/some/where
                        s3: {endpoint: "%s", region: us-east-1, pathStyle: true}\
                    """
                            .formatted(server.endpoint());
            var file = encryption.writeSpec(stateRoot, 3, bucket);
            try (var fixture = ArchivedCluster.start(stateRoot, "-f", file.toString())) {
                runAll(
                        new Scenario(
                                fixture,
                                Map.of(
                                        "FILE",
                                        encryption.identity(),
                                        "ESCROW_IDENTITY",
                                        encryption.recovery())));
            }
        }
    }

    @Test
    void recoversClusterWithRecoveryKit() throws Exception {
        Path kit = root.resolve("dev.kit");
        String store = "--store=file://" + Files.createDirectory(root.resolve("store"));
        try (var fixture =
                ArchivedCluster.start(
                        root.resolve("home"), "--local", "3", store, "--recovery-kit=" + kit)) {
            runAll(new Scenario(fixture, Map.of("dev.kit", kit)));
        }
    }

    private void runAll(Scenario scenario) throws Exception {
        scenario.checkStatus();
        scenario.loseMember();
        scenario.deleteData();
        scenario.fixture.stopArchiver();
        scenario.rollBackAndUndo();
        scenario.loseManager();
        scenario.loseQuorum();
        scenario.loseEverything();
        scenario.drill();
    }

    private final class Scenario {
        private final ArchivedCluster fixture;

        /// The files that replace the runbook's placeholders. Empty without encryption and escrow.
        private final Map<String, Path> keyFiles;

        private String revisionBeforeDelete = "";

        Scenario(ArchivedCluster fixture, Map<String, Path> keyFiles) {
            this.fixture = fixture;
            this.keyFiles = keyFiles;
        }

        private String runbook() {
            return fixture.quorate.succeed("dr", "runbook", "-c", ArchivedCluster.NAME).out();
        }

        private List<List<String>> section(String heading) {
            return RunbookParser.of(runbook(), heading);
        }

        /// Runs a runbook command, replacing the identity placeholder with the real file.
        private String execute(InProcessCli by, List<String> command) {
            var words = new ArrayList<>(command);
            Collections.replaceAll(words, "app-certs", by.stateRoot() + "-certs");
            keyFiles.forEach((name, file) -> Collections.replaceAll(words, name, file.toString()));
            if (words.getFirst().equals("daemon")) {
                // StartPagesIT installs the unit on a test host.
                words.add("--dry-run");
            }
            var run = by.confirming(ArchivedCluster.NAME, words.toArray(String[]::new));
            assertThat(run.exitCode()).as(run.toString()).isIn(DONE_OR_WARNED);
            return run.out();
        }

        private String execute(List<String> command) {
            return execute(fixture.quorate, command);
        }

        private static List<String> with(List<String> command, String option, String value) {
            var words = new ArrayList<>(command);
            words.set(words.indexOf(option) + 1, value);
            return words;
        }

        void checkStatus() {
            var runbook = runbook();
            var head = runbook.substring(0, runbook.indexOf("\n## "));
            assertThat(RunbookParser.of(head)).hasSize(2).allSatisfy(this::execute);
        }

        void loseMember() throws Exception {
            var lost = section("A member is down");
            assertThat(lost).hasSize(3);
            var name = ArchivedCluster.NAME + "-3";
            process(host(name)).kill();
            await("a leader among the remaining members")
                    .atMost(DEADLINE)
                    .pollInterval(Duration.ofMillis(500))
                    .until(() ->
                            DONE_OR_WARNED.contains(
                                    fixture.quorate
                                            .run("cluster", "status", ArchivedCluster.NAME)
                                            .exitCode()));
            execute(lost.get(0));
            execute(with(lost.get(1), "start", name));
            awaitHealthy();

            process(host(name)).kill();
            DurableFiles.deleteTree(data(host(name)).resolve("member"));
            execute(with(lost.get(2), "replace", name));
            awaitHealthy();
        }

        void deleteData() throws Exception {
            for (int i = 0; i < 3; i++) {
                fixture.keys.put("app/" + i, value("kept " + i));
            }
            fixture.etcdctl("del", "app/", "--prefix");
            fixture.awaitArchived(fixture.keys.put("later", value("1")));
            var deleted = section("Data was deleted");
            assertThat(deleted).hasSize(7);
            execute(deleted.get(1));
            var find = new ArrayList<>(deleted.get(0));
            find.addAll(List.of("-o", "json"));
            JsonNode burst = new JsonMapper().readTree(execute(find)).path("items").get(0);
            revisionBeforeDelete = burst.path("revisionBefore").asString();

            String deletion =
                    burst.path("firstRevision").asString()
                            + "-"
                            + burst.path("lastRevision").asString();
            assertThat(TestKeys.count(fixture.keys, "app/")).isZero();
            execute(with(with(deleted.get(2), "--deleted", "app/"), "--revisions", deletion));
            assertThat(TestKeys.get(fixture.keys, "app/2")).contains(value("kept 2"));

            long first = fixture.keys.put("app/2", value("wrong"));
            long last = fixture.keys.put("app/junk", value("wrong"));
            fixture.awaitArchived(last);
            execute(
                    with(
                            with(deleted.get(3), "--prefix", "app/"),
                            "--revisions",
                            first + "-" + last));
            assertThat(TestKeys.get(fixture.keys, "app/2")).contains(value("kept 2"));
            assertThat(TestKeys.count(fixture.keys, "app/")).isEqualTo(3);

            execute(with(deleted.get(4), "--to-revision", revisionBeforeDelete));
            expectKey(fixture.quorate, "dev-before", "app/1");
            destroy(fixture.quorate, "dev-before");
        }

        void rollBackAndUndo() throws Exception {
            var deleted = section("Data was deleted");
            assertThat(read("later")).isEqualTo("1");

            execute(with(deleted.get(5), "--to-revision", revisionBeforeDelete));
            assertThat(read("later")).isEmpty();

            execute(deleted.get(6));
            assertThat(read("later")).isEqualTo("1");
            assertThat(section("Checklist")).hasSize(3).allSatisfy(this::execute);
        }

        private String read(String key) throws Exception {
            return fixture.etcdctl("get", key, "--print-value-only").strip();
        }

        void loseManager() throws Exception {
            fixture.quorate.run("backup", "now", "-c", ArchivedCluster.NAME);
            var lost = section("The manager is lost");
            var stateRoot = fixture.quorate.stateRoot();
            var copy = Files.createDirectory(root.resolve("copy"));
            moveAllButMembers(stateRoot, copy);
            moveAllButMembers(copy, stateRoot);
            lost.subList(lost.size() - 7, lost.size() - 4).forEach(this::execute);
            if (!keyFiles.isEmpty()) {
                assertThat(lost).hasSize(9);
                moveAllButMembers(stateRoot, Files.createDirectory(root.resolve("lost")));
                assertThat(execute(lost.get(0))).contains("HEALTHY");
                execute(lost.get(1));
            }

            restoreElsewhere("second-manager", lost.subList(lost.size() - 4, lost.size()));
        }

        /// Leaves member data in place, as if it were outside the state directory.
        private static void moveAllButMembers(Path from, Path to) throws IOException {
            try (var parts = Files.list(from)) {
                for (var part : parts.filter(part -> !part.endsWith("data")).toList()) {
                    Files.move(part, to.resolve(from.relativize(part)));
                }
            }
        }

        void loseQuorum() throws Exception {
            var lost = section("Quorum is lost");
            assertThat(lost).hasSize(1);
            MemberProcess.under(members()).subList(0, 2).forEach(MemberProcess::kill);
            execute(lost.get(0));
            awaitHealthy();

            for (var member : MemberProcess.under(members()).subList(0, 2)) {
                member.kill();
                DurableFiles.deleteTree(member.dataDirectory().resolve("member"));
            }
            execute(lost.get(0));
            expectKey(fixture.quorate, "dev", "app/2");
        }

        void loseEverything() throws Exception {
            MemberProcess.killAll(fixture.quorate.stateRoot());
            var lost = section("Everything is lost");
            if (keyFiles.isEmpty()) {
                restoreElsewhere("new-machine", lost);
                return;
            }
            assertThat(lost).hasSize(3);
            DurableFiles.deleteTree(fixture.quorate.stateRoot());
            lost.forEach(this::execute);
            expectKey(fixture.quorate, "dev", "app/0");
        }

        private void restoreElsewhere(String place, List<List<String>> commands) throws Exception {
            var elsewhere = new InProcessCli(root.resolve(place));
            assertThat(commands).hasSize(4);
            commands.forEach(command -> execute(elsewhere, command));
            expectKey(elsewhere, "dev-new", "app/0");
            destroy(elsewhere, "dev-new");
        }

        void drill() {
            var drill = section("Test the restore");
            assertThat(drill).hasSize(2).allSatisfy(this::execute);
        }

        private void awaitHealthy() {
            await("a healthy cluster")
                    .atMost(DEADLINE)
                    .pollInterval(Duration.ofMillis(500))
                    .until(() ->
                            fixture.quorate
                                    .run("cluster", "status", ArchivedCluster.NAME, "-o", "json")
                                    .json()
                                    .path("health")
                                    .asString()
                                    .equals("healthy"));
        }

        private String host(String member) {
            return fixture.quorate
                    .run("cluster", "status", ArchivedCluster.NAME, "-o", "json")
                    .json()
                    .path("members")
                    .valueStream()
                    .filter(found -> found.path("name").asString().equals(member))
                    .findFirst()
                    .orElseThrow()
                    .path("host")
                    .asString();
        }

        private Path members() {
            return fixture.quorate.stateRoot().resolve("data").resolve(ArchivedCluster.NAME);
        }

        private Path data(String host) {
            return members().resolve(host);
        }

        private MemberProcess process(String host) {
            return MemberProcess.on(data(host)).orElseThrow();
        }
    }

    private static byte[] value(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static void expectKey(InProcessCli manager, String name, String key) throws Exception {
        var stateRoot = ManagerState.open(manager.stateRoot());
        try (var cluster =
                        ClusterConnector.system(InstantSource.system())
                                .open(stateRoot, stateRoot.cluster(name).orElseThrow());
                var keys =
                        KeyValueClient.of(
                                cluster.spec().hosts().stream().map(Observer::endpoint).toList(),
                                ManagedCluster.tls(cluster.pki()),
                                DEADLINE)) {
            assertThat(TestKeys.get(keys, key))
                    .contains(value("kept " + key.substring(key.length() - 1)));
        }
    }

    private static void destroy(InProcessCli manager, String name) {
        manager.succeed("cluster", "destroy", name, "--confirm", name);
    }
}
