package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.RestoreSuggestion;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/// Explains etcd's alarms and how to resolve them. Quorate never disarms an alarm automatically,
/// because alarms prevent further damage.
record AlarmDiagnosis(PlanContext context, ManagedSpec spec) {
    private static final String NOSPACE = Alarm.NOSPACE;
    private static final String CORRUPT = "CORRUPT";
    private static final String CORRUPT_PREFIX = "etcd rejects writes (CORRUPT alarm):";

    List<Refuse> concerns() {
        var concerns = new ArrayList<Refuse>();
        var alarms = new TreeMap<>(context.view().alarms());
        var corrupt = alarms.remove(CORRUPT);
        if (corrupt != null) {
            concerns.add(corrupt(corrupt));
        }
        var full = alarms.remove(NOSPACE);
        if (full != null) {
            var members = members(full);
            concerns.add(members.isEmpty() ? ofRemovedMember(NOSPACE) : noSpace(members));
        }
        if (!alarms.isEmpty()) {
            concerns.add(
                    new Refuse(
                            ErrorCode.ALARM,
                            "etcd has active alarms: " + String.join(", ", alarms.keySet()),
                            Subcommand.CLUSTER_STATUS
                                    .on(context.spec().name())
                                    .with("-o", "wide")));
        }
        return concerns;
    }

    private List<String> members(Set<MemberId> raisedBy) {
        return context.view().members().stream()
                .filter(seen -> raisedBy.contains(seen.member().id()))
                .map(seen -> seen.member().label())
                .toList();
    }

    /// Explains an alarm of a removed member. Removing a member does not disarm its alarms.
    private Refuse ofRemovedMember(String alarm) {
        return new Refuse(
                ErrorCode.valueOf(alarm),
                "etcd rejects writes: the %s alarm of a removed member is still active"
                        .formatted(alarm),
                alarm.equals(NOSPACE)
                        ? Subcommand.CLUSTER_DEFRAG.on(context.spec().name()).with("--no-compact")
                        : Subcommand.ETCDCTL
                                .on(context.spec().name())
                                .with("--", "alarm", "disarm"));
    }

    /// Explains a CORRUPT alarm, which makes etcd reject all writes
    /// (`server/etcdserver/corrupt.go`, applierV3Corrupt). The alarm names the members whose hash
    /// differs from a quorum's. It names no member if no quorum agrees, and never names one in 3.5.
    private Refuse corrupt(Set<MemberId> raisedBy) {
        if (raisedBy.contains(MemberId.NONE)) {
            return ambiguous("the members' data differs");
        }
        var members = members(raisedBy);
        return members.isEmpty() ? ofRemovedMember(CORRUPT) : corrupt(members);
    }

    private Refuse corrupt(List<String> members) {
        var name = context.spec().name();
        var voters = context.view().voters();
        var others =
                voters.stream()
                        .filter(seen -> !members.contains(seen.member().label()))
                        .filter(seen -> seen.healthy())
                        .count();
        var clear = members.size() == 1 && others >= 2 && others > voters.size() / 2;
        var finding =
                "the data of %s differs from the other members"
                        .formatted(String.join(", ", members));
        return clear
                ? new Refuse(
                        ErrorCode.CORRUPT,
                        "%s %s; the other %d members agree"
                                .formatted(CORRUPT_PREFIX, finding, others),
                        Subcommand.MEMBER_REPLACE
                                .on(name)
                                .with(members.getFirst())
                                .then(Subcommand.ETCDCTL.on(name).with("--", "alarm", "disarm")))
                : ambiguous(finding);
    }

    private Refuse ambiguous(String finding) {
        var name = context.spec().name();
        return new Refuse(
                ErrorCode.CORRUPT,
                "%s %s; the correct copy is unknown, so no member is replaced"
                        .formatted(CORRUPT_PREFIX, finding),
                Subcommand.ETCDCTL
                        .on(name)
                        .with("--", "endpoint", "hashkv", "--cluster")
                        .comment("compare the members first")
                        .then(
                                Subcommand.ETCDCTL
                                        .on(name)
                                        .with("--", "alarm", "disarm")
                                        .comment(
                                                "if a majority agrees, after replacing the others"))
                        .then(
                                RestoreSuggestion.latest(context.spec())
                                        .comment("if no majority agrees")));
    }

    /// Explains a NOSPACE alarm. Replacing a member would not help, because the new database would
    /// be just as full.
    private Refuse noSpace(List<String> members) {
        var name = context.spec().name();
        return new Refuse(
                ErrorCode.NOSPACE,
                "etcd accepts only reads and deletes (NOSPACE alarm): the database of %s has reached its quota of %s; no data is lost"
                        .formatted(String.join(", ", members), Text.size(spec.etcd().quotaBytes())),
                Subcommand.CLUSTER_DEFRAG.on(name));
    }
}
