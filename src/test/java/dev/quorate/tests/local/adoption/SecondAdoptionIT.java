package dev.quorate.tests.local.adoption;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.adopt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Failure;
import dev.quorate.app.wiring.Ports;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

/// Tests that `cluster adopt` starts from the settings in force, and changes only what it is given.
class SecondAdoptionIT {
    private static final String RECIPIENT =
            "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj";

    private static final String OTHER_RECIPIENT =
            "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";

    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();

    @TempDir private Path directory;
    private Path store;
    private UnmanagedEtcd etcd;

    @BeforeEach
    void start() throws Exception {
        store = Files.createDirectories(directory.resolve("store"));
        etcd = startEtcd("etcd");
        etcd.etcdctl("put", "key", "value");
    }

    @AfterEach
    void stop() {
        etcd.close();
    }

    @Test
    @Tag("journey")
    void changesOnlyTheEndpointEvenAfterTheClusterWasForgotten() throws Exception {
        createProtected();
        String before = spec(quorate.stateRoot());
        assertThat(before).contains("window: 1y", "secondary:", "escrow:");
        String change = "~ external.endpoints: %s -> %s".formatted(url(), otherUrl());

        CommandRun dryRun = run("cluster adopt prod --dry-run --endpoints " + otherUrl()).expect(0);

        assertThat(dryRun.err()).contains(change).doesNotContain("~ backup", "- backup");
        assertThat(dryRun.out()).contains("Would update cluster");
        assertThat(spec(quorate.stateRoot())).isEqualTo(before);

        assertThat(run("cluster adopt prod --yes --endpoints " + otherUrl()).expect(0).err())
                .contains(change);

        assertThat(spec(quorate.stateRoot())).isEqualTo(before.replace(url(), otherUrl()));

        run("cluster forget prod --yes").expect(0);
        quorate.succeed(adopt(etcd.adoptFlags(), store));

        assertThat(spec(quorate.stateRoot())).isEqualTo(before);
    }

    @Test
    void takeoverKeepsAllPoliciesOfTheRepository() throws Exception {
        String signer = createProtected();
        var next = new InProcessCli(directory.resolve("next"));

        CommandRun run =
                next.succeed(adopt(List.of("--endpoints", otherUrl()), store, "--trust", signer));

        assertThat(run.err()).contains("~ external.endpoints");
        assertThat(spec(next.stateRoot()))
                .isEqualTo(spec(quorate.stateRoot()).replace(url(), otherUrl()));
    }

    @Test
    void weakeningNeedsTheClusterNameAlsoInATakeover() throws Exception {
        String signer = createProtected();
        String before = spec(quorate.stateRoot());
        Path otherStore = Files.createDirectories(directory.resolve("other-store"));
        String replace = "cluster adopt prod --yes --recipient " + OTHER_RECIPIENT;

        run(replace).expectRefusal(7, "weakens", "backup.encryption.recipients", "--confirm prod");
        quorate.run(adopt(List.of(), otherStore))
                .expectRefusal(7, "weakens", "backup.store", "older backups stay behind");
        var next = new InProcessCli(directory.resolve("next"));
        signer = signer(next.succeed(adopt(List.of(), store, "--trust", signer)));
        String takeover = "%s --store file://%s --trust %s".formatted(replace, store, signer);
        run(takeover).expectRefusal(7, "weakens", "backup.encryption.recipients");

        assertThat(spec(quorate.stateRoot())).isEqualTo(before);

        run(takeover + " --confirm prod").expect(0);

        assertThat(spec(quorate.stateRoot()))
                .isEqualTo(before.replaceFirst(RECIPIENT, OTHER_RECIPIENT));

        quorate.succeed(adopt(List.of(), otherStore, "--confirm", "prod"));

        assertThat(otherStore.resolve("prod/cluster.json")).exists();
    }

    @Test
    void forgottenClusterStartsFromNewerSettingsInItsRepository() throws Exception {
        createProtected();
        InProcessCli copy = copyOfTheState();
        run("cluster forget prod --yes").expect(0);
        apply(copy, "window: 1y", "window: 400d");
        apply(copy, "window: 400d", "window: 2y");
        String newer = spec(copy.stateRoot());

        CommandRun run = run("cluster adopt prod --yes");

        assertThat(run.expect(0).err()).contains("~ backup.retention.window: 1y -> 2y");
        assertThat(spec(quorate.stateRoot())).isEqualTo(newer);
        run("backup prune -c prod --yes").expect(0);
    }

    @Test
    void recipientThatOnlyTheRepositoryNamesNeedsTheClusterName() throws Exception {
        createProtected();
        InProcessCli thief = copyOfTheState();
        run("cluster forget prod --yes").expect(0);
        apply(thief, RECIPIENT, RECIPIENT + ", " + OTHER_RECIPIENT);

        run("cluster adopt prod --yes")
                .expectRefusal(7, "this weakens the protection", OTHER_RECIPIENT);
    }

    @Test
    void keepsASavedPasswordUntilTheClusterIsForgotten() throws Exception {
        etcd.enableAuth();
        var withPassword =
                new InProcessCli(
                        quorate.stateRoot(),
                        InstantSource.system(),
                        Map.of("ETCDCTL_USER", "root:" + UnmanagedEtcd.PASSWORD));
        String signer = signer(withPassword.succeed(adopt(List.of("--endpoints", url()), store)));

        run("cluster adopt prod --yes --endpoints " + otherUrl()).expect(0);

        var next = new InProcessCli(directory.resolve("next"));
        next.run(adopt(List.of(), store, "--trust", signer)).expectRefusal(2, "--password-file");
        signer = signer(next.succeed(adopt(etcd.adoptFlags(), store, "--trust", signer)));
        quorate.succeed(adopt(List.of(), store, "--trust", signer));
        run("backup now -c prod").expect(0);

        run("cluster forget prod --yes").expect(0);

        run("cluster adopt prod --yes")
                .expectRefusal(2, "password no longer exists", "--password-file");
        withPassword.succeed("cluster", "adopt", "prod", "--yes");
    }

    @Test
    void kitOfAnotherEtcdIsTakenOverOnlyAfterAConfirmationByName() throws Exception {
        Path kit = directory.resolve("prod.kit");
        Path store = Files.createDirectory(directory.resolve("kit-store"));
        run("cluster adopt prod --yes --endpoints %s --store file://%s --recovery-kit %s"
                        .formatted(url(), store, kit))
                .expect(0);
        String before = Files.readString(kit);
        try (UnmanagedEtcd other = startEtcd("other")) {
            var elsewhere = new InProcessCli(directory.resolve("elsewhere"));
            String adopt =
                    "cluster adopt prod --yes --endpoints %s --recovery-kit %s"
                            .formatted(other.urls().getFirst(), kit);

            assertThat(elsewhere.run(adopt.split(" ")).expect(7).err())
                    .contains("are of another etcd cluster");

            assertThat(kit).hasContent(before);
            assertThat(elsewhere.run((adopt + " --confirm prod").split(" ")).err())
                    .contains("prod.kit is unchanged");
            assertThat(kit).hasContent(before);
        }
    }

    @Test
    void runningDaemonFollowsAnotherClusterOnlyAfterAConfirmationByName() throws Exception {
        var prod = new AdoptedEtcd(quorate, etcd, directory);
        prod.startDaemon();
        prod.assertArchivesWrites();
        String before = spec(quorate.stateRoot());
        try (UnmanagedEtcd other = startEtcd("other")) {
            String adopt = "cluster adopt prod --yes --endpoints " + other.urls().getFirst();

            run(adopt).expectRefusal(7, "another etcd cluster", "--confirm prod");

            assertThat(spec(quorate.stateRoot())).isEqualTo(before);

            run(adopt + " --confirm prod").expect(3);
            run("backup accept-loss -c prod --confirm prod").expect(0);

            other.etcdctl("put", "only", "in the archive");
            AdoptedEtcd.await(
                    "the daemon to archive the other cluster",
                    () -> prod.restored("--latest"),
                    Map.of("only", "in the archive")::equals);
        }
    }

    @Test
    void refusesToUndoAChangeThatWasMadeDuringThePrompt() throws Exception {
        createProtected();
        String longer = spec(quorate.stateRoot()).replace("window: 1y", "window: 2y");
        Path file = Files.writeString(directory.resolve("longer.yaml"), longer);

        new InProcessCli(quorate.stateRoot())
                .confirming(
                        variables -> Ports.system(variables, InstantSource.system()),
                        "prod",
                        () -> run("cluster apply -c prod --yes -f " + file).expect(0),
                        "cluster",
                        "adopt",
                        "prod",
                        "--endpoints",
                        otherUrl())
                .expectRefusal(Failure.BUSY.exitCode(), "in the meantime");

        assertThat(spec(quorate.stateRoot())).isEqualTo(longer);
    }

    @Test
    void createPointsToApplyIfTheFileDiffers() throws Exception {
        createProtected();
        Path file = directory.resolve("prod.yaml");
        run("cluster create -f " + file).expect(0);
        Files.writeString(file, Files.readString(file).replace("365d", "500d"));

        run("cluster create -f " + file).expectRefusal(6, "quorate cluster apply", "-f " + file);
    }

    @Test
    void neverTurnsOnAutomaticRepairForAStatefulSet() throws Exception {
        createProtected();
        String before = spec(quorate.stateRoot());
        Path file = directory.resolve("prod.yaml");
        Files.writeString(file, Files.readString(file) + "  replacement: {automatic: true}\n");
        Path key = directory.resolve("key.pem");
        run("certs signing-key --to-file " + key).expect(0);

        run("cluster adopt prod --repair --yes")
                .expectRefusal(6, "automatic repair", "StatefulSet");
        run("cluster apply -c prod --yes -f " + file)
                .expectRefusal(6, "automatic repair", "StatefulSet");
        new InProcessCli(directory.resolve("pod"))
                .run("cluster", "adopt", "-f", file.toString(), "--signing-key", key.toString())
                .expectRefusal(6, "automatic repair", "StatefulSet");

        assertThat(spec(quorate.stateRoot())).isEqualTo(before);
    }

    /// Adopts the cluster with settings that no option of `cluster adopt` has.
    ///
    /// @return the fingerprint of the signing key
    private String createProtected() throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("prod.yaml"),
                        """
                        apiVersion: quorate.dev/v1
                        kind: EtcdCluster
                        metadata: {name: prod}
                        spec:
                          external: {endpoints: ["%s"], statefulSet: {namespace: shop, name: etcd}}
                          objectives: {rpo: 1m}
                          drills: {cron: "0 4 * * 0"}
                          maintenance: {defrag: {cron: "0 3 * * *"}}
                          backup:
                            store: file://%s
                            secondary: {store: "file://%s"}
                            encryption: {recipients: [%s]}
                            escrow: {recipients: [%4$s]}
                            retention: {window: 365d}
                        """
                                .formatted(
                                        url(),
                                        store,
                                        Files.createDirectories(directory.resolve("second")),
                                        RECIPIENT));
        return signer(run("cluster create -f " + file).expect(0));
    }

    private InProcessCli copyOfTheState() throws IOException, InterruptedException {
        var copy = new InProcessCli(directory.resolve("copy"));
        var cp =
                new ProcessBuilder(
                        "cp", "-aT", quorate.stateRoot().toString(), copy.stateRoot().toString());
        assertThat(cp.start().waitFor()).isZero();
        return copy;
    }

    private void apply(InProcessCli manager, String before, String after) throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("changed.yaml"),
                        spec(manager.stateRoot()).replace(before, after));
        manager.succeed("cluster", "apply", "-c", "prod", "-f", file.toString(), "--yes");
    }

    private UnmanagedEtcd startEtcd(String name) throws IOException {
        return UnmanagedEtcd.start("3.6.18", directory.resolve(name), 1, Transport.PLAIN);
    }

    private String url() {
        return etcd.urls().getFirst().toString();
    }

    /// Returns another name of the same member.
    private String otherUrl() {
        return url().replace("127.0.0.1", "localhost");
    }

    private CommandRun run(String command) {
        return quorate.run(command.split(" "));
    }

    private static String spec(Path stateRoot) throws IOException {
        return Files.readString(stateRoot.resolve("clusters/prod/cluster.yaml"));
    }

    private static String signer(CommandRun adoption) {
        return adoption.out().replaceFirst("(?s).*Signing key: (\\S+).*", "$1");
    }
}
