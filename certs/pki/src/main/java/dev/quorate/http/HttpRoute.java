package dev.quorate.http;

import dev.quorate.OperatorException;
import dev.quorate.certs.Tls;
import dev.quorate.net.ProxyVariables;
import dev.quorate.net.Urls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.util.Map;
import java.util.Optional;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;

/// The way to an HTTP server: [#DIRECT], or through the proxy for the [#internet]. Java's own proxy
/// settings apply to neither. The SDKs of the stores have their own clients.
public final class HttpRoute {
    /// The route to servers of the operator's network, such as Kubernetes and webhooks.
    public static final HttpRoute DIRECT = new HttpRoute(Map.of());

    private final ProxyVariables variables;

    private HttpRoute(Map<String, String> variables) {
        this.variables = new ProxyVariables(variables);
    }

    /// Returns the route that follows the same proxy variables as the stores.
    public static HttpRoute internet(Map<String, String> variables) {
        allowProxyPasswords();
        return new HttpRoute(variables);
    }

    /// Lets the JDK send a password to the proxy of an `https` URL. The JDK reads this setting
    /// once, at the first request of any library, so a program must call this method first.
    public static void allowProxyPasswords() {
        System.setProperty("jdk.http.auth.tunneling.disabledSchemes", "");
    }

    /// Configures a direct client for a server that has its own CAs.
    public static HttpClient.Builder direct(HttpClient.Builder client, SSLContext tls) {
        return client.proxy(HttpClient.Builder.NO_PROXY).sslContext(tls);
    }

    /// Returns a direct client for a server that has its own CAs.
    public static HttpClient directClient(SSLContext tls) {
        return direct(HttpClient.newBuilder(), tls).build();
    }

    /// Prepares one request that trusts the system's CAs. It follows no redirect, because the next
    /// URL may need another proxy.
    public HttpURLConnection open(URI url) throws IOException {
        Optional<ProxyVariables.Proxy> proxy = proxyFor(url);
        Proxy address = proxy.map(HttpRoute::addressOf).orElse(Proxy.NO_PROXY);
        var connection = (HttpURLConnection) url.toURL().openConnection(address);
        if (connection instanceof HttpsURLConnection https) {
            try {
                https.setSSLSocketFactory(Tls.systemSocketFactory());
            } catch (OperatorException noCas) {
                throw new IOException(noCas.problem(), noCas);
            }
        }
        if (proxy.isPresent() && !proxy.get().user().isEmpty()) {
            connection.setAuthenticator(new ProxyLogin(proxy.get()));
        }
        connection.setInstanceFollowRedirects(false);
        connection.setRequestProperty("User-Agent", "quorate");
        return connection;
    }

    /// Returns the failure of a request with a message that names its proxy, if it had one.
    public IOException explain(URI url, IOException failure) throws IOException {
        String cause = String.valueOf(failure.getMessage());
        if (failure instanceof UnknownHostException) {
            cause = "unknown host " + cause;
        }
        return new IOException(cause + through(url), failure);
    }

    /// Returns the end of a message that names the URL's proxy, or an empty string.
    public String through(URI url) throws IOException {
        return proxyFor(url).map(proxy -> ", through " + proxy).orElse("");
    }

    private Optional<ProxyVariables.Proxy> proxyFor(URI url) throws IOException {
        Optional<ProxyVariables.Proxy> proxy;
        try {
            proxy = variables.select(url.getScheme(), Urls.host(url), Urls.port(url));
        } catch (OperatorException invalid) {
            throw new IOException(invalid.problem(), invalid);
        }
        if (proxy.isPresent() && !proxy.get().scheme().equals("http")) {
            throw new IOException(
                    "cannot use %s: the JDK supports no TLS to a proxy".formatted(proxy.get()));
        }
        return proxy;
    }

    private static Proxy addressOf(ProxyVariables.Proxy proxy) {
        return new Proxy(
                Proxy.Type.HTTP, InetSocketAddress.createUnresolved(proxy.host(), proxy.port()));
    }

    /// Answers the first challenge of the proxy, and none of the server. The JDK would send a wrong
    /// password 20 times, which can lock the account.
    private static final class ProxyLogin extends Authenticator {
        private final ProxyVariables.Proxy proxy;
        private boolean answered;

        ProxyLogin(ProxyVariables.Proxy proxy) {
            this.proxy = proxy;
        }

        @Override
        protected @Nullable PasswordAuthentication getPasswordAuthentication() {
            if (answered || getRequestorType() != RequestorType.PROXY) {
                return null;
            }
            answered = true;
            return new PasswordAuthentication(proxy.user(), proxy.password().toCharArray());
        }
    }
}
