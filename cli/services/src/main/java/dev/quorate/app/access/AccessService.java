package dev.quorate.app.access;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.access.Credentials.Credential;
import dev.quorate.app.access.Credentials.Issued;
import dev.quorate.app.access.Credentials.Kind;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/// Grants and revokes access to the dashboard and the API, for the owner of the state directory may
/// do so.
public final class AccessService {
    /// A daemon records its address just after it has become active.
    private static final Duration ADDRESS_TIMEOUT = Duration.ofSeconds(5);

    private final Clusters clusters;

    private final InstantSource clock;

    public AccessService(Clusters clusters, InstantSource clock) {
        this.clusters = clusters;

        this.clock = clock;
    }

    /// A link that logs one browser in.
    public record LoginLink(String url, Instant expiresAt) {}

    /// An API token, which clients send as a bearer token.
    public record ApiToken(String token, String id, Instant expiresAt) {}

    /// @throws OperatorException if no daemon serves the dashboard
    public LoginLink link(Caller caller) throws IOException, InterruptedException {
        var url = url();
        var link = issue(Kind.LINK, caller, Credentials.LINK_LIFETIME);
        return new LoginLink(url + "/login?code=" + link.secret(), link.credential().expiresAt());
    }

    public ApiToken token(Caller caller, Duration lifetime) throws IOException {
        var token = issue(Kind.TOKEN, caller, lifetime);
        return new ApiToken(
                token.secret(), token.credential().id(), token.credential().expiresAt());
    }

    public List<Credential> list() throws IOException {
        return credentials().list();
    }

    /// Revokes a credential with immediate effect, and returns the revoked credentials.
    ///
    /// @param id an ID, or `all`
    public List<Credential> revoke(String id) throws IOException {
        var all = id.equals("all");
        var revoked = list().stream().filter(each -> all || each.id().equals(id)).toList();
        if (revoked.isEmpty() && !all) {
            throw ErrorCode.NOT_FOUND.error(
                    "no API token, session or login link has this ID",
                    Subcommand.UI.with("--list"));
        }
        credentials().revoke(revoked);
        return revoked;
    }

    private Issued issue(Kind kind, Caller caller, Duration lifetime) throws IOException {
        // The lock refuses a user whose files the daemon could not read.
        try (var _ = clusters.managerState().lock()) {
            return credentials().issue(kind, caller.user(), lifetime);
        }
    }

    private Credentials credentials() {
        return new Credentials(clusters.stateRoot(), clock);
    }

    private String url() throws IOException, InterruptedException {
        var root = clusters.stateRoot();
        var pid =
                clusters.managerState()
                        .daemonLocks()
                        .holder(Role.LEADER)
                        .orElseThrow(() ->
                                unavailable(
                                        "no daemon is running for " + root, Remedy.startDaemon()))
                        .pid();
        var _ =
                Deadline.after(ADDRESS_TIMEOUT)
                        .await(() -> DashboardAddress.of(pid, root).isPresent());
        var address =
                DashboardAddress.of(pid, root)
                        .orElse(DashboardAddress.none("the daemon has not recorded its address"));
        if (address.url().isEmpty()) {
            String restart =
                    "restart `daemon run` with a free loopback port, or with --tls-cert and"
                            + " --tls-key";
            throw unavailable(
                    address.problem(),
                    Subcommand.DAEMON_INSTALL
                            .with("--listen", "127.0.0.1:7381")
                            .comment("or " + restart)
                            .inContainer(Remedy.check(restart)));
        }
        return address.url();
    }

    private static OperatorException unavailable(String cause, Remedy remedy) {
        return ErrorCode.FAILED.error("the dashboard is not available: " + cause, remedy);
    }
}
