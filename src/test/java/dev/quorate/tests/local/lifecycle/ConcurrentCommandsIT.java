package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests concurrent commands.
class ConcurrentCommandsIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void secondCommandReportsLockOwnerOrWaitsForLock() throws Exception {
        var cluster = quorate.create("held", 1, "3.6.18");
        var lines = cluster.journalLines();
        var first = quorate.start("cluster", "scale", "3", "-c", "held", "--yes");
        assertThat(first.awaitCondition(() -> cluster.journalLines() > lines)).isTrue();
        var waiting = quorate.start("cluster", "scale", "3", "-c", "held", "--yes", "--wait");

        var second = quorate.run("member", "stop", "held-1", "-c", "held", "--yes");
        var shown = cluster.status();

        assertThat(first.isRunning()).as("the first command is still running").isTrue();
        second.expectRefusal(
                9,
                "cluster scale 3 -c held by",
                "(pid %d, since 2".formatted(first.pid()),
                "the cluster is locked",
                "Nothing was changed.",
                " --wait\n",
                "kill " + first.pid());
        assertThat(shown.path("operation").path("command").asString())
                .isEqualTo("cluster scale 3 -c held");

        assertThat(
                        waiting.awaitCondition(
                                () -> waiting.errors().contains("Waiting for \"cluster scale 3")))
                .isTrue();
        first.kill();
        waiting.await().expect(0);
        assertThat(cluster.status().path("health").asString()).isEqualTo("healthy");
    }

    @Test
    void concurrentlyCreatedClustersGetDifferentPorts() throws Exception {
        var one = quorate.start("cluster", "create", "one", "--local", "1");
        var other = quorate.start("cluster", "create", "other", "--local", "1");
        one.await().expect(0);
        other.await().expect(0);

        assertThat(quorate.cluster("one", "3.6.18").endpoints())
                .doesNotContainAnyElementsOf(quorate.cluster("other", "3.6.18").endpoints());
    }
}
