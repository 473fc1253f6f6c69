package dev.quorate.web;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.access.Credentials;
import dev.quorate.app.access.Credentials.Kind;

import java.io.IOException;
import java.util.Optional;
import java.util.regex.Pattern;

/// Decides which requests reach the dashboard and the API, and exchanges login links for sessions.
///
/// No cookie grants access, because a browser sends its cookies to every port of a host.
/// `session.js` keeps the session in the storage of the dashboard's origin, and sends it in a
/// header.
public record AccessControl(Credentials credentials, Optional<ServerCertificate> certificate) {
    /// As a plain line, the command gets no variables. Only a client that has logged in may learn
    /// where the state is.
    private static final Remedy UI = Remedy.shell(Subcommand.UI.run().text());

    private static final Pattern HOST =
            Pattern.compile("(?:([\\w.-]+)|\\[([0-9a-fA-F:.]+)])(?::[0-9]{1,5})?");
    private static final Pattern LOOPBACK =
            Pattern.compile("(?i)localhost|127(\\.[0-9]{1,3}){3}|::1|(0:){7}1");
    private static final String BEARER = "Bearer ";

    /// `Authorization` stays free for the login of a reverse proxy.
    private static final String SESSION_HEADER = "Quorate-Session";

    /// @throws OperatorException if the request is refused
    Response handle(Request request, boolean head, Transport transport, Handler next)
            throws IOException, InterruptedException {
        requireOwnOrigin(request, transport);
        if (request.path().equals("/login")) {
            return login(request, head);
        }
        if (!hasToken(request) && !hasSession(request)) {
            throw unauthenticated(
                    "not logged in: the session or API token is missing, expired or revoked");
        }
        return next.handle(request);
    }

    /// Checks the transport, Host and Origin. Any port is accepted, because the local end of an SSH
    /// tunnel has its own.
    private void requireOwnOrigin(Request request, Transport transport) {
        if (transport == Transport.NETWORK) {
            throw refused(
                    "the dashboard and the API require TLS, except on loopback",
                    certificate.isPresent()
                            ? Remedy.check("use https:// with the same port")
                            : Remedy.check(
                                    "use an SSH tunnel, or start the daemon with --tls-cert and"
                                            + " --tls-key"));
        }
        // Another name may belong to a site that has pointed its DNS record at this machine.
        var host = HOST.matcher(request.header("Host").orElse(""));
        if (!host.matches() || !isOwn(host.group(host.group(1) == null ? 2 : 1), transport)) {
            throw refused(
                    "the Host header names neither loopback nor, with TLS, a host in the"
                            + " certificate",
                    UI.comment("prints the address"));
        }
        var origin = (transport == Transport.TLS ? "https://" : "http://") + host.group();
        if (!request.header("Origin").orElse(origin).equalsIgnoreCase(origin)) {
            throw refused("the Origin header names another site", UI.comment("prints the address"));
        }
    }

    private boolean isOwn(String host, Transport transport) {
        try {
            return LOOPBACK.matcher(host).matches()
                    || (transport == Transport.TLS && certificate.orElseThrow().covers(host));
        } catch (IllegalArgumentException malformedAddress) {
            return false;
        }
    }

    private Response login(Request request, boolean head) throws IOException {
        // A link checker or a browser's prefetch must not use up the link. Browsers discard a
        // prefetch that fails.
        if (head || request.header("Sec-Purpose").or(() -> request.header("Purpose")).isPresent()) {
            throw refused(
                    "a preview cannot use a login link",
                    Remedy.check("open the link in a browser"));
        }
        var session =
                credentials
                        .redeem(request.parameter("code").orElse(""))
                        .orElseThrow(() ->
                                unauthenticated("the login link was already used or has expired"));
        return Response.html(200, loginPage(session.secret()));
    }

    /// Returns the page that hands a new session to `session.js`.
    private static String loginPage(String session) {
        return """
        <!DOCTYPE html>
        <html lang="en">
        <meta charset="utf-8">
        <meta name="color-scheme" content="light dark">
        <meta name="session" content="%s">
        <title>Logging in · Quorate</title>
        <link rel="icon" href="/assets/icon.svg">
        <script src="/assets/session.js" defer></script>
        <body><noscript>The dashboard needs JavaScript. Enable it, and run "quorate ui" for a new link.</noscript></body>
        </html>
        """
                .formatted(session);
    }

    private boolean hasToken(Request request) throws IOException {
        var value = request.header("Authorization").orElse("");
        return value.regionMatches(true, 0, BEARER, 0, BEARER.length())
                && credentials.accepts(Kind.TOKEN, value.substring(BEARER.length()).strip());
    }

    private boolean hasSession(Request request) throws IOException {
        return credentials.accepts(Kind.SESSION, request.header(SESSION_HEADER).orElse(""));
    }

    private static OperatorException refused(String cause, Remedy remedy) {
        return ErrorCode.REQUEST_REFUSED.error("request refused: " + cause, remedy);
    }

    private static OperatorException unauthenticated(String problem) {
        return ErrorCode.UNAUTHENTICATED.error(
                problem,
                UI.comment("on the daemon's machine, with its QUORATE_HOME; prints a login link")
                        .or(UI.with("--token").comment("prints an API token")));
    }
}
