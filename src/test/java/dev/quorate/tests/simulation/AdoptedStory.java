package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.simulation.ModelNode;
import dev.quorate.manager.simulation.ModelOwner;
import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/// An adopted cluster of three members under writes, with its owner. Node 2 is the leader.
final class AdoptedStory {
    /// Longer than the grace period and every timeout of the daemon.
    static final int QUIET_SECONDS = 90;

    private static final int WAIT_SECONDS_MAX = 240;
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(700);

    final Deployment deployment;
    final ModelSite site;
    final ModelManager manager;
    final ModelOwner owner;
    private final Set<Integer> acknowledged = new HashSet<>();
    private int writes;
    private boolean writing = true;

    /// The steps and assertions of a test.
    interface Script {
        void play(AdoptedStory story) throws Exception;
    }

    private AdoptedStory(Deployment deployment, InstallationKind installation) {
        this.deployment = deployment;
        site = deployment.site;
        manager = deployment.manager;
        owner = deployment.install(installation);
        site.every(WRITE_INTERVAL, this::write);
        deployment.pass(20);
    }

    static void play(InstallationKind installation, Script script) throws IOException {
        play(1, installation, 3, script);
    }

    /// Plays a script, and checks that no acknowledged write is lost. A failure includes the
    /// transcript.
    ///
    /// @param hosts the number of nodes in the spec
    static void play(long seed, InstallationKind installation, int hosts, Script script)
            throws IOException {
        try (var deployment = new Deployment(seed, AdoptedStory::withOwnAddress)) {
            var story = new AdoptedStory(deployment, installation);
            try {
                story.adopt(story.manager, installation, hosts);
                script.play(story);
                story.checkWrites();
            } catch (Exception | AssertionError | Violation failed) {
                throw new AssertionError(
                        "%s, seed %d: %s\n%s\n%s\n%s"
                                .formatted(
                                        installation,
                                        seed,
                                        failed,
                                        story.owner.changes(),
                                        story.manager.transcript(),
                                        story.events()),
                        failed);
            }
        }
    }

    /// Quorate ignores the loopback URLs of other machines. These addresses exist only in the
    /// model.
    static HostSpec withOwnAddress(HostSpec host) {
        return new HostSpec(
                host.name(),
                host.name().replace("h", "192.0.2."),
                "",
                true,
                host.clientPort(),
                host.peerPort(),
                host.localDataDir());
    }

    /// Registers the cluster. Each manager has its own store.
    void adopt(ModelManager adopter, InstallationKind installation, int hosts) throws IOException {
        Path store =
                Files.createDirectories(
                        adopter.deposed
                                ? deployment.root.resolve("other-store")
                                : deployment.store());
        deployment.adopt(
                adopter,
                deployment.adoptedSpec(installation, hosts)
                        + "  backup: {store: \"file://%s\"}\n".formatted(store));
    }

    /// Replaces Quorate's pod with one that has an empty state.
    void replaceManagerPod() throws IOException {
        Directories.delete(deployment.home());
        adopt(manager, InstallationKind.STATEFULSET, 0);
    }

    private void write() {
        List<Integer> serving = owner.serving();
        int id = writes++;
        if (writing
                && !serving.isEmpty()
                && site.write(serving.get(id % serving.size()), id).isPresent()) {
            acknowledged.add(id);
        }
    }

    /// Leaves all further writes to the test.
    void stopWriting() {
        writing = false;
        forgetWrites();
    }

    /// Excuses the loss of the writes so far, after the test itself has destroyed them.
    void forgetWrites() {
        acknowledged.clear();
    }

    private void checkWrites() {
        deployment.pass(1);
        for (int node : owner.serving()) {
            var lost = new HashSet<>(acknowledged);
            site.logged(node, Optional.empty())
                    .orElseThrow()
                    .keys()
                    .writes()
                    .values()
                    .forEach(lost::remove);
            assertThat(lost).as("no-lost-writes on node %d", node).isEmpty();
        }
    }

    ModelNode node(int number) {
        return owner.node(number);
    }

    CommandRun run(String command) throws IOException, InterruptedException {
        return manager.run(words(command));
    }

    static List<String> words(String command) {
        return List.of((command + " -c " + Deployment.CLUSTER).split(" "));
    }

    /// Opts in to automatic repair, and starts the daemon.
    void automate() throws IOException, InterruptedException {
        run("cluster adopt --repair --yes").expect(0);
        manager.startDaemon();
    }

    /// Deletes a node's data, and gives its owner the time to restart etcd.
    void empty(int node) {
        site.wipe(node, false);
        deployment.pass(6);
    }

    /// Returns the daemon's event log.
    String events() throws IOException {
        Path file = deployment.home().resolve("clusters/prod/records/events.jsonl");
        return Files.exists(file) ? Files.readString(file) : "";
    }

    /// Lets time pass until a condition holds, and returns false if it never does.
    boolean passUntil(BooleanSupplier condition) {
        for (int second = 0; second < WAIT_SECONDS_MAX && !condition.getAsBoolean(); second++) {
            deployment.pass(1);
        }
        return condition.getAsBoolean();
    }

    /// Returns whether the cluster has its three voters, and no trace of a block.
    boolean isWhole() {
        return owner.memberCount() == 3
                && owner.serving().equals(List.of(1, 2, 3))
                && owner.serving().stream()
                                .filter(deployment::hasData)
                                .filter(node -> node(node).activity() == Activity.RUNNING)
                                .count()
                        == 3;
    }

    void awaitWhole() {
        assertThat(passUntil(this::isWhole)).as("liveness").isTrue();
        // The operation ends with a comparison, and etcd needs five seconds before the next change.
        deployment.pass(6);
    }

    /// Asserts that a command fails with a remedy, and changes nothing.
    void expectRefusal(String command, String... texts) throws IOException, InterruptedException {
        List<String> before = owner.changes();
        CommandRun run = run(command + " --yes");
        assertThat(run.exitCode()).isNotZero();
        assertThat(run.err()).containsIgnoringWhitespaces(texts).contains("next:");
        assertThat(owner.changes()).isEqualTo(before);
    }

    /// Asserts that the daemon changes nothing, and logs the reason.
    void expectNoRepair(String reason) throws IOException {
        List<String> before = owner.changes();
        deployment.pass(QUIET_SECONDS);
        assertThat(owner.changes()).isEqualTo(before);
        assertThat(events()).contains(reason);
    }

    /// Runs an action once, at the daemon's first side effect after it has made a change such as
    /// `stop h1`.
    void afterDaemonChange(String change, Runnable action) {
        var done = new AtomicBoolean();
        manager.daemon()
                .orElseThrow()
                .atCrashPoint(() -> {
                    if (owner.changes().contains(change) && !done.getAndSet(true)) {
                        action.run();
                    }
                });
        assertThat(passUntil(done::get)).as(change).isTrue();
    }
}
