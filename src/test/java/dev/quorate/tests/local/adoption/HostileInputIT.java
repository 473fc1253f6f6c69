package dev.quorate.tests.local.adoption;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests an archived cluster whose store and keys are written by others, and whose age key changes.
class HostileInputIT {
    private static final JsonMapper JSON = new JsonMapper();

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;
    private UnmanagedEtcd etcd;

    @BeforeEach
    void start() throws Exception {
        etcd =
                UnmanagedEtcd.start(
                        "3.6.18", directory.resolve("etcd"), 1, UnmanagedEtcd.Transport.PLAIN);
    }

    @AfterEach
    void stop() throws Exception {
        etcd.close();
    }

    @Test
    void oddObjectsEndNoKubernetesCommand() throws Exception {
        var prod = new AdoptedEtcd(quorate, etcd, directory);
        prod.startDaemon();
        prod.assertArchivesWrites();
        var key = "/registry/pods/shop/odd";
        var pod = "{'apiVersion': 'v1', 'kind': 'Pod', 'metadata': {%s}}";
        long first = prod.put(key, pod.formatted("").replace('\'', '"'));
        long last = first;
        for (var metadata :
                List.of(
                        "'a': " + "[".repeat(497) + "]".repeat(497),
                        "'a': " + "[".repeat(290) + "]".repeat(290),
                        "'deletionTimestamp': '2026-01-02T03:04:05Z', 'deletionGracePeriodSeconds':"
                                + " 4000000000000000000")) {
            last = prod.put(key, pod.formatted(metadata).replace('\'', '"'));
        }
        etcd.etcdctl("del", key);
        prod.assertArchivesWrites();

        for (var command :
                List.of(
                        "deleted",
                        "history pod/odd -n shop",
                        "list --to-revision " + (first + 1))) {
            var run =
                    quorate.run("kube %s -c prod -o json".formatted(command).split(" ")).expect(3);
            assertThat(run.err()).contains("cannot read pods/odd in namespace shop");
            assertThat(run.json().path("items")).isNotEmpty();
        }
        quorate.succeed(
                ("kube get pod/odd -n shop -c prod --to-revision " + (last - 1)).split(" "));
        quorate.succeed("restore", "plan", "-c", "prod", "--before-delete", key);
    }

    /// The commands run as processes, so that they have the launcher's heap limit.
    @Test
    void paddedManifestsStopNeitherBackupsNorRestoresNorTheDaemon() throws Exception {
        var prod = new AdoptedEtcd(quorate, etcd, directory);
        Path original;
        try (var files = Files.walk(directory.resolve("store"))) {
            original =
                    files.filter(file -> file.endsWith("manifest.json")).findFirst().orElseThrow();
        }
        var folder = original.resolveSibling("");
        for (int i = 0; i < 120; i++) {
            var manifest = (ObjectNode) JSON.readTree(original);
            var time = folder.getFileName().toString().substring(21);
            manifest.remove("signature");
            manifest.put("revision", 100 + i);
            manifest.put(
                    "id", manifest.path("id").asString().replaceFirst("-\\d+", "-" + (100 + i)));
            var padding =
                    manifest.putObject("encryption")
                            .put("format", "age")
                            .put("keyCheck", "YWdl")
                            .putArray("recipients");
            // Many short strings take the most memory, and a few long ones pass a limit on tokens.
            for (int n = 0; n < (i % 2 == 0 ? 250_000 : 1000); n++) {
                padding.add("x".repeat(i % 2 == 0 ? 1 : 1000));
            }
            var planted =
                    Files.createDirectory(
                            folder.resolveSibling("%020d-%s".formatted(100 + i, time)));
            JSON.writeValue(planted.resolve("manifest.json"), manifest);
        }

        var daemon = prod.startDaemon();
        prod.assertArchivesWrites();
        quorate.succeedInSubprocess("backup", "now", "-c", "prod");
        quorate.succeedInSubprocess(
                "restore",
                "run",
                "-c",
                "prod",
                "--latest",
                "--yes",
                "--to-file",
                directory.resolve("restored.db").toString());
        var listed = quorate.start("backup", "list", "-c", "prod").await().expect(3);

        assertThat(listed.err())
                .contains("manifest.json", "and 99 more objects are untrusted or invalid")
                .hasSizeLessThan(10_000);
        assertThat(daemon.isRunning()).isTrue();
    }

    @Test
    void commandsForHostileKeysRunAsPrinted() throws Exception {
        var prod = new AdoptedEtcd(quorate, etcd, directory);
        prod.startDaemon();
        var key = "--x\nquorate version; touch X # '$(touch X)' --store \\/";
        etcd.etcdctl("put", "--", key + "a", "1");
        etcd.etcdctl("put", "--", key + "b", "2");
        etcd.etcdctl("put", "/".repeat(100_000), "3");
        var before = prod.live();
        etcd.etcdctl("del", "--prefix", "--", key);
        etcd.etcdctl("del", "--prefix", "//");
        prod.assertArchivesWrites();

        var found =
                quorate.succeed(
                        "backup",
                        "log",
                        "-c",
                        "prod",
                        "--deleted",
                        "",
                        "--at-least",
                        "1",
                        "-o",
                        "json");

        assertThat(found.json().path("items")).hasSize(2);
        for (var command :
                found.json().findValues("revert").stream().map(RemedyJson::text).toList()) {
            assertThat(command).hasLineCount(1);
            shell(command + " --yes");
        }
        assertThat(prod.live()).containsAllEntriesOf(before);
        assertThat(directory.resolve("X")).doesNotExist();
    }

    @Test
    void scansSkipWhatTheIdentityCannotOpen() throws Exception {
        var old = shell("age-keygen -o old 2>/dev/null; age-keygen -y old").strip();
        var current = shell("age-keygen -o new 2>/dev/null; age-keygen -y new").strip();
        shell("age-keygen -o wrong");
        var prod = new AdoptedEtcd(quorate, etcd, directory, "--recipient", old);
        prod.startDaemon();
        prod.put("/k", "before");
        await(
                "the first value",
                () -> withIdentity("old", "backup log --key /k"),
                run -> run.out().contains("create"));
        prod.edit(old, current);
        await(
                "a value under the new key",
                () -> {
                    prod.put("/later", "");
                    return withIdentity("new", "backup log --key /later");
                },
                run -> run.out().matches("(?s).*(create|update|put).*/later.*"));
        quorate.succeed("backup", "now", "-c", "prod");

        assertThat(withIdentity("new", "backup log --key /k").expect(3).toString())
                .contains("encrypted for " + old, "--identity FILE");
        assertThat(withIdentity("new", "backup log --deleted /").expect(3).toString())
                .contains("encrypted for " + old);
        var verified = withIdentity("new", "backup verify --all").expect(0);
        assertThat(verified.out()).contains("checksum", "structure");
        assertThat(verified.err()).contains("none of its identities was given", "do not open");
        withIdentity("new,old", "backup log --key /k").expect(0);
        withIdentity("wrong", "backup log --key /k").expectRefusal(12, "--identity FILE");
        withIdentity("wrong", "backup verify --all").expectRefusal(12, "--identity FILE");
    }

    private CommandRun withIdentity(String files, String command) {
        var arguments = command + " -c prod";
        for (var file : files.split(",", -1)) {
            arguments += " --identity " + directory.resolve(file);
        }
        return quorate.run(arguments.split(" "));
    }

    private String shell(String script) throws Exception {
        var builder =
                new ProcessBuilder("sh", "-ec", script)
                        .directory(directory.toFile())
                        .redirectErrorStream(true);
        builder.environment().putAll(quorate.environment());
        builder.environment().put("PATH", Quorate.binDirectory() + ":" + System.getenv("PATH"));
        var process = builder.start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
