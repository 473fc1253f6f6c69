package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests repeating a refused or interrupted creation with different arguments.
class ClusterCreateIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void refusedCreationSucceedsAfterTheDataDirectoryIsCorrected() throws Exception {
        var first = quorate.create("first", 1, "3.6.18");
        quorate.succeed("backup", "now", "-c", "first");
        var taken = first.dataDirectory("local-1");

        var created = writeSpec("second", taken).toString();
        quorate.run("cluster", "create", "second", "-f", created)
                .expectRefusal(
                        6, "contains member first-1 of cluster first", "another data directory");
        writeSpec("second", taken.resolveSibling("free"));
        quorate.succeed("cluster", "create", "second", "-f", created);

        var restored = writeSpec("third", taken).toString();
        var restore =
                new String[] {
                    "restore",
                    "run",
                    "-c",
                    "first",
                    "--latest",
                    "--as",
                    "third",
                    "-f",
                    restored,
                    "--yes"
                };
        quorate.run(restore).expectRefusal(6, "contains member first-1 of cluster first");
        writeSpec("third", taken.resolveSibling("free-too"));
        quorate.succeed(restore);

        for (var name : new String[] {"first", "second", "third"}) {
            var status = quorate.cluster(name, "3.6.18").status();
            assertThat(status.path("health").asString()).as(name).isEqualTo("healthy");
        }
    }

    @Test
    void refusesToResumeInterruptedCreationWithADifferentSpec() throws Exception {
        var cluster = quorate.cluster("begun", "3.6.18");
        var first = quorate.start("cluster", "create", "begun", "--local", "1");
        assertThat(first.awaitCondition(() -> cluster.journalLines() > 2)).isTrue();
        first.kill();

        quorate.run("cluster", "create", "begun", "--local", "3")
                .expectRefusal(6, "(1 member, etcd 3.6.18)", "quorate cluster destroy -c begun");
        quorate.succeed("cluster", "create", "begun", "--local", "1");

        assertThat(cluster.status().path("quorum").path("voters").asInt()).isEqualTo(1);
    }

    private Path writeSpec(String name, Path dataDirectory) throws IOException {
        return Files.writeString(
                quorate.stateRoot().resolve(name + ".yaml"),
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: %s}
                spec:
                  version: 3.6.18
                  members: 1
                  hosts:
                    - {name: one, address: 127.0.0.1, local: true, clientPort: %d, peerPort: %d, dataDir: %s}
                """
                        .formatted(name, TestPorts.free(), TestPorts.free(), dataDirectory));
    }
}
