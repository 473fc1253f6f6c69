package dev.quorate.manager.release.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.quorate.http.HttpRoute;
import dev.quorate.io.Sha256;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.manager.release.TestMachine;
import dev.quorate.manager.spec.local.TestPorts;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

class DownloadTest {
    private static final byte[] CONTENT = "x".repeat(100_000).getBytes(StandardCharsets.US_ASCII);

    @TempDir Path directory;
    HttpServer server;

    @BeforeEach
    void startServer() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/file", exchange -> answer(exchange, 200, CONTENT.length, CONTENT));
        server.createContext("/missing", exchange -> answer(exchange, 404, -1, new byte[0]));
        server.createContext("/denied", exchange -> answer(exchange, 403, -1, new byte[0]));
        server.createContext("/cut", exchange -> answer(exchange, 200, 200_000, CONTENT));
        server.createContext("/unsized", exchange -> answer(exchange, 200, 0, CONTENT));
        server.createContext(
                "/moved",
                exchange -> {
                    exchange.getResponseHeaders().add("Location", address("/file").toString());
                    answer(exchange, 302, -1, new byte[0]);
                });
        server.start();
    }

    @AfterEach
    void stopServer() {
        server.stop(0);
    }

    @Test
    void writesFileAndReturnsDigest() throws Exception {
        var file = directory.resolve("file");

        assertThat(download("/file").to(file, CONTENT.length).hex())
                .isEqualTo(TestMachine.digest(CONTENT));
        assertThat(file).hasBinaryContent(CONTENT);
        assertThat(download("/moved").to(file, CONTENT.length)).isEqualTo(Sha256.of(file));
    }

    @Test
    void reportsHttpStatus() {
        assertThatIOException()
                .isThrownBy(() -> download("/missing").text(100))
                .withMessage(address("/missing") + " does not exist (404)");
        assertThatIOException()
                .isThrownBy(() -> download("/denied").text(100))
                .withMessage(address("/denied") + " returned HTTP status 403");
    }

    @Test
    void rejectsTruncatedDownload() {
        assertThatIOException()
                .isThrownBy(() -> download("/cut").to(directory.resolve("f"), 1 << 20));
    }

    @Test
    void enforcesSizeLimitRegardlessOfContentLength() {
        assertThatIOException()
                .isThrownBy(() -> download("/unsized").text(1000))
                .withMessageContaining("larger than 1000 bytes");
    }

    @Test
    void failsFastOnRefusedConnection() {
        var port = server.getAddress().getPort();
        server.stop(0);

        assertThatIOException()
                .isThrownBy(() -> download("http://127.0.0.1:%d/x".formatted(port)).text(100));
    }

    @Test
    void repeatsARequestIfTheServerAsksForIt() throws Exception {
        var requests = new AtomicInteger();
        server.createContext(
                "/busy",
                exchange -> {
                    exchange.getResponseHeaders().add("Retry-After", "0");
                    answer(exchange, requests.incrementAndGet() < 3 ? 429 : 200, 0, CONTENT);
                });

        assertThat(download("/busy").text(CONTENT.length)).hasSize(CONTENT.length);
        assertThat(requests).hasValue(3);
    }

    /// Nothing listens at the first URL, so only the proxy can answer for it.
    @Test
    void choosesTheProxyAgainAfterARedirect() throws Exception {
        var route =
                HttpRoute.internet(
                        Map.of(
                                "http_proxy", address("").toString(),
                                "no_proxy", address("").getAuthority()));
        server.removeContext("/file");
        server.createContext(
                "/file",
                exchange -> {
                    boolean proxied = exchange.getRequestURI().isAbsolute();
                    answer(exchange, proxied ? 403 : 200, 0, CONTENT);
                });
        var url = URI.create("http://127.0.0.1:%d/moved".formatted(TestPorts.free()));

        assertThat(new Download(url, route, ReleaseProgress.SILENT).text(CONTENT.length))
                .hasSize(CONTENT.length);
    }

    @Test
    void refusesARedirectToAFile() {
        server.createContext(
                "/local",
                exchange -> {
                    exchange.getResponseHeaders().add("Location", directory.toUri().toString());
                    answer(exchange, 302, -1, new byte[0]);
                });

        assertThatIOException()
                .isThrownBy(() -> download("/local").text(100))
                .withMessageEndingWith("redirects to a URL that is not https");
    }

    private Download download(String path) {
        var address = path.startsWith("/") ? address(path) : URI.create(path);
        return new Download(address, HttpRoute.DIRECT, ReleaseProgress.SILENT);
    }

    private URI address(String path) {
        return URI.create("http://127.0.0.1:%d%s".formatted(server.getAddress().getPort(), path));
    }

    private static void answer(HttpExchange exchange, int status, long length, byte[] body)
            throws IOException {
        exchange.sendResponseHeaders(status, length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
