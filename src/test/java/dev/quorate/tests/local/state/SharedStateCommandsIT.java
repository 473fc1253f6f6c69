package dev.quorate.tests.local.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.wiring.Services;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.certs.CaRotation;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.local.adoption.AdoptedEtcd;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.StateEtcd;
import dev.quorate.tests.support.TestServices;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests commands on machines that share only the state in etcd, and `state migrate`.
class SharedStateCommandsIT {
    @TempDir private static Path servers;
    private static StateEtcd state;
    private static UnmanagedEtcd etcd;

    @TempDir private Path directory;

    @BeforeAll
    static void startServers() throws Exception {
        state = StateEtcd.start(servers.resolve("state"));
        etcd =
                UnmanagedEtcd.start(
                                "3.6.18", servers.resolve("prod"), 1, UnmanagedEtcd.Transport.PLAIN)
                        .enableAuth();
        etcd.etcdctl("put", "key", "value");
    }

    @AfterAll
    static void stopServers() {
        etcd.close();
        state.close();
    }

    private InProcessCli machine(String name, Map<String, String> variables) {
        var all = new HashMap<>(variables);
        if (name.equals("a")) {
            all.put("ETCDCTL_USER", "root:" + UnmanagedEtcd.PASSWORD);
        }
        return new InProcessCli(directory.resolve(name), InstantSource.system(), all);
    }

    private String store() throws IOException {
        return "file://" + Files.createDirectories(directory.resolve("backups"));
    }

    private String endpoints() {
        return "--endpoints=" + etcd.urls().getFirst();
    }

    private Path companyCas() throws Exception {
        shell(
                """
                new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
                $new -subj /CN=Company -keyout root.key -out root.crt
                for ca in peer-ca client-ca; do
                  mkdir -p cas/$ca
                  $new -subj /CN=$ca -CA root.crt -CAkey root.key -keyout cas/$ca/key.pem | cat - root.crt > cas/$ca/cert.pem
                done
                """);
        return directory.resolve("cas");
    }

    private String shell(String script) throws Exception {
        var process =
                new ProcessBuilder("bash", "-eo", "pipefail", "-c", script)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .start();
        var out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(out).isZero();
        return out.strip();
    }

    @Test
    void backsUpAClusterThatAnotherMachineAdopted() throws Exception {
        var a = machine("a", state.variables("shared"));
        var b = machine("b", state.variables("shared"));
        var recipient = shell("age-keygen -y " + state.identity());
        var adopted =
                a.succeed(
                        "cluster",
                        "adopt",
                        "prod",
                        endpoints(),
                        "--store",
                        store(),
                        "--recipient",
                        recipient,
                        "--yes");
        assertThat(adopted.err()).containsIgnoringWhitespaces("every manager must mount");
        var spec = Files.readString(a.stateRoot().resolve("clusters/prod/cluster.yaml"));
        var changed =
                Files.writeString(
                        directory.resolve("prod.yaml"),
                        spec.replace(
                                "  backup:\n",
                                "  backup:\n    escrow: {recipients: [%s]}\n"
                                        .formatted(
                                                shell(
                                                        "age-keygen -o recovery 2>/dev/null;"
                                                                + " age-keygen -y recovery"))));
        a.succeed("cluster", "apply", "-c", "prod", "-f", changed.toString(), "--yes");
        Files.move(a.stateRoot(), directory.resolve("lost"));

        etcd.etcdctl("put", "key", "changed");
        b.succeed("backup", "now", "-c", "prod");

        assertThat(shell("age -d -i recovery backups/prod/escrow.age | tar t").lines())
                .contains(
                        "manager.json",
                        "cluster.yaml",
                        "record.json",
                        "pki/signer/key.pem",
                        "signature.json")
                .doesNotContain("password");
        assertThat(
                        a.succeed("backup", "list", "-c", "prod")
                                .out()
                                .lines()
                                .filter(line -> line.contains("hashkv")))
                .hasSize(2);
        a.succeed("backup", "verify", "-c", "prod", "--identity", state.identity().toString());
        assertThat(state.etcd().etcdctl("get", "--prefix", "/shared/", "-w", "fields"))
                .contains("clusters/prod/password")
                .doesNotContain(UnmanagedEtcd.PASSWORD, "PRIVATE KEY");

        b.succeed("dr", "drill", "-c", "prod", "--identity", state.identity().toString());
        assertThat(b.succeed("cluster", "history", "prod", "-o", "wide").out())
                .contains("@" + Holder.thisMachine());
        var cutOff = new HashMap<>(state.credentials());
        cutOff.put("QUORATE_STATE", "etcd://127.0.0.1:%d/shared".formatted(TestPorts.free()));
        var signer = adopted.out().replaceFirst("(?s).*--trust (\\S+).*", "$1").replace("'", "");
        var file = directory.resolve("prod.db");
        machine("b", cutOff)
                .succeed(
                        "restore",
                        "run",
                        "-c",
                        "prod",
                        "--latest",
                        "--to-file",
                        file.toString(),
                        "--store",
                        store(),
                        "--trust",
                        signer,
                        "--identity",
                        state.identity().toString(),
                        "--yes");
        assertThat(file).isNotEmptyFile();

        recoverFromEscrow(b.succeed("dr", "runbook", "-c", "prod").out());

        b.succeed("cluster", "forget", "prod", "--yes");
        a.succeed("backup", "list", "-c", "prod");
        assertThat(a.stateRoot().resolve("clusters/prod/password")).doesNotExist();
    }

    /// Follows the runbook from the escrow to a new shared state.
    private void recoverFromEscrow(String runbook) throws Exception {
        var command =
                runbook.replaceFirst("(?s).*\nquorate (dr recover-manager [^\n]*).*", "$1 --yes")
                        .replace("'", "")
                        .replace("ESCROW_IDENTITY", directory.resolve("recovery").toString());
        var recovered =
                machine("c", state.variables("shared-recovered")).succeed(command.split(" "));
        assertThat(recovered.out()).contains("Recovered cluster \"prod\"", "HEALTHY");
        machine("d", state.variables("shared-recovered"))
                .succeed(
                        "backup",
                        "verify",
                        "-c",
                        "prod",
                        "--identity",
                        state.identity().toString());
    }

    @Test
    void takesNoBackupWithAReplayedSpec() throws Exception {
        var a = machine("a", state.variables("replay"));
        a.succeed("cluster", "adopt", "prod", endpoints(), "--store", store(), "--yes");
        var key = "/replay/data/clusters/prod/cluster.yaml";
        var unencrypted = state.get(key);
        var spec =
                Files.readString(a.stateRoot().resolve("clusters/prod/cluster.yaml"))
                        .replace(
                                "  backup:\n",
                                "  backup:\n    encryption: {recipients: [%s]}\n"
                                        .formatted(shell("age-keygen -y " + state.identity())));
        a.succeed(
                "cluster",
                "apply",
                "-c",
                "prod",
                "-f",
                Files.writeString(directory.resolve("prod.yaml"), spec).toString(),
                "--yes");
        var stored = shell("find backups -type f | sort");

        state.put(key, unencrypted);

        for (var machine : List.of(a, machine("b", state.variables("replay")))) {
            var refused = machine.run("backup", "now", "-c", "prod");

            assertThat(refused.expect(13).err())
                    .contains(key, "an earlier value was written again");
        }
        assertThat(shell("find backups -type f | sort")).isEqualTo(stored);
    }

    @Test
    void refusesClustersThatOtherMachinesCannotManage() throws Exception {
        var a = machine("a", state.variables("refusals"));

        assertThat(a.run("cluster", "create", "dev", "--local", "1", "--yes").expect(6).err())
                .contains("is local");
        assertThat(a.run("cluster", "adopt", "prod", endpoints(), "--yes").expect(6).err())
                .contains("inside the state directory");
        var spec =
                Files.writeString(
                        directory.resolve("state.yaml"),
                        spec("localhost", state.member().endpoint().port()));
        assertThat(
                        a.run("cluster", "create", "managed", "-f", spec.toString(), "--yes")
                                .expect(6)
                                .err())
                .contains("serves that state");
        assertThat(state.etcd().etcdctl("get", "--prefix", "/refusals/data/clusters")).isEmpty();

        var files = machine("a", state.credentials());
        files.succeed(
                "cluster",
                "adopt",
                "prod",
                endpoints(),
                "--store=" + Files.createDirectories(files.stateRoot().resolve("store")),
                "--yes");
        assertThat(
                        files.run("state", "migrate", "--to", state.url("refusals"), "--yes")
                                .expect(6)
                                .err())
                .contains("inside the state directory");
        files.succeed("backup", "list", "-c", "prod");
    }

    @Test
    void refusesToRestoreTheClusterThatHoldsTheStateInPlace() throws Exception {
        var b = machine("b", state.variables("itself"));
        var adopt =
                new ArrayList<>(List.of("cluster", "adopt", "own", "--store", store(), "--yes"));
        adopt.addAll(state.etcd().adoptFlags());
        b.succeed(adopt.toArray(String[]::new));
        var spec =
                Files.readString(b.stateRoot().resolve("clusters/own/cluster.yaml"))
                        .replaceFirst(" *installation: .*\n", "")
                        .replace(
                                "  external:\n",
                                "  hosts: [{name: cp1, address: 127.0.0.1}]\n"
                                        + "  external:\n"
                                        + "    installation: kubeadm\n");
        // `cluster apply` would connect to the node.
        var services = context("b", "itself");
        try {
            new SettingsGate(services.clusters().managerState().clusterDirectory("own"))
                    .store(
                            new SpecReader(directory).readStored("", spec).orThrow(),
                            SettingsConfirmation.NONE);
        } finally {
            services.clusters().close();
        }

        assertThat(
                        b.run("restore", "run", "-c", "own", "--in-place", "--latest", "--yes")
                                .expect(6)
                                .err())
                .contains("it serves the state at " + state.url("itself"));
    }

    @Test
    void reportsTheSpoolOfAnotherMachine() throws Exception {
        machine("a", state.variables("spool"))
                .succeed("cluster", "adopt", "prod", endpoints(), "--store", store(), "--yes");
        var a = context("a", "spool");
        try {
            a.clusters()
                    .managerState()
                    .clusterDirectory("prod")
                    .record("archiver.json", ArchiverHeartbeat.class)
                    .write(
                            new ArchiverHeartbeat(
                                    1,
                                    Instant.now(),
                                    1,
                                    "other/pid",
                                    "stopped",
                                    "",
                                    9,
                                    2,
                                    9,
                                    Optional.empty(),
                                    7,
                                    700,
                                    false,
                                    ""));
        } finally {
            a.clusters().close();
        }

        var status =
                machine("b", state.variables("spool"))
                        .run("backup", "status", "-c", "prod", "-o", "json");

        assertThat(status.json().at("/archive/spool/segments").asInt()).isEqualTo(7);
    }

    @Test
    void sharesTheCertificatesOfAMigratedCluster() throws Exception {
        var files = machine("a", state.credentials());
        var spec =
                new SpecReader(directory.resolve("unused"))
                        .readStored("", spec("127.0.0.1", TestPorts.free()))
                        .orThrow();
        var registry =
                new ClusterRegistry(
                        ManagerState.open(files.stateRoot()),
                        ClusterConnector.system(InstantSource.system()),
                        new SecureRandom());
        X509Certificate ca;
        ClaimRecord claim;
        try (var cluster = registry.prepare(((ManagedSpec) spec), "", Optional.of(companyCas()))) {
            ca = cluster.pki().clientCaCertificate();
            new ClaimState(cluster.state()).raise(List.of(), new SecureRandom(), "a");
            claim = new ClaimState(cluster.state()).current();
        }
        files.succeed("state", "migrate", "--to", state.url("pki"), "--yes");
        var a = context("a", "pki");
        var b = context("b", "pki");

        try (var first = a.clusters().open("managed");
                var second = b.clusters().open("managed")) {
            assertThat(second.pki().clientCa().certificate()).isEqualTo(ca);
            assertThat(new ClaimState(second.state()).current()).isEqualTo(claim);
            var day = Duration.ofDays(1);
            var issued = first.pki().issueClient("app", day, Instant.now()).read().certificate();
            assertThat(second.pki().client("app").read().chain()).containsExactly(issued, ca);
            assertThat(second.pki().client("app").trustedFile())
                    .content()
                    .endsWith(Files.readString(directory.resolve("root.crt")));

            var trusted = first.credentials().caFile().orElseThrow();
            second.pki()
                    .rotation()
                    .enter(
                            CaRotation.Phase.STARTING,
                            "managed",
                            Optional.empty(),
                            new ClusterPki.Validity(day, day),
                            Instant.now());
            var _ = first.spec();
            assertThat(Files.readString(trusted).lines())
                    .filteredOn(line -> line.contains("BEGIN"))
                    .hasSize(2);
        } finally {
            a.clusters().close();
            b.clusters().close();
        }
    }

    @Test
    void tellsOtherMachinesThatARestoreAwaitsVerification() throws Exception {
        var a = context("a", "unverified");
        var b = context("b", "unverified");
        try {
            var own = a.clusters().managerState().newCluster("prod");
            var other = b.clusters().managerState().clusterDirectory("prod");

            own.announceSnapshot(new Incarnation("prod-1"), true);
            assertThat(other.awaitsVerification(new Incarnation("prod-1"))).isTrue();
            assertThat(other.hasSnapshot(new Incarnation("prod-1"))).isFalse();

            other.announceSnapshot(new Incarnation("prod-1"), false);
            assertThat(own.awaitsVerification(new Incarnation("prod-1"))).isFalse();
        } finally {
            a.clusters().close();
            b.clusters().close();
        }
    }

    private Services context(String machine, String prefix) {
        var variables = new HashMap<>(state.variables(prefix));
        variables.put("QUORATE_HOME", directory.resolve(machine).toString());
        return TestServices.system(variables, InstantSource.system());
    }

    private String spec(String address, int clientPort) throws IOException {
        return """
        apiVersion: quorate.dev/v1
        kind: EtcdCluster
        metadata: {name: managed}
        spec:
          version: 3.6.18
          members: 1
          hosts:
            - {name: h1, address: %s, clientPort: %d}
          backup: {store: "%s"}
        """
                .formatted(address, clientPort, store());
    }

    @Test
    void keepsKeysAndSpoolApartWhenAnotherMachineReusesAName() throws Exception {
        var files = machine("a", state.credentials());
        files.succeed("cluster", "adopt", "prod", endpoints(), "--store", store(), "--yes");
        files.succeed("state", "migrate", "--to", state.url("reuse"), "--yes");
        var key = files.stateRoot().resolve("clusters/prod/pki/signer/key.pem");
        assertThat(key).exists();
        var b = context("b", "reuse");
        var a = context("a", "reuse");
        try {
            var here = a.clusters().managerState();
            here.retireForeignSpool(here.clusterDirectory("prod"));
            Files.createFile(
                    Files.createDirectories(SpoolState.directory(here.clusterDirectory("prod")))
                            .resolve("1.qlog.zst"));
            var other = machine("b", state.variables("reuse"));
            other.succeed("cluster", "forget", "prod", "--yes");
            var uid = b.clusters().managerState().clusterDirectory("prod").record().uid();
            b.clusters().managerState().retire("prod", uid);

            var _ = here.newCluster("prod").pki();
            assertThat(key).doesNotExist();
            other.succeed(
                    "cluster",
                    "adopt",
                    "prod",
                    endpoints(),
                    "--user=root",
                    "--password-file=" + etcd.passwordFile(),
                    "--store",
                    "file://" + Files.createDirectories(directory.resolve("second")),
                    "--yes");
            here.retireForeignSpool(here.clusterDirectory("prod"));

            assertThat(SpoolState.of(here.clusterDirectory("prod")).segments()).isZero();
            assertThat(SpoolState.of(here.retired("prod").getFirst()).segments()).isOne();
        } finally {
            a.clusters().close();
            b.clusters().close();
        }
    }

    @Test
    void migratesToEtcdAndBack() throws Exception {
        var url = state.url("moved");
        var files = machine("a", state.credentials());
        var shared = machine("b", state.variables("moved"));
        files.succeed("cluster", "adopt", "prod", endpoints(), "--store", store(), "--yes");
        var locks = ManagerState.open(files.stateRoot()).clusterDirectory("prod").locks();
        try (var lock = locks.take(Role.OPERATION, "cluster apply", "alice")) {
            lock.raiseAbove(100);
            assertThat(files.run("state", "migrate", "--to", url, "--yes").err())
                    .contains("cluster apply by alice");
        }
        shared.run("backup", "list", "-c", "prod").expect(5);

        files.succeed("state", "migrate", "--to", url, "--yes");

        assertThat(files.run("backup", "list", "-c", "prod").expect(6).err())
                .contains("export QUORATE_STATE=" + url);
        assertThat(
                        Long.parseLong(
                                state.etcd()
                                        .etcdctl(
                                                "get",
                                                "/moved/epochs/clusters/prod/records/operation",
                                                "--print-value-only")
                                        .lines()
                                        .toList()
                                        .get(1)))
                .isGreaterThan(101);
        // An interruption before the last write leaves the target marked as incomplete.
        var target = context("b", "moved");
        try {
            var values = target.clusters().managerState().stateStore();
            StateStoreContract.write(
                    values,
                    "instance.json",
                    StateStoreContract.read(values, "instance.json")
                            .replace(
                                    "{",
                                    "{\"arrivingFrom\": \"file://%s\","
                                            .formatted(files.stateRoot())));
        } finally {
            target.clusters().close();
        }
        assertThat(shared.run("cluster", "list").expect(6).err())
                .contains("quorate state migrate --to " + url);
        files.succeed("state", "migrate", "--to", url, "--yes");
        etcd.etcdctl("put", "key", "moved");
        shared.succeed("backup", "now", "-c", "prod");
        shared.succeed(
                "cluster",
                "adopt",
                "second",
                endpoints(),
                "--user=root",
                "--password-file=" + etcd.passwordFile(),
                "--store",
                store(),
                "--yes");

        var other = machine("c", state.credentials());
        other.succeed(
                "cluster",
                "adopt",
                "third",
                endpoints(),
                "--user=root",
                "--password-file=" + etcd.passwordFile(),
                "--store",
                store(),
                "--yes");
        assertThat(other.run("state", "migrate", "--to", url, "--yes").expect(6).err())
                .contains("already has other state");

        machine("a", state.variables("moved"))
                .succeed("state", "migrate", "--to", "file://" + files.stateRoot(), "--yes");

        assertThat(shared.run("cluster", "list").expect(6).err())
                .contains("QUORATE_HOME=" + files.stateRoot());
        files.succeed("backup", "now", "-c", "prod");
        files.succeed("backup", "now", "-c", "second");
        files.succeed("state", "migrate", "--to", url, "--yes");
        shared.succeed("backup", "verify", "-c", "prod");
    }

    @Test
    void killedMigrationLeavesNoDecryptedKeys() throws Exception {
        machine("a", state.variables("killed"))
                .succeed("cluster", "adopt", "prod", endpoints(), "--store", store(), "--yes");
        var other = Quorate.forTheClass(state.variables("killed"));
        try {
            var keys = "grep -rls 'PRIVATE KEY' '%s' || true".formatted(other.stateRoot());
            String[] migrate = {"state", "migrate", "--to", state.url("resumed"), "--yes"};
            var migration = other.startThrough(List.of("setsid"), migrate);
            assertThat(migration.awaitCondition(() -> !shell(keys).isEmpty()))
                    .as(migration.errors())
                    .isTrue();

            shell("kill -KILL -- -" + migration.pid());

            migration.await().expect(137);
            AdoptedEtcd.await("the deletion of the keys", () -> shell(keys), String::isEmpty);
            AdoptedEtcd.await(
                    "the expiry of the locks",
                    () -> other.run(migrate),
                    run -> run.exitCode() == 0);
            machine("b", state.variables("resumed")).succeed("backup", "now", "-c", "prod");
        } finally {
            other.remove();
        }
    }
}
