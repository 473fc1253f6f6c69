package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Text;
import dev.quorate.manager.simulation.MemberImage;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.restore.rebuild.RevisionBump;
import dev.quorate.tests.local.gameday.GameDay;
import dev.quorate.tests.local.gameday.Scenario;
import dev.quorate.tests.local.gameday.Site;
import dev.quorate.tests.support.CommandRun;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A game day on which the operator replaces the data of a cluster whose majority still serves
/// clients behind a network partition.
///
/// Its invariant is that every acknowledged write is served, saved and reported, or was announced
/// as lost. An announcement covers only what the manager's side had.
final class PartitionDay {
    static final String OVERRIDE = " -c prod --wait --override unreachable-hosts --reason checked";
    static final String APPLY = "cluster apply -c prod --wait";

    private static final int ATTEMPTS_MAX = 4;
    private static final Pattern LIST_KEYS =
            Pattern.compile("quorate (restore keys .*?)\\s+# lists the keys");
    private static final Pattern KEY = Pattern.compile("key/\\d+");

    private final Deployment deployment;
    private final GameDay day;
    private final Set<String> announced = new HashSet<>();
    private final Deque<Runnable> hidden = new ArrayDeque<>();
    private List<Integer> majority = List.of();
    private List<Integer> minority = List.of();
    private Runnable reconnect = () -> {};

    /// What else goes wrong.
    private enum SecondFailure {
        NONE,
        RECOVERY_KILLED,
        MINORITY_WIPED,
        MANAGER_LOST_BEFORE,
        STATE_ROLLED_BACK,
        SECOND_RESTORE,
        STAGGERED_RETURN,
        STORE_DOWN,
        SAVING_KILLED,
        MAJORITY_DISK_LOST,
        MANAGER_LOST_AFTER
    }

    PartitionDay(Deployment deployment, GameDay day) {
        this.deployment = deployment;
        this.day = day;
    }

    /// Returns the cluster that a seed begins with.
    static Scenario setUp(long seed) {
        var random = new SplittableRandom(seed).split();
        return Scenario.setUpOnly(random.nextBoolean(), random.nextBoolean());
    }

    /// @param number consecutive numbers have different second failures
    void play(long number) throws Exception {
        SplittableRandom random = deployment.random;
        SecondFailure second =
                SecondFailure.values()[Math.floorMod(number, SecondFailure.values().length)];
        deployment.manager.log("== a partition, and " + second);
        if (random.nextInt(4) == 0) {
            day.succeed("cluster scale 5 -c prod --wait");
        }
        deployment.pass(random.nextInt(2, 10));
        deployment.manager.copyState(deployment.root.resolve("copy"));
        var hosts = new ArrayList<>(deployment.serving());
        Collections.shuffle(hosts, random);
        cutOff(hosts.subList(0, hosts.size() / 2 + 1));
        assertThat(status().out()).containsIgnoringWhitespaces("quorum cannot be confirmed");

        replaceData(
                random.nextInt(3) == 0 ? "restore run --in-place --latest" : "dr recover-quorum",
                second);
        deployment.pass(random.nextInt(2, 15));
        if (random.nextBoolean()) {
            majority.stream()
                    .filter(deployment.site::serves)
                    .findFirst()
                    .ifPresent(deployment.site::compact);
        }
        healWith(second);
        followAdvice();
        if (second == SecondFailure.MANAGER_LOST_AFTER) {
            loseManager();
        }
        verify();
        decide();
    }

    void cutOff(List<Integer> hosts) {
        majority = List.copyOf(hosts);
        minority = deployment.serving().stream().filter(host -> !hosts.contains(host)).toList();
        reconnect = deployment.site.partition(majority);
        majority.forEach(host -> hidden.add(deployment.site.hideHost(host)));
        deployment.pass(10);
    }

    void healOneHost() {
        hidden.remove().run();
    }

    void heal() {
        deployment.manager.log("== the network heals");
        reconnect.run();
        reconnect = () -> {};
        while (!hidden.isEmpty()) {
            healOneHost();
        }
    }

    private void replaceData(String command, SecondFailure second) throws Exception {
        if (second == SecondFailure.MINORITY_WIPED) {
            minority.forEach(host -> deployment.wipe(host, true));
        }
        if (command.startsWith("restore")) {
            minority.forEach(host -> announced.addAll(deployment.application.on(host).keySet()));
        }
        if (second == SecondFailure.RECOVERY_KILLED) {
            killAfterCommitAndResume(command);
            return;
        }
        CommandRun run = day.succeed(command + OVERRIDE + day.identity());
        assertThat(run.err())
                .containsIgnoringWhitespaces("this causes a split brain")
                .containsPattern("Data loss  (?!none)");
    }

    /// The network heals before the rerun, so the restore itself stops the majority.
    private void killAfterCommitAndResume(String command) throws Exception {
        deployment.manager.plan(1, this::killIfCommitted);
        run(command + OVERRIDE + day.identity());
        heal();
        deployment.pass(deployment.random.nextInt(5));
        if (command.startsWith("restore")) {
            // The minority catches up, and the plan discards whatever it has when it stops.
            deployment.manager.plan(1, this::noteDiscards);
        }
        day.succeed(command + " -c prod --wait" + day.identity());
    }

    private void killIfCommitted(ModelProgram command) throws IOException {
        if (Files.readString(deployment.home().resolve("clusters/prod/record.json"))
                        .contains("RESTORING")
                && deployment.random.nextInt(4) == 0) {
            command.kill();
        }
        deployment.manager.plan(deployment.manager.effects() + 1, this::killIfCommitted);
    }

    private void noteDiscards(ModelProgram command) {
        for (int host : minority) {
            if (!deployment.site.runs(host)) {
                announced.addAll(deployment.application.on(host).keySet());
            }
        }
        deployment.manager.plan(deployment.manager.effects() + 1, this::noteDiscards);
    }

    private void healWith(SecondFailure second) throws Exception {
        switch (second) {
            case NONE, RECOVERY_KILLED, MINORITY_WIPED, MANAGER_LOST_AFTER -> {}
            case MANAGER_LOST_BEFORE -> loseManager();
            case STATE_ROLLED_BACK ->
                    deployment.manager.rollBackState(deployment.root.resolve("copy"));
            case MAJORITY_DISK_LOST ->
                    deployment.wipe(majority.getFirst(), deployment.random.nextBoolean());
            case SECOND_RESTORE -> restoreAgain();
            case STAGGERED_RETURN -> {
                healOneHost();
                stopOldMembers();
            }
            case STORE_DOWN -> {
                try (var _ = deployment.unmountStore()) {
                    heal();
                    stopOldMembers();
                    assertThat(clustersRunning()).as("clusters while the store is down").isOne();
                    assertThat(status().exitCode()).isEqualTo(4);
                }
            }
            case SAVING_KILLED -> {
                heal();
                deployment.pass(deployment.random.nextInt(12));
                deployment.manager.killDaemon();
                deployment.manager.plan(deployment.random.nextInt(1, 45), ModelProgram::kill);
                run(APPLY);
            }
        }
        heal();
    }

    private void restoreAgain() throws Exception {
        deployment.manager.killDaemon();
        if (deployment.random.nextBoolean()) {
            heal();
        }
        deployment.manager.plan(1, this::noteRestoredWrites);
        day.succeed("restore run --in-place --latest" + OVERRIDE + day.identity());
    }

    /// A second restore discards writes of the recovered cluster, which have raised revisions.
    private void noteRestoredWrites(ModelProgram command) {
        deployment
                .application
                .acknowledged()
                .forEach((key, revision) -> {
                    if (revision / RevisionBump.REVISIONS == 1) {
                        announced.add(key);
                    }
                });
        deployment.manager.plan(deployment.manager.effects() + 1, this::noteRestoredWrites);
    }

    private long clustersRunning() {
        return Site.HOSTS.stream()
                .filter(deployment.site::runs)
                .flatMap(host -> deployment.site.applied(host).stream())
                .map(MemberImage::clusterId)
                .distinct()
                .count();
    }

    private void stopOldMembers() throws Exception {
        if (deployment.manager.daemon().isPresent()) {
            deployment.pass(40);
        } else {
            run(APPLY);
        }
    }

    void loseManager() throws Exception {
        deployment.manager.loseState();
        assertThat(run(day.recoverManager()).err()).doesNotContain("error: ");
    }

    /// Waits for the daemon, or else runs the printed command, until nothing is left to stop or to
    /// save.
    void followAdvice() throws Exception {
        for (int attempt = 0; ; attempt++) {
            CommandRun status = status();
            String text = status.out().replaceAll("\\s+", " ");
            if (Stream.of("may serve old data", "has not been examined", "not saved yet")
                    .noneMatch(text::contains)) {
                return;
            }
            assertThat(attempt).as("attempts to save the writes").isLessThan(ATTEMPTS_MAX);
            assertThat(status.exitCode()).isNotZero();
            assertThat(status.err()).contains("quorate cluster apply -c prod");
            stopOldMembers();
        }
    }

    /// Checks the invariant with the commands that status prints, and returns the keys that they
    /// list.
    Set<String> verify() throws Exception {
        assertThat(clustersRunning()).as("running clusters").isOne();
        CommandRun status = status();
        var reported = new HashSet<String>();
        for (MatchResult printed : LIST_KEYS.matcher(status.err()).results().toList()) {
            String command = printed.group(1).replace(" --identity FILE", day.identity());
            List<String> keys =
                    KEY.matcher(run(command).expect(0).out())
                            .results()
                            .map(MatchResult::group)
                            .toList();
            assertThat(status.expect(4).out())
                    .containsIgnoringWhitespaces("(%s)".formatted(Text.count(keys.size(), "key")));
            reported.addAll(keys);
        }
        var unaccounted = new HashMap<>(deployment.application.acknowledged());
        unaccounted.keySet().removeAll(deployment.application.present().keySet());
        unaccounted.keySet().removeAll(reported);
        unaccounted.keySet().removeAll(announced);
        assertThat(unaccounted)
                .as("writes that are neither served, nor saved and reported, nor announced as lost")
                .isEmpty();
        return reported;
    }

    private void decide() throws Exception {
        JsonNode latest =
                day.succeed(
                                "restore run -c prod --latest -o json --to-file "
                                        + deployment.root.resolve("latest.db")
                                        + day.identity())
                        .json();
        assertThat(latest.path("verification").path("revision").asLong())
                .as("the latest revision")
                .isGreaterThan(RevisionBump.REVISIONS);
        day.succeed("backup accept-loss -c prod");
        deployment
                .application
                .audit()
                .accepted(deployment.application.acknowledged(), deployment.application.present());
        day.recover();
    }

    CommandRun status() throws Exception {
        return run("cluster status prod");
    }

    private CommandRun run(String command) throws Exception {
        return day.run(Stream.of(command.split(" ")).map(word -> word.replace("'", "")).toList());
    }
}
