package dev.quorate.net;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// Selects the proxy for a server from the environment, with the rules that the AWS CLI and the
/// Azure CLI have from Python (`getproxies_environment` and `proxy_bypass_environment`).
public final class ProxyVariables {
    /// A proxy and the variable that names it. Its text has no user name or password.
    ///
    /// @param user empty if the proxy needs no login
    public record Proxy(
            String variable, String scheme, String host, int port, String user, String password) {
        @Override
        public String toString() {
            return "the proxy %s://%s:%d (from %s)".formatted(scheme, host, port, variable);
        }
    }

    private final Map<String, String> variables;

    public ProxyVariables(Map<String, String> variables) {
        this.variables = variables;
    }

    /// Returns whether a variable is one of those that select the proxy.
    public static boolean isVariable(String name) {
        return name.matches("(?i)(https?|no)_proxy");
    }

    /// @param port negative if the URL has none
    /// @throws dev.quorate.OperatorException (bad input) if the proxy's URL is invalid
    public Optional<Proxy> select(String scheme, String host, int port) {
        String variable = variable(scheme + "_proxy");
        String url = variables.getOrDefault(variable, "").strip();
        if (url.isEmpty() || bypasses(host, port)) {
            return Optional.empty();
        }
        return Optional.of(parse(variable, url));
    }

    /// Returns the spelling of a proxy variable that applies. The lowercase variable takes
    /// precedence, even if it is empty.
    private String variable(String name) {
        return variables.containsKey(name) ? name : name.toUpperCase(Locale.ROOT);
    }

    private boolean bypasses(String server, int port) {
        String names = variables.getOrDefault(variable("no_proxy"), "").toLowerCase(Locale.ROOT);
        String host = "." + server.toLowerCase(Locale.ROOT);
        String authority = host + ":" + port;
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
                    && Urls.port(url) <= 0xFFFF
                    && url.getRawQuery() == null
                    && url.getRawFragment() == null
                    && url.getScheme().matches("https?")
                    && url.getRawPath().matches("/?")) {
                return proxyAt(url, variable);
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

    private static Proxy proxyAt(URI url, String variable) {
        int port = Urls.port(url);
        if (port < 0) {
            port = url.getScheme().equals("http") ? 80 : 443;
        }
        String authority = url.getAuthority();
        String[] login =
                authority.substring(0, Math.max(0, authority.lastIndexOf('@'))).split(":", 2);
        if (login.length < 2) {
            return new Proxy(variable, url.getScheme(), Urls.host(url), port, "", "");
        }
        return new Proxy(variable, url.getScheme(), Urls.host(url), port, login[0], login[1]);
    }
}
