package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Text;
import dev.quorate.certs.CertificateAuthority;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/// Tests certificates that have expired, or that were issued while the clock was ahead.
class InvalidCertificatesIT {
    private static final Duration LIFE = Duration.ofMinutes(10);

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    private final Instant ahead = Instant.now().plus(Duration.ofDays(2));
    private final Instant past = Instant.now().minus(Duration.ofMinutes(30));
    private final String notYetValid =
            "is valid only from " + Text.time(ahead.minus(Duration.ofHours(1)));
    private final String expired = "expired at " + Text.time(past.plus(LIFE));

    @Test
    void suggestedRenewalRepairsMemberAndClientCertificates() throws Exception {
        quorate.create("dev", 1, "3.6.18");

        issueMembers(ahead);
        issueOwn(ahead);
        assertThat(quorate.run("certs", "status", "-c", "dev").expect(4).err())
                .contains("the server certificate of dev-1 " + notYetValid);
        runRemedy(expectReported("the peer certificate of dev-1 " + notYetValid)).expect(0);
        status().expect(0);

        issueOwn(past);
        runRemedy(expectReported("the client certificate of quorate " + expired)).expect(0);
        status().expect(0);
    }

    @Test
    void clusterWhoseCertificatesExpiredWhileItWasDownStartsAfterRenewal() throws Exception {
        var cluster = quorate.create("dev", 3, "3.6.18");
        cluster.memberProcesses().forEach(MemberProcess::kill);
        issueMembers(past);
        issueOwn(past);

        var start = quorate.run("member", "start", "-c", "dev", "--dry-run").expect(6);
        assertThat(text(start)).contains("Start dev-1", expired);
        runRemedy(expectReported("the peer certificate of dev-1 " + expired)).expect(3);

        quorate.succeed("cluster", "apply", "-c", "dev", "--yes");
        status().expect(0);
    }

    @Test
    void caThatIsNotYetValidPointsToTheClock() throws Exception {
        var pki = quorate.create("dev", 1, "3.6.18").directory().resolve("pki");
        CertificateAuthority.create("dev", "peer CA", Duration.ofDays(9), ahead)
                .save(pki.resolve("peer-ca"));
        CertificateAuthority.create("dev", "client CA", Duration.ofDays(9), ahead)
                .save(pki.resolve("client-ca"));
        issueMembers(ahead);
        issueOwn(ahead);

        var remedy = expectReported("the peer-ca certificate " + notYetValid);

        assertThat(remedy)
                .startsWith("timedatectl")
                .contains("rotate-ca start -c dev")
                .doesNotContain("renew");
        // Stopping needs no TLS connection, so it can be overridden.
        var stop = "member stop dev-1 -c dev --dry-run";
        quorate.run(stop.split(" ")).expectRefusal(6, "--override quorum-margin");
        stop += " --override quorum-margin --reason clock";
        quorate.run(stop.split(" ")).expectRefusal(6, "timedatectl", "--override preflight");
        quorate.succeed((stop + " --override preflight").split(" "));
    }

    /// Checks that `cluster status` and `cluster apply` agree, and returns their remedy.
    private String expectReported(String problem) {
        var status = status().expect(10);
        assertThat(text(status)).contains(problem).doesNotContain("cluster apply");
        var remedy =
                RemedyJson.text(
                        quorate.run("cluster", "status", "dev", "-o", "json").json().path("next"));
        assertThat(text(status).replace("Then: ", ""))
                .contains("Next: " + remedy.replaceAll("\\s+", " "));
        var apply =
                quorate.run("cluster", "apply", "-c", "dev", "--yes")
                        .expectRefusal(6, "TLS connections fail");
        assertThat(text(apply))
                .contains(problem, remedy.replaceAll("\\s+", " ").split(" #", -1)[0]);
        return remedy;
    }

    private CommandRun runRemedy(String remedy) {
        assertThat(remedy).startsWith("quorate certs renew").hasLineCount(1);
        return quorate.run(remedy.replaceFirst("^quorate (.*?) +#.*", "$1 --yes").split(" "));
    }

    private CommandRun status() {
        return quorate.run("cluster", "status", "dev");
    }

    private static String text(CommandRun run) {
        return (run.out() + run.err()).replaceAll("\\s+", " ");
    }

    private void issueMembers(Instant time) throws IOException {
        try (var cluster = (ManagedCluster) open()) {
            for (var host : cluster.spec().hosts()) {
                var member = cluster.hosts().inspect(host).memberRecord().orElseThrow().member();
                cluster.pki().issueMember(member, StepExecutor.certificateNames(host), LIFE, time);
            }
        }
    }

    private void issueOwn(Instant time) throws IOException {
        try (var cluster = open()) {
            cluster.pki().issueClient(ClusterPki.OWN_CLIENT, LIFE, time);
        }
    }

    private Cluster open() throws IOException {
        var stateRoot = ManagerState.open(quorate.stateRoot());
        return ClusterConnector.system(InstantSource.system())
                .open(stateRoot, stateRoot.cluster("dev").orElseThrow());
    }
}
