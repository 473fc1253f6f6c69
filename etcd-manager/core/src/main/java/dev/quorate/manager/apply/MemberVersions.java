package dev.quorate.manager.apply;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// The etcd version with which each member was last started. Only `cluster upgrade` changes it,
/// never the spec: an older etcd may not start from the member's data, and a newer one may change
/// it irreversibly.
///
/// @param byMember by member name; empty if the journal was lost
public record MemberVersions(Map<String, EtcdVersion> byMember) {
    public MemberVersions {
        byMember = Map.copyOf(byMember);
    }

    /// Returns the version for a new member. Unlike the lowest one, it stays valid if removing the
    /// last old member raises the cluster version.
    public EtcdVersion highest(ManagedSpec spec) {
        return byMember.values().stream().max(Comparator.naturalOrder()).orElse(spec.version());
    }

    /// Returns whether a spec with this version would ask for a version that no member has.
    public boolean lacks(EtcdVersion version) {
        return !byMember.isEmpty() && !byMember.containsValue(version);
    }

    /// Returns the version with which to start a member. The running members take precedence if
    /// their storage is newer, as it is when the state directory was restored from before an
    /// upgrade.
    public EtcdVersion toStart(String member, ManagedSpec spec, ClusterView view) {
        var own = byMember.getOrDefault(member, highest(spec));
        return highest(view, Answered::storageVersion)
                .filter(storage -> storage.newerLineThan(own))
                .flatMap(_ -> highest(view, Answered::version))
                .orElse(own);
    }

    private static Optional<EtcdVersion> highest(
            ClusterView view, Function<Answered, String> field) {
        return view.voters().stream()
                .flatMap(voter ->
                        voter.answered().map(field).flatMap(EtcdVersion::reported).stream())
                .max(Comparator.naturalOrder());
    }
}
