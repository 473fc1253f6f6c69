package dev.quorate.tests.local.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.repository.AgeTestKeys;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.local.adoption.AdoptedEtcd;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.ControlPlane;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;

/// Reads objects that a real API server has encrypted, with the keys in the saved control plane
/// files. `KubeadmRebuildIT` shows that a real node's files are saved across a key rotation.
class SavedKeysIT {
    /// The Secret's value, `hunter2`, in base64.
    private static final String PASSWORD = "aHVudGVyMg==";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @TempDir private Path directory;
    private String identity;

    @BeforeEach
    void writeIdentity() throws Exception {
        AgeTestKeys.right(directory);
        identity = " --identity " + directory.resolve("right");
    }

    @Test
    void everyCommandAndTheDrillUseTheSavedKeys() throws Exception {
        try (var plane = ControlPlane.start(directory)) {
            var prod = new AdoptedEtcd(quorate, plane.etcd(), directory);
            var config = Files.readString(plane.encryptionConfig());
            var reused = config.replace("secret: MDEy", "secret: AAAA");
            plane.kubectl("create", "secret", "generic", "db", "--from-literal=password=hunter2");
            long first = prod.put("marker", "");
            plane.kubectl("label", "secret", "db", "tier=data");
            run("backup now -c prod").expect(0);

            save(reused);
            var failed = run("dr drill -c prod" + identity).expect(13);
            assertThat(failed.out())
                    .contains(
                            "FAILED: the saved encryption keys cannot decrypt 1 Kubernetes object");
            run("dr status -c prod").expect(3);
            var get = "kube get secret/db -c prod --show-secrets";
            assertThat(run(get + identity).expect(3).err()).contains("does not decrypt it");
            assertThat(
                            run(get + identity + " --encryption-config " + plane.encryptionConfig())
                                    .expect(0)
                                    .out())
                    .contains(PASSWORD);

            save(config);
            var unchecked = run("dr drill -c prod").expect(0);
            assertThat(unchecked.out())
                    .contains("1 encrypted object not checked: no identity")
                    .doesNotContain("decrypted");
            assertThat(unchecked.err()).contains("--identity ESCROW_IDENTITY");
            var drilled =
                    run("dr drill -c prod -o json" + identity).expect(0).json().path("kubernetes");
            assertThat(drilled.path("decrypted").asLong()).isOne();
            assertThat(drilled.path("decoded").asLong())
                    .isGreaterThan(100)
                    .isEqualTo(drilled.path("objects").asLong());
            assertThat(run("dr status -c prod").expect(0).out())
                    .contains("1 decrypted with the saved keys", "h1 saved");

            save(reused);
            assertThat(run("dr drill -c prod" + identity).expect(0).out())
                    .containsPattern(
                            "objects: (\\d+) of \\1 decoded, 1 decrypted with the saved keys")
                    .contains(
                            "Drill passed",
                            "Control plane files: h1 saved",
                            "only with a key that the newest saved files no longer have");
            assertThat(run(get).expect(3).err())
                    .contains("aescbc key \"key1\"; add --recovery-kit FILE, --identity FILE");
            assertThat(run(get + identity).expect(0).out()).contains(PASSWORD);
            assertThat(run("kube list secrets -c prod -l tier=data" + identity).expect(0).out())
                    .contains("secrets/db");
            assertThat(run("kube history secret/db -c prod" + identity).expect(0).out())
                    .contains("tier");
            assertThat(
                            run("kube diff secret/db -c prod --from-revision " + first + identity)
                                    .expect(0)
                                    .out())
                    .contains("tier");
            plane.kubectl("delete", "secret", "db");
            run("backup now -c prod").expect(0);
            assertThat(run("kube deleted -c prod" + identity).err()).contains(identity);
            run("kube restore secret/db -n default -c prod --yes --kubeconfig "
                            + plane.kubeconfig()
                            + identity)
                    .expect(0);
            assertThat(plane.kubectl("get", "secret", "db", "-o", "yaml")).contains(PASSWORD);

            run("backup now -c prod").expect(0);
            var state = quorate.stateRoot().resolve("clusters/prod");
            Files.writeString(
                    state.resolve("cluster.yaml"),
                    "  drills: {cron: \"* * * * *\"}\n",
                    StandardOpenOption.APPEND);
            quorate.start(
                    ("daemon run --listen 127.0.0.1:" + TestPorts.free() + identity).split(" "));
            var runs = state.resolve("records/runs.jsonl");
            AdoptedEtcd.await(
                    "the scheduled drill",
                    () -> Files.exists(runs) ? Files.readString(runs) : "",
                    text -> text.contains("Kubernetes objects decoded, 1 decrypted"));
        }
    }

    /// Saves a version as the manager does for a kubeadm node, which this control plane lacks.
    private void save(String encryptionConfig) throws Exception {
        var key =
                ManagerState.open(quorate.stateRoot()).clusterDirectory("prod").openPki().signer();
        var entry = new NodeFiles.Entry(0600, 0, 0, "", "").withText(encryptionConfig);
        try (var store = Stores.open(new StoreAddress.Directory(directory.resolve("store")))) {
            var files = BackupRepository.open(store, "prod").controlPlaneFiles();
            files.save(
                    files.versions(key.verifyingKey()),
                    "h1",
                    new NodeFiles(new TreeMap<>(Map.of("/enc.yaml", entry))),
                    AgeTestKeys.RECIPIENTS.texts(),
                    key,
                    Instant.now());
        }
    }

    /// Also prints the command and its output, which the guides quote.
    private CommandRun run(String command) {
        var run = quorate.run(command.split(" "));
        System.out.printf("$ quorate %s%n%s%s%n", command, run.err(), run.out());
        if (!command.contains("--show-secrets")) {
            assertThat(run.out() + run.err()).doesNotContain("hunter2", PASSWORD, "MzQ1Njc4OWFi");
        }
        return run;
    }
}
