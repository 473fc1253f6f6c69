package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.EtcdException.Kind;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.function.IntPredicate;

/// Tests that a member that rejects Quorate is reported, and not waited for like a slow start.
@Tag("simulation")
class RejectionScenariosTest {
    /// The ways in which a probe shows a rejection.
    enum Fault {
        CERTIFICATE("TLS failed: certificate_expired", Kind.UNTRUSTED),
        LOGIN("cannot log in as user root", Kind.DENIED),
        /// Before 3.6, only the reads of a probe need the login.
        LOGIN_AFTER_STATUS("cannot log in as user root", Kind.DENIED);

        final String text;
        final Kind kind;

        Fault(String text, Kind kind) {
            this.text = text;
            this.kind = kind;
        }

        void strike(Deployment deployment, IntPredicate hosts) {
            deployment.probes = (host, probe) -> hosts.test(host) ? reject(probe) : probe;
        }

        private EndpointProbe reject(EndpointProbe probe) {
            if (this == LOGIN_AFTER_STATUS) {
                return new EndpointProbe(probe.status(), false, false, List.of(), text, kind);
            }
            return EndpointProbe.unanswered(text, kind);
        }
    }

    /// Runs a command, which must end in half of the shortest wait for a start.
    private static CommandRun runBriefly(Story story, String command) throws Exception {
        Instant began = story.deployment.site.now();
        CommandRun run = story.run(command);
        assertThat(Duration.between(began, story.deployment.site.now()))
                .isLessThan(Duration.ofSeconds(30));
        return run;
    }

    @ParameterizedTest
    @EnumSource
    void restoreReportsItsNewMembersAndResumes(Fault fault) throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            long old = story.deployment.site.served(1).clusterId();
            fault.strike(
                    story.deployment,
                    host -> story.deployment.site.served(host).clusterId() != old);

            assertThat(runBriefly(story, restore).expect(6).err())
                    .containsIgnoringWhitespaces(
                            fault.text, "has not finished", "quorate certs renew");

            // The model has no port on which the new certificates could be verified.
            story.run("certs renew --all").expect(3);
            fault.strike(story.deployment, _ -> false);
            story.run(restore).expect(0);
            story.expect("healthy");
        });
    }

    @ParameterizedTest
    @EnumSource
    void startReportsOnlyTheMemberThatItWaitsFor(Fault fault) throws IOException {
        Story.play(story -> {
            story.run("member stop prod-1").expect(0);
            fault.strike(story.deployment, host -> host == 1);

            runBriefly(story, "member start prod-1").expectRefusal(6, fault.text);

            story.deployment.site.kill(2);
            story.run("member start prod-2").expect(0);
        });
    }

    @Test
    void additionReportsItsLearner() throws IOException {
        Story.play(story -> {
            Fault.CERTIFICATE.strike(story.deployment, host -> host > 3);

            runBriefly(story, "cluster scale 5").expectRefusal(6, Fault.CERTIFICATE.text);
        });
    }

    @Test
    void rolloutReportsTheMemberWhoseTurnItIs() throws IOException {
        Story.play(story -> {
            String old = "3.6";
            story.deployment.probes =
                    (_, probe) ->
                            probe.status().orElseThrow().version().startsWith(old)
                                    ? probe
                                    : Fault.CERTIFICATE.reject(probe);

            assertThat(runBriefly(story, "cluster upgrade 3.7.5").err())
                    .containsIgnoringWhitespaces("did not come back", Fault.CERTIFICATE.text);
        });
    }

    @Test
    void recoveryDoesNotTakeADeniedReadForLostQuorum() throws IOException {
        Story.play(story -> {
            Fault.LOGIN_AFTER_STATUS.strike(story.deployment, _ -> true);

            assertThat(story.run("dr recover-quorum --dry-run").err())
                    .contains("error: cannot tell whether");
        });
    }

    @Test
    void recoveryWaitsForNoElectionAmongMembersThatRejectIt() throws IOException {
        Story.play(story -> {
            Fault.LOGIN.strike(story.deployment, _ -> true);
            story.deployment.serving().forEach(story.deployment.site::kill);

            assertThat(runBriefly(story, "dr recover-quorum --from no-such-member").err())
                    .containsOnlyOnce("warning: etcd at ");
        });
    }

    @Test
    void verificationReportsMembersThatRejectItAfterTheirStart() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            long old = story.deployment.site.served(1).clusterId();
            // After the start, each member is probed once more to choose the next phase.
            var probed = new HashSet<Integer>();
            Fault.CERTIFICATE.strike(
                    story.deployment,
                    host ->
                            story.deployment.site.served(host).clusterId() != old
                                    && RecoveryRefusalsTest.isBetweenOperations(story)
                                    && !probed.add(host));

            assertThat(runBriefly(story, restore).err())
                    .containsIgnoringWhitespaces(Fault.CERTIFICATE.text, "serve unverified data");
        });
    }
}
