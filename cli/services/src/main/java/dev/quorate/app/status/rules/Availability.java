package dev.quorate.app.status.rules;

import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Quorum;

import java.util.List;

/// Classifies whether the cluster serves clients, according to the probes.
enum Availability {
    /// Timeouts suggest an outage, but this process was too slow to trust them.
    UNOBSERVED,
    ACCESS_REFUSED,
    NO_RESPONSE,
    /// A member serves, but none returned the member list.
    NO_MEMBER_LIST,
    QUORUM_LOST,
    AVAILABLE;

    static Availability of(ClusterFacts facts) {
        ClusterView view = facts.view();
        List<MemberStatus> members = facts.members();
        long late = members.stream().filter(MemberStatus::late).count();
        long possible = members.stream().filter(MemberStatus::mayBeHealthy).count();
        if (facts.checks().starved() && (members.isEmpty() || 2 * possible > members.size())) {
            return UNOBSERVED;
        }
        if (view.answers().isEmpty()) {
            return MemberRemedies.firstRefusal(view).isPresent() ? ACCESS_REFUSED : NO_RESPONSE;
        }
        // A linearizable read needs a quorum, even if too few members answered this machine.
        // A member without quorum forgets its leader within an election timeout.
        boolean onlyLate = possible == members.size();
        boolean serving =
                view.answers().stream()
                        .anyMatch(answer ->
                                answer.linearizable() || (onlyLate && answer.leader().isPresent()));
        if (view.membership().isEmpty()) {
            return serving ? NO_MEMBER_LIST : QUORUM_LOST;
        }
        Quorum quorum = view.quorum();
        if (quorum.held() || (serving && quorum.healthy() + late >= quorum.required())) {
            return AVAILABLE;
        }
        return QUORUM_LOST;
    }
}
