package dev.quorate.app.notify;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.http.HttpRoute;
import dev.quorate.net.Urls;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;

/// The URL of a receiver. Its path, query and password are secrets, so they are never printed.
public record ReceiverUrl(URI uri) {
    private static final int TIMEOUT_MILLIS = 10_000;
    private static final int REASON_BYTES_MAX = 128;
    private static final Set<Integer> UNAVAILABLE = Set.of(407, 408, 429, 502, 503, 504);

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

    /// Sends a POST request with this JSON body, or a GET request if the body is empty. A redirect
    /// is not followed: it would turn the POST into a GET, which succeeds and delivers nothing.
    ///
    /// @return the receiver's time, to the second, if the response has it
    /// @throws IOException unless the response has a 2xx status
    public Optional<Instant> send(HttpRoute route, byte[] json) throws IOException {
        HttpURLConnection connection = route.open(uri);
        try {
            int status;
            try {
                status = request(connection, json);
            } catch (IOException failed) {
                throw route.explain(uri, failed);
            }
            if (status / 100 != 2) {
                String text = "HTTP status " + status + reason(connection) + route.through(uri);
                throw UNAVAILABLE.contains(status)
                        ? new IOException(text)
                        : new RejectedException(text);
            }
            long date = connection.getDate();
            return date == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(date));
        } finally {
            connection.disconnect();
        }
    }

    private int request(HttpURLConnection connection, byte[] json) throws IOException {
        connection.setConnectTimeout(TIMEOUT_MILLIS);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        if (uri.getUserInfo() != null) {
            var login = Base64.getEncoder().encodeToString(uri.getUserInfo().getBytes(UTF_8));
            connection.setRequestProperty("Authorization", "Basic " + login);
        }
        if (json.length > 0) {
            connection.setRequestProperty("Content-Type", "application/json");
            connection.setDoOutput(true);
            connection.getOutputStream().write(json);
        }
        return connection.getResponseCode();
    }

    /// Returns the end of a message with the body of an error, if that is one word such as Slack's
    /// `channel_is_archived`. Any other body may repeat the URL.
    private String reason(HttpURLConnection connection) {
        try (InputStream body = connection.getErrorStream()) {
            if (body == null) {
                return "";
            }
            String word = new String(body.readNBytes(REASON_BYTES_MAX), UTF_8).strip();
            boolean safe = word.matches("[a-z_]{1,60}") && !uri.toString().contains(word);
            return safe ? ": " + word : "";
        } catch (IOException _) {
            return "";
        }
    }

    @Override
    public String toString() {
        return uri.getScheme() + "://" + uri.getRawAuthority().replaceFirst(".*@", "");
    }
}
