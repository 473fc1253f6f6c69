package dev.quorate.manager.release.install;

import dev.quorate.Deadline;
import dev.quorate.Text;
import dev.quorate.http.HttpRoute;
import dev.quorate.http.RetryAfter;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.Sha256;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.net.Urls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Downloads one file from an `https`, `http` or `file` URL, with time and size limits.
final class Download {
    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);

    /// Covers an unresponsive DNS server, which the connect timeout does not.
    private static final Duration OPEN_LIMIT = Duration.ofSeconds(10);

    private static final Duration STALL_LIMIT = Duration.ofSeconds(20);
    private static final Duration TOTAL_LIMIT = Duration.ofMinutes(30);

    private static final Duration RETRY_LIMIT = Duration.ofMinutes(1);
    private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);
    private static final int REDIRECTS_MAX = 10;

    private final URI address;
    private final HttpRoute route;
    private final ReleaseProgress progress;

    Download(URI address, HttpRoute route, ReleaseProgress progress) {
        this.route = route;
        this.address = address;
        this.progress = progress;
    }

    /// @return the digest of the written file
    /// @throws IOException if the download fails or is incomplete
    Sha256 to(Path file, long bytesMax) throws IOException, InterruptedException {
        try (var body = open();
                var digesting = new DigestInputStream(body.stream, Sha256.newDigest());
                var out = DiskReserve.output(file)) {
            copy(digesting, body.length, out, bytesMax);
            return Sha256.of(digesting.getMessageDigest());
        }
    }

    /// Returns the whole file as text.
    String text(int bytesMax) throws IOException, InterruptedException {
        try (var body = open();
                var out = new ByteArrayOutputStream()) {
            copy(body.stream, body.length, out, bytesMax);
            return out.toString(StandardCharsets.UTF_8);
        }
    }

    private void copy(InputStream in, long length, OutputStream out, long bytesMax)
            throws IOException {
        var deadline = Deadline.after(TOTAL_LIMIT);
        var buffer = new byte[1 << 16];
        long done = 0;
        for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
            done += read;
            if (done > bytesMax) {
                throw new IOException("%s is larger than %d bytes".formatted(address, bytesMax));
            }
            if (deadline.expired()) {
                throw new IOException(
                        "download of %s timed out after %s"
                                .formatted(address, Text.duration(TOTAL_LIMIT)));
            }
            out.write(buffer, 0, read);
            progress.bytes(done, length);
        }
        if (length >= 0 && done != length) {
            throw new IOException(
                    "download of %s was truncated after %d of %d bytes"
                            .formatted(address, done, length));
        }
    }

    private Body open() throws IOException, InterruptedException {
        if ("file".equals(address.getScheme())) {
            var file = Path.of(address);
            return new Body(Files.newInputStream(file), Files.size(file));
        }
        var retries = new RetryAfter(RETRY_LIMIT);
        URI url = address;
        int redirects = 0;
        while (true) {
            HttpURLConnection connection = request(url);
            int status = connection.getResponseCode();
            if (status == HttpURLConnection.HTTP_OK) {
                return new Body(connection.getInputStream(), connection.getContentLengthLong());
            }
            String location = connection.getHeaderField("Location");
            String retryAfter = connection.getHeaderField(RetryAfter.HEADER);
            connection.disconnect();
            if (REDIRECTS.contains(status) && location != null && redirects < REDIRECTS_MAX) {
                url = redirect(url, location);
                redirects++;
            } else if (status == HttpURLConnection.HTTP_NOT_FOUND) {
                throw new IOException("%s does not exist (404)".formatted(address));
            } else if (!retries.await(status, retryAfter)) {
                throw new IOException(
                        "%s returned HTTP status %d%s"
                                .formatted(address, status, route.through(url)));
            }
        }
    }

    /// Returns the target of a redirect, which must not give up TLS.
    private URI redirect(URI from, String location) throws IOException {
        try {
            URI to = from.resolve(new URI(location));
            if (Urls.hasHost(to)
                    && (to.getScheme().equals("https")
                            || to.getScheme().equals(from.getScheme()))) {
                return to;
            }
        } catch (URISyntaxException _) {
            // The exception's message repeats the URL, which may be signed.
        }
        throw new IOException("%s redirects to a URL that is not https".formatted(address));
    }

    /// Returns a connection that has received the headers of its response.
    private HttpURLConnection request(URI url) throws IOException, InterruptedException {
        HttpURLConnection connection = route.open(url);
        connection.setConnectTimeout((int) CONNECT_LIMIT.toMillis());
        connection.setReadTimeout((int) STALL_LIMIT.toMillis());
        var response = new FutureTask<>(connection::getResponseCode);
        Thread.ofVirtual().start(response);
        try {
            response.get(OPEN_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
            return connection;
        } catch (TimeoutException | InterruptedException e) {
            connection.disconnect();
            if (e instanceof InterruptedException interrupted) {
                throw interrupted;
            }
            throw new IOException(
                    "no response from %s within %s%s"
                            .formatted(
                                    Urls.host(url), Text.duration(OPEN_LIMIT), route.through(url)),
                    e);
        } catch (ExecutionException e) {
            connection.disconnect();
            if (e.getCause() instanceof IOException failure) {
                throw route.explain(url, failure);
            }
            throw new IOException("cannot download %s".formatted(address), e);
        }
    }

    private record Body(InputStream stream, long length) implements AutoCloseable {
        @Override
        public void close() throws IOException {
            stream.close();
        }
    }
}
