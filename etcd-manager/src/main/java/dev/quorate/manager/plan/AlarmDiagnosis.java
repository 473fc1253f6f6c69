package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.spec.value.MemberId;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/// What etcd's own alarms mean, and what they ask of a person. No alarm is ever disarmed unasked:
/// it is what keeps etcd from making things worse.
record AlarmDiagnosis(PlanContext situation) {
    private static final String NOSPACE = "NOSPACE";
    private static final String CORRUPT = "CORRUPT";
    private static final String CHECKED = "etcd takes no writes: by its own check";

    List<Refuse> concerns() {
        var concerns = new ArrayList<Refuse>();
        var alarms = new TreeMap<>(situation.view().alarms());
        var corrupt = alarms.remove(CORRUPT);
        if (corrupt != null) {
            concerns.add(corrupt(corrupt));
        }
        var full = alarms.remove(NOSPACE);
        if (full != null) {
            var members = members(full);
            concerns.add(members.isEmpty() ? outlasting(NOSPACE) : noSpace(members));
        }
        if (!alarms.isEmpty()) {
            concerns.add(
                    new Refuse(
                            ErrorCode.ALARM,
                            "etcd raises " + String.join(", ", alarms.keySet()),
                            "quorate cluster status -c %s -o wide"
                                    .formatted(situation.spec().name())));
        }
        return concerns;
    }

    private List<String> members(Set<MemberId> raisedBy) {
        return situation.view().members().stream()
                .filter(seen -> raisedBy.contains(seen.member().id()))
                .map(seen -> seen.member().label())
                .toList();
    }

    /// To remove a member disarms nothing that it has raised.
    private Refuse outlasting(String alarm) {
        return new Refuse(
                ErrorCode.valueOf(alarm),
                "etcd takes no writes: the alarm %s outlasts its member, which was removed"
                        .formatted(alarm),
                "quorate etcdctl -c %s -- alarm disarm".formatted(situation.spec().name()));
    }

    /// With this alarm etcd refuses all changes (`server/etcdserver/corrupt.go`, applierV3Corrupt).
    /// Its check names those whose hash differs from that of a quorum, and nobody where there is no
    /// such quorum. That of 3.5 never names anybody.
    private Refuse corrupt(Set<MemberId> raisedBy) {
        if (raisedBy.contains(MemberId.NONE)) {
            return unclear("copies of the data differ");
        }
        var members = members(raisedBy);
        return members.isEmpty() ? outlasting(CORRUPT) : corrupt(members);
    }

    private Refuse corrupt(List<String> members) {
        var name = situation.spec().name();
        var voters = situation.view().voters();
        var others =
                voters.stream()
                        .filter(seen -> !members.contains(seen.member().label()))
                        .filter(seen -> seen.healthy())
                        .count();
        var clear = members.size() == 1 && others >= 2 && others > voters.size() / 2;
        var finding =
                "the data of %s differs from the others'".formatted(String.join(", ", members));
        return clear
                ? new Refuse(
                        ErrorCode.CORRUPT,
                        "%s %s; the %d others agree with each other"
                                .formatted(CHECKED, finding, others),
                        "quorate member replace %s -c %s, then: quorate etcdctl -c %s -- alarm disarm"
                                .formatted(members.getFirst(), name, name))
                : unclear(finding);
    }

    private Refuse unclear(String finding) {
        var name = situation.spec().name();
        return new Refuse(
                ErrorCode.CORRUPT,
                "%s %s; it does not tell which copy is right, so all are kept as they are"
                        .formatted(CHECKED, finding),
                "compare them before anything else: quorate etcdctl -c %s -- endpoint hashkv"
                                .formatted(name)
                        + " --cluster; if most agree, replace the others, then: quorate etcdctl"
                        + " -c %s -- alarm disarm; if not, restore: quorate restore plan -c %s"
                                .formatted(name, name)
                        + " --latest --as NAME --local %d"
                                .formatted(situation.spec().membersAnew()));
    }

    /// A full database is no lost one, and another member would be as full.
    private Refuse noSpace(List<String> members) {
        var name = situation.spec().name();
        return new Refuse(
                ErrorCode.NOSPACE,
                "the database of %s has reached its quota of %d MiB: etcd takes reads and deletes"
                                .formatted(
                                        String.join(", ", members),
                                        situation.spec().etcd().quotaBytes() >> 20)
                        + " only. Nothing is lost, and nobody is replaced",
                // Deleting alone frees nothing: old revisions stay until they are compacted.
                "delete what is not needed, then: quorate etcdctl -c %s -- --command-timeout=1h compaction --physical REVISION, with the"
                                .formatted(name)
                        + " revision that quorate cluster status -c %s shows; then: quorate etcdctl -c %s"
                                .formatted(name, name)
                        + " -- --command-timeout=1h defrag --cluster, and: quorate etcdctl -c %s -- alarm disarm"
                                .formatted(name));
    }
}
