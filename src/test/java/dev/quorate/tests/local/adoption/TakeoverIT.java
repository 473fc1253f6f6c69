package dev.quorate.tests.local.adoption;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.ClusterPki;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.StateEtcd;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/// Tests `cluster adopt --trust`, which continues the backups of a lost manager.
class TakeoverIT {
    private static final String RECIPIENT =
            "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj";
    private static final String IDENTITY =
            "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX";

    @RegisterExtension private final Quorate old = Quorate.forEachTest();
    @RegisterExtension private final Quorate next = Quorate.forEachTest();

    @TempDir private Path directory;

    private Path store;
    private UnmanagedEtcd etcd;

    @BeforeEach
    void start() throws Exception {
        store = Files.createDirectories(directory.resolve("store"));
        etcd = UnmanagedEtcd.start("3.6.18", directory.resolve("etcd"), 1, Transport.PLAIN);
        etcd.etcdctl("put", "key", "first");
    }

    @AfterEach
    void stop() {
        etcd.close();
    }

    @Test
    void continuesTheBackupsUnderAnotherKeyAndStopsTheOldManager() throws Exception {
        var first = old.succeed(adopt("-o", "json")).json();
        var oldKey = first.path("signerFingerprint").asString();
        var oldBackup = first.path("backup").path("id").asString();
        etcd.etcdctl("put", "key", "second");
        var untouched = files();

        var refused = next.run(adopt());
        refused.expectRefusal(6, "quorate cluster adopt prod", "--trust FINGERPRINT");
        assertThat(refused.err()).doesNotContain(oldKey, "--yes");
        next.run(adopt("--trust", "SHA256:wrong")).expectRefusal(12, "signed by SHA256:wrong");
        assertThat(files()).isEqualTo(untouched);
        assertThat(next.stateRoot().resolve("clusters/prod")).doesNotExist();

        var run = next.succeed(adopt("--trust", oldKey));

        var newKey = signer(run);
        assertThat(newKey).isNotEqualTo(oldKey);
        assertThat(run.out()).contains("Save the new fingerprint");
        assertThat(signer(next.succeed(adopt("--trust", oldKey)))).isEqualTo(newKey);
        next.succeed("backup", "verify", "--all", "-c", "prod");
        elsewhere("--to-backup", oldBackup, "--trust", newKey).expect(0);
        elsewhere("--latest", "--trust", oldKey)
                .expectRefusal(12, "new signing key", "--to-revision 2");
        assertThat(old.run("backup", "now", "-c", "prod").expect(3).err())
                .contains("an unknown key");
        old.run(
                        "backup",
                        "prune",
                        "-c",
                        "prod",
                        "--keep",
                        "1",
                        "--window",
                        "0s",
                        "--confirm",
                        "prod",
                        "--yes")
                .expectRefusal(6, "an unknown key", "quorate cluster forget -c prod");
        next.succeed(
                "backup",
                "prune",
                "-c",
                "prod",
                "--keep",
                "1",
                "--window",
                "0s",
                "--confirm",
                "prod",
                "--yes");
        assertThat(next.succeed("backup", "list", "-c", "prod").out()).doesNotContain(oldBackup);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void archiveContinuesWhileRunningDaemonsTakeTurns(boolean encrypted) throws Exception {
        var identity = Files.writeString(directory.resolve("identity"), IDENTITY).toString();
        var first =
                encrypted
                        ? new AdoptedEtcd(old, etcd, directory, "--recipient", RECIPIENT)
                        : new AdoptedEtcd(old, etcd, directory);
        var states = new TreeMap<Long, Map<String, String>>();
        first.startDaemon();
        archive(first, identity, states);
        var lineage = first.lineage();

        var second = new AdoptedEtcd(next, etcd, directory, "--trust", signer(old));
        expectOnlyAdditions(first, states);
        second.startDaemon();
        archive(second, identity, states);

        old.succeed(adopt("--trust", signer(next)));
        archive(first, identity, states);
        await("the other daemon to stop", () -> second.status().out(), this::saysWhy);

        assertThat(first.lineage()).isEqualTo(lineage);
        assertThat(first.window().path("gaps")).isEmpty();
        assertThat(first.status().expect(0).out().contains("encrypted")).isEqualTo(encrypted);
        for (var state : states.entrySet()) {
            var revision = state.getKey().toString();
            assertThat(first.restored("--to-revision", revision, "--identity", identity))
                    .isEqualTo(state.getValue());
        }
        old.succeed("backup", "verify", "--all", "-c", "prod", "--identity", identity);
        elsewhere("--latest", "--trust", signer(old), "--identity", identity).expect(0);
    }

    /// Writes a key and checks that the daemon reports why it does not upload it.
    private void expectOnlyAdditions(AdoptedEtcd replaced, Map<Long, Map<String, String>> states)
            throws Exception {
        var before = files();
        states.put(replaced.put("while", "no daemon archives"), replaced.live());
        await(
                "the daemon to notice",
                () -> replaced.status().toString().replaceAll("\\s+", " "),
                text -> saysWhy(text) && text.contains("quorate cluster forget -c prod"));
        await("a new object", this::files, now -> now.size() > before.size());
        assertThat(files()).containsAll(before);
    }

    private boolean saysWhy(String status) {
        return status.replaceAll("\\s+", " ").contains("an unknown key");
    }

    private static void archive(
            AdoptedEtcd cluster, String identity, Map<Long, Map<String, String>> states)
            throws Exception {
        long revision = cluster.put("key", UUID.randomUUID().toString());
        var live = cluster.live();
        states.put(revision, live);
        await(
                "revision " + revision + " in the store",
                () -> cluster.restored("--latest", "--identity", identity),
                live::equals);
    }

    @Test
    void neverRestoresABackupThatTheReplacedKeySignsAfterTheTakeover() throws Exception {
        String oldKey = signer(old.succeed(adopt()));
        JsonNode adopted = next.succeed(adopt("--trust", oldKey, "-o", "json")).json();
        String newKey = adopted.path("signerFingerprint").asString();
        assertThat(adopted.path("recoveryCommand").asString()).contains("restore run", newKey);

        // A forger obeys no succession record.
        Path records = store.resolve("prod/successions");
        Path hidden = Files.move(records, directory.resolve("hidden"));
        etcd.etcdctl("put", "key", "forged");
        String forged =
                old.run("backup", "now", "-c", "prod", "-o", "json")
                        .json()
                        .required("id")
                        .asString();
        Files.move(hidden, records);

        assertThat(elsewhere("--latest", "--trust", newKey).expect(0).toString())
                .contains(adopted.at("/backup/id").asString())
                .doesNotContain(forged);
        assertThat(next.succeed("restore", "plan", "-c", "prod", "--latest").out())
                .doesNotContain(forged);
    }

    @Test
    void excludesTheBackupsSinceALeak() throws Exception {
        String earlier = old.succeed(adopt("-o", "json")).json().at("/backup/id").asString();
        String leak = Instant.now().toString();
        etcd.etcdctl("put", "key", "forged");
        String forged =
                old.succeed("backup", "now", "-c", "prod", "-o", "json")
                        .json()
                        .required("id")
                        .asString();

        old.run(adopt("--trust", signer(old), "--leaked-since", leak))
                .expectRefusal(2, "already owns the backups", "quorate certs rotate-signing-key");
        assertThat(next.succeed(adopt("--trust", signer(old), "--leaked-since", leak)).err())
                .contains(forged);

        assertThat(next.succeed("backup", "list", "-c", "prod").out())
                .contains(earlier)
                .doesNotContain(forged);
        next.succeed("backup", "verify", "--all", "-c", "prod");
    }

    @Test
    void runningDaemonContinuesTheArchiveAfterARotation() throws Exception {
        String identity = Files.writeString(directory.resolve("identity"), IDENTITY).toString();
        var cluster = new AdoptedEtcd(old, etcd, directory, "--recipient", RECIPIENT);
        var states = new TreeMap<Long, Map<String, String>>();
        cluster.startDaemon();
        archive(cluster, identity, states);
        states.put(cluster.put("key", "not uploaded yet"), cluster.live());

        String newKey =
                signer(old.succeed("certs", "rotate-signing-key", "-c", "prod", "--yes", "--wait"));
        archive(cluster, identity, states);
        archive(cluster, identity, states);

        assertThat(cluster.window().path("gaps")).isEmpty();
        for (var state : states.entrySet()) {
            assertThat(
                            cluster.restored(
                                    "--to-revision",
                                    state.getKey().toString(),
                                    "--identity",
                                    identity))
                    .isEqualTo(state.getValue());
        }
        old.succeed("backup", "verify", "--all", "-c", "prod", "--identity", identity);
        elsewhere("--latest", "--trust", newKey, "--identity", identity).expect(0);
    }

    @Test
    void recordsTheGapIfEtcdWasCompactedWithoutAManager() throws Exception {
        var first = new AdoptedEtcd(old, etcd, directory);
        var daemon = first.startDaemon();
        long archived = first.assertArchivesWrites();
        daemon.kill();
        first.put("key", "lost");
        first.put("key", "lost too");
        etcd.etcdctl("compact", Long.toString(first.put("key", "kept")));

        var second = new AdoptedEtcd(next, etcd, directory, "--trust", signer(old));
        second.startDaemon();
        second.assertArchivesWrites();

        assertThat(second.window().path("gaps")).hasSize(1);
        assertThat(second.restored("--to-revision", Long.toString(archived)))
                .containsEntry("key", "first");
        assertThat(second.restored("--to-revision", Long.toString(archived + 1))).isEmpty();
    }

    @Test
    void startsAnotherLineageIfEtcdWasRebuilt() throws Exception {
        var first = new AdoptedEtcd(old, etcd, directory);
        var lineage = first.lineage();
        etcd.recreate();

        var run = next.run(adopt("--trust", signer(old))).expect(3);
        assertThat(run.err()).contains("restore run -c prod --latest");
        next.succeed("backup", "verify", "--all", "-c", "prod");
        elsewhere("--to-revision", lineage + "@2", "--trust", signer(run)).expect(0);
    }

    @Test
    void continuesAfterEtcdWasRestoredFromTheSameBackups() throws Exception {
        var first = new AdoptedEtcd(old, etcd, directory);
        var daemon = first.startDaemon();
        long archived = first.assertArchivesWrites();
        daemon.kill();
        var state = first.live();
        var file = directory.resolve("restored.db");
        old.succeed("restore", "run", "--latest", "--to-file", file.toString(), "--yes");
        etcd.restore(file);

        var second = new AdoptedEtcd(next, etcd, directory, "--trust", signer(old));
        second.startDaemon();
        second.assertArchivesWrites();

        assertThat(second.restored("--to-revision", Long.toString(archived))).isEqualTo(state);
        next.succeed("backup", "verify", "--all", "-c", "prod");
    }

    @Test
    void refusesAnOutdatedFingerprintAndCompletesAnInterruptedTakeover() throws Exception {
        var oldKey = signer(old.succeed(adopt()));
        var obstacle = Files.createFile(store.resolve("prod/successions"));

        var failed = next.run(adopt("--trust", oldKey));
        assertThat(failed.err()).contains("the first backup failed");
        Files.delete(obstacle);
        var newKey = signer(next.succeed(adopt("--trust", oldKey)));

        assertThat(failed.err()).contains(newKey);
        var third = new InProcessCli(directory.resolve("third"));
        third.run(adopt("--trust", oldKey)).expectRefusal(6, "the trusted key is outdated");
        assertThat(third.succeed(adopt("--trust", oldKey, "--trust", newKey)).out())
                .contains(oldKey, newKey);
        third.succeed("backup", "verify", "--all", "-c", "prod");
    }

    @Test
    void sharesThePredecessorsWithOtherManagers() throws Exception {
        var oldKey = signer(old.succeed(adopt()));
        try (var state = StateEtcd.start(directory.resolve("state"))) {
            var clock = InstantSource.system();

            new InProcessCli(directory.resolve("a"), clock, state.variables())
                    .succeed(adopt("--trust", oldKey));

            var peer = new InProcessCli(directory.resolve("b"), clock, state.variables());
            assertThat(peer.succeed("backup", "verify", "--all", "-o", "json").json().path("items"))
                    .hasSize(2);
        }
    }

    @Test
    void escrowCarriesThePredecessors() throws Exception {
        var oldKey = signer(old.succeed(adopt("--escrow-recipient", RECIPIENT)));
        var newKey = signer(next.succeed(adopt("--trust", oldKey)));
        var identity = Files.writeString(directory.resolve("identity"), IDENTITY).toString();
        var third = new InProcessCli(directory.resolve("third"));

        third.succeed(
                "dr",
                "recover-manager",
                "--yes",
                "--store",
                "file://" + store,
                "--identity",
                identity,
                "--trust",
                newKey);

        assertThat(third.succeed("backup", "verify", "--all", "-o", "json").json().path("items"))
                .hasSize(2);
    }

    @Test
    void doesNotOverwriteTheEscrowOfAManagedCluster() throws Exception {
        old.create("prod", 1, "3.6.18");
        var spec = Files.readString(old.stateRoot().resolve("clusters/prod/cluster.yaml"));
        var copy =
                Files.writeString(
                        directory.resolve("copy.yaml"),
                        spec.replace(
                                "  backup:\n",
                                "  backup:\n    escrow: {recipients: [%s]}\n"
                                        .formatted(RECIPIENT)));
        old.succeed("cluster", "apply", "-c", "prod", "-f", copy.toString(), "--yes");
        store = old.stateRoot().resolve("store");
        old.succeed("backup", "now", "-c", "prod");

        next.run(adopt("--trust", signer(old))).expectRefusal(6, "overwrite the escrow");
    }

    @Test
    void doesNotStopEncryptingIfClusterManifestIsMissing() throws Exception {
        old.succeed(adopt("--recipient", RECIPIENT));
        Files.delete(store.resolve("prod/cluster.json"));

        next.run(adopt("--trust", signer(old))).expectRefusal(6, "--recipient AGE_KEY");
        next.succeed(adopt("--trust", signer(old), "--recipient", RECIPIENT));
    }

    @Test
    void inheritsNoSettingsFromObjectsThatWerePutBack() throws Exception {
        old.succeed(adopt());
        List<String> mutable = List.of("cluster.json", "claim.json");
        for (String name : mutable) {
            Files.copy(store.resolve("prod/" + name), directory.resolve(name));
        }
        old.succeed("cluster", "forget", "-c", "prod", "--yes");
        old.succeed(adopt("--recipient", RECIPIENT));
        for (String name : mutable) {
            Files.move(
                    directory.resolve(name),
                    store.resolve("prod/" + name),
                    StandardCopyOption.REPLACE_EXISTING);
        }

        next.run(adopt("--trust", signer(old))).expectRefusal(6, "--recipient AGE_KEY");
    }

    private String[] adopt(String... more) {
        return AdoptedEtcd.adopt(etcd.adoptFlags(), store, more);
    }

    private static String signer(CommandRun adoption) {
        return adoption.out().replaceFirst("(?s).*Signing key: (\\S+).*", "$1");
    }

    private static String signer(Quorate manager) throws IOException {
        return ClusterPki.open(manager.stateRoot().resolve("clusters/prod/pki"))
                .signer()
                .verifyingKey()
                .fingerprint();
    }

    /// Restores to a file on a machine that has no state.
    private CommandRun elsewhere(String... options) {
        var file = directory.resolve(UUID.randomUUID() + ".db").toString();
        var arguments = new ArrayList<>(List.of("restore", "run", "-c", "prod", "--yes"));
        arguments.addAll(List.of("--store", "file://" + store, "--to-file", file));
        arguments.addAll(List.of(options));
        return new InProcessCli(directory.resolve("empty")).run(arguments.toArray(String[]::new));
    }

    private List<String> files() throws IOException {
        try (Stream<Path> files = Files.walk(store)) {
            return files.filter(Files::isRegularFile)
                    .filter(file -> !file.toString().contains("partial"))
                    .map(file -> file + " " + file.toFile().lastModified())
                    .sorted()
                    .toList();
        }
    }
}
