package dev.quorate.app.status.rules;

import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// One finding, as a pure function of the facts.
interface Rule {
    /// Returns one condition for each member, host or job that the finding applies to.
    List<Condition> apply(ClusterFacts facts);

    /// Returns a rule for a finding about the whole cluster.
    static Rule single(Function<ClusterFacts, Optional<Condition>> finding) {
        return facts -> finding.apply(facts).stream().toList();
    }
}
