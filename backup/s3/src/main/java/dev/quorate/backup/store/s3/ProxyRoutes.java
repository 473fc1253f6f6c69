package dev.quorate.backup.store.s3;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.net.Urls;

import org.apache.hc.client5.http.auth.AuthScope;
import org.apache.hc.client5.http.auth.Credentials;
import org.apache.hc.client5.http.auth.UsernamePasswordCredentials;
import org.apache.hc.client5.http.impl.routing.DefaultRoutePlanner;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// Selects the proxy of each request from the environment, with the rules of the AWS CLI (Python's
/// `getproxies_environment` and `proxy_bypass_environment`). The SDK's own rules differ: it uses
/// `http_proxy` for https URLs.
final class ProxyRoutes extends DefaultRoutePlanner {
    /// A proxy and the variable that names it. Its text has no user name or password.
    record Proxy(String variable, HttpHost host, @Nullable Credentials login) {
        @Override
        public String toString() {
            return "the proxy %s (from %s)".formatted(host, variable);
        }
    }

    private final Map<String, String> variables;
    private volatile Optional<Proxy> used = Optional.empty();

    ProxyRoutes(Map<String, String> variables) {
        super(null);
        this.variables = variables;
    }

    /// Returns the proxy of the latest request.
    Optional<Proxy> used() {
        return used;
    }

    @Override
    protected @Nullable HttpHost determineProxy(HttpHost target, HttpContext context) {
        var proxy = select(target);
        used = proxy;
        return proxy.map(Proxy::host).orElse(null);
    }

    /// Answers the authentication challenge of the proxy, and of no other server.
    @Nullable Credentials login(AuthScope challenger) {
        return used.filter(proxy -> new AuthScope(proxy.host()).match(challenger) >= 0)
                .map(Proxy::login)
                .orElse(null);
    }

    Optional<Proxy> select(HttpHost target) {
        var variable = variable(target.getSchemeName() + "_proxy");
        var url = variables.getOrDefault(variable, "").strip();
        return url.isEmpty() || bypasses(target)
                ? Optional.empty()
                : Optional.of(parse(variable, url));
    }

    /// Returns the spelling of a proxy variable that applies. The lowercase variable takes
    /// precedence, even if it is empty.
    private String variable(String name) {
        return variables.containsKey(name) ? name : name.toUpperCase(Locale.ROOT);
    }

    private boolean bypasses(HttpHost target) {
        var names = variables.getOrDefault(variable("no_proxy"), "").toLowerCase(Locale.ROOT);
        var host = "." + target.getHostName().toLowerCase(Locale.ROOT);
        var authority = "." + target.toHostString().toLowerCase(Locale.ROOT);
        return names.equals("*")
                || Arrays.stream(names.split(",", -1))
                        .map(name -> name.strip().replaceFirst("^\\.*", "."))
                        .anyMatch(name ->
                                name.length() > 1
                                        && (host.endsWith(name) || authority.endsWith(name)));
    }

    private static Proxy parse(String variable, String text) {
        try {
            var url = new URI(text.contains("://") ? text : "http://" + text);
            // An unencoded # or ? in a password would make its beginning the port.
            if (Urls.hasHost(url)
                    && url.getRawQuery() == null
                    && url.getRawFragment() == null
                    && url.getScheme().matches("https?")
                    && url.getRawPath().matches("/?")) {
                String authority = url.getAuthority();
                var user =
                        authority
                                .substring(0, Math.max(0, authority.lastIndexOf('@')))
                                .split(":", 2);
                int defaultPort = url.getScheme().equals("http") ? 80 : 443;
                return new Proxy(
                        variable,
                        new HttpHost(
                                url.getScheme(),
                                Urls.host(url),
                                Urls.port(url) >= 0 ? Urls.port(url) : defaultPort),
                        user.length < 2
                                ? null
                                : new UsernamePasswordCredentials(user[0], user[1].toCharArray()));
            }
        } catch (URISyntaxException | IllegalArgumentException _) {
            // The exception's message repeats the URL, which may contain a password.
        }
        throw ErrorCode.CONFIG_INVALID.error(
                "%s is not the URL of an HTTP proxy".formatted(variable),
                "Nothing was read or written.",
                Remedy.check(
                        "set %s to http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, with special characters percent-encoded"
                                .formatted(variable)));
    }
}
