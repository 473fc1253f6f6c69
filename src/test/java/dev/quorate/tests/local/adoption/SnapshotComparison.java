package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.EtcdTestBinaries;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Reads a restored snapshot file with etcd's own tools, so that it can be compared with its
/// source.
public final class SnapshotComparison {
    private static final JsonMapper JSON = new JsonMapper();

    private SnapshotComparison() {}

    /// Returns the arguments of etcdctl that print all keys at a revision; 0 is the latest.
    public static String[] getAll(long revision) {
        return new String[] {"get", "", "--prefix", "--rev=" + revision, "--write-out=json"};
    }

    /// Returns the keys in the output of [#getAll], with their values, revisions and leases.
    public static List<JsonNode> keys(String output) {
        return JSON.readTree(output).path("kvs").valueStream().toList();
    }

    /// Returns the revision in any JSON response of etcdctl.
    public static long revision(String output) {
        return JSON.readTree(output).findPath("revision").asLong();
    }

    /// Restores a file with etcdutl, starts etcd on it and returns all keys.
    ///
    /// @param options of etcdctl, such as `--user`
    public static List<JsonNode> keysIn(Path snapshot, Path scratch, String... options)
            throws IOException, InterruptedException {
        var etcd = EtcdTestBinaries.of("3.6.18");
        var data = Files.createTempDirectory(scratch, "data").toString();
        var client = "http://127.0.0.1:" + TestPorts.free();
        output(
                List.of(
                        etcd.directory().resolve("etcdutl").toString(),
                        "snapshot",
                        "restore",
                        snapshot.toString(),
                        "--data-dir=" + data));
        var process =
                new ProcessBuilder(
                                etcd.etcd().toString(),
                                "--data-dir=" + data,
                                "--listen-client-urls=" + client,
                                "--advertise-client-urls=" + client,
                                "--listen-peer-urls=http://127.0.0.1:" + TestPorts.free())
                        .redirectErrorStream(true)
                        .redirectOutput(Redirect.DISCARD)
                        .start();
        try {
            var get = new ArrayList<>(List.of(etcd.etcdctl().toString(), "--endpoints=" + client));
            get.addAll(List.of(options));
            get.addAll(List.of(getAll(0)));
            return keys(
                    await().atMost(Duration.ofMinutes(1))
                            .ignoreExceptionsInstanceOf(AssertionError.class)
                            .until(() -> output(get), text -> !text.isEmpty()));
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    /// Runs a command, asserts that it succeeds, and returns its standard output.
    public static String output(List<String> command) throws IOException, InterruptedException {
        var process = new ProcessBuilder(command).redirectError(Redirect.DISCARD).start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as("the exit code of %s", command).isZero();
        return output;
    }
}
