package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.AzuriteServer;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// Runs the commands with stores on Azurite, from an adoption to a restore on a new machine.
class AzureBackupsIT {
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final String STORE = "azure://acmebackups/primary/etcd";
    private static final String SECONDARY = "azure://acmebackups/secondary";

    private static AzuriteServer server;

    @RegisterExtension private final Quorate manager = Quorate.forEachTest();
    @RegisterExtension private final Quorate newMachine = Quorate.forEachTest();
    @TempDir private Path files;

    /// A machine with one Azure variable.
    private record Shell(Quorate quorate, String variable) {
        RunningCommand start(String command) throws IOException {
            return quorate.startThrough(List.of("env", variable), command.split(" "));
        }

        /// No output may have a secret.
        CommandRun run(String command) throws IOException, InterruptedException {
            CommandRun run = start(command).await();
            System.out.printf("$ quorate %s%n%s%s%n", command, run.out(), run.err());
            assertThat(run.out() + run.err()).doesNotContain(AzuriteServer.KEY, "sig=");
            return run;
        }
    }

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        server = AzuriteServer.start(directory, "127.0.0.1");
        server.container("primary");
        server.container("secondary");
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Test
    void newMachineRestoresAPointInTimeWithOnlyTheKitAndASas() throws Exception {
        var shell =
                new Shell(manager, "AZURE_STORAGE_CONNECTION_STRING=" + server.connectionString());
        Path kit = files.resolve("prod.kit");
        Instant beforeTheMistake;
        try (var etcd =
                UnmanagedEtcd.start(
                        AdoptedRelease.VERSION,
                        files.resolve("etcd"),
                        1,
                        UnmanagedEtcd.Transport.PLAIN)) {
            etcd.etcdctl("put", "/order/1", "in the snapshot");
            shell.run(
                            "cluster adopt -c prod --yes %s --store %s --recovery-kit %s"
                                    .formatted(String.join(" ", etcd.adoptFlags()), STORE, kit))
                    .expect(0);
            assertThat(kit)
                    .content()
                    .contains("azure-endpoint: " + server.endpoint(), "AZURE_STORAGE_KEY")
                    .doesNotContain(AzuriteServer.KEY);
            addSecondary(shell);
            assertThat(shell.run("daemon install --dry-run").expect(0).err())
                    .contains("(mode 0600): AZURE_STORAGE_CONNECTION_STRING");

            RunningCommand daemon = shell.start("daemon run --listen off");
            awaitArchived(etcd.etcdctl("put", "/order/2", "in the archive", "-w", "json"));
            beforeTheMistake = Instant.now();
            awaitArchived(etcd.etcdctl("put", "/order/3", "after the point", "-w", "json"));
            awaitArchived(etcd.etcdctl("del", "--prefix", "/order/", "-w", "json"));
            await().atMost(DEADLINE)
                    .until(() ->
                            server.container("secondary").listBlobs().stream()
                                    .anyMatch(blob -> blob.getName().contains(".qlog")));
            assertThat(shell.run("cluster status -c prod -o wide").out())
                    .contains(STORE, SECONDARY);
            assertThat(
                            shell.run("cluster status -c prod -o json")
                                    .json()
                                    .at("/backup/storeProtection")
                                    .asString())
                    .isEqualTo("unknown");
            assertThat(shell.run("doctor").out())
                    .containsPattern("container acmebackups/primary +NOTE +unknown");
            assertThat(daemon.errors()).doesNotContain(AzuriteServer.KEY, "WARN", "ERROR");
            manager.remove();
        }

        var reader =
                new Shell(
                        newMachine,
                        "AZURE_STORAGE_SAS_TOKEN="
                                + server.sas("primary", "rwdl", Duration.ofHours(1)));
        reader.run("restore plan --latest --store-time now-1s --recovery-kit " + kit)
                .expectRefusal(2, "cannot read the versions of Azure");
        reader.run(
                        "restore run --to-time %s --as copy --local 1 --etcd-version 3.6.18 --yes --recovery-kit %s"
                                .formatted(beforeTheMistake, kit))
                .expect(0);

        CreatedCluster copy = newMachine.cluster("copy", "3.6.18");
        assertThat(copy.etcdctl(copy.endpoints().getFirst(), "get", "--prefix", "/order/").lines())
                .containsExactly("/order/1", "in the snapshot", "/order/2", "in the archive");
        var owner = new Shell(newMachine, "AZURE_STORAGE_KEY=" + AzuriteServer.KEY);
        String options = "--azure-endpoint %s --recovery-kit %s".formatted(server.endpoint(), kit);
        owner.run(
                        "restore run --latest --to-file %s --store %s %s"
                                .formatted(files.resolve("copy.db"), SECONDARY, options))
                .expect(0);
        server.container("offsite");
        assertThat(
                        owner.run(
                                        "backup copy --to azure://acmebackups/offsite --to-"
                                                + options.substring(2))
                                .expect(0)
                                .out())
                .contains("Copied");
    }

    private void addSecondary(Shell shell) throws IOException, InterruptedException {
        String spec = Files.readString(manager.stateRoot().resolve("clusters/prod/cluster.yaml"));
        String edited =
                spec.replace(
                        "  backup:\n",
                        "  backup:\n    secondary: {store: \"%s\"}\n".formatted(SECONDARY));
        shell.run(
                        "cluster apply -c prod --yes -f "
                                + Files.writeString(files.resolve("prod.yaml"), edited))
                .expect(0);
    }

    /// @param response the JSON that etcdctl has printed for a write
    private void awaitArchived(String response) {
        long revision = JsonMapper.shared().readTree(response).at("/header/revision").asLong();
        await("revision %d is archived".formatted(revision))
                .atMost(DEADLINE)
                .until(() ->
                        manager.run("cluster", "status", "-c", "prod", "-o", "json")
                                        .json()
                                        .at("/protection/archivedRevision")
                                        .asLong()
                                >= revision);
    }

    @Test
    void neitherAnErrorNorItsDetailsShowASas() throws Exception {
        var expired =
                new Shell(
                        manager,
                        "AZURE_STORAGE_SAS_TOKEN="
                                + server.sas("primary", "rwdl", Duration.ofHours(-1)));
        String list = "backup list -v --store %s --azure-endpoint ".formatted(STORE);

        assertThat(expired.run(list + server.endpoint()).expect(11).err())
                .contains("rejected the credentials", "AZURE_STORAGE_SAS_TOKEN");
        assertThat(expired.run(list + "http://127.0.0.1:1/acmebackups").expect(11).err())
                .contains("connection refused");
    }

    /// The SDK's classes would add to every start.
    @Test
    void otherStoresLoadNoClassOfTheSdk() throws Exception {
        Path log = files.resolve("classes.log");
        List<String> logging =
                List.of(
                        "env",
                        "QUORATE_STARTUP_CACHE=off",
                        "AWS_ACCESS_KEY_ID=a",
                        "AWS_SECRET_ACCESS_KEY=b",
                        "QUORATE_JAVA_OPTS=-Xlog:class+load:file=" + log);

        manager.startThrough(
                        logging,
                        "backup",
                        "list",
                        "--store",
                        "s3://backups",
                        "--s3-endpoint",
                        server.endpoint().toString())
                .await();

        assertThat(Files.readAllLines(log))
                .anyMatch(line -> line.contains("software.amazon"))
                .noneMatch(line ->
                        line.matches(
                                ".* (com\\.azure|com\\.microsoft|reactor|com\\.fasterxml\\.jackson\\.(core|databind))\\..*"));
    }
}
