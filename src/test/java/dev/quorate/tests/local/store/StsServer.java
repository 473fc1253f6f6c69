package dev.quorate.tests.local.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import javax.net.ssl.SSLContext;

/// An STS server that grants the role [#ROLE] and denies all others.
final class StsServer implements AutoCloseable {
    static final String ROLE = "arn:aws:iam::123456789012:role/backup";
    static final String ROLE_KEY = "ASIAROLE";

    private final HttpsServer server;
    private final List<String> requests = new CopyOnWriteArrayList<>();

    StsServer(SSLContext tls) throws IOException {
        server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls));
        server.createContext("/", this::answer);
        server.start();
    }

    int port() {
        return server.getAddress().getPort();
    }

    /// Returns the form and the `Authorization` header of each request.
    List<String> requests() {
        return List.copyOf(requests);
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            var form =
                    URLDecoder.decode(
                            new String(exchange.getRequestBody().readAllBytes(), UTF_8), UTF_8);
            requests.add(form + " " + exchange.getRequestHeaders().getFirst("Authorization"));
            var granted = form.contains("RoleArn=" + ROLE);
            var body =
                    granted
                            ? """
                            <%1$sResponse><%1$sResult><Credentials>
                            <AccessKeyId>%2$s</AccessKeyId><SecretAccessKey>role-secret</SecretAccessKey>
                            <SessionToken>role-token</SessionToken><Expiration>%3$s</Expiration>
                            </Credentials></%1$sResult></%1$sResponse>
                            """
                                    .formatted(
                                            form.replaceFirst(".*Action=(\\w+).*", "$1"),
                                            ROLE_KEY,
                                            Instant.now().plusSeconds(3600))
                            : "<ErrorResponse><Error><Code>AccessDenied</Code><Message>not"
                                    + " authorized</Message></Error></ErrorResponse>";
            exchange.sendResponseHeaders(granted ? 200 : 403, body.length());
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
