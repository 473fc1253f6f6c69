package dev.quorate.tests.bench;

import dev.quorate.Text;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.tests.local.maintenance.Databases;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import java.time.Duration;

/// Measures the longest write gap while a three-member cluster is defragmented: `DefragBench
/// MEBIBYTES`.
final class DefragBench {
    private DefragBench() {}

    public static void main(String[] arguments) throws Exception {
        var half = Integer.parseInt(arguments[0]) / 2;
        var quorate = Quorate.forTheClass();
        try {
            var cluster = quorate.create("defrag", 3, "3.6.16");
            var first = cluster.endpoints().getFirst();
            try (var client =
                    KeyValueClient.of(cluster.endpoints(), cluster.tls(), Duration.ofMinutes(1))) {
                Databases.fill(client, "/deleted/", half);
                Databases.fill(client, "/kept/", half);
                cluster.etcdctl(first, "--command-timeout=1m", "del", "--prefix", "/deleted/");
                cluster.etcdctl(
                        first,
                        "--command-timeout=1m",
                        "compaction",
                        "--physical",
                        Long.toString(client.put("/small", new byte[1])));
            }
            try (var writer = RecordingWriter.to(cluster)) {
                var before = writer.longestGap();
                System.out.print(
                        quorate.succeedInSubprocess(
                                        "cluster",
                                        "defrag",
                                        "-c",
                                        "defrag",
                                        "--threshold",
                                        "0",
                                        "--yes")
                                .out());
                writer.awaitProgress();
                writer.verifyAllPresent(cluster);
                System.out.printf(
                        "longest write gap %s (goal 2s, before the command %s); %d writes"
                                + " acknowledged, %d timed out, none lost%n",
                        Text.seconds(writer.longestGap()),
                        Text.seconds(before),
                        writer.acknowledged(),
                        writer.unknown());
            }
        } finally {
            quorate.remove();
        }
    }
}
