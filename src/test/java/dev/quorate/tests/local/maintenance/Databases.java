package dev.quorate.tests.local.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.tests.support.Quorate;

import org.awaitility.Awaitility;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;

/// Fills, inspects and corrupts the databases of members.
public final class Databases {
    static final int MEBIBYTE = 1 << 20;

    private Databases() {}

    /// Writes keys of 1 MiB under a prefix.
    public static void fill(KeyValueClient client, String prefix, int mebibytes)
            throws EtcdException, InterruptedException {
        for (var i = 0; i < mebibytes; i++) {
            client.put(prefix + i, new byte[MEBIBYTE]);
        }
    }

    /// Changes a value in the file of a running member, as a faulty disk would. bbolt has no page
    /// checksums.
    public static void corrupt(Path dataDirectory, String value) throws IOException {
        var file = dataDirectory.resolve("member/snap/db");
        var content =
                await(
                        "the value on disk",
                        () -> Files.readString(file, StandardCharsets.ISO_8859_1),
                        text -> text.contains(value));
        try (var open = new RandomAccessFile(file.toFile(), "rw")) {
            for (var at = content.indexOf(value); at >= 0; at = content.indexOf(value, at + 1)) {
                open.seek(at);
                open.write('!');
            }
        }
    }

    public static List<JsonNode> mismatches(Quorate quorate, String cluster) {
        return quorate.run("cluster", "status", cluster, "-o", "json")
                .json()
                .path("conditions")
                .valueStream()
                .filter(condition -> condition.path("reason").asString().equals("DataMismatch"))
                .toList();
    }

    /// Applies a copy of the stored spec with one replacement.
    static void edit(Quorate quorate, String cluster, String from, String to) throws IOException {
        var spec =
                Files.readString(
                        quorate.stateRoot().resolve("clusters/%s/cluster.yaml".formatted(cluster)));
        assertThat(spec).contains(from);
        var copy =
                Files.writeString(quorate.stateRoot().resolve("copy.yaml"), spec.replace(from, to));
        quorate.succeed(
                "cluster", "apply", "-c", cluster, "-f", copy.toString(), "--confirm", cluster);
    }

    static <T> T await(String what, Callable<T> value, Predicate<T> condition) {
        return Awaitility.await(what)
                .atMost(Duration.ofMinutes(2))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(300))
                .until(value, condition);
    }
}
