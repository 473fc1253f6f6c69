package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.state.ClusterRecord;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Reports that clients cannot use the cluster, or that Quorate cannot tell.
final class AvailabilityRules {
    static final List<Rule> ALL =
            List.of(Rule.single(AvailabilityRules::outage), AvailabilityRules::alarms);

    private static final String NO_LIST = "no member returned the member list";

    private AvailabilityRules() {}

    static Optional<Condition> outage(ClusterFacts facts) {
        ClusterView view = facts.view();

        Optional<Condition> outage =
                switch (Availability.of(facts)) {
                    case AVAILABLE, UNOBSERVED -> Optional.empty();
                    case ACCESS_REFUSED ->
                            MemberRemedies.firstRefusal(view)
                                    .map(refusal ->
                                            Condition.of(
                                                    Reason.ACCESS_REFUSED,
                                                    "etcd answers, but Quorate cannot use it: "
                                                            + refusal.reason()));
                    case NO_RESPONSE ->
                            Optional.of(Condition.of(Reason.UNREACHABLE, silence(facts)));
                    case NO_MEMBER_LIST -> Optional.of(Condition.of(Reason.UNREACHABLE, NO_LIST));
                    case QUORUM_LOST ->
                            Optional.of(
                                    Condition.of(
                                            Reason.QUORUM_LOST,
                                            noQuorum(PodRules.outageView(facts))));
                };
        return outage.map(found -> found.withRemedy(MemberRemedies.forCluster(facts)));
    }

    private static String noQuorum(ClusterView view) {
        if (MemberStatus.quorumMayBeHidden(view)) {
            return "quorum cannot be confirmed";
        }
        return view.membership().isEmpty() ? NO_LIST : "quorum is lost";
    }

    private static String silence(ClusterFacts facts) {
        ClusterView view = facts.view();
        if (view.allHostsEmpty() && facts.record().state() == ClusterRecord.State.ACTIVE) {
            return "all members have lost their data: every host is reachable, but has no etcd"
                    + " data";
        }
        if (view.hosts().stream().anyMatch(HostView::superseded)) {
            return "no restored member is responding";
        }
        if (view.hosts().stream().anyMatch(HostView::reachable)
                && MemberStatus.quorumMayBeHidden(view)) {
            return "quorum cannot be confirmed: no member responds to this machine";
        }
        return "no member is responding" + view.endpointProblem();
    }

    static List<Condition> alarms(ClusterFacts facts) {
        var conditions = new ArrayList<Condition>();
        for (String alarm : facts.view().alarms().keySet()) {
            Remedy remedy =
                    alarm.equals(Alarm.NOSPACE)
                            ? facts.advice().forFullDatabase()
                            : facts.advice().forCorruption(facts.history().comparison());
            conditions.add(
                    Condition.of(
                                    Reason.ALARM,
                                    alarm,
                                    "etcd rejects writes: it raised a %s alarm".formatted(alarm))
                            .withRemedy(remedy));
        }
        return conditions;
    }
}
