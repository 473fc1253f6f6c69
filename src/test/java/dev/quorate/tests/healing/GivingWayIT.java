package dev.quorate.tests.healing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.fixture.ManagedCluster;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.fixture.RunningCommand;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;

import java.util.ArrayList;
import java.util.Random;

/// Tests that a daemon or command that takes over during a replacement finishes it and does not
/// start another.
class GivingWayIT {
    private static final long SEED = 20_261_124;

    /// Slightly fewer than the journal lines of a replacement.
    private static final int LINES = 12;

    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static Watched watched;

    @BeforeAll
    static void create() throws Exception {
        watched = Watched.create(QUORATE, "way");
    }

    @Test
    void daemonStopsAfterCurrentStepAndNextDaemonResumes() throws Exception {
        var first = begin();
        var removals = watched.stepsDoneByAnybody("remove ");
        var additions = watched.stepsDoneByAnybody("add ");
        var victim = wipeOne(0);
        assertThat(first.reaches(() -> watched.hasRemoved(victim))).isTrue();

        Watched.signal(first.pid(), "TERM");
        first.await().expect(0);
        assertThat(watched.daemonStatus().path("running").asBoolean()).isFalse();
        var second = begin();

        watched.awaitHealed(victim.path("id").asString());
        watched.awaitContent();
        assertThat(watched.stepsDoneByAnybody("remove ")).isEqualTo(removals + 1);
        assertThat(watched.stepsDoneByAnybody("add ")).isEqualTo(additions + 1);
        second.kill();
    }

    @Test
    @Tag("full")
    void commandTakesOverFromDaemonAfterCurrentStep() throws Exception {
        var daemon = begin();
        var removals = watched.stepsDoneByAnybody("remove ");
        var additions = watched.stepsDoneByAnybody("add ");
        var victim = wipeOne(1);
        assertThat(daemon.reaches(() -> watched.hasRemoved(victim))).isTrue();

        watched.here().done("cluster", "apply", "-c", "way", "--yes");

        assertThat(ManagedCluster.each(watched.status(), "id"))
                .hasSize(3)
                .doesNotContain(victim.path("id").asString());
        watched.awaitContent();
        assertThat(watched.stepsDoneByAnybody("remove ")).isEqualTo(removals + 1);
        assertThat(watched.stepsDoneByAnybody("add ")).isEqualTo(additions + 1);
        daemon.kill();
    }

    @Tag("full")
    @Test
    void memberIsReplacedOnceWhereverDaemonIsKilled() throws Exception {
        var random = new Random(SEED);
        for (var lines = 1; lines <= LINES; lines++) {
            var line = lines;
            var first = begin();
            var before = watched.cluster().journalLines();
            var ids = new ArrayList<>(ManagedCluster.each(watched.status(), "id"));
            var removals = watched.stepsDoneByAnybody("remove ");
            var additions = watched.stepsDoneByAnybody("add ");
            var victim = wipeOne(random.nextInt(3));
            first.reaches(() -> watched.cluster().journalLines() >= before + line);
            first.kill();

            var second = begin();
            var after = watched.awaitHealed(victim.path("id").asString());
            ids.remove(victim.path("id").asString());
            assertThat(ManagedCluster.each(after, "id"))
                    .as("killed at line %d", lines)
                    .hasSize(3)
                    .containsAll(ids);
            watched.awaitContent();
            // A step that completed just before the kill may be missing from the journal.
            assertThat(watched.stepsDoneByAnybody("remove ")).isLessThanOrEqualTo(removals + 1);
            assertThat(watched.stepsDoneByAnybody("add ")).isLessThanOrEqualTo(additions + 1);
            second.kill();
        }
    }

    private static RunningCommand begin() throws Exception {
        var daemon = watched.daemon();
        watched.awaitWatch(daemon.pid());
        watched.awaitWhole();
        return daemon;
    }

    private static JsonNode wipeOne(int number) throws Exception {
        var victim = watched.status().path("members").path(number);
        watched.cluster().wipe(victim.path("host").asString());
        return victim;
    }
}
