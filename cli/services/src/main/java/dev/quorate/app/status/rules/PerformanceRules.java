package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.app.status.model.Performance;
import dev.quorate.app.status.model.Slowdown;
import dev.quorate.app.status.model.Slowdown.Figure;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.OutageAdvice;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Reports why a cluster is slow, and when it reaches its quota. These are warnings, because the
/// cluster still serves.
final class PerformanceRules {
    static final List<Rule> ALL =
            List.of(
                    PerformanceRules::disks,
                    Rule.single(PerformanceRules::network),
                    Rule.single(PerformanceRules::elections),
                    PerformanceRules::proposals,
                    Rule.single(PerformanceRules::quota));

    private static final int PREFIX_LENGTH_MAX = 40;

    /// A value is current until the next measurement is overdue.
    private static final Duration CURRENT = Duration.ofMinutes(2);

    private PerformanceRules() {}

    /// Returns the slowdowns of a figure, worst first.
    private static List<Slowdown> slowdowns(ClusterFacts facts, Figure figure) {
        return facts.performance().stream()
                .flatMap(report -> report.slowdowns().stream())
                .filter(each -> each.figure() == figure)
                .sorted(Comparator.comparingDouble(Slowdown::value).reversed())
                .toList();
    }

    static List<Condition> disks(ClusterFacts facts) {
        var byMember = new TreeMap<String, Slowdown>();
        for (Figure figure : List.of(Figure.SYNC, Figure.COMMIT)) {
            slowdowns(facts, figure)
                    .forEach(each -> byMember.putIfAbsent(each.members().getFirst(), each));
        }
        var conditions = new ArrayList<Condition>();
        byMember.forEach((member, slow) -> {
            String message =
                    "%s: disk %s p99 %s"
                            .formatted(
                                    member,
                                    slow.figure() == Figure.SYNC ? "sync" : "commit",
                                    latency(slow, facts.now()));
            Remedy check =
                    Remedy.check(
                            "stop other I/O on the disk of %s, or give it a faster disk"
                                    .formatted(member));
            conditions.add(
                    Condition.of(Reason.DISK_SLOW, member, message)
                            .withSince(slow.since())
                            .withRemedy(moveLeaderFrom(facts, member).then(check)));
        });
        return conditions;
    }

    /// Reports all slow links as one condition, because the links of one member do not cross the
    /// threshold in the same minute.
    static Optional<Condition> network(ClusterFacts facts) {
        List<Slowdown> links = slowdowns(facts, Figure.ROUND_TRIP);
        if (links.isEmpty()) {
            return Optional.empty();
        }
        Slowdown worst = links.getFirst();
        String time = latency(worst, facts.now());
        Optional<String> member = commonEnd(links);
        String message;
        Remedy remedy;
        if (member.isPresent()) {
            message = "%s: the round trip to its peers %s".formatted(member.get(), time);
            remedy =
                    moveLeaderFrom(facts, member.get())
                            .then(
                                    Remedy.check(
                                            "check the network link and the CPU load of "
                                                    + member.get()));
        } else {
            String ends = String.join(" and ", worst.members());
            message = "the round trip between %s %s".formatted(ends, time);
            if (links.size() > 1) {
                message += " (%d slow links)".formatted(links.size());
            }
            remedy = Remedy.check("check the network between " + ends);
        }
        return Optional.of(
                Condition.of(Reason.NETWORK_SLOW, message)
                        .withSince(worst.since())
                        .withRemedy(remedy));
    }

    /// Returns `is 180ms`, or `was 180ms 4m ago` while the member recovers, is idle or is down.
    private static String latency(Slowdown slow, Instant now) {
        String value = MemberFigures.latency(slow.value());
        Duration age = Duration.between(slow.seenAt(), now);
        return age.compareTo(CURRENT) < 0
                ? "is " + value
                : "was %s %dm ago".formatted(value, age.toMinutes());
    }

    /// Returns the member that all slow links share. A single link does not show which end is at
    /// fault.
    private static Optional<String> commonEnd(List<Slowdown> links) {
        if (links.size() < 2) {
            return Optional.empty();
        }
        return links.getFirst().members().stream()
                .filter(end -> links.stream().allMatch(link -> link.members().contains(end)))
                .findFirst();
    }

    /// Returns the command that moves leadership to a fast voter, if this member leads. A slow
    /// leader delays every write, whereas a slow follower delays only its own clients.
    private static Remedy moveLeaderFrom(ClusterFacts facts, String member) {
        if (facts.view()
                .leader()
                .filter(leader -> leader.member().label().equals(member))
                .isEmpty()) {
            return Remedy.NONE;
        }
        Performance measured = facts.performance().orElseThrow().performance();
        return facts.view().voters().stream()
                .filter(MemberView::healthy)
                .map(voter -> voter.member().label())
                .filter(other -> !other.equals(member) && knownToBeFast(measured.of(other)))
                .sorted()
                .findFirst()
                .map(other ->
                        Subcommand.CLUSTER_LEADER_MOVE
                                .on(facts.name())
                                .with(other)
                                .comment("a slow leader delays every write"))
                .orElse(Remedy.NONE);
    }

    private static boolean knownToBeFast(MemberFigures figures) {
        return acceptable(figures.syncSeconds(), Figure.SYNC)
                && acceptable(figures.commitSeconds(), Figure.COMMIT)
                && acceptable(figures.nearestPeerSeconds(), Figure.ROUND_TRIP);
    }

    private static boolean acceptable(Optional<Double> value, Figure figure) {
        return value.isPresent() && value.get() <= figure.threshold();
    }

    static Optional<Condition> elections(ClusterFacts facts) {
        return slowdowns(facts, Figure.ELECTIONS).stream()
                .findFirst()
                .map(slow ->
                        Condition.of(
                                        Reason.ELECTIONS_FREQUENT,
                                        "%d elections in %d minutes"
                                                .formatted(
                                                        Math.round(slow.value()),
                                                        Slowdown.ELECTION_PERIOD.toMinutes()))
                                .withSince(slow.since())
                                .withRemedy(
                                        Remedy.check(
                                                "check the members for CPU starvation, disk stalls"
                                                        + " and packet loss")));
    }

    static List<Condition> proposals(ClusterFacts facts) {
        var conditions = new ArrayList<Condition>();
        for (Slowdown slow : slowdowns(facts, Figure.FAILED_PROPOSALS)) {
            String member = slow.members().getFirst();
            String message =
                    "%s proposals per minute fail on %s"
                            .formatted(Text.number(Math.round(slow.value())), member);
            conditions.add(
                    Condition.of(Reason.PROPOSALS_FAILING, member, message)
                            .withSince(slow.since())
                            .withRemedy(
                                    Remedy.check(
                                            "check the write load and the timeouts of the clients"
                                                    + " of "
                                                    + member)));
        }
        return conditions;
    }

    static Optional<Condition> quota(ClusterFacts facts) {
        Optional<Performance.Growth> urgent =
                facts.performance()
                        .flatMap(report -> report.performance().growth())
                        .filter(Performance.Growth::urgent);
        if (urgent.isEmpty() || facts.view().alarms().containsKey("NOSPACE")) {
            return Optional.empty();
        }
        String message =
                "the quota is reached in %s; %s"
                        .formatted(urgent.get().timeLeft(facts.now()), source(urgent.get()));
        return Optional.of(
                Condition.of(Reason.QUOTA_FILLING, message)
                        .withRemedy(
                                OutageAdvice.stopWriter(facts.spec().name())
                                        .then(
                                                Remedy.check(
                                                        "delete unneeded keys, compact more often,"
                                                                + " or raise the quota"))));
    }

    private static String source(Performance.Growth growth) {
        if (growth.growingPrefix().isPresent()) {
            return "most growth is in "
                    + Text.shortened(growth.growingPrefix().get(), PREFIX_LENGTH_MAX);
        }
        if (growth.busiestPrefix().isPresent()) {
            return "most writes go to "
                    + Text.shortened(growth.busiestPrefix().get(), PREFIX_LENGTH_MAX);
        }
        return "the data grows by %s a day".formatted(Text.size(growth.bytesPerDay()));
    }
}
