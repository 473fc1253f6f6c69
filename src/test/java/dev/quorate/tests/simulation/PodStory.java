package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.tests.support.CommandRun;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/// The steps that the tests of a StatefulSet share. Pod `etcd-N` is node N of an [AdoptedStory].
final class PodStory {
    static final String REPLACE = "member replace etcd-1";

    /// The ways in which pod 1 fails.
    enum Fault {
        EMPTIED_VOLUME,
        /// The pod finds no peer while its volume is empty, and then meets the leader.
        BOOTSTRAPPED_AGAIN,
        CORRUPT_DATA,
        REMOVED_MEMBER,
        OWN_CLUSTER,
        /// The volume is empty, and the member was removed, as the usual advice has it.
        NEW_CLAIM_AFTER_REMOVAL
    }

    private PodStory() {}

    static void play(AdoptedStory.Script script) throws IOException {
        AdoptedStory.play(InstallationKind.STATEFULSET, script);
    }

    static void strike(AdoptedStory story, Fault fault) {
        switch (fault) {
            case EMPTIED_VOLUME -> story.empty(1);
            case BOOTSTRAPPED_AGAIN -> {
                Runnable reconnect = story.site.cutFromPeers(1);
                story.empty(1);
                reconnect.run();
            }
            case CORRUPT_DATA -> story.site.corrupt(1);
            case REMOVED_MEMBER -> story.owner.remove(1);
            case OWN_CLUSTER -> story.node(1).pod().formOwnCluster();
            case NEW_CLAIM_AFTER_REMOVAL -> {
                story.owner.remove(1);
                story.empty(1);
            }
        }
        story.deployment.pass(7);
    }

    /// Empties the volumes of pods 2 and 3 while pod 1 is down. They form a cluster with the old
    /// IDs.
    static void emptyTheOthers(AdoptedStory story) {
        story.site.wipe(2, false);
        story.site.wipe(3, false);
        story.forgetWrites();
        assertThat(story.passUntil(() -> story.site.serves(2) && story.site.serves(3))).isTrue();
    }

    /// Runs an action once, at a command's first side effect after a change such as `stop h1`.
    static void afterChange(AdoptedStory story, String change, Runnable action) {
        var done = new AtomicBoolean();
        story.manager.atEachStep((_, _) -> {
            if (story.owner.changes().contains(change) && !done.getAndSet(true)) {
                action.run();
            }
        });
    }

    /// Returns both outputs of `cluster status`, with single spaces.
    static String status(AdoptedStory story, int exitCode)
            throws IOException, InterruptedException {
        CommandRun run = story.run("cluster status").expect(exitCode);
        return (run.out() + run.err()).replaceAll("\\s+", " ");
    }

    /// Runs the first command of Quorate in a status, as printed. The operator confirms the plan.
    static CommandRun follow(AdoptedStory story, String status)
            throws IOException, InterruptedException {
        String advice = status.substring(status.indexOf("Next: "));
        String command = advice.split("quorate ", 2)[1].split(" # | Then: | Or: ", 2)[0];
        return story.manager.run(List.of(command.strip().split(" ")));
    }
}
