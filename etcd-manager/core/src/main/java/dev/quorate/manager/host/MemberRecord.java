package dev.quorate.manager.host;

import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/// Identifies the member that owns a data directory. It is stored next to the directory, because
/// the volume itself may be missing.
///
/// Strings consist of 1 to 128 letters, digits and `. _ : -`, because a shell script compares them.
///
/// @param managerUid the manager that owns the cluster; other managers are refused
/// @param cluster the cluster's name
/// @param clusterUid the cluster's ID in Quorate; unlike the name, it is never reused
/// @param incarnation the create or restore operation that this data belongs to; also etcd's
///   cluster token
/// @param member the member's name in etcd
/// @param memberId present once etcd has assigned it
/// @param clusterId etcd's cluster ID, present once the member has joined
/// @param state the member's lifecycle state
/// @param device the device number of the data directory when the member joined; set by the host
/// @param writtenAt when the manager wrote the record
public record MemberRecord(
        String managerUid,
        String cluster,
        String clusterUid,
        Incarnation incarnation,
        String member,
        Optional<MemberId> memberId,
        Optional<Long> clusterId,
        Optional<Long> device,
        State state,
        Instant writtenAt) {
    private static final Pattern TEXT = Pattern.compile("[A-Za-z0-9._:-]{1,128}");

    public MemberRecord {
        requireText("managerUid", managerUid);
        requireText("cluster", cluster);
        requireText("clusterUid", clusterUid);
        requireText("incarnation", incarnation.text());
        requireText("member", member);
    }

    public MemberRecord(
            String managerUid,
            String cluster,
            String clusterUid,
            Incarnation incarnation,
            String member,
            Optional<MemberId> memberId,
            Optional<Long> clusterId,
            State state,
            Instant writtenAt) {
        this(
                managerUid,
                cluster,
                clusterUid,
                incarnation,
                member,
                memberId,
                clusterId,
                Optional.empty(),
                state,
                writtenAt);
    }

    public MemberRecord withDevice(long deviceNumber) {
        return new MemberRecord(
                managerUid,
                cluster,
                clusterUid,
                incarnation,
                member,
                memberId,
                clusterId,
                Optional.of(deviceNumber),
                state,
                writtenAt);
    }

    private static void requireText(String field, String value) {
        if (!TEXT.matcher(value).matches()) {
            throw new IllegalArgumentException(
                    "%s '%s' must consist of 1 to 128 letters, digits and . _ : -"
                            .formatted(field, value));
        }
    }

    /// The lifecycle states of a member's data, in order. The start guard reads their stored text.
    public enum State {
        /// One start with an empty data directory is allowed.
        PERMITTED("PERMITTED"),
        /// One start is allowed, and it requires restored data.
        PLACED("PLACED"),
        /// The start guard has used the permit. An empty directory now means that data was lost.
        STARTED("STARTED"),
        /// The manager has seen this member in the cluster and recorded its ID.
        JOINED("JOINED");
        private final String text;

        State(String text) {
            this.text = text;
        }

        String text() {
            return text;
        }

        static State parse(String text) {
            return Arrays.stream(values())
                    .filter(state -> state.text.equals(text))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("unknown state " + text));
        }
    }
}
