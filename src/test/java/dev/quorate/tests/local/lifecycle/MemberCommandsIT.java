package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Leftovers;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;

/// Moves leadership and adds and removes members while a client writes.
class MemberCommandsIT {
    private static final String NAME = "single";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    @Tag("journey")
    void memberChangesLoseNoAcknowledgedWrite() throws Exception {
        var cluster = quorate.create(NAME, 3, "3.6.18");
        try (var writer = RecordingWriter.to(cluster)) {
            movesTheLeadership(cluster);
            promotesLearnerOfInterruptedAdd(cluster);
            quorate.succeed("member", "remove", "single-4", "-c", NAME, "--yes");
            expectVoters(cluster, 3);
            addsAVoterAndWarns(cluster);
            purgesQuarantinedData();
            appliesChangedSpec(cluster);
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }

        cluster.memberProcesses().forEach(MemberProcess::kill);
        quorate.run("member", "add", "-c", NAME, "--yes")
                .expectRefusal(10, "cannot get the member list of cluster \"single\"");
    }

    private void movesTheLeadership(CreatedCluster cluster) {
        var before = cluster.status().path("leaderId").asString();

        quorate.succeed("cluster", "leader", "move", "-c", NAME);

        assertThat(cluster.status().path("leaderId").asString()).isNotEmpty().isNotEqualTo(before);
    }

    private void promotesLearnerOfInterruptedAdd(CreatedCluster cluster) throws IOException {
        var adding = quorate.start("member", "add", "-c", NAME, "--yes");
        assertThat(adding.awaitCondition(() -> cluster.hasCompletedStep("StartMember", "single-4")))
                .isTrue();
        adding.kill();

        quorate.succeed("member", "promote", "single-4", "-c", NAME, "--yes");

        expectVoters(cluster, 4);
    }

    private void addsAVoterAndWarns(CreatedCluster cluster) throws IOException {
        var added = quorate.run("member", "add", "-c", NAME, "--yes").expect(3);

        assertThat(added.err()).contains("4 voters tolerate no more failures than 3");
        expectVoters(cluster, 4);
        assertThat(
                        quorate.succeed("member", "logs", "single-5", "-c", NAME, "-n", "5")
                                .out()
                                .lines())
                .hasSize(5);
    }

    private void purgesQuarantinedData() {
        var quarantined =
                quorate.succeed("member", "quarantine", "list", "-c", NAME, "-o", "json")
                        .json()
                        .path("items")
                        .path(0);

        quorate.succeed(
                "member",
                "quarantine",
                "purge",
                quarantined.path("host").asString(),
                quarantined.path("name").asString(),
                "-c",
                NAME,
                "--confirm",
                NAME);

        assertThat(quorate.succeed("member", "quarantine", "list", "-c", NAME).out())
                .doesNotContain(quarantined.path("name").asString());
    }

    /// Checks that one command restarts the members with a changed quota and lowers their number.
    private void appliesChangedSpec(CreatedCluster cluster) throws IOException {
        var stored = Files.readString(cluster.directory().resolve("cluster.yaml"));
        var changed =
                Files.writeString(
                        quorate.stateRoot().resolve("changed.yaml"),
                        stored.replace("members: 4", "members: 3")
                                .replaceFirst("quota: \\S+", "quota: 3GiB"));

        var applied =
                quorate.run(
                                "cluster",
                                "apply",
                                "-c",
                                NAME,
                                "-f",
                                changed.toString(),
                                "--confirm",
                                NAME)
                        .expect(0);
        assertThat(applied.out()).contains("3/3 members healthy");
        assertThat(applied.err()).contains("expected 3221225472", "Stopped single-1");
        assertThat(quorate.succeed("cluster", "apply", "--dry-run", NAME).out())
                .contains("Nothing to do");
        expectVoters(cluster, 3);
    }

    private static void expectVoters(CreatedCluster cluster, int count) throws IOException {
        var status = cluster.status();
        assertThat(status.path("health").asString()).as(status.toString()).isEqualTo("healthy");
        assertThat(CreatedCluster.each(status, "role")).hasSize(count).doesNotContain("learner");
        Leftovers.expectNone(cluster, CreatedCluster.each(status, "host"));
    }
}
