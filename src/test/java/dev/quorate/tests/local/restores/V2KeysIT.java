package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import dev.quorate.app.wiring.Ports;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.EtcdProcess;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// Checks that keys of the v2 API, which no backup contains, are never lost unannounced.
class V2KeysIT {
    private static final String FOUND = "keys in the v2 store, such as /coreos.com";
    private static final String OVERRIDE = " --override v2-keys --reason exported";
    private static final String RESTORE = "restore run -c prod --latest --in-place";
    private static final String UNDO = "restore undo -c prod";
    private static final String RECOVER = "dr recover-quorum -c prod";
    private static final String CONFIRM = " --confirm prod";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.5.37"})
    void adoptionAndStatusReportTheKeysUntilTheyAreDeleted(String version, @TempDir Path directory)
            throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(
                        version,
                        directory,
                        1,
                        UnmanagedEtcd.Transport.MUTUAL_TLS,
                        "--enable-v2=true")) {
            var v2 = new V2Client(etcd.programs(), etcd.endpoints().getFirst(), etcd.credentials());
            v2.run("set", "/coreos.com/network", "config");
            // The list is longer than the part that Quorate reads.
            v2.run("set", "/large", "x".repeat(100_000));

            String adopt =
                    "cluster adopt prod --yes --store "
                            + quorate.localStore()
                            + " "
                            + String.join(" ", etcd.adoptFlags());
            assertThat(run(adopt).expect(0).err()).contains(FOUND, "no backup contains v2 keys");

            etcd.member(1).kill();
            assertThat(conditions()).as("from the first backup").contains("V2Keys");
            etcd.restartWith("--enable-v2=false");
            assertThat(run("cluster status prod").expect(0).words()).contains(FOUND);

            etcd.restartWith("--enable-v2=true");
            v2.run("rm", "--recursive", "/coreos.com");
            v2.run("rm", "/large");
            long index = raftIndex();
            assertThat(conditions()).doesNotContain("V2Keys");
            assertThat(raftIndex()).as("the probe writes nothing").isEqualTo(index);

            v2.run("user", "add", "root:secret");
            v2.run("auth", "enable");
            v2.run("--username=root:secret", "role", "revoke", "guest", "--path=/*", "--rw");
            // etcd takes the common name of a certificate as the user.
            etcd.issue("client", "quorate", Instant.now());
            assertThat(run("cluster status prod").words())
                    .contains("v2 store that requires a login");
        }
    }

    @Test
    void nodeThatStartsEmptyDoesNotHideTheKeys(@TempDir Path directory) throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(
                        "3.5.37",
                        directory,
                        3,
                        UnmanagedEtcd.Transport.MUTUAL_TLS,
                        "--enable-v2=true")) {
            run("cluster adopt prod --yes --store "
                            + quorate.localStore()
                            + " "
                            + String.join(" ", etcd.adoptFlags()))
                    .expect(0);
            assertThat(conditions()).doesNotContain("V2Keys");
            new V2Client(etcd.programs(), etcd.endpoints().getFirst(), etcd.credentials())
                    .run("set", "/coreos.com/network", "config");
            assertThat(conditions()).contains("V2Keys");

            etcd.members().forEach(EtcdProcess::kill);
            for (EtcdProcess emptied : etcd.members().subList(0, 2)) {
                Directories.delete(emptied.dataDirectory());
                emptied.start();
            }
            etcd.awaitReady();

            assertThat(conditions()).contains("V2Keys");
        }
    }

    @Test
    void restoreAndUndoNeedTheOverride(@TempDir Path directory) throws Exception {
        CreatedCluster cluster = createWithV2Api(1);
        run("backup now -c prod").expect(0);
        run("dr drill -c prod").expect(0);
        assertThat(run(RESTORE + " --dry-run").expect(0).err()).doesNotContain("v2");
        v2(cluster, 0).run("set", "/coreos.com/network", "config");

        for (String mode : List.of(" --dry-run", CONFIRM)) {
            run(RESTORE + mode).expectRefusal(6, FOUND, "quarantine-*", "--override v2-keys");
        }
        assertThat(run("cluster status prod").words())
                .containsPattern("not ready[^:]*: the v2 keys would be lost");
        assertThat(v2(cluster, 0).run("get", "/coreos.com/network")).isEqualTo("config");

        assertThat(run(RESTORE + CONFIRM + OVERRIDE).expect(0).err())
                .contains("v2 store are not restored", "quarantine-*")
                .doesNotContain("the same data");
        assertThat(v2(cluster, 0).run("ls")).isEmpty();
        assertQuarantineHasTheKey(cluster, directory);
        assertThat(conditions()).doesNotContain("V2Keys");
        assertThat(run(RESTORE + " --dry-run").expect(0).err()).doesNotContain("v2");

        run(UNDO + CONFIRM).expectRefusal(6, "before the last restore, it had " + FOUND);
        assertThat(run(UNDO + CONFIRM + OVERRIDE).expect(0).err())
                .contains("v2 store are not restored");
    }

    @Test
    void keysThatAreWrittenWhileThePromptWaitsNeedTheOverride() throws Exception {
        CreatedCluster cluster = createWithV2Api(1);
        run("backup now -c prod").expect(0);
        V2Client v2 = v2(cluster, 0);
        InstantSource clock = InstantSource.system();
        Runnable write =
                () ->
                        assertThatCode(() -> v2.run("set", "/coreos.com/network", "config"))
                                .doesNotThrowAnyException();

        CommandRun restore =
                new InProcessCli(quorate.stateRoot())
                        .confirming(
                                all -> Ports.system(all, clock), "prod", write, RESTORE.split(" "));

        assertThat(restore.expect(6).err()).containsSubsequence("Type the cluster name", FOUND);
        assertThat(v2.run("get", "/coreos.com/network")).isEqualTo("config");
    }

    @Test
    void interruptedRestoreNeedsNoOverrideEvenIfItStartsOver() throws Exception {
        CreatedCluster cluster = createWithV2Api(1);
        v2(cluster, 0).run("set", "/coreos.com/network", "config");
        run("backup now -c prod").expect(0);
        StoredClusterState state = ManagerState.open(quorate.stateRoot()).clusterDirectory("prod");

        RunningCommand first = quorate.start((RESTORE + CONFIRM + OVERRIDE).split(" "));
        assertThat(first.awaitCondition(() -> state.record().state() == State.RESTORING))
                .as(first.errors())
                .isTrue();
        first.kill();
        Files.delete(state.snapshot(state.record().incarnation()));

        run(UNDO + " --dry-run").expectRefusal(6, FOUND);
        assertThat(run(RESTORE + CONFIRM).expect(0).err())
                .contains("replaces an unfinished restore", "v2 store are not restored");
    }

    @Test
    void replacedMemberGetsTheKeysAndRecoveryOfADeadClusterNeedsTheOverride() throws Exception {
        CreatedCluster cluster = createWithV2Api(3);
        v2(cluster, 0).run("set", "/coreos.com/network", "config");
        run("backup now -c prod").expect(0);
        cluster.wipe("local-3");
        run("member replace prod-3 -c prod --yes").expect(0);
        for (int member = 0; member < 3; member++) {
            assertThat(v2(cluster, member).run("get", "/coreos.com/network")).isEqualTo("config");
        }

        for (String host : List.of("local-1", "local-2", "local-3")) {
            cluster.wipe(host);
        }

        run(RECOVER + CONFIRM).expectRefusal(6, FOUND, "--override v2-keys");
        assertThat(run(RECOVER + CONFIRM + OVERRIDE).expect(0).err())
                .containsSubsequence(
                        "v2 store are not restored", "Members", "v2 store are not restored");
    }

    /// Reads the old data as the guide describes.
    private static void assertQuarantineHasTheKey(CreatedCluster cluster, Path directory)
            throws IOException {
        var copy = new EtcdProcess("copy", cluster.programs().etcd(), directory, List.of());
        try (var quarantines =
                Files.newDirectoryStream(cluster.dataDirectory("local-1"), "quarantine-*")) {
            Directories.copy(quarantines.iterator().next(), copy.dataDirectory());
        }
        copy.start(List.of("--force-new-cluster", "--enable-v2"));
        try {
            URL key = URI.create(copy.clientUrl() + "/v2/keys/coreos.com/network").toURL();
            await("the v2 key")
                    .atMost(Duration.ofMinutes(1))
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .untilAsserted(() -> {
                        try (InputStream value =
                                key.openConnection(Proxy.NO_PROXY).getInputStream()) {
                            assertThat(value.readAllBytes()).asString().contains("config");
                        }
                    });
        } finally {
            copy.kill();
        }
    }

    private CreatedCluster createWithV2Api(int members) throws IOException {
        CreatedCluster cluster = quorate.create("prod", members, "3.5.37");
        String spec =
                Files.readString(cluster.directory().resolve("cluster.yaml"))
                        .replace("    flags:\n", "    flags:\n      enable-v2: true\n");
        Path file = Files.writeString(quorate.stateRoot().resolve("changed.yaml"), spec);
        if (members == 1) {
            run("cluster apply -c prod --yes -f " + file).expect(3);
            run("member restart -c prod --yes --override quorum-margin --reason test").expect(0);
        } else {
            run("cluster apply -c prod --yes -f " + file).expect(0);
        }
        return cluster;
    }

    private static V2Client v2(CreatedCluster cluster, int member) throws IOException {
        return new V2Client(cluster.programs(), cluster.endpoints().get(member), cluster.tls());
    }

    private List<String> conditions() {
        return run("cluster status prod -o json")
                .json()
                .path("conditions")
                .findValuesAsString("reason");
    }

    private long raftIndex() {
        return run("cluster status prod -o json")
                .json()
                .path("members")
                .path(0)
                .required("raftIndex")
                .asLong();
    }

    /// Also prints the command and its output, which the guide quotes.
    private CommandRun run(String command) {
        CommandRun run = quorate.run(command.split(" "));
        if (!command.endsWith("json")) {
            System.out.printf("$ quorate %s%n%s%s%n", command, run.err(), run.out());
        }
        return run;
    }

    /// Runs `etcdctl` with the v2 API, whose flags have other names.
    private record V2Client(EtcdTestBinaries programs, Endpoint endpoint, ClientCredentials tls) {
        String run(String... arguments) throws IOException, InterruptedException {
            var client = tls.client().orElseThrow();
            var command =
                    new ArrayList<>(
                            List.of(
                                    programs.etcdctl().toString(),
                                    "--no-sync",
                                    "--total-timeout=30s",
                                    "--endpoints=https://" + endpoint,
                                    "--ca-file=" + tls.caFile().orElseThrow(),
                                    "--cert-file=" + client.certFile(),
                                    "--key-file=" + client.keyFile()));
            command.addAll(List.of(arguments));
            var builder = new ProcessBuilder(command).redirectErrorStream(true);
            builder.environment().put("ETCDCTL_API", "2");
            Process process = builder.start();
            String output = process.inputReader().readAllAsString();
            assertThat(process.waitFor()).as(output).isZero();
            return output.strip();
        }
    }
}
