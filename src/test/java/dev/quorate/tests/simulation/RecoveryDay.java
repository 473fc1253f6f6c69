package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.MemberImage;
import dev.quorate.manager.simulation.ModelNode;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.tests.local.gameday.Scenario;
import dev.quorate.tests.local.gameday.Site;
import dev.quorate.tests.support.CommandRun;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// A replacement of a cluster's data, during which faults begin and end. The client writes whenever
/// the model has quorum.
///
/// A step is the prompt, a side effect, or the copy of a member's data. A seed selects the outage,
/// the command, and the steps before which the faults change. For an adopted cluster, its owner may
/// also start the members that Quorate has stopped, and a killed command may take the manager's
/// state with it.
final class RecoveryDay {
    private static final Pattern NO_LOSS = Pattern.compile("(?m)^Data loss +none:");
    private static final Pattern RESULT = Pattern.compile("Restored revision");
    private static final String AMBIGUOUS = "cannot tell which source has the data to keep";
    private static final String EARLIER_LOSS = "etcd may have lost writes then";
    private static final int ATTEMPTS_MAX = 4;

    /// A recovery has stopped the old members and chosen its source within this many steps.
    private static final int EARLY_STEPS = 40;

    private static final int ALL_STEPS = 110;

    private enum Command {
        RECOVERY,
        RECOVERY_FROM_MEMBER,
        /// Undoes a restore that was killed before it had stopped the old members.
        UNDO,
        RESTORE
    }

    private enum Fault {
        FROZEN,
        KILLED,
        POWERED_OFF,
        /// Clients and peers still reach the member, and the manager reaches its host.
        CLIENT_PORT_BLOCKED,
        SSH_BLOCKED,
        CANNOT_SEND_TO_PEERS,
        CANNOT_HEAR_PEERS,
        DISK_LOST
    }

    /// A fault that has begun on some hosts.
    private record Open(Fault fault, List<Integer> hosts, List<Runnable> repairs) {}

    private final Story story;
    private final Deployment deployment;
    private final ModelSite site;
    private final SplittableRandom random;
    private final List<Open> open = new ArrayList<>();

    /// The number of changes before each step.
    private final Map<Integer, Integer> changes = new TreeMap<>();

    /// The hosts whose log was destroyed, or that the operator has given up.
    private final Set<Integer> lostLogs = new HashSet<>();

    /// The writes that no log had when the last command began, although every member had a log of
    /// the original cluster.
    private Set<String> lostByEtcd = Set.of();

    private List<Integer> members = List.of();
    private long oldCluster;
    private int steps;
    private int changesAtPrompt;
    private boolean changedBeforePrompt;
    private boolean prompted;
    private boolean gaveUpHosts;
    private boolean changed;
    private boolean losesState;

    RecoveryDay(Story story, long seed) {
        this.story = story;
        this.deployment = story.deployment;
        this.site = deployment.site;
        // The commands draw from the deployment's generator, which would tie a seed to their code.
        this.random = new SplittableRandom(seed).split();
    }

    void play() throws Exception {
        if (deployment.adopted()) {
            // The first write must be in every backup; see ModelApplication.
            deployment.pass(3);
        } else if (random.nextInt(5) == 0) {
            story.run("cluster scale 5").expect(0);
        }
        Command command =
                random.nextInt(4) == 0 ? pick(List.of(Command.values())) : Command.RECOVERY;
        members = deployment.serving();
        oldCluster = site.served(members.getFirst()).clusterId();
        String line = prepare(command);
        boolean majorityLostBefore = 2 * lostLogs.size() > members.size();
        planChanges();
        if (deployment.hasPods() && command == Command.RECOVERY) {
            deployment.copiedData =
                    (host, _) -> requireBlocked(Integer.parseInt(host.substring(1)));
        }

        CommandRun last = runAndFollowRefusals(line);

        deployment.manager.atEachStep((_, _) -> {});
        deployment.manager.log("== all faults end");
        while (!open.isEmpty()) {
            end(open.getFirst());
        }
        deployment.pass(10);
        if (command == Command.RECOVERY && RESULT.matcher(last.out()).find()) {
            checkReport(last, majorityLostBefore);
        }
        if (gaveUpHosts && last.exitCode() == 0) {
            acceptSavedWrites();
        }
        if (last.err().contains(AMBIGUOUS) || needsTheOperatorsJudgment()) {
            return;
        }
        if (command == Command.RECOVERY_FROM_MEMBER && hasNewMembers() && allHaveStartedEmpty()) {
            // The operator has chosen the empty cluster, whose writes the client does not count.
            return;
        }
        takeNextBackupOfEmptyCluster();
        deployment.application.audit().lostByEtcd(lostByEtcd);
        // This also checks that a confirmed plan has announced each lost write.
        story.day.recover();
        if (command == Command.RECOVERY) {
            checkSurvivors();
        }
        if (command == Command.UNDO && lostLogs.isEmpty() && RESULT.matcher(last.out()).find()) {
            assertThat(lostKeys()).as("writes that the undo has lost").isEmpty();
        }
    }

    /// Gives the cluster the history or the outage that a command needs, and returns the command.
    private String prepare(Command command) throws Exception {
        String restore = story.backUp();
        switch (command) {
            case RECOVERY, RECOVERY_FROM_MEMBER -> loseQuorum();
            case UNDO -> story.killAtCommit(restore);
            case RESTORE -> {}
        }
        return switch (command) {
            case RECOVERY -> "dr recover-quorum";
            case RECOVERY_FROM_MEMBER -> "dr recover-quorum --from " + nameOf(pick(members));
            case UNDO -> "restore undo";
            case RESTORE -> restore;
        };
    }

    private String nameOf(int host) {
        return deployment.owner.map(owner -> owner.name(host)).orElse("prod-" + host);
    }

    private void loseQuorum() {
        List<Integer> hosts = shuffledMembers();
        int affected = random.nextInt(members.size() / 2 + 1, members.size() + 1);
        if (random.nextBoolean()) {
            begin(pick(List.of(Fault.values())), hosts.subList(0, affected));
        } else {
            for (int host : hosts.subList(0, affected)) {
                begin(pick(List.of(Fault.values())), List.of(host));
                deployment.pass(random.nextInt(3));
            }
        }
        deployment.pass(random.nextInt(2, 8));
    }

    private void planChanges() {
        changesAtPrompt = random.nextInt(4);
        for (int left = random.nextInt(4); left > 0; left--) {
            int range = random.nextInt(4) == 0 ? ALL_STEPS : EARLY_STEPS;
            changes.merge(1 + random.nextInt(range), random.nextInt(1, 3), Integer::sum);
        }
        deployment.manager.atEachStep((program, prompt) -> {
            int count = changes.getOrDefault(++steps, 0);
            if (prompt) {
                count += changesAtPrompt;
                changesAtPrompt = 0;
                prompted = true;
            }
            changedBeforePrompt |= count > 0 && !prompted;
            for (; count > 0 && !program.exited(); count--) {
                deployment.manager.log(
                        prompt ? "at the prompt:" : "before step %d:".formatted(steps));
                change(program);
            }
        });
    }

    /// A pod that still runs could join empty ones, which would overwrite its log (ADR 7).
    private void requireBlocked(int host) {
        if (!changed && site.runs(host) && !site.serves(host)) {
            site.violate("blocked-before-read: the data of a running pod is compared");
        }
    }

    private void change(ModelProgram program) {
        changed = true;
        if (deployment.adopted() && !hasNewMembers() && random.nextInt(4) == 0) {
            startAsOwner(program);
            return;
        }

        List<Open> curable = open.stream().filter(each -> each.fault() != Fault.DISK_LOST).toList();
        int choice = random.nextInt(16);
        if (choice == 0) {
            deployment.manager.log("the command is killed");
            losesState = deployment.adopted() && random.nextBoolean();
            program.kill();
            return;
        }
        if (choice <= 3 && !curable.isEmpty()) {
            curable.forEach(this::end);
        } else if (choice <= 6 && !curable.isEmpty()) {
            end(pick(curable));
        } else if (choice <= 10 && !curable.isEmpty()) {
            interruptOutage(curable, program);
        } else {
            List<Integer> hosts =
                    shuffledMembers().subList(0, random.nextInt(1, members.size() + 1));
            begin(pick(List.of(Fault.values())), hosts);
        }
        // An election takes a second or two, and the client then writes again.
        program.sleep(Duration.ofMillis(random.nextInt(6000)));
    }

    /// The owner ignores the blocks, and the members may accept writes again. Once a member has
    /// restored data, that would mix two histories, which nothing can repair.
    private void startAsOwner(ModelProgram program) {
        List<Integer> hosts = shuffledMembers().subList(0, random.nextInt(1, members.size() + 1));
        deployment.manager.log("the owner starts " + hosts);
        hosts.forEach(deployment.owner.orElseThrow()::forceStart);
        program.sleep(Duration.ofMillis(random.nextInt(6000)));
    }

    /// Ends the faults long enough for new writes, and then lets the same hosts fail again.
    private void interruptOutage(List<Open> faults, ModelProgram program) {
        faults.forEach(this::end);
        program.sleep(Duration.ofSeconds(random.nextInt(3, 8)));
        for (Open ended : faults) {
            begin(random.nextBoolean() ? ended.fault() : Fault.KILLED, ended.hosts());
        }
    }

    private void begin(Fault fault, List<Integer> hosts) {
        // The loss of the new members is another disaster, which the other simulations cover.
        if (fault == Fault.DISK_LOST && hasNewMembers()) {
            return;
        }
        deployment.manager.log("%s begins on %s".formatted(fault, hosts));
        open.add(new Open(fault, hosts, hosts.stream().map(host -> begin(fault, host)).toList()));
    }

    /// Returns the action that ends the fault.
    private Runnable begin(Fault fault, int host) {
        return switch (fault) {
            case FROZEN -> site.freeze(host);
            case KILLED -> crash(host);
            case POWERED_OFF -> site.powerOff(host);
            case CLIENT_PORT_BLOCKED -> site.cutFromManager(host);
            case SSH_BLOCKED -> site.cutManagement(host);
            case CANNOT_SEND_TO_PEERS -> site.cutOutgoing(host);
            case CANNOT_HEAR_PEERS -> site.cutIncoming(host);
            case DISK_LOST -> {
                lostLogs.add(host);
                deployment.wipe(host, random.nextBoolean());
                yield () -> {};
            }
        };
    }

    /// Kubernetes restarts a killed pod at once, so only a crash loop keeps it down.
    private Runnable crash(int host) {
        if (deployment.hasPods()) {
            site.crashLoop(host);
            return () -> site.endCrashLoop(host);
        }
        if (deployment.adopted()) {
            ModelNode node = deployment.owner.orElseThrow().node(host);
            node.stop();
            return node::start;
        }
        return site.crash(host);
    }

    private void end(Open fault) {
        deployment.manager.log("%s ends on %s".formatted(fault.fault(), fault.hosts()));
        open.remove(fault);
        fault.repairs().forEach(Runnable::run);
    }

    private boolean hasNewMembers() {
        return Site.HOSTS.stream().anyMatch(this::hasNewMember);
    }

    /// The restored members of an adopted cluster keep its ID.
    private boolean hasNewMember(int host) {
        if (deployment.adopted()) {
            return deployment.owner.orElseThrow().hasRestoredData(host);
        }
        return site.applied(host).filter(member -> member.clusterId() != oldCluster).isPresent();
    }

    /// The operator overrides silent members without a check, which must be safe. Unreachable hosts
    /// are given up only if a minority is off, because `PartitionDay` covers the split brain.
    private CommandRun runAndFollowRefusals(String command)
            throws IOException, InterruptedException {
        String line = command;
        for (int attempt = 1; ; attempt++) {
            boolean serving =
                    !deployment.serving().stream()
                            .allMatch(deployment.application::hasStartedEmpty);
            boolean onlyStopped =
                    !deployment.hasPods()
                            && open.stream().allMatch(each -> each.fault() == Fault.KILLED);
            lostByEtcd = missingFromRefilledLogs();
            CommandRun run = story.run(line);
            if (losesState) {
                losesState = false;
                deployment.replaceManager();
            }
            if (attempt == 1
                    && line.equals("dr recover-quorum")
                    && onlyStopped
                    && !changedBeforePrompt) {
                assertThat(run.err())
                        .as("restart-before-replacing: every member had its data")
                        .doesNotContain("Type the cluster name");
            }
            // The operator of an adopted cluster may prefer a member outside the quorum.
            boolean namesOutsider = deployment.adopted() && line.contains("--from");
            if (attempt == 1
                    && line.startsWith("dr ")
                    && serving
                    && !changedBeforePrompt
                    && !namesOutsider) {
                assertThat(run.err())
                        .as("silence-is-not-failure: the cluster had quorum")
                        .doesNotContain("Type the cluster name");
            }
            boolean finished =
                    run.exitCode() == 0 || run.err().contains("The restore has finished.");
            if (finished || attempt == ATTEMPTS_MAX) {
                return run;
            }
            if (run.err().contains("--override silent-members --reason REASON")) {
                line += " --override silent-members --reason hung";
            } else if (run.err().contains("--override unreachable-hosts --reason REASON")
                    && onlyMinorityIsOff()) {
                lostLogs.addAll(hostsWith(Fault.POWERED_OFF));
                gaveUpHosts = true;
                return story.run(line + " --override unreachable-hosts --reason off");
            } else if (!open.isEmpty()) {
                end(pick(open));
                deployment.pass(random.nextInt(4));
            }
        }
    }

    private Set<String> missingFromRefilledLogs() {
        if (!deployment.adopted() || lostLogs.isEmpty()) {
            return Set.of();
        }
        var missing = new HashSet<>(deployment.application.acknowledged().keySet());
        for (int host : members) {
            Set<String> logged = deployment.application.on(host).keySet();
            if (!logged.contains(MemberFiles.key(ModelApplication.FIRST_WRITE))
                    || hasNewMember(host)) {
                return Set.of();
            }
            missing.removeAll(logged);
        }
        return missing;
    }

    private boolean onlyMinorityIsOff() {
        return hostsWith(Fault.SSH_BLOCKED).isEmpty()
                && 2 * hostsWith(Fault.POWERED_OFF).size() < members.size();
    }

    private Set<Integer> hostsWith(Fault fault) {
        var hosts = new HashSet<Integer>();
        open.stream()
                .filter(each -> each.fault() == fault)
                .forEach(each -> hosts.addAll(each.hosts()));
        return hosts;
    }

    /// A host that was given up can return with writes that the recovery has announced as lost.
    /// Quorate saves them, and leaves the decision to the operator.
    private void acceptSavedWrites() throws IOException, InterruptedException {
        story.run("cluster apply");
        if (story.run("cluster status").out().contains("split brain")) {
            story.run("backup accept-loss").expect(0);
        }
    }

    /// Returns whether the operator must say which of two clusters has the data to keep, which the
    /// model's operator cannot. Quorate asks for that if it finds both. On nodes, it also cannot
    /// tell that a quorum has started empty beside a survivor; see the disaster recovery guide.
    private boolean needsTheOperatorsJudgment() throws IOException, InterruptedException {
        if (!deployment.application.emptyClusterHasWrites()) {
            return false;
        }
        String answer = story.run("dr recover-quorum --dry-run").err();
        boolean besideSurvivor = !deployment.hasPods() && lostLogs.size() < members.size();
        return answer.contains(AMBIGUOUS) || (besideSurvivor && answer.contains("has quorum"));
    }

    /// Members that have all started empty soon pass the revision of these small backups. Only the
    /// next backup then shows that the history differs, because it compares hashes.
    private void takeNextBackupOfEmptyCluster() throws IOException, InterruptedException {
        if (allHaveStartedEmpty()) {
            story.run("backup now");
        }
    }

    private boolean allHaveStartedEmpty() {
        return members.stream().allMatch(deployment.application::hasStartedEmpty);
    }

    private void checkReport(CommandRun recovery, boolean majorityLostBefore) {
        if (NO_LOSS.matcher(recovery.err()).find()) {
            assertThat(majorityLostBefore)
                    .as("false-report: no loss without a majority of the logs")
                    .isFalse();
            var acknowledged = new HashMap<>(deployment.application.acknowledged());
            if (recovery.err().contains(EARLIER_LOSS)) {
                acknowledged.keySet().removeAll(lostByEtcd);
            }
            for (int host : Site.HOSTS) {
                if (hasNewMember(host)) {
                    acknowledged.keySet().removeAll(deployment.application.on(host).keySet());
                }
            }
            assertThat(acknowledged)
                    .as("false-report: writes that are missing after \"Data loss none\"")
                    .isEmpty();
        }
    }

    private void checkSurvivors() {
        Set<String> lost = lostKeys();
        if (2 * lostLogs.size() < members.size()) {
            assertThat(lost).as("no-lost-writes: a majority of the logs was intact").isEmpty();
        }
        for (int host : members) {
            if (lostLogs.contains(host)) {
                continue;
            }
            for (MemberImage log : site.quarantinedLogs(host)) {
                assertThat(
                                log.keys().writes().values().stream()
                                        .map(MemberFiles::key)
                                        .filter(lost::contains))
                        .as("no-lost-writes: the survivor on h%d has them", host)
                        .isEmpty();
            }
        }
    }

    private Set<String> lostKeys() {
        var lost = new HashSet<>(deployment.application.acknowledged().keySet());
        lost.removeAll(story.keys());
        return lost;
    }

    private List<Integer> shuffledMembers() {
        var hosts = new ArrayList<>(members);
        Collections.shuffle(hosts, random);
        return hosts;
    }

    private <T> T pick(List<T> choices) {
        return Scenario.pick(random, choices);
    }
}
