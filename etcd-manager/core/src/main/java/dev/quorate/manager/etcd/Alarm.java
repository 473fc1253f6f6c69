package dev.quorate.manager.etcd;

import dev.quorate.manager.spec.value.MemberId;

import java.math.BigInteger;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An etcd alarm and the member that raised it. The alarm stays active until it is disarmed, even
/// if that member is removed.
///
/// @param member [MemberId#NONE] if etcd cannot tell which member's data is wrong
/// @param name as shown by `etcdctl alarm list`, such as `NOSPACE`
public record Alarm(MemberId member, String name) {
    /// The name of the alarm for a database that has reached its quota.
    public static final String NOSPACE = "NOSPACE";

    public static final String CORRUPT = "CORRUPT";

    /// Go's text form of AlarmMember. Since 3.7 its spacing varies between builds
    /// (`server/etcdserver/api/v3rpc/maintenance.go`, Status). An ID of 0 is omitted.
    private static final Pattern TEXT =
            Pattern.compile("(?:memberID:(\\d{1,20})\\s+)?alarm:(\\w+)\\s*");

    /// Parses the alarms from the errors in a member's status, which lists all alarms of the
    /// cluster.
    public static List<Alarm> parseAll(List<String> errors) {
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

    /// Returns whether the alarm may apply to the given member's data.
    public boolean appliesTo(MemberId other) {
        return member.equals(other) || member.equals(MemberId.NONE);
    }
}
