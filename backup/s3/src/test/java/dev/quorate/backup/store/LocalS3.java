package dev.quorate.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;

import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/// A minimal fake S3 server on the loopback interface.
public final class LocalS3 {
    /// The listing of an empty bucket.
    public static final String EMPTY_LISTING =
            """
            <?xml version="1.0" encoding="UTF-8"?>
            <ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">
              <Name>backups</Name><KeyCount>0</KeyCount><IsTruncated>false</IsTruncated>
            </ListBucketResult>
            """;

    private LocalS3() {}

    /// Starts a server that responds to every request with a document.
    public static HttpServer serve(Supplier<String> document) throws IOException {
        return serve(() -> 200, document);
    }

    public static HttpServer serve(IntSupplier status, Supplier<String> document)
            throws IOException {
        var server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        var content = document.get().getBytes(UTF_8);
                        exchange.getResponseHeaders().add("Content-Type", "application/xml");
                        exchange.sendResponseHeaders(status.getAsInt(), content.length);
                        exchange.getResponseBody().write(content);
                    }
                });
        server.start();
        return server;
    }

    public static BackupStore open(int port) {
        var options =
                new S3Options(
                        Optional.of(URI.create("http://127.0.0.1:" + port)),
                        Optional.empty(),
                        true,
                        Optional.empty());
        return Stores.open(
                new S3Address("backups", "", options),
                TestStoreSettings.withKeys(StoreSettings.DEFAULT, new S3Keys("key", "secret")));
    }
}
