package dev.quorate.manager.plan.model;

import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// What observation cannot tell: folded from the journal and the manager's records.
///
/// @param open the operation under way
/// @param joins every learner that this manager has ever asked etcd to add
/// @param appliedIndexes the highest applied index ever seen of each member id
/// @param namesUsed how many member names this cluster has used up
/// @param incarnation the create or restore to which the running cluster goes back
/// @param vigil what acting unasked has to be based on
public record ClusterHistory(
        Optional<OpenOperation> open,
        List<Join> joins,
        Map<MemberId, Long> appliedIndexes,
        int namesUsed,
        String incarnation,
        RemediationState vigil) {
    public ClusterHistory {
        joins = List.copyOf(joins);
        appliedIndexes = Map.copyOf(appliedIndexes);
    }

    public ClusterHistory(
            Optional<OpenOperation> open,
            List<Join> joins,
            Map<MemberId, Long> appliedIndexes,
            int namesUsed,
            String incarnation) {
        this(open, joins, appliedIndexes, namesUsed, incarnation, RemediationState.NONE);
    }

    /// The same where no person waits for the open operation.
    public ClusterHistory unattended() {
        return new ClusterHistory(
                open.map(OpenOperation::leftToTheDaemon),
                joins,
                appliedIndexes,
                namesUsed,
                incarnation,
                vigil);
    }

    /// The same with another vigil.
    public ClusterHistory with(RemediationState other) {
        return new ClusterHistory(open, joins, appliedIndexes, namesUsed, incarnation, other);
    }

    /// @param id empty while somebody only watches, and no operation is open
    /// @param openedAt when it was asked for
    /// @param lastEffectAt when its last step ended, at first `openedAt`: waiting counts from here
    /// @param starts how often each host's member was started within it
    /// @param joins how often a learner was added for each host within it
    /// @param unattended whether the daemon does it, also when a person had begun it
    public record OpenOperation(
            String id,
            Intent intent,
            Instant openedAt,
            Instant lastEffectAt,
            Map<String, Integer> starts,
            Map<String, Integer> joins,
            boolean unattended) {
        public OpenOperation {
            starts = Map.copyOf(starts);
            joins = Map.copyOf(joins);
        }

        public OpenOperation(
                String id,
                Intent intent,
                Instant openedAt,
                Instant lastEffectAt,
                Map<String, Integer> starts) {
            this(id, intent, openedAt, lastEffectAt, starts, Map.of());
        }

        public OpenOperation(
                String id,
                Intent intent,
                Instant openedAt,
                Instant lastEffectAt,
                Map<String, Integer> starts,
                Map<String, Integer> joins) {
            this(
                    id,
                    intent,
                    openedAt,
                    lastEffectAt,
                    starts,
                    joins,
                    intent instanceof Intent.Repair);
        }

        private OpenOperation leftToTheDaemon() {
            return new OpenOperation(id, intent, openedAt, lastEffectAt, starts, joins, true);
        }
    }

    /// A learner that was asked for.
    ///
    /// @param id absent when the answer was lost
    public record Join(String host, String member, String peerUrl, Optional<MemberId> id) {}

    /// The join that explains a learner: by its id, or by its peer URL when the answer to adding it
    /// was lost.
    public Optional<Join> explaining(Member learner) {
        return joins.reversed().stream()
                .filter(join ->
                        join.id().isPresent()
                                ? join.id().get().equals(learner.id())
                                : learner.peerUrls().contains(join.peerUrl()))
                .findFirst();
    }
}
