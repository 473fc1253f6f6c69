package dev.quorate.manager.host;

import dev.quorate.manager.host.MemberFailure.Cause;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Determines from its log why etcd exited. Supports 3.4 (both log formats) to 3.7.
///
/// The log spans restarts, so only the lines after the start guard's last message count. Errors
/// that etcd logs while it keeps running are not causes, so most rules match only fatal lines.
public final class FailureClassifier {
    private static final int EVIDENCE_LENGTH_MAX = 400;
    private static final String STACK_TRACE = ",\"stacktrace\":";

    private static final String STARTING = GuardScript.LOG_PREFIX + "starting ";
    private static final String REFUSED = GuardScript.LOG_PREFIX + "refused: ";

    private static final Pattern TIME = Pattern.compile("\"ts\":\"[^\"]*\",");

    /// Matches the start of a line: a zap or capnslog level, or a Go runtime crash.
    private static final Pattern FATAL =
            Pattern.compile(
                    "\\{\"level\":\"(?:fatal|panic|dpanic)\"|\\d{4}-\\d\\d-\\d\\d \\S+ C \\|"
                            + " |panic: |fatal error: |unexpected fault address ");

    private static final Pattern ERROR =
            Pattern.compile("\\{\"level\":\"error\"|\\d{4}-\\d\\d-\\d\\d \\S+ E \\| ");

    /// The log lines that a rule applies to.
    private enum Scope {
        ANY,
        SEVERE,
        FATAL
    }

    /// The first rule that matches any line wins, so root causes come before their consequences.
    ///
    /// Rules with scope `ANY` scan all lines on each inspection of an exited member. For speed they
    /// start with a literal or an anchor; an unanchored alternation is tried at every character.
    private static final List<Rule> RULES =
            List.of(
                    rule(
                            Cause.REMOVED,
                            Scope.ANY,
                            "the member has been permanently removed from the cluster"),
                    // A member that has applied its own removal panics on a status request
                    // (IsLocalMemberLearner) before it can log the message above.
                    rule(
                            Cause.REMOVED,
                            Scope.ANY,
                            "\"removed"
                                + " member\".*\"local-member-id\":\"(\\w+)\",\"removed-remote-peer-id\":\"\\1\""),
                    rule(
                            Cause.DISK_FULL,
                            Scope.SEVERE,
                            "no space left on device|disk quota exceeded"),
                    rule(Cause.PORT_TAKEN, Scope.FATAL, "bind: address already in use"),
                    rule(
                            Cause.PERMISSION,
                            Scope.FATAL,
                            "permission denied|operation not permitted|read-only file system"
                                    // 3.4 omits the reason (etcdmain/etcd.go, identifyDataDirOrDie)
                                    + "|error listing data dir"),
                    // raft, commitTo: acknowledged entries are missing from the log
                    rule(
                            Cause.ROLLED_BACK,
                            Scope.FATAL,
                            "[Ww]as the raft log corrupted, truncated, or lost"),
                    rule(
                            Cause.TLS_FILES,
                            Scope.FATAL,
                            "tls: |x509: |asn1: |\\bPEM\\b|KeyFile and CertFile|\\.(?:crt|key|pem):"
                                    + " no such file or directory"),
                    rule(
                            Cause.CONFIG,
                            Scope.ANY,
                            "^(?:flag provided but not defined|invalid (?:boolean )?value |bad flag"
                                    + " syntax|flag needs an argument)"),
                    rule(Cause.CONFIG, Scope.ANY, "error verifying flags"),
                    rule(Cause.CONFIG, Scope.ANY, "failed to verify flags"),
                    rule(Cause.CONFIG, Scope.ANY, "couldn't find local name"),
                    rule(Cause.CONFIG, Scope.FATAL, "bind: cannot assign requested address"),
                    rule(
                            Cause.CLUSTER_MISMATCH,
                            Scope.FATAL,
                            "has already been bootstrapped|error validating peerURLs|member count"
                                    + " is unequal|unmatched member"),
                    rule(
                            Cause.PEERS_UNREACHABLE,
                            Scope.FATAL,
                            "could not retrieve cluster information from the given URLs"));

    private static final Rule UNKNOWN = rule(Cause.UNKNOWN, Scope.FATAL, "");

    private FailureClassifier() {}

    /// @param log the last lines of the member's log, oldest first. Pass several hundred, because
    ///   etcd prints long usage texts and stack traces after the cause
    public static MemberFailure classify(List<String> log) {
        var lines = sinceLastStart(log);
        if (!lines.isEmpty() && lines.getFirst().startsWith(REFUSED)) {
            return new MemberFailure(Cause.REFUSED, evidence(lines.getFirst()));
        }
        var severe = lines.stream().filter(FailureClassifier::isSevere).toList();
        var fatal = severe.stream().filter(line -> FATAL.matcher(line).lookingAt()).toList();
        var byScope = Map.of(Scope.ANY, lines, Scope.SEVERE, severe, Scope.FATAL, fatal);
        return RULES.stream()
                .flatMap(rule -> rule.firstOf(byScope).stream())
                .findFirst()
                .or(() -> UNKNOWN.firstOf(byScope))
                .orElse(MemberFailure.NONE);
    }

    /// Like [#classify], for a member that has not joined yet. If it exits before writing any data,
    /// the start guard refuses the restart by systemd, which would hide the cause.
    public static MemberFailure classifyFirstStart(List<String> log) {
        var before =
                classify(
                        log.stream()
                                .filter(line -> !line.startsWith(REFUSED + "DATA_LOST"))
                                .toList());
        return Set.of(Cause.PORT_TAKEN, Cause.TLS_FILES, Cause.CONFIG).contains(before.cause())
                ? before
                : classify(log);
    }

    /// Returns whether the start guard has refused a member whose data or record is gone.
    public static boolean refusesLostMember(MemberFailure failure) {
        return failure.evidence().startsWith(REFUSED + "DATA_LOST")
                || failure.evidence().startsWith(REFUSED + "RECORD_MISSING");
    }

    private static boolean isSevere(String line) {
        return ERROR.matcher(line).lookingAt() || FATAL.matcher(line).lookingAt();
    }

    private static List<String> sinceLastStart(List<String> log) {
        for (var index = log.size() - 1; index >= 0; index--) {
            if (log.get(index).startsWith(STARTING) || log.get(index).startsWith(REFUSED)) {
                return log.subList(index, log.size());
            }
        }
        return log;
    }

    private static String evidence(String line) {
        var stack = line.indexOf(STACK_TRACE);
        var whole = stack < 0 ? line : line.substring(0, stack) + "}";
        // Remove the timestamp, so that a repeated failure yields the same text.
        var text = TIME.matcher(whole).replaceFirst("");
        return text.length() <= EVIDENCE_LENGTH_MAX
                ? text
                : text.substring(0, EVIDENCE_LENGTH_MAX) + "...";
    }

    private static Rule rule(Cause cause, Scope scope, String text) {
        return new Rule(cause, scope, Pattern.compile(text));
    }

    private record Rule(Cause cause, Scope scope, Pattern text) {
        Optional<MemberFailure> firstOf(Map<Scope, List<String>> lines) {
            return lines.getOrDefault(scope, List.of()).stream()
                    .filter(line -> text.matcher(line).find())
                    .findFirst()
                    .map(line -> new MemberFailure(cause, evidence(line)));
        }
    }
}
