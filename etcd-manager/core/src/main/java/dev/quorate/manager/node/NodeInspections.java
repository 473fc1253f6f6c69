package dev.quorate.manager.node;

import dev.quorate.ErrorCode;
import dev.quorate.MonotonicClock;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/// Inspects nodes, and remembers the results for the daemon. Each inspection adds lines to the
/// node's log, so the daemon repeats it only when a member has changed or some time has passed.
final class NodeInspections {
    private static final Duration HEALTHY_CLUSTER_AGE_MAX = Duration.ofMinutes(2);
    private static final Duration AGE_MAX = Duration.ofSeconds(15);
    private static final Duration FAILING_MEMBER_AGE_MAX = Duration.ofSeconds(2);

    private final MonotonicClock clock;
    private final Map<HostSpec, Inspection> last = new ConcurrentHashMap<>();

    /// The result of inspecting a node, with either the facts or the problem.
    ///
    /// @param failure the last exit, which is kept while the next round of a crash loop runs
    /// @param members the states according to etcd's API, just before the inspection
    record Inspection(
            Optional<NodeFacts> facts,
            Optional<NodeProblem> problem,
            MemberFailure failure,
            Map<MemberId, State> members,
            long nanos) {}

    NodeInspections(MonotonicClock clock) {
        this.clock = clock;
    }

    void expire() {
        last.clear();
    }

    Inspection of(
            HostSpec host,
            NodeHosts.Inspector inspector,
            ClusterView api,
            NodeRecords records,
            Observer.Purpose purpose) {
        Map<MemberId, State> members =
                api.members().stream()
                        .collect(Collectors.toMap(seen -> seen.member().id(), MemberView::state));
        Optional<Inspection> before =
                Optional.ofNullable(last.get(host))
                        .filter(known -> known.members().equals(members));
        if (purpose == Observer.Purpose.MONITOR
                && before.isPresent()
                && isRecent(host, before.get(), api, records)) {
            return before.get();
        }
        Inspection inspection;
        try {
            NodeFacts facts = inspector.inspect(host);
            inspection =
                    new Inspection(
                            Optional.of(facts),
                            Optional.empty(),
                            failure(facts, before),
                            members,
                            clock.nanos());
        } catch (OperatorException refused) {
            inspection = failed(NodeProblem.of(refused), members);
        } catch (IOException | InterruptedException failed) {
            if (failed instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            String text = "cannot inspect %s: %s".formatted(host.name(), failed.getMessage());
            inspection =
                    failed(
                            new NodeProblem(
                                    ErrorCode.HOST_INSPECTION_FAILED, text, Remedy.repeat()),
                            members);
        }
        last.put(host, inspection);
        return inspection;
    }

    private Inspection failed(NodeProblem problem, Map<MemberId, State> members) {
        return new Inspection(
                Optional.empty(), Optional.of(problem), MemberFailure.NONE, members, clock.nanos());
    }

    private static MemberFailure failure(NodeFacts facts, Optional<Inspection> before) {
        NodeFacts.Service service = facts.service();
        if (before.isPresent() && service.processAge().isPresent() && service.mayBeDown()) {
            return before.get().failure();
        }
        return service.failure();
    }

    private boolean isRecent(
            HostSpec host, Inspection known, ClusterView api, NodeRecords records) {
        return clock.nanos() - known.nanos() < ageMax(host, known, api, records).toNanos();
    }

    private static Duration ageMax(
            HostSpec host, Inspection known, ClusterView api, NodeRecords records) {
        if (known.facts().isEmpty()) {
            return AGE_MAX;
        }
        NodeFacts facts = known.facts().get();
        String advertised = facts.settings().peerUrl();
        Optional<MemberView> member =
                api.memberAt(records.listedUrl(host.name(), advertised).orElse(advertised));
        if (facts.changing() || (member.isPresent() && !member.get().healthy())) {
            return FAILING_MEMBER_AGE_MAX;
        }
        boolean quiet =
                member.isPresent()
                        && !facts.runsKubeadm()
                        && api.members().stream().allMatch(MemberView::healthy);
        return quiet ? HEALTHY_CLUSTER_AGE_MAX : AGE_MAX;
    }
}
