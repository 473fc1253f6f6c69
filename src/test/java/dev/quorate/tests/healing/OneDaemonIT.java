package dev.quorate.tests.healing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.fixture.ManagedCluster;
import dev.quorate.tests.fixture.MemberProcess;
import dev.quorate.tests.fixture.Quorate;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;

/// Tests daemon failover: only one daemon acts, and each step runs once.
class OneDaemonIT {
    /// Takes five seconds on an idle machine: a daemon counts as hung after four.
    private static final Duration TAKEOVER_MAX = Duration.ofSeconds(30);

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    @Tag("full")
    void nextDaemonFinishesReplacementOfKilledDaemon() throws Exception {
        var watched = Watched.create(quorate, "killed");
        var first = watched.daemon();
        watched.awaitWatch(first.pid());
        var victim = Watched.member(watched.status(), _ -> true);
        watched.cluster().wipe(victim.path("host").asString());
        var others = watched.cluster().memberProcesses();
        assertThat(first.reaches(() -> watched.hasRemoved(victim))).isTrue();
        first.kill();
        assertThat(others).hasSize(2);

        var second = watched.daemon();
        watched.awaitHealed(victim.path("id").asString());
        watched.awaitWatch(second.pid());

        assertThat(watched.cluster().memberProcesses()).containsAll(others);
        assertThat(watched.stepsDone("remove ")).isEqualTo(1);
        assertThat(watched.stepsDone("add ")).isEqualTo(1);
        assertThat(ManagedCluster.each(watched.status(), "id")).hasSize(3);
    }

    @Test
    @Tag("full")
    void standbyTakesOverFromHungDaemon() throws Exception {
        var watched = Watched.create(quorate, "follows");
        var first = watched.daemon();
        watched.awaitWatch(first.pid());
        var second = watched.daemon();
        assertThat(second.reaches(() -> second.errors().contains("standing by"))).isTrue();

        Watched.signal(first.pid(), "STOP");
        var stopped = System.nanoTime();
        try {
            watched.awaitWatch(second.pid(), TAKEOVER_MAX);
        } finally {
            Watched.signal(first.pid(), "CONT");
        }
        System.out.printf(
                "the standby took over %d ms after the first daemon was frozen%n",
                Duration.ofNanos(System.nanoTime() - stopped).toMillis());
        var pid = watched.cluster().process("local-1").pid();
        watched.cluster().process("local-1").kill();
        watched.awaitWhole();

        assertThat(watched.cluster().process("local-1").pid()).isNotEqualTo(pid);
        assertThat(watched.stepsDone("start ")).isEqualTo(1);
        watched.awaitWatch(second.pid());
    }

    @Test
    void reportsQuorumLossAndTakesNoAction() throws Exception {
        var watched = Watched.create(quorate, "majority");
        for (var host : List.of("local-1", "local-2")) {
            watched.cluster().wipe(host);
        }
        var survivors = pids(watched);
        watched.awaitWatch(watched.daemon().pid());

        watched.awaitDecision(
                "quorum loss is reported",
                decision -> decision.path("code").asString().equals("QUORUM_LOST"));

        var decision = watched.decision();
        assertThat(decision.path("reason").asString())
                .contains("majority-1", "majority-2", "missing");
        assertThat(decision.path("remedy").asString()).contains("quorate restore plan -c majority");
        assertThat(watched.history("repair")).isEmpty();
        assertThat(pids(watched)).isEqualTo(survivors);
    }

    private static HashSet<Long> pids(Watched watched) {
        var pids = new HashSet<Long>();
        watched.cluster().memberProcesses().stream().map(MemberProcess::pid).forEach(pids::add);
        return pids;
    }
}
