package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.RemedyJson;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import tools.jackson.databind.JsonNode;

import java.io.IOException;

/// Tests that a refused command and the status give the same procedure for an outage.
@Tag("simulation")
class OutageAdviceScenariosTest {

    /// Each fault is followed by the number of its host. Hosts 4 and 5 are spares.
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    wipe1 wipe2              | check, dr recover-quorum, restore plan
                    off2 off3                | doctor, dr recover-quorum
                    wipe2 off3               | doctor, dr recover-quorum
                    freeze2 freeze3          | member logs, member logs
                    freeze2 freeze3 off5     | member logs, member logs
                    cut1 cut2                | member logs
                    hide2 hide3              | doctor
                    off1 off2 off3 off4 off5 | doctor
                    """)
    void agreeWithoutQuorum(String faults, String commands) throws IOException {
        Story.playOnServers(story -> {
            for (String fault : faults.split(" ")) {
                strike(story.deployment, fault);
            }
            story.deployment.pass(10);

            expectProcedure(story, "cluster apply", commands);
        });
    }

    /// The running members are a majority, so the refusal follows a wait for their quorum.
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "off2 freeze3 | member logs, doctor, dr recover-quorum",
                "freeze2 freeze3 ssh1 | member logs, member logs"
            })
    void agreeWithTheDaemonOnFrozenMembersBesideAnUnreachableHost(String faults, String commands)
            throws IOException {
        Story.playOnServers(story -> {
            story.deployment.manager.startDaemon();
            for (String fault : faults.split(" ")) {
                strike(story.deployment, fault);
            }
            story.deployment.pass(120);

            JsonNode status = story.run("cluster status -o json").json();
            assertSame(story, status.findPath("decision").path("remedy"), commands);
        });
    }

    @Test
    void agreeOnAFullDatabase() throws IOException {
        Story.play(story -> {
            story.deployment.site.fillDatabase(2);

            expectProcedure(story, "cluster upgrade 3.7.5", "cluster top, cluster defrag");
        });
    }

    @Test
    void agreeOnCorruptionBeforeAndAfterTheNamedMemberIsReplaced() throws IOException {
        Story.play(story -> {
            String commands = "etcdctl, member replace, etcdctl, restore plan";
            story.deployment.site.raiseCorruptAlarm(2);

            expectProcedure(story, "cluster upgrade 3.7.5", commands);
            story.run("member replace prod-2").expect(0);
            expectProcedure(story, "cluster defrag", commands);
            story.run("member stop prod-3").expect(0);
            expectProcedure(story, "cluster defrag", "check, " + commands);
        });
    }

    @Test
    void agreeOnCorruptionIfOnlyTheOwnerCanReplaceAMember() throws IOException {
        Story.play(story -> {
            story.adopt();
            story.deployment.site.raiseCorruptAlarm(2);

            assertSame(
                    story,
                    refusal(story, "cluster defrag"),
                    "etcdctl, dr runbook, etcdctl, dr runbook");
        });
    }

    private static void strike(Deployment deployment, String fault) throws IOException {
        int host = Integer.parseInt(fault.replaceAll("\\D", ""));
        switch (fault.replaceAll("\\d", "")) {
            case "wipe" -> deployment.wipe(host, false);
            case "off" -> deployment.site.powerOff(host);
            case "freeze" -> deployment.site.freeze(host);
            case "ssh" -> deployment.site.cutManagement(host);
            case "cut" -> deployment.site.cutFromPeers(host);
            case "hide" -> deployment.site.hideHost(host);
            default -> throw new IllegalArgumentException(fault);
        }
    }

    /// Also compares during a pause, when the status gets no advice from automatic repair.
    private static void expectProcedure(Story story, String refused, String commands)
            throws IOException, InterruptedException {
        JsonNode refusal = refusal(story, refused);
        assertSame(story, refusal, commands);
        story.run("cluster pause --reason audit").expect(0);
        assertSame(story, refusal, commands);
        story.run("cluster resume").expect(0);
    }

    private static JsonNode refusal(Story story, String command)
            throws IOException, InterruptedException {
        return story.run(command + " -o json").json().path("remedy");
    }

    private static void assertSame(Story story, JsonNode refusal, String commands)
            throws IOException, InterruptedException {
        JsonNode status = story.run("cluster status -o json").json().path("next");
        assertThat(RemedyJson.text(status)).isEqualTo(RemedyJson.text(refusal));
        assertThat(status.valueStream().map(step -> step.path("command").asString("check")))
                .containsExactly(commands.split(", "));
    }
}
