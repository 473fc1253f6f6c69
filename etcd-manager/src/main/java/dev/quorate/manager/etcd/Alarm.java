package dev.quorate.manager.etcd;

import dev.quorate.manager.spec.value.MemberId;

import java.math.BigInteger;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An alarm of etcd, and the member that raised it. It outlasts that member: etcd heeds it until
/// somebody disarms it.
///
/// @param member [MemberId#NONE] where etcd cannot tell whose copy of the data is wrong
/// @param name as `etcdctl alarm list` has it, such as `NOSPACE`
public record Alarm(MemberId member, String name) {
    /// Go's text form of AlarmMember, whose spacing varies from build to build since 3.7
    /// (`server/etcdserver/api/v3rpc/maintenance.go`, Status). It leaves out an id of 0.
    private static final Pattern TEXT =
            Pattern.compile("(?:memberID:(\\d{1,20})\\s+)?alarm:(\\w+)\\s*");

    /// Those among the errors of a member's status, which has all alarms of the cluster.
    public static List<Alarm> among(List<String> errors) {
        return errors.stream()
                .map(TEXT::matcher)
                .filter(Matcher::matches)
                .map(found ->
                        new Alarm(
                                Optional.ofNullable(found.group(1))
                                        .map(id -> new MemberId(new BigInteger(id).longValue()))
                                        .orElse(MemberId.NONE),
                                found.group(2)))
                .toList();
    }

    /// Whether the data of this member may be what it is about.
    public boolean concerns(MemberId other) {
        return member.equals(other) || member.equals(MemberId.NONE);
    }
}
