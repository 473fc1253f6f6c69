package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.backup.repository.Escrow;
import dev.quorate.certs.ClusterPki;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;

/// Tests that the escrow stays current, and that `dr recover-manager` recovers a manager from it.
class EscrowIT {
    private static final Duration DEADLINE = Duration.ofSeconds(90);

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path root;
    private EncryptionFixture keys;
    private InProcessCli old;
    private InProcessCli next;
    private Path store;

    @BeforeEach
    void createKeys() throws Exception {
        keys = EncryptionFixture.in(root);
        old = new InProcessCli(quorate.stateRoot());
        next = new InProcessCli(root.resolve("next"));
        store = Files.createDirectory(root.resolve("store"));
    }

    @AfterEach
    void killMembers() {
        MemberProcess.killAll(root);
    }

    @Test
    @Tag("journey")
    void recoversManagerAndClusterAfterTotalLoss() throws Exception {
        create();
        // This client keeps the certificate that the lost manager issued.
        var client = quorate.cluster("dev", "3.6.18");
        var endpoint = client.endpoints().getFirst();
        client.etcdctl(endpoint, "put", "key", "value");
        run(old, "backup now -c dev").expect(0);
        run(old, "certs issue app -c dev --to-dir " + root.resolve("app")).expect(0);
        var trust = fingerprint("dev");
        var pki = old.stateRoot().resolve("clusters/dev/pki");
        MemberProcess.killAll(root);
        DurableFiles.deleteTree(root.resolve("data"));
        run(next, "cluster status")
                .expectRefusal(
                        5,
                        "quorate dr recover-manager --recovery-kit FILE",
                        "quorate dr recover-manager --store URL");

        var recovered = recover(trust).expect(0);

        assertThat(recovered.out()).contains("Recovered cluster \"dev\"");
        assertThat(recovered.err())
                .contains(
                        "quorate dr recover-quorum -c dev", "warning: daemon.yaml is not recovered")
                .containsOnlyOnce("warning");
        keys.shell("diff -r '%s' '%s/clusters/dev/pki'".formatted(pki, next.stateRoot()));
        run(next, "dr recover-quorum -c dev --confirm dev --identity " + keys.identity()).expect(0);
        assertThat(run(next, "backup now -c dev").expect(0).err()).doesNotContain("warning");
        assertThat(client.etcdctl(endpoint, "get", "key")).contains("value");
        assertThat(status(next, "dev"))
                .contains("\"health\" : \"healthy\"")
                .doesNotContain("Escrow");
    }

    @Test
    void refusesWrongKeysDamageAndExistingStateAndResumes() throws Exception {
        create();
        var trust = fingerprint("dev");
        var object = store.resolve("dev/escrow.age");
        var whole = Files.readAllBytes(object);

        run(next, "dr recover-manager --yes --store file://" + store).expect(2);
        recover(trust + " -c other").expectRefusal(5, "choose one of dev");
        recover("SHA256:wrong").expectRefusal(12, "--trust FINGERPRINT");
        run(
                        next,
                        "dr recover-manager --yes --store file://%s --identity %s --trust %s"
                                .formatted(store, keys.identity(), trust))
                .expectRefusal(12, "encrypted for other recipients");
        Files.delete(object);
        Files.write(object, Arrays.copyOf(whole, whole.length / 2));
        recover(trust).expectRefusal(13, "cannot use dev/escrow.age");
        Files.write(object, whole);
        assertThat(recover(trust + " --dry-run").expect(0).out()).contains("Would recover");
        assertThat(next.stateRoot()).doesNotExist();

        // A directory in the way interrupts the recovery after the keys are written.
        var obstacle =
                Files.createDirectories(next.stateRoot().resolve("clusters/dev/manager.json/in"));
        recover(trust).expect(15);
        assertThat(next.stateRoot().resolve("clusters/dev/pki/signer/key.pem")).exists();
        DurableFiles.deleteTree(obstacle.resolveSibling(""));
        assertThat(recover(trust).expect(0).out()).contains("HEALTHY");

        recover(trust).expectRefusal(6, "already has state");
    }

    @Test
    void warnsWhileStoreIsDownAndDaemonCatchesUp() throws Exception {
        create();
        var trust = fingerprint("dev");
        var beforeRotation = Files.readAllBytes(store.resolve("dev/escrow.age"));
        var away = Files.move(store, root.resolve("away"));

        assertThat(
                        run(
                                        old,
                                        "certs rotate-ca start -c dev --yes --override"
                                                + " outdated-escrow --reason leak")
                                .expect(0)
                                .err())
                .contains("warning: the escrow of cluster \"dev\" is outdated");
        Files.move(away, store);
        assertThat(status(old, "dev")).contains("EscrowOutdated", "quorate backup now -c dev");

        var daemon = quorate.start("daemon", "run", "--listen", "off");
        assertThat(daemon.awaitCondition(() -> !outdated())).isTrue();
        assertThat(status(old, "dev")).doesNotContain("Escrow");
        daemon.kill();
        run(old, "certs rotate-ca finish -c dev --confirm dev").expect(0);
        recover(trust).expect(0);
        keys.shell(
                "diff -r '%s/clusters/dev/pki' '%s/clusters/dev/pki'"
                        .formatted(old.stateRoot(), next.stateRoot()));

        DurableFiles.deleteTree(next.stateRoot());
        Files.delete(store.resolve("dev/escrow.age"));
        Files.write(store.resolve("dev/escrow.age"), beforeRotation);
        recover(trust).expectRefusal(6, "with other CAs", "--override newer-settings");
    }

    @Test
    void archiveContinuesAfterRecovery() throws Exception {
        create();
        var trust = fingerprint("dev");
        archive("before");
        loseManager();
        next = old;

        recover(trust).expect(0);
        archive("after");

        run(next, "backup verify --all -c dev --identity " + keys.identity()).expect(0);
        assertThat(run(next, "backup status -c dev").expect(0).out())
                .doesNotContainIgnoringCase("gap");
    }

    /// Runs the daemon until it has archived a new key, and escrowed the archive's chain key.
    private void archive(String key) throws Exception {
        var client = quorate.cluster("dev", "3.6.18");
        var daemon = quorate.start("daemon", "run", "--listen", "off");
        var log = "backup log -c dev --key %s --identity %s".formatted(key, keys.identity());
        assertThat(
                        daemon.awaitCondition(
                                () -> !ManagerState.open(old.stateRoot()).daemons().isEmpty()))
                .isTrue();
        await().atMost(DEADLINE)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> {
                    client.etcdctl(client.endpoints().getFirst(), "put", key, "value");
                    return run(old, log).out().toLowerCase(Locale.ROOT).contains("put")
                            && !outdated();
                });
        daemon.kill();
    }

    @Test
    void commandSucceedsIfStoreNeverResponds() throws Exception {
        try (var silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            System.setProperty("aws.accessKeyId", S3Server.ACCESS_KEY_ID);
            System.setProperty("aws.secretAccessKey", S3Server.SECRET_ACCESS_KEY);
            var bucket =
                    "    store: s3://bucket\n    s3: {endpoint: 'http://127.0.0.1:%d', region: us-east-1, pathStyle: true}"
                            .formatted(silent.getLocalPort());

            var created = run(old, "cluster create -f " + keys.writeSpec(root, 1, bucket));

            assertThat(created.expect(0).err())
                    .contains("outdated: the backup store did not respond in time");
            assertThat(status(old, "dev")).contains("EscrowOutdated", "did not respond in time");
        }
    }

    @Test
    void outdatedEscrowTakesNewerSpecAndRunningSize() throws Exception {
        var file = keys.writeSpec(root, 3, "    store: file://" + store);
        var spec = Files.readString(file);
        Files.writeString(file, spec.replace("members: 3", "members: 1"));
        run(old, "cluster create -f " + file).expect(0);
        var object = store.resolve("dev/escrow.age");
        var outdated = Files.readAllBytes(object);
        Files.writeString(file, Files.readString(file) + "    retention: {keep: 99}\n");
        run(old, "cluster apply -c dev --yes -f " + file).expect(0);
        run(old, "backup now -c dev").expect(0);
        run(old, "cluster scale 3 -c dev --yes").expect(0);
        Files.delete(object);
        Files.write(object, outdated);
        store = Files.move(store, root.resolve("moved"));

        var recovered = recover(fingerprint("dev")).expect(0);

        assertThat(recovered.out())
                .contains("members: 1 -> 3", "-> 99", "-> file://" + store, "HEALTHY");
        assertThat(recovered.err()).contains("replaced with an older copy");
        assertThat(run(next, "cluster apply -c dev --dry-run").out())
                .doesNotContainIgnoringCase("remove");
    }

    @Test
    void recoversTrustedAdoptedClustersAndListsOthers() throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(
                        "3.6.18",
                        Files.createDirectory(root.resolve("etcd")),
                        1,
                        UnmanagedEtcd.Transport.MUTUAL_TLS)) {
            var adopt =
                    "%s --store file://%s --yes"
                            .formatted(String.join(" ", etcd.adoptFlags()), store);
            var escrow = " --escrow-recipient " + keys.recipient(keys.recovery());
            run(old, "cluster adopt a " + adopt + escrow).expect(0);
            run(old, "cluster adopt b " + adopt).expect(0);
            run(old, "cluster apply -c b --yes" + escrow).expect(0);
            run(old, "cluster adopt plain " + adopt).expect(0);
            run(old, "cluster adopt untrusted " + adopt + escrow).expect(0);
            var trust =
                    String.join(
                            " --trust ", fingerprint("a"), fingerprint("b"), fingerprint("plain"));
            loseManager();

            var recovered = recover(trust).expect(0);

            assertThat(recovered.out())
                    .contains("Recovered cluster \"a\"", "Recovered cluster \"b\"");
            assertThat(recovered.err())
                    .contains("Skipped cluster \"untrusted\"", "quorate cluster adopt -c plain");
            assertThat(next.stateRoot().resolve("clusters/untrusted")).doesNotExist();
            run(next, "backup now -c b").expect(0);
            run(next, "backup verify --all -c b").expect(0);
            var current = Files.readAllBytes(store.resolve("b/escrow.age"));
            run(next, "cluster forget b --yes").expect(0);
            assertThat(store.resolve("b/escrow.age")).hasBinaryContent(current);

            DurableFiles.deleteTree(next.stateRoot());
            Files.delete(etcd.keyFile());
            assertThat(recover(trust + " -c a").expect(0).err())
                    .contains(etcd.keyFile() + " is missing on this machine");
        }
    }

    @Test
    void recoversManagerOfServersWithTheirHostKeys() throws Exception {
        var fleet = Fleet.shared().reset();
        var knownHosts = root.resolve("ssh/known_hosts");
        var spec =
                fleet.spec("prod", 3, 3, "backup: {store: 'file://%s'}".formatted(store))
                        .replace(fleet.hosts().knownHosts().toString(), knownHosts.toString());
        var file = Fleet.file(quorate, spec);
        run(old, "host trust --yes -f " + file).expect(0);
        var advice = "cluster apply -c prod --recovery-kit prod.kit";
        assertThat(run(old, "cluster create -f " + file).expect(0).err()).contains(advice);
        assertThat(status(old, "prod")).contains("EscrowMissing", advice);
        var recipient = keys.recipient(keys.recovery());
        run(old, "cluster apply -c prod --yes --escrow-recipient " + recipient).expect(0);
        run(old, "member restart prod-1 -c prod --yes").expect(0);
        assertThat(status(old, "prod")).doesNotContain("Escrow");
        var trust = fingerprint("prod");
        loseManager();
        DurableFiles.deleteTree(knownHosts.resolveSibling(""));

        var recovered = recover(trust).expect(0);

        assertThat(recovered.out()).contains("HEALTHY", "3/3 healthy");
        // The hosts have seen higher lock epochs than the new state has.
        run(next, "member restart prod-1 -c prod --yes").expect(0);
        run(next, "backup now -c prod").expect(0);

        DurableFiles.deleteTree(next.stateRoot());
        DurableFiles.deleteTree(knownHosts.resolveSibling(""));
        fleet.reset();
        fleet.host(1).wipe();
        var lost = recover(trust).expect(0);
        assertThat(lost.toString()).contains("has changed");
        run(next, "host trust -c prod --yes").expectRefusal(15, "--replace h1");
        run(next, "host trust -c prod --yes --replace h1").expect(0);
        assertThat(status(next, "prod")).contains("dr recover-quorum").doesNotContain("Escrow");
        run(next, "dr recover-quorum -c prod --confirm prod").expect(0);
        assertThat(status(next, "prod"))
                .contains("\"health\" : \"healthy\"")
                .doesNotContain("Escrow");
    }

    private boolean outdated() throws Exception {
        var state = ManagerState.open(old.stateRoot());
        var cluster = state.clusterDirectory("dev");
        return Escrow.outdated(cluster, state.spec(cluster));
    }

    private void create() throws Exception {
        run(old, "cluster create -f " + keys.writeSpec(root, 1, "    store: file://" + store))
                .expect(0);
    }

    private String fingerprint(String cluster) throws Exception {
        var pki = old.stateRoot().resolve("clusters").resolve(cluster).resolve("pki");
        return ClusterPki.open(pki).signer().verifyingKey().fingerprint();
    }

    private void loseManager() throws Exception {
        DurableFiles.deleteTree(old.stateRoot().resolve("clusters"));
    }

    private CommandRun recover(String trust) {
        return run(
                next,
                "dr recover-manager --yes --store file://%s --identity %s --trust %s"
                        .formatted(store, keys.recovery(), trust));
    }

    private static String status(InProcessCli manager, String cluster) {
        return run(manager, "cluster status -o json -c " + cluster).out();
    }

    private static CommandRun run(InProcessCli manager, String command) {
        return manager.run(command.split(" "));
    }
}
