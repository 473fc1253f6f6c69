package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.apply.RestoredData.Target;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.restore.install.EtcdutlRestore;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.EtcdProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// Checks on real etcd that the Raft term does not run backward when a cluster's data is replaced.
class RestoredTermIT {
    private static final String TOKEN = "owner";
    private static final Duration DEADLINE = Duration.ofMinutes(1);

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @ParameterizedTest
    @FieldSource("dev.quorate.tests.support.EtcdTestBinaries#SUPPORTED")
    void membersWithTheSameIdsStartInAHigherTermAndOutvoteAnOldMember(
            String version, @TempDir Path directory) throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(
                        version,
                        directory,
                        3,
                        UnmanagedEtcd.Transport.PLAIN,
                        "--initial-cluster-token=" + TOKEN)) {
            Path snapshot = directory.resolve("snapshot.db");
            etcd.etcdctl("put", "config", "good");
            etcd.etcdctl("snapshot", "save", snapshot.toString());
            electUntilTerm(etcd, 7);
            etcd.etcdctl("put", "config", "discarded");
            EtcdProcess returning = etcd.member(3);
            JsonNode before = header(etcd, returning);

            etcd.members().forEach(EtcdProcess::kill);
            restore(etcd, snapshot, directory);
            for (EtcdProcess member : etcd.members()) {
                member.start();
            }
            etcd.awaitReady();

            JsonNode after = header(etcd, returning);
            assertThat(after.path("cluster_id")).isEqualTo(before.path("cluster_id"));
            assertThat(after.path("member_id")).isEqualTo(before.path("member_id"));

            // One restored member can form a quorum only with the old one, so they must compare
            // their logs.
            etcd.members().forEach(EtcdProcess::kill);
            Directories.delete(returning.dataDirectory());
            Files.move(quarantine(returning), returning.dataDirectory());
            returning.start();
            etcd.member(1).start();
            assertThat(awaitValue(etcd, etcd.member(1))).isEqualTo("good");
            etcd.member(2).start();
            assertThat(awaitValue(etcd, etcd.member(2))).isEqualTo("good");
            assertThat(after.path("raft_term").asLong())
                    .isGreaterThan(before.path("raft_term").asLong());
        }
    }

    @Test
    void eachReplacementRaisesTheTerm() throws Exception {
        CreatedCluster cluster = quorate.create("dev", 1, "3.6.18");
        quorate.succeed("backup", "now", "-c", "dev");
        long start = Instant.now().getEpochSecond();

        quorate.succeed(
                "restore", "run", "-c", "dev", "--latest", "--in-place", "--confirm", "dev");
        long restored = term(cluster);
        assertThat(restored).isGreaterThan(start * 1000);

        // The undo rescues the first log, and the second undo the log with the appended record.
        for (int undo = 1; undo <= 2; undo++) {
            long previous = term(cluster);
            assertThat(quorate.succeed("restore", "undo", "-c", "dev", "--confirm", "dev").err())
                    .containsPattern("exact +selected");
            assertThat(term(cluster)).isGreaterThan(previous);
        }
    }

    private static long term(CreatedCluster cluster) {
        return cluster.status().path("members").path(0).path("raftTerm").asLong();
    }

    private static void electUntilTerm(UnmanagedEtcd etcd, long term) throws Exception {
        List<String> urls = etcd.members().stream().map(EtcdProcess::clientUrl).toList();
        while (header(etcd, etcd.member(1)).path("raft_term").asLong() < term) {
            for (String line : etcd.etcdctl("member", "list").lines().toList()) {
                etcd.etcdctl(
                        "move-leader", line.split(",")[0], "--endpoints=" + String.join(",", urls));
            }
        }
    }

    /// Keeps the token, as the drivers of adopted clusters do.
    private static void restore(UnmanagedEtcd etcd, Path snapshot, Path work)
            throws IOException, InterruptedException {
        List<EtcdProcess> members = etcd.members();
        var formed =
                new NewCluster(
                        members.stream()
                                .map(each -> new Peer(each.name(), each.peerUrl()))
                                .toList(),
                        new Incarnation("prod-00")
                                .next(new Incarnation("prod-01"), Instant.now(), 0),
                        TOKEN);
        EtcdBinaries binaries =
                EtcdReleases.on(Machine.current())
                        .findMinor(EtcdVersion.parse(etcd.programs().version()))
                        .orElseThrow();
        List<Path> prepared =
                new EtcdutlRestore(binaries, snapshot)
                        .prepareAll(
                                members.stream()
                                        .map(each -> new Target(each.name(), work, false))
                                        .toList(),
                                formed);
        for (int i = 0; i < members.size(); i++) {
            Files.move(members.get(i).dataDirectory(), quarantine(members.get(i)));
            Files.move(prepared.get(i), members.get(i).dataDirectory());
        }
    }

    private static Path quarantine(EtcdProcess member) {
        return member.dataDirectory().resolveSibling(member.name() + ".old");
    }

    private static JsonNode header(UnmanagedEtcd etcd, EtcdProcess member)
            throws IOException, InterruptedException {
        return new JsonMapper()
                .readTree(etcd.etcdctl(member, "get", "config", "-w", "json"))
                .path("header");
    }

    private static String awaitValue(UnmanagedEtcd etcd, EtcdProcess member) {
        return await("a linearizable read from " + member.name())
                .atMost(DEADLINE)
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .until(
                        () -> etcd.etcdctl(member, "get", "config", "--print-value-only").strip(),
                        value -> !value.isEmpty());
    }
}
