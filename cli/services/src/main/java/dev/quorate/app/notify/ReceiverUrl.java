package dev.quorate.app.notify;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.OperatorException;
import dev.quorate.certs.Tls;
import dev.quorate.net.Urls;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.Base64;
import java.util.Set;

import javax.net.ssl.HttpsURLConnection;

/// The URL of a receiver. Its path, query and password are secrets, so they are never printed.
public record ReceiverUrl(URI uri) {
    private static final int TIMEOUT_MILLIS = 10_000;
    private static final Set<Integer> UNAVAILABLE = Set.of(408, 429, 502, 503, 504);

    static ReceiverUrl parse(String text) {
        try {
            var uri = new URI(text);
            // Java finds no user in a URL whose host name has an underscore.
            boolean loginIsRead =
                    uri.getUserInfo() != null
                            || !String.valueOf(uri.getRawAuthority()).contains("@");
            if (Urls.hasHost(uri)
                    && loginIsRead
                    && Urls.port(uri) <= 65_535
                    && text.matches("https?://.*")) {
                return new ReceiverUrl(uri);
            }
        } catch (URISyntaxException _) {
            // The exception's message repeats the URL.
        }
        throw new IllegalArgumentException("is not an http or https URL");
    }

    /// Sends a POST request with this JSON body, or a GET request if the body is empty.
    ///
    /// @throws IOException unless the response has a 2xx status
    public void send(byte[] json) throws IOException {
        var connection = (HttpURLConnection) uri.toURL().openConnection();
        try {
            if (connection instanceof HttpsURLConnection https) {
                https.setSSLSocketFactory(Tls.systemSocketFactory());
            }
            connection.setConnectTimeout(TIMEOUT_MILLIS);
            connection.setReadTimeout(TIMEOUT_MILLIS);
            // A redirect would turn the POST into a GET, which succeeds and delivers nothing.
            connection.setInstanceFollowRedirects(false);
            connection.setRequestProperty("User-Agent", "quorate");
            if (uri.getUserInfo() != null) {
                var login = Base64.getEncoder().encodeToString(uri.getUserInfo().getBytes(UTF_8));
                connection.setRequestProperty("Authorization", "Basic " + login);
            }
            if (json.length > 0) {
                connection.setRequestProperty("Content-Type", "application/json");
                connection.setDoOutput(true);
                connection.getOutputStream().write(json);
            }
            // The response body is not reported, because it may repeat the URL.
            var status = connection.getResponseCode();
            if (status / 100 != 2) {
                var text = "HTTP status " + status;
                throw UNAVAILABLE.contains(status)
                        ? new IOException(text)
                        : new RejectedException(text);
            }
        } catch (UnknownHostException unknown) {
            throw new IOException("unknown host " + unknown.getMessage(), unknown);
        } catch (OperatorException noCas) {
            throw new IOException(noCas.problem(), noCas);
        } finally {
            connection.disconnect();
        }
    }

    @Override
    public String toString() {
        return uri.getScheme() + "://" + uri.getRawAuthority().replaceFirst(".*@", "");
    }
}
