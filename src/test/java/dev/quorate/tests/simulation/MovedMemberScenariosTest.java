package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;

/// Tests that the operator learns of a member whose replacement has another address.
@Tag("simulation")
class MovedMemberScenariosTest {
    private static final String MOVED = "a member has moved to another address";

    @Test
    void aCommandNamesTheOldAndTheNewEndpoint() throws IOException {
        Story.play(story -> {
            String old = story.deployment.endpoint(2).toString();
            String spare = story.deployment.endpoint(4).toString();

            assertThat(story.run("member replace prod-2").expect(0).toString())
                    .containsIgnoringWhitespaces(
                            MOVED, "use https://%s instead of https://%s".formatted(spare, old));
            assertThat(story.run("cluster status").out()).doesNotContain(MOVED);
            assertThat(story.run("cluster scale 5").expect(0).toString()).doesNotContain(MOVED);
        });
    }

    @Test
    void aMoveByACommandIsNoWarningWhileTheDaemonWatches() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.pass(10);

            assertThat(story.run("member replace prod-2").expect(0).toString()).contains(MOVED);
            story.deployment.pass(10);

            assertThat(story.run("cluster status").toString()).doesNotContain(MOVED);
        });
    }

    @Test
    void aMoveByTheDaemonIsAWarningUntilTheEndpointsAreListed() throws IOException {
        Story.play(
                new Deployment(
                        1,
                        host -> host,
                        yaml ->
                                yaml.replaceFirst(
                                        "(?m)^spec:\n",
                                        "spec:\n  replacement: {grace: {hostLost: 1m}}\n")),
                story -> {
                    story.deployment.manager.startDaemon();
                    var _ = story.deployment.site.powerOff(2);
                    story.deployment.pass(120);

                    assertThat(story.run("cluster status").toString())
                            .containsIgnoringWhitespaces(
                                    MOVED, "quorate cluster endpoints -c prod");
                    story.run("member replace prod-4").expect(0);
                    assertThat(story.run("cluster status").toString())
                            .containsIgnoringWhitespaces(
                                    "use https://" + story.deployment.endpoint(5));

                    story.run("cluster endpoints").expect(0);
                    assertThat(story.run("cluster status").toString()).doesNotContain(MOVED);
                });
    }

    @Test
    void aReplacementAtTheSameAddressIsNoMove() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.wipe(2, false);
            story.deployment.pass(60);

            assertThat(story.run("cluster status").out()).contains("prod-4").doesNotContain(MOVED);
        });
    }
}
