package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests that the files of a crashing member decide whether it is replaced.
@Tag("simulation")
class CorruptionScenariosTest {
    @Test
    void daemonReplacesAMemberWithDamagedPages() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.site.corrupt(2);
            story.deployment.pass(6);
            assertThat(story.run("cluster status").out())
                    .containsIgnoringWhitespaces(
                            "prod-2 has corrupt data", "member/snap/db has damaged pages");

            story.deployment.pass(45);

            assertThat(story.expect("healthy").path("members").findValuesAsString("name"))
                    .containsExactly("prod-1", "prod-3", "prod-4");
        });
    }

    @Test
    void commandFindsTheDamageWithoutADaemon() throws IOException {
        Story.play(story -> {
            story.deployment.site.corrupt(2);

            story.run("member start prod-2 --yes").expectRefusal(6, "its data is corrupt");
            assertThat(story.deployment.home().resolve("clusters/prod/scratch")).isEmptyDirectory();

            story.run("member replace prod-2 --yes").expect(0);
            story.expect("healthy");
        });
    }

    @Test
    void crashLoopOnIntactDataIsReadOnceAndOffersReplacement() throws IOException {
        Story.play(story -> {
            var copies = new AtomicInteger();
            story.deployment.copiedData = (_, _) -> copies.incrementAndGet();
            story.deployment.site.crashLoop(2);

            expectCrashLoop(story);

            assertThat(copies).hasValue(1);
        });
    }

    @Test
    void incompleteCopyIsNotCorruptButTheMemberCanBeReplaced() throws IOException {
        Story.play(story -> {
            story.deployment.copiedData = (_, member) -> Files.delete(member.resolve("snap/db"));
            story.deployment.site.corrupt(2);

            expectCrashLoop(story);

            story.run("member replace prod-2 --yes").expect(0);
            story.deployment.pass(5);
            story.expect("healthy");
        });
    }

    private static void expectCrashLoop(Story story) throws IOException, InterruptedException {
        story.deployment.manager.startDaemon();
        story.deployment.pass(70);
        assertThat(story.run("cluster status").toString())
                .containsIgnoringWhitespaces(
                        "prod-2 is crash-looping", "quorate member replace prod-2 -c prod")
                .doesNotContain("corrupt");
    }
}
