package dev.quorate.backup.store.s3;

import dev.quorate.net.ProxyVariables;
import dev.quorate.net.ProxyVariables.Proxy;

import org.apache.hc.client5.http.auth.AuthScope;
import org.apache.hc.client5.http.auth.Credentials;
import org.apache.hc.client5.http.auth.UsernamePasswordCredentials;
import org.apache.hc.client5.http.impl.routing.DefaultRoutePlanner;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.Optional;

/// Routes each request as [ProxyVariables] says. The SDK's own rules differ from those of the AWS
/// CLI: it uses `http_proxy` for https URLs.
final class ProxyRoutes extends DefaultRoutePlanner {
    private final ProxyVariables variables;
    private volatile Optional<Proxy> used = Optional.empty();

    ProxyRoutes(Map<String, String> variables) {
        super(null);
        this.variables = new ProxyVariables(variables);
    }

    /// Returns the proxy of the latest request.
    Optional<Proxy> used() {
        return used;
    }

    @Override
    protected @Nullable HttpHost determineProxy(HttpHost target, HttpContext context) {
        Optional<Proxy> proxy = select(target);
        used = proxy;
        return proxy.map(ProxyRoutes::hostOf).orElse(null);
    }

    /// Answers the authentication challenge of the proxy, and of no other server.
    @Nullable Credentials login(AuthScope challenger) {
        return used.filter(proxy -> !proxy.user().isEmpty())
                .filter(proxy -> new AuthScope(hostOf(proxy)).match(challenger) >= 0)
                .map(proxy ->
                        new UsernamePasswordCredentials(
                                proxy.user(), proxy.password().toCharArray()))
                .orElse(null);
    }

    Optional<Proxy> select(HttpHost target) {
        return variables.select(target.getSchemeName(), target.getHostName(), target.getPort());
    }

    static HttpHost hostOf(Proxy proxy) {
        return new HttpHost(proxy.scheme(), proxy.host(), proxy.port());
    }
}
