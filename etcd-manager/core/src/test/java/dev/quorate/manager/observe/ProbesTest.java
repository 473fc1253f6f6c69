package dev.quorate.manager.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Probes a follower whose linearizable reads time out, in virtual time.
class ProbesTest {
    private static final Duration DEADLINE = Duration.ofSeconds(1);
    private static final MemberId LEADER = new MemberId(2);

    private Duration elapsed = Duration.ZERO;
    private boolean overloaded;

    @Test
    void memberThatWasJustCutOffReportsNoLeader() throws InterruptedException {
        assertThat(leaderIfForgottenAfter(Duration.ofSeconds(2))).isEmpty();
    }

    @Test
    void slowMemberKeepsItsLeader() throws InterruptedException {
        assertThat(leaderIfForgottenAfter(Duration.ofHours(1))).contains(LEADER);
    }

    @Test
    void memberWithoutALeaderIsNotAskedAThirdTime() throws InterruptedException {
        assertThat(leaderIfForgottenAfter(Duration.ZERO)).isEmpty();
        assertThat(elapsed).isEqualTo(DEADLINE.plus(Probes.CONFIRM));
    }

    @Test
    void overloadedMachineWaitsLongerForTheSecondAnswer() throws InterruptedException {
        overloaded = true;

        assertThat(leaderIfForgottenAfter(Duration.ZERO)).isEmpty();
        assertThat(elapsed).isEqualTo(DEADLINE.plus(Probes.PATIENT));
    }

    private Optional<MemberId> leaderIfForgottenAfter(Duration time) throws InterruptedException {
        var etcd =
                (Etcd)
                        Proxy.newProxyInstance(
                                Etcd.class.getClassLoader(),
                                new Class<?>[] {Etcd.class},
                                (_, method, arguments) ->
                                        method.getName().equals("machineOverloaded")
                                                ? overloaded
                                                : timeOut((Duration) arguments[1], time));
        EndpointProbe probe =
                new Probes(etcd, Probes.CONFIRM).probe(new Endpoint("127.0.0.1", 2379), DEADLINE);
        return probe.status().orElseThrow().leader();
    }

    /// The status arrives at once, and the read takes the whole deadline.
    private EndpointProbe timeOut(Duration deadline, Duration forgetsAt) {
        Optional<MemberId> leader =
                elapsed.compareTo(forgetsAt) < 0 ? Optional.of(LEADER) : Optional.empty();
        elapsed = elapsed.plus(deadline);
        var status =
                new EndpointProbe.Status(
                        7,
                        new MemberId(1),
                        leader,
                        false,
                        2,
                        9,
                        9,
                        3,
                        "3.5.21",
                        "",
                        0,
                        0,
                        List.of());
        return new EndpointProbe(
                Optional.of(status),
                false,
                true,
                List.of(),
                "timed out",
                EtcdException.Kind.DEADLINE);
    }
}
