package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.plan.model.Decision.Refuse;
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
    private static final String CORRUPT = Alarm.CORRUPT;

    /// Removing a member does not disarm its alarms.
    private static final String OF_REMOVED_MEMBER =
            "etcd rejects writes: the %s alarm of a removed member is still active";

    List<Refuse> concerns() {
        var concerns = new ArrayList<Refuse>();
        var alarms = new TreeMap<>(context.view().alarms());
        var corrupt = alarms.remove(CORRUPT);
        if (corrupt != null) {
            concerns.add(
                    new Refuse(ErrorCode.CORRUPT, corrupt(corrupt), context.corruptionRemedy()));
        }
        var full = alarms.remove(NOSPACE);
        if (full != null) {
            concerns.add(
                    new Refuse(
                            ErrorCode.NOSPACE,
                            noSpace(members(full)),
                            context.advice().forFullDatabase()));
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

    /// Explains a CORRUPT alarm, which makes etcd reject all writes (applierV3Corrupt). The member
    /// that it names may have the correct data; see [OutageAdvice#forCorruption].
    private String corrupt(Set<MemberId> raisedBy) {
        if (members(raisedBy).isEmpty() && !raisedBy.contains(MemberId.NONE)) {
            return OF_REMOVED_MEMBER.formatted(CORRUPT);
        }
        return "etcd rejects writes (CORRUPT alarm): the members' data differs, and the alarm does"
                + " not show which copy is correct";
    }

    /// Explains a NOSPACE alarm. Replacing a member would not help, because the new database would
    /// be just as full.
    private String noSpace(List<String> members) {
        if (members.isEmpty()) {
            return OF_REMOVED_MEMBER.formatted(NOSPACE);
        }
        return "etcd accepts only reads and deletes (NOSPACE alarm): the database of %s has reached its quota of %s; no data is lost"
                .formatted(String.join(", ", members), Text.size(spec.etcd().quotaBytes()));
    }
}
