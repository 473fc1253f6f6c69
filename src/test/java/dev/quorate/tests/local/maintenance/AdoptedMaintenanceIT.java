package dev.quorate.tests.local.maintenance;

import static dev.quorate.tests.local.maintenance.Databases.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Tests maintenance of external three-member clusters.
class AdoptedMaintenanceIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @TempDir Path directory;

    private CommandRun run(String command) {
        return quorate.run(command.split(" "));
    }

    private UnmanagedEtcd start(String version) throws IOException {
        return UnmanagedEtcd.start(
                version,
                directory,
                3,
                UnmanagedEtcd.Transport.PLAIN,
                "--quota-backend-bytes=16777216");
    }

    private void adopt(UnmanagedEtcd etcd) throws IOException {
        var arguments = new ArrayList<>(List.of("cluster", "adopt", "prod", "--yes"));
        arguments.addAll(etcd.adoptFlags());
        arguments.add("--store=" + quorate.localStore());
        quorate.succeed(arguments.toArray(String[]::new));
        Databases.edit(quorate, "prod", "flushEvery: 5s", "flushEvery: 1s");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.7.5"})
    void recoversFromFullQuotaWithoutGapInArchive(String version) throws Exception {
        try (var etcd = start(version);
                var client =
                        KeyValueClient.of(
                                etcd.endpoints(), etcd.credentials(), Duration.ofSeconds(30))) {
            adopt(etcd);
            run("cluster defrag -c prod --compact --yes")
                    .expectRefusal(6, "archive has stored none");
            var daemon = quorate.start("daemon", "run", "--listen", "off");
            var archived = client.put("/kept", new byte[1]);
            awaitArchived(archived);
            daemon.kill();
            assertThatThrownBy(() -> Databases.fill(client, "/large/", 40))
                    .hasMessageContaining("database space exceeded");
            etcd.etcdctl("del", "--prefix", "/large/");

            assertThat(run("cluster status prod").expect(4).err())
                    .contains("quorate cluster defrag -c prod");
            assertThat(run("cluster top -c prod --live").expect(0).out())
                    .containsPattern("PREFIX\n100% .* /large/\n");
            assertThat(run("cluster defrag -c prod --dry-run").expect(0).err())
                    .contains(
                            "the archive is behind",
                            "Compact the history to revision %d:".formatted(archived));

            daemon = quorate.start("daemon", "run", "--listen", "off");
            awaitArchived(archived + 1);
            var recovery = run("cluster defrag -c prod --yes --wait").expect(0);
            assertThat(recovery.err())
                    .containsSubsequence(
                            "Compacted",
                            "Defragmented",
                            "Defragmented",
                            "Transferred",
                            "Defragmented",
                            "Disarmed");
            // The archiver must also resume from a revision at which the history was compacted.
            daemon.kill();
            Databases.fill(client, "/again/", 4);
            daemon = quorate.start("daemon", "run", "--listen", "off");
            awaitArchived(client.put("/last", new byte[1]));
            daemon.kill();

            var window = run("backup status -c prod -o json").expect(0).json();
            assertThat(window.findValues("gaps"))
                    .as(window.toString())
                    .isNotEmpty()
                    .allMatch(gaps -> gaps.isEmpty());
            assertThat(run("cluster history prod").expect(0).out())
                    .contains("cluster defrag")
                    .doesNotContain("re-created");
        }
    }

    private void awaitArchived(long revision) {
        await(
                "revision %d in the archive".formatted(revision),
                () ->
                        run("backup status -c prod -o json")
                                .json()
                                .path("archive")
                                .path("archiver")
                                .path("archivedRevision")
                                .asLong(),
                found -> found >= revision);
    }

    @Test
    void loadTestsOnlyByNameAndReportsDivergedFollower() throws Exception {
        try (var etcd = start("3.5.37").enableAuth()) {
            adopt(etcd);
            var test = "cluster loadtest -c prod --rate 50 --duration 2s --quota 16MiB";
            run(test + " --yes").expect(7);
            run(test + " --failover --confirm prod").expectRefusal(6, "is adopted");
            var result = run(test + " --confirm prod -o json");
            assertThat(result.json().path("operations"))
                    .as(result.toString())
                    .hasSize(4)
                    .allMatch(each ->
                            each.path("succeeded").asInt() > 0 && each.path("failed").asInt() == 0);
            assertThat(etcd.etcdctl("get", "", "--prefix", "--keys-only")).isBlank();

            var follower =
                    run("cluster status prod -o json")
                            .json()
                            .path("members")
                            .valueStream()
                            .filter(member -> member.path("role").asString().equals("follower"))
                            .findFirst()
                            .orElseThrow()
                            .path("name")
                            .asString();
            etcd.etcdctl("put", "/balance", "one-hundred-dollars");
            Databases.corrupt(
                    etcd.member(Integer.parseInt(follower.substring(1))).dataDirectory(),
                    "one-hundred-dollars");
            var daemon = quorate.start("daemon", "run", "--listen", "off");
            var mismatch =
                    await(
                                    "the mismatch",
                                    () -> Databases.mismatches(quorate, "prod"),
                                    found -> !found.isEmpty())
                            .getFirst();
            daemon.kill();

            assertThat(mismatch.path("message").asString())
                    .startsWith(
                            "the data of %s differs from the other members".formatted(follower));
            // The followers now agree with each other, which must not clear the finding.
            var members = run("cluster status prod -o json").json().path("members");
            var leader =
                    members.valueStream()
                            .filter(member -> member.path("role").asString().equals("leader"))
                            .findFirst()
                            .orElseThrow()
                            .path("name")
                            .asString();
            etcd.etcdctl(
                    etcd.member(Integer.parseInt(leader.substring(1))),
                    "move-leader",
                    members.valueStream()
                            .filter(member -> member.path("name").asString().equals(follower))
                            .findFirst()
                            .orElseThrow()
                            .path("id")
                            .asString());
            var record = quorate.stateRoot().resolve("clusters/prod/records/hashkv.json");
            var outdated =
                    Files.readString(record).replaceFirst("\"at\" ?: ?\"\\d{4}", "\"at\":\"2001");
            assertThat(outdated).contains("2001-");
            Files.writeString(record, outdated);
            daemon = quorate.start("daemon", "run", "--listen", "off");
            await(
                    "the next comparison",
                    () -> Files.readString(record),
                    text -> !text.equals(outdated));
            daemon.kill();
            assertThat(Databases.mismatches(quorate, "prod")).hasSize(1);
        }
    }
}
