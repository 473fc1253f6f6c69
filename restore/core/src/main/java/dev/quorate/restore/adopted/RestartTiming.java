package dev.quorate.restore.adopted;

import dev.quorate.Text;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.time.Duration;
import java.util.regex.Pattern;

/// Estimates how long etcd waits for its own timeouts when all members stop and start together.
///
/// @param checksPeers whether the initial corruption check is on
public record RestartTiming(Duration electionTimeout, boolean checksPeers) {
    public static final RestartTiming DEFAULT = new RestartTiming(Duration.ofSeconds(1), false);

    private static final Pattern CHECK_GATE =
            Pattern.compile("\\b" + EtcdVersion.INITIAL_CHECK.gate() + "\\s*=\\s*(?i:true|t|1)\\b");

    /// Reads the timing from a member's settings. An invalid value counts as etcd's default,
    /// because an estimate must not block a restore.
    public static RestartTiming of(ServerSettings settings) {
        Duration election =
                settings.get("election-timeout")
                        .filter(millis -> millis.matches("\\d{1,6}"))
                        .map(millis -> Duration.ofMillis(Long.parseLong(millis)))
                        .orElse(DEFAULT.electionTimeout);
        boolean gate = CHECK_GATE.matcher(settings.get("feature-gates").orElse("")).find();
        return new RestartTiming(
                election, gate || settings.enabled(EtcdVersion.INITIAL_CHECK.flag()));
    }

    /// Returns the expected wait, without the time to load the database.
    public Duration expectedWait(int members) {
        // A stopping member waits this long for open watches (`embed/etcd.go`), and a leader for a
        // successor that is also
        // stopping (`etcdserver/server.go`). Usually one of the two happens.
        Duration wait = requestTimeout();
        if (members == 1) {
            return wait;
        }
        if (checksPeers) {
            // A member asks each peer in turn (`etcdserver/corrupt.go`). A starting peer accepts
            // the connection, but responds
            // only after its own check.
            wait = wait.plus(requestTimeout().multipliedBy(members - 1));
        }
        return wait.plus(electionTimeout);
    }

    /// Explains [#expectedWait] in a plan.
    public String note(int members) {
        return "etcd's own timeouts add about %s to the outage (election timeout %s, initial corruption check %s)."
                .formatted(
                        Text.duration(expectedWait(members)),
                        Text.duration(electionTimeout),
                        checksPeers ? "on" : "off");
    }

    /// Returns etcd's request timeout (`ReqTimeout` in `config/config.go`).
    private Duration requestTimeout() {
        return electionTimeout.multipliedBy(2).plusSeconds(5);
    }
}
