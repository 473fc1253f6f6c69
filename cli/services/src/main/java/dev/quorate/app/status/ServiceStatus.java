package dev.quorate.app.status;

import dev.quorate.Text;
import dev.quorate.manager.observe.HostView;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The line that the daemon reports to systemd. `systemctl status` shows it, and `daemon install`
/// reads it to learn whether the running daemon has reached each cluster and its backup store. Only
/// the first word is interpreted.
public record ServiceStatus(String text) {

    private static final String OK = "OK: ";
    private static final String FAILING = "Failing: ";
    private static final String UNREACHABLE = "Unreachable: ";

    private static final String NO_AGENT =
            "; the daemon has no SSH agent, so its user needs a key without a passphrase in ~/.ssh,"
                    + " or in the spec's ssh.identityFile";

    /// systemd drops a notification that is longer than 4096 bytes.
    private static final int LENGTH_MAX = 1000;

    public static ServiceStatus ok(int clusters) {
        return new ServiceStatus(OK + "monitoring " + Text.count(clusters, "cluster"));
    }

    public static ServiceStatus starting(String pending) {
        return new ServiceStatus("Starting: waiting for " + pending);
    }

    /// @param problem in the style of an error's problem
    public static ServiceStatus failing(String problem) {
        return of(FAILING, problem);
    }

    /// Reports a cluster or a store that has not responded.
    public static ServiceStatus unreachable(String problem) {
        return of(UNREACHABLE, problem);
    }

    /// Returns why the daemon can log in to no server, if one has refused it. A server that is only
    /// down or misconfigured does not count while another one accepts the login.
    public static Optional<String> loginProblem(List<HostView> hosts) {
        List<HostView> servers = hosts.stream().filter(host -> !host.spec().local()).toList();
        if (servers.stream().anyMatch(HostView::reachable)) {
            return Optional.empty();
        }
        return servers.stream()
                .filter(host -> host.sshRemedy().isPresent())
                .findFirst()
                .map(HostView::inspectionError)
                .map(error -> error.contains("Permission denied") ? error + NO_AGENT : error);
    }

    private static ServiceStatus of(String kind, String problem) {
        String line = problem.replaceAll("\\p{Cntrl}+", " ");
        return new ServiceStatus(kind + line.substring(0, Math.min(line.length(), LENGTH_MAX)));
    }

    public boolean isOk() {
        return text.startsWith(OK);
    }

    public boolean isFailing() {
        return text.startsWith(FAILING) || text.startsWith(UNREACHABLE);
    }

    /// Returns whether this is a failure that has lasted long enough to be reported. A new daemon
    /// may have to start the members first. Silence gets longer, because a JVM that starts on a
    /// busy machine causes it too. etcd may end such a slow handshake by closing the connection.
    public boolean isConfirmedAfter(Duration lasted) {
        boolean mayBeSlow = text.startsWith(UNREACHABLE);
        return isFailing() && lasted.toSeconds() >= (mayBeSlow ? 90 : 15);
    }

    /// Returns the text without its first word.
    public String detail() {
        return text.substring(text.indexOf(' ') + 1);
    }
}
