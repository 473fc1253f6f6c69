package dev.quorate.tests.hosts.containers;

import static dev.quorate.tests.local.adoption.SnapshotComparison.getAll;
import static dev.quorate.tests.local.adoption.SnapshotComparison.keys;
import static dev.quorate.tests.local.adoption.SnapshotComparison.keysIn;
import static dev.quorate.tests.local.adoption.SnapshotComparison.revision;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.local.adoption.SnapshotComparison;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.DockerEngine;

import io.etcd.jetcd.launcher.Etcd;
import io.etcd.jetcd.launcher.EtcdContainer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.testcontainers.containers.Network;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// Protects a cluster of jetcd's etcd containers. Its members advertise `0.0.0.0:2379`, so only the
/// published ports are reachable.
@Tag("journey")
@Tag("smoke")
class ContainerClusterIT {
    private static final EtcdTestBinaries ETCD = EtcdTestBinaries.of("3.6.18");
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @TempDir private Path directory;

    @Test
    void archivesThroughTheLossOfAMember() throws Exception {
        try (var docker = DockerEngine.open();
                var network = Network.newNetwork();
                var cluster =
                        Etcd.builder()
                                .withNodes(3)
                                .withNetwork(network)
                                .withImage(docker.etcdImage(ETCD, directory))
                                .withMountedDataDirectory(false)
                                .build()) {
            cluster.start();
            var endpoints =
                    cluster.clientEndpoints().stream()
                            .map(URI::toString)
                            .collect(Collectors.joining(","));
            put(cluster.containers().getFirst(), "before-adoption");

            var store = Files.createDirectory(directory.resolve("store"));
            quorate.succeed(
                    "cluster",
                    "adopt",
                    "prod",
                    "--endpoints",
                    endpoints,
                    "--store",
                    "file://" + store,
                    "--yes");
            quorate.start("daemon", "run", "--listen", "off");
            awaitArchived(put(cluster.containers().getFirst(), "before-loss"));

            // The member that serves the archiver's watch is the one whose loss matters.
            var lost =
                    await().atMost(DEADLINE)
                            .until(
                                    () ->
                                            cluster.containers().stream()
                                                    .filter(ContainerClusterIT::isWatched)
                                                    .toList(),
                                    watched -> !watched.isEmpty())
                            .getFirst();
            var survivor =
                    cluster.containers().stream()
                            .filter(member -> !member.node().equals(lost.node()))
                            .findFirst()
                            .orElseThrow();
            lost.stop();
            var duringLoss = put(survivor, "during-loss");
            var last = put(survivor, "after-loss");
            awaitArchived(last);

            for (var revision : List.of(duringLoss, last)) {
                var file = directory.resolve(revision + ".db");
                quorate.succeed(
                        "restore",
                        "run",
                        "-c",
                        "prod",
                        "--to-revision",
                        revision.toString(),
                        "--to-file",
                        file.toString(),
                        "--yes");
                assertThat(keysIn(file, directory))
                        .hasSizeGreaterThanOrEqualTo(3)
                        .isEqualTo(keys(etcdctl(survivor, getAll(revision))));
            }
            assertThat(quorate.run("cluster", "status", "prod").expect(3).out())
                    .contains("DEGRADED", "2/3 healthy");
        }
    }

    private void awaitArchived(long revision) {
        await("the archive to reach revision " + revision)
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(500))
                .until(() ->
                        quorate.run(
                                                "restore",
                                                "plan",
                                                "-c",
                                                "prod",
                                                "--to-revision",
                                                Long.toString(revision),
                                                "--to-file",
                                                directory.resolve("plan.db").toString())
                                        .exitCode()
                                == 0);
    }

    private static boolean isWatched(EtcdContainer member) {
        try (var metrics = member.clientEndpoint().resolve("/metrics").toURL().openStream()) {
            return new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .anyMatch(line -> line.matches("etcd_debugging_mvcc_watcher_total [1-9].*"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Writes a key and returns its revision. A write fails while the members elect a leader.
    private static long put(EtcdContainer member, String key) {
        return await().atMost(DEADLINE)
                .ignoreExceptionsInstanceOf(AssertionError.class)
                .until(
                        () ->
                                revision(
                                        etcdctl(
                                                member,
                                                "put",
                                                key,
                                                "value of " + key,
                                                "--write-out=json")),
                        revision -> revision > 0);
    }

    private static String etcdctl(EtcdContainer member, String... arguments)
            throws IOException, InterruptedException {
        var command =
                new ArrayList<>(
                        List.of(
                                ETCD.etcdctl().toString(),
                                "--endpoints=" + member.clientEndpoint()));
        command.addAll(List.of(arguments));
        return SnapshotComparison.output(command);
    }
}
