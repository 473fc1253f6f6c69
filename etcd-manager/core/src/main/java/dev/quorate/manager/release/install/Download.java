package dev.quorate.manager.release.install;

import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.certs.Tls;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.Sha256;
import dev.quorate.manager.release.ReleaseProgress;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import javax.net.ssl.HttpsURLConnection;

/// Downloads one file from an `https`, `http` or `file` URL, with time and size limits.
final class Download {
    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);

    /// Covers an unresponsive DNS server, which the connect timeout does not.
    private static final Duration OPEN_LIMIT = Duration.ofSeconds(10);

    private static final Duration STALL_LIMIT = Duration.ofSeconds(20);
    private static final Duration TOTAL_LIMIT = Duration.ofMinutes(30);

    private final URI address;
    private final ReleaseProgress progress;

    Download(URI address, ReleaseProgress progress) {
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
        var connection = (HttpURLConnection) address.toURL().openConnection();
        if (connection instanceof HttpsURLConnection https) {
            try {
                https.setSSLSocketFactory(Tls.systemSocketFactory());
            } catch (OperatorException noCas) {
                throw new IOException(noCas.problem(), noCas);
            }
        }
        connection.setConnectTimeout((int) CONNECT_LIMIT.toMillis());
        connection.setReadTimeout((int) STALL_LIMIT.toMillis());
        connection.setRequestProperty("User-Agent", "quorate");
        var response = new FutureTask<>(() -> readResponse(connection));
        Thread.ofVirtual().start(response);
        try {
            return response.get(OPEN_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | InterruptedException e) {
            connection.disconnect();
            if (e instanceof InterruptedException interrupted) {
                throw interrupted;
            }
            throw new IOException(
                    "no response from %s within %s"
                            .formatted(address.getHost(), Text.duration(OPEN_LIMIT)),
                    e);
        } catch (ExecutionException e) {
            connection.disconnect();
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw new IOException("cannot download %s".formatted(address), e);
        }
    }

    private Body readResponse(HttpURLConnection connection) throws IOException {
        var status = connection.getResponseCode();
        if (status == HttpURLConnection.HTTP_NOT_FOUND) {
            throw new IOException("%s does not exist (404)".formatted(address));
        }
        if (status != HttpURLConnection.HTTP_OK) {
            throw new IOException("%s returned HTTP status %d".formatted(address, status));
        }
        return new Body(connection.getInputStream(), connection.getContentLengthLong());
    }

    private record Body(InputStream stream, long length) implements AutoCloseable {
        @Override
        public void close() throws IOException {
            stream.close();
        }
    }
}
