package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.tests.local.gameday.Scenario;
import dev.quorate.tests.support.AgeKeys;
import dev.quorate.tests.support.CommandRun;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// A game day on which something old comes back: a manager, a copy of the state, or objects in the
/// store. [ModelTls] and [StoreAudit] have its invariants.
final class ManagerDay {
    /// The objects that each change of settings replaces.
    private static final List<String> MUTABLE =
            List.of("escrow.age", "escrow.json", "cluster.json", "claim.json");

    private static final List<String> CHANGES =
            List.of(
                    "member start",
                    "member restart",
                    "cluster apply",
                    "cluster scale 5",
                    "certs rotate-ca start",
                    "cluster defrag --threshold 0",
                    "cluster destroy",
                    "dr recover-quorum");

    static final String GO_BACK = " --override newer-settings --reason lost";

    private final Story story;
    private final Deployment deployment;

    enum Change {
        ROTATE_CA,
        ROTATE_KEY,
        RECIPIENTS,
        SCALE,
        UPGRADE
    }

    ManagerDay(Story story) {
        this.story = story;
        this.deployment = story.deployment;
    }

    void play() throws Exception {
        if (sometimes()) {
            changeSettings();
        }
        switch (deployment.random.nextInt(4)) {
            case 0 -> managerReturns();
            case 1 -> oldCopyReturns();
            case 2 -> storeIsReplayed();
            default -> managerIsLostDuringRotation();
        }
        story.day.recover();
        deployment.storeAudit.requireNotRetired(story.day.saveFingerprint());
        story.day.checkBackupsAndSpec();
    }

    private void managerReturns() throws Exception {
        int host = pick(deployment.serving());
        Runnable powerOn = sometimes() ? deployment.site.powerOff(host) : () -> {};
        replaceManager();
        powerOn.run();
        deployment.pass(10);
        story.day.recover();
        if (sometimes()) {
            changeSettings();
        }
        if (sometimes()) {
            deployment.wipe(pick(deployment.serving()), true);
        } else {
            deployment.site.kill(pick(deployment.serving()));
        }

        try (Closeable _ = sometimes() ? deployment.unmountStore() : () -> {}) {
            deployment.deposed.startDaemon();
            deployment.pass(30);
            assertThat(onOldMachine(pick(CHANGES)).expect(6).err()).contains("has taken over");
        }
        onOldMachine("backup now --wait");
        onOldMachine("backup prune --wait");
        assertThat(onOldMachine("cluster status").err()).contains("cluster forget");
        deployment.deposed.killDaemon();
    }

    private void oldCopyReturns() throws Exception {
        Path copy = deployment.root.resolve("copy");
        deployment.manager.copyState(copy);
        changeSettings();
        deployment.manager.rollBackState(copy);
        loseSomeMembers();
        if (sometimes()) {
            deployment.manager.startDaemon();
            deployment.pass(20);
        }
        assertThat(story.run("backup now --wait").exitCode()).isNotZero();
        story.run(pick(CHANGES)).expect(6);
    }

    private void storeIsReplayed() throws Exception {
        Map<Path, byte[]> old = mutableObjects();
        changeSettings();
        story.backUp();
        deployment.manager.loseState();
        Map<Path, byte[]> current = mutableObjects();
        put(old);
        loseSomeMembers();

        assertThat(story.run(story.day.recoverManager()).err())
                .containsPattern("error: .*(is outdated|neither a kit nor --trust names)");
        put(current);
    }

    private void managerIsLostDuringRotation() throws Exception {
        String last = pick(List.of("start", "finish", "finish", "rollback"));
        if (!last.equals("start")) {
            story.run("certs rotate-ca start --wait").expect(0);
        }
        deployment.manager.plan(deployment.random.nextInt(1, 70), ModelProgram::kill);
        story.run("certs rotate-ca %s --wait".formatted(last));
        deployment.manager.loseState();
        assertThat(story.run(story.day.recoverManager()).expect(0).err())
                .doesNotContain("new CAs, and all members restart");
    }

    private void loseSomeMembers() throws Exception {
        if (sometimes()) {
            Scenario.Kind kind =
                    pick(
                            List.of(
                                    Scenario.Kind.MINORITY_LOST,
                                    Scenario.Kind.MAJORITY_LOST,
                                    Scenario.Kind.ALL_LOST));
            story.day.strike(new Scenario.Disaster(kind, Scenario.Step.BACKUP, sometimes()));
        }
    }

    /// Makes one or two changes, of which the first always leads to a new settings version.
    private void changeSettings() throws Exception {
        change(pick(Stream.of(Change.values()).filter(each -> each != Change.UPGRADE).toList()));
        if (sometimes()) {
            change(pick(List.of(Change.values())));
        }
    }

    void change(Change change) throws Exception {
        switch (change) {
            case ROTATE_CA -> story.day.take(Scenario.Step.ROTATE_CA);
            case ROTATE_KEY -> rotateKey();
            case SCALE -> story.day.take(Scenario.Step.SCALE);
            case UPGRADE -> story.day.take(Scenario.Step.UPGRADE);
            case RECIPIENTS -> replaceRecipient();
        }
    }

    private void rotateKey() throws Exception {
        String before = story.day.saveFingerprint();
        story.day.succeed("certs rotate-signing-key -c prod --wait");
        story.day.saveFingerprint();
        deployment.storeAudit.retireKey(before);
    }

    /// Keeps the operator's identity, and replaces the second recipient.
    private void replaceRecipient() throws Exception {
        Path colleague = deployment.root.resolve("colleague.txt");
        AgeKeys.generate(colleague);
        List<String> recipients =
                List.of(
                        AgeKeys.recipientOf(deployment.root.resolve("identity.txt")),
                        AgeKeys.recipientOf(colleague));
        var before = new ArrayList<String>();
        Path file =
                story.spec(spec -> {
                    before.addAll(spec.backup().recipients());
                    return spec.withRecipients(recipients);
                });
        story.run("cluster apply --wait -f " + file).expect(0);
        story.day.useIdentity();
        // A backup may have begun before the change.
        deployment.pass(5);
        deployment.storeAudit.retireRecipients(before);
    }

    /// Powers the manager off, and recovers it on another machine.
    void replaceManager() throws IOException, InterruptedException {
        deployment.manager.killDaemon();
        deployment.manager.copyState(deployment.deposed.stateRoot());
        deployment.manager.loseState();
        story.run(story.day.recoverManager()).expect(0);
    }

    CommandRun onOldMachine(String command) throws IOException, InterruptedException {
        return deployment.deposed.run(List.of((command + " -c " + Deployment.CLUSTER).split(" ")));
    }

    Map<Path, byte[]> mutableObjects() throws IOException {
        var objects = new HashMap<Path, byte[]>();
        for (String name : MUTABLE) {
            Path file = deployment.store().resolve(Deployment.CLUSTER).resolve(name);
            objects.put(file, Files.readAllBytes(file));
        }
        return objects;
    }

    static void put(Map<Path, byte[]> objects) throws IOException {
        for (var object : objects.entrySet()) {
            Files.deleteIfExists(object.getKey());
            Files.write(object.getKey(), object.getValue());
        }
    }

    private boolean sometimes() {
        return deployment.random.nextBoolean();
    }

    private <T> T pick(List<T> choices) {
        return Scenario.pick(deployment.random, choices);
    }
}
