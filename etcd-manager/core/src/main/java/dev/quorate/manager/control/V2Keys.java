package dev.quorate.manager.control;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.V2Store;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Records which keys the members have in their [V2Store], which no backup contains. It is stored,
/// because the members may be down when their data is replaced.
///
/// One member is enough to record a finding. It is removed only if no member contradicts that, so a
/// failed probe, a disabled API or a node that has started empty leaves it in place.
///
/// @param findings the [V2Store#finding] by incarnation. The text is empty if the members were
///   asked and showed no keys.
public record V2Keys(int format, Map<Incarnation, String> findings) {
    private static final Logger LOG = LoggerFactory.getLogger(V2Keys.class);
    private static final int FORMAT = 1;
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    public V2Keys {
        findings = Map.copyOf(findings);
    }

    /// Returns the warning for a finding, in lowercase and without a final period.
    public static String warning(String finding) {
        return "the cluster has %s; no backup contains v2 keys".formatted(finding);
    }

    /// Returns the stored findings, without contacting a member.
    public static V2Keys read(StoredClusterState state) throws IOException {
        return file(state).readIfValid().orElse(new V2Keys(FORMAT, Map.of()));
    }

    /// Returns the stored finding for the cluster's current data.
    public static Optional<String> current(StoredClusterState state) throws IOException {
        return read(state).in(state.record().incarnation());
    }

    /// Returns the finding for the data of an incarnation.
    public Optional<String> in(Incarnation incarnation) {
        return Optional.ofNullable(findings.get(incarnation)).filter(text -> !text.isEmpty());
    }

    /// Returns whether any member of an incarnation has ever answered the probe.
    public boolean checked(Incarnation incarnation) {
        return findings.containsKey(incarnation);
    }

    /// Asks the members that have responded to an observation, and returns the updated findings.
    /// They are stored if this process may write the state.
    public static V2Keys refresh(Cluster cluster, ClusterView view) throws IOException {
        StoredClusterState state = cluster.state();
        Incarnation incarnation = state.record().incarnation();
        List<MemberView> responding =
                view.members().stream().filter(member -> member.answered().isPresent()).toList();
        List<V2Store> answers =
                cluster.context().fanOut().map(responding, member -> ask(cluster, member)).stream()
                        .flatMap(Optional::stream)
                        .toList();

        V2Keys known = read(state);
        boolean unaffected = responding.stream().noneMatch(V2Keys::mayHaveKeys);
        // After a restore has begun, the answers may come from other data.
        if ((unaffected && known.in(incarnation).isEmpty())
                || !state.record().incarnation().equals(incarnation)) {
            return known;
        }
        boolean complete = answers.size() == responding.size() && allServe(view);
        V2Keys updated = known.with(incarnation, answers, complete);
        if (!updated.equals(known) && state.writable()) {
            file(state).write(updated);
        }
        return updated;
    }

    /// @param complete whether the whole cluster has answered
    V2Keys with(Incarnation incarnation, List<V2Store> answers, boolean complete) {
        Optional<String> found =
                answers.stream().flatMap(answer -> answer.finding().stream()).findFirst();
        var updated = new TreeMap<>(findings);
        if (found.isPresent()) {
            updated.put(incarnation, found.get());
        } else if (complete && answers.contains(new V2Store.Empty())) {
            updated.put(incarnation, "");
        } else if (!answers.isEmpty()) {
            updated.putIfAbsent(incarnation, "");
        }
        return new V2Keys(FORMAT, updated);
    }

    /// Returns whether all voters are healthy. A member of an adopted cluster that this machine has
    /// never reached does not count.
    private static boolean allServe(ClusterView view) {
        return view.voters().stream()
                .allMatch(voter ->
                        voter.healthy()
                                || (view.adopted() && voter.state() == MemberView.State.UNKNOWN));
    }

    private static boolean mayHaveKeys(MemberView member) {
        return member.answered()
                .flatMap(status -> EtcdVersion.reported(status.version()))
                .map(EtcdVersion::hasV2Store)
                .orElse(true);
    }

    /// Returns empty if the probe has failed.
    private static Optional<V2Store> ask(Cluster cluster, MemberView member) {
        if (!mayHaveKeys(member)) {
            return Optional.of(new V2Store.Empty());
        }
        try {
            return Optional.of(cluster.etcd().v2Store(member.endpoint(), TIMEOUT));
        } catch (EtcdException failed) {
            LOG.debug("cannot list the v2 keys of {}", member.member().label(), failed);
            return Optional.empty();
        }
    }

    private static StateRecord<V2Keys> file(StoredClusterState state) {
        return state.record("v2-keys.json", V2Keys.class);
    }
}
