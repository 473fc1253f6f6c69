package dev.quorate.tests.local.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Tests encrypted backups with the real `age` tool.
class EncryptedBackupIT {
    private static final int TOOL_DEADLINE_SECONDS = 60;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @TempDir private Path directory;

    private Path identity;
    private Path others;
    private CreatedCluster cluster;

    @BeforeEach
    void create() throws Exception {
        identity = directory.resolve("identity");
        others = directory.resolve("others");
        tool("age-keygen -o '%s'; age-keygen -o '%s'".formatted(identity, others));
        var recipient = tool("age-keygen -y '%s'".formatted(identity)).strip();
        var file = Files.writeString(directory.resolve("encrypted.yaml"), spec(recipient));
        quorate.succeed("cluster", "create", "encrypted", "-f", file.toString());
        cluster = quorate.cluster("encrypted", "3.6.18");
        new Etcdctl(cluster.programs(), cluster.tls())
                .run(cluster.endpoints().getFirst(), "", "put", "name", "a secret value");
    }

    @Test
    void ageAcceptsTheRecoveryKitAsAnIdentityFile() throws Exception {
        Path kit = directory.resolve("plain.kit");
        quorate.succeed(
                "cluster", "apply", "-c", "encrypted", "--recovery-kit", kit.toString(), "--yes");
        var backup = quorate.run("backup", "now", "-c", "encrypted", "-o", "json").expect(0).json();
        var folder = Path.of(backup.path("location").asString().substring("file://".length()));

        assertThat(
                        tool(
                                "age -d -i '%s' '%s' | zstd -d | sha256sum"
                                        .formatted(kit, folder.resolve("data.zst.age"))))
                .startsWith(backup.path("sha256").asString());
        assertThat(
                        tool(
                                "age -d -i '%s' '%s' | tar t"
                                        .formatted(
                                                kit,
                                                folder.resolve("../../../escrow.age").normalize())))
                .contains("pki/signer/key.pem");
    }

    @Test
    void ageDecryptsBackupAndRestoreRequiresIdentity() throws Exception {
        var backup = quorate.run("backup", "now", "-c", "encrypted", "-o", "json").expect(0).json();
        var folder = Path.of(backup.path("location").asString().substring("file://".length()));
        var plain = directory.resolve("plain.db");
        tool(
                "age -d -i '%s' '%s' | zstd -d -q -o '%s'"
                        .formatted(identity, folder.resolve("data.zst.age"), plain));
        assertThat(Files.size(plain)).isEqualTo(backup.path("rawBytes").asLong());
        assertThat(tool("sha256sum '%s'".formatted(plain)))
                .startsWith(backup.path("sha256").asString());

        quorate.succeed("backup", "verify", "-c", "encrypted");
        quorate.succeed("backup", "verify", "-c", "encrypted", "--identity", identity.toString());
        restore().expectRefusal(12, "--identity");
        restore("--identity", others.toString()).expectRefusal(12, "--identity");
        assertThat(quorate.memberProcesses()).hasSize(1);

        restore("--identity", identity.toString()).expect(0);
        var restored = quorate.cluster("restored", "3.6.18");
        assertThat(restored.etcdctl(restored.endpoints().getFirst(), "get", "name"))
                .contains("a secret value");

        var own = quorate.run("backup", "now", "-c", "restored", "-o", "json").expect(0).json();
        var ownFolder = Path.of(own.path("location").asString().substring("file://".length()));
        assertThat(ownFolder.resolve("data.zst.age")).exists();
    }

    @Test
    void documentedManualRestoreWorks() throws Exception {
        var backup = quorate.run("backup", "now", "-c", "encrypted", "-o", "json").expect(0).json();
        var folder = Path.of(backup.path("location").asString().substring("file://".length()));
        var peer = "http://127.0.0.1:" + TestPorts.free();
        var client = "http://127.0.0.1:" + TestPorts.free();
        var data = directory.resolve("by-hand");
        var page = Files.readString(Checkout.ROOT.resolve("docs/reference/formats.md"));
        var from = page.indexOf("```\n", page.indexOf("## Manual restore")) + 4;
        var commands =
                page.substring(from, page.indexOf("```", from))
                        .replace("https://10.0.0.1:2380", peer)
                        .replace("/var/lib/etcd/m1", data.toString())
                        .replace("-i identity", "-i " + identity)
                        .replace("sha256sum data.zst  ", "sha256sum data.zst.age  ");
        var copy = Files.createDirectory(directory.resolve("copy"));
        for (var name : List.of("manifest.json", "data.zst.age")) {
            Files.copy(folder.resolve(name), copy.resolve(name));
        }

        var printed =
                tool(
                        """
                        export PATH='%s':$PATH
                        cd '%s'
                        %s
                        etcd --name m1 --data-dir '%s' --listen-client-urls %s \\
                            --advertise-client-urls %s --listen-peer-urls %s \\
                            --initial-advertise-peer-urls %s --initial-cluster m1=%s > log 2>&1 &
                        trap "kill $!" EXIT
                        etcdctl --endpoints %s --dial-timeout 30s --command-timeout 30s get name
                        """
                                .formatted(
                                        cluster.programs().directory(),
                                        copy,
                                        commands,
                                        data,
                                        client,
                                        client,
                                        peer,
                                        peer,
                                        peer,
                                        client));

        assertThat(printed)
                .contains("a secret value")
                .contains(backup.path("sha256").asString() + "  snapshot.db")
                .contains(backup.path("storedSha256").asString() + "  data.zst.age");
    }

    private CommandRun restore(String... extra) throws Exception {
        var arguments =
                new ArrayList<>(
                        List.of(
                                "restore",
                                "run",
                                "-c",
                                "encrypted",
                                "--latest",
                                "--as",
                                "restored",
                                "--local",
                                "1",
                                "--yes"));
        arguments.addAll(List.of(extra));
        return quorate.run(arguments.toArray(String[]::new));
    }

    private String spec(String recipient) throws IOException {
        return """
        apiVersion: quorate.dev/v1
        kind: EtcdCluster
        metadata: {name: encrypted}
        spec:
          version: 3.6.18
          members: 1
          hosts:
            - {name: local-1, local: true, address: 127.0.0.1, clientPort: %d, peerPort: %d, dataDir: %s}
          backup:
            store: "file://%s"
            encryption: {recipients: [%s]}
        """
                .formatted(
                        TestPorts.free(),
                        TestPorts.free(),
                        quorate.stateRoot().resolve("data").resolve("encrypted").resolve("local-1"),
                        Files.createDirectory(directory.resolve("store")),
                        recipient);
    }

    private String tool(String script) throws IOException, InterruptedException {
        var out = directory.resolve("out.txt");
        var process =
                new ProcessBuilder("/bin/bash", "-c", "set -e -o pipefail; " + script)
                        .redirectOutput(out.toFile())
                        .redirectError(directory.resolve("err.txt").toFile())
                        .start();
        try {
            assertThat(process.waitFor(TOOL_DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(process.exitValue())
                    .as(Files.readString(directory.resolve("err.txt")))
                    .isZero();
            return Files.readString(out);
        } finally {
            process.destroyForcibly();
        }
    }
}
