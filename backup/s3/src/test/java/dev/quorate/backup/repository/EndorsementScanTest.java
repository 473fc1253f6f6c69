package dev.quorate.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.LocalS3;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tests the scan against the holder of a leaked key, who shows it a forged object and then puts
/// the genuine object back.
class EndorsementScanTest {
    private static final String LISTING =
            """
            <ListBucketResult><IsTruncated>false</IsTruncated><Contents>
              <Key>prod/holds/a.json</Key><Size>1</Size><LastModified>2026-03-01T12:00:00Z</LastModified>
            </Contents></ListBucketResult>
            """;

    private final SigningKey leaked = SigningKey.create();
    private final byte[] genuine = SignedJson.write(new Document("genuine"), leaked);
    private final byte[] forged = SignedJson.write(new Document("forged"), leaked);

    private record Document(String text) {}

    /// Renaming a directory does not change the change times of its files.
    @Test
    void forgedFileDoesNotGetTheTimeOfTheGenuineFile(@TempDir Path root) throws IOException {
        Path shown = Files.createDirectories(root.resolve("prod/holds"));
        Path hidden = Files.createDirectories(root.resolve("hidden"));
        Instant before = write(hidden, genuine);
        Instant leak = before;
        while (!leak.isAfter(before)) {
            leak = write(shown, forged);
        }
        var address = new StoreAddress.Directory(root);
        BackupStore store =
                new ForwardingStore(Stores.open(address)) {
                    @Override
                    public InputStream open(ObjectKey key, long offset) throws IOException {
                        return swapAfter(super.open(key, offset));
                    }

                    @Override
                    public DatedBytes readDated(ObjectKey key, long offset, int length)
                            throws IOException {
                        return swapAfter(super.readDated(key, offset, length));
                    }

                    private <T> T swapAfter(T read) throws IOException {
                        if (Files.exists(hidden)) {
                            Files.move(shown, root.resolve("forged"));
                            Files.move(hidden, shown);
                        }
                        return read;
                    }
                };

        expectOnlyTheGenuineObjectEndorsed(store, leak);
    }

    /// Deleting the newest version of an object reveals the earlier version with its own time.
    @Test
    void forgedVersionDoesNotGetTheTimeOfTheGenuineVersion() throws IOException {
        var forgeryDeleted = new AtomicBoolean();
        var server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                request -> {
                    if (!request.getRequestURI().getPath().endsWith(".json")) {
                        respond(request, LISTING.getBytes(UTF_8), "12:00:00");
                    } else if (forgeryDeleted.getAndSet(true)) {
                        respond(request, genuine, "12:00:00");
                    } else {
                        respond(request, forged, "12:00:01");
                    }
                });
        server.start();
        try (BackupStore store = LocalS3.open(server.getAddress().getPort())) {
            // S3 truncates times, so the forgery appears to be older than the leak.
            expectOnlyTheGenuineObjectEndorsed(store, Instant.parse("2026-03-01T12:00:01.500Z"));
        } finally {
            server.stop(0);
        }
    }

    private void expectOnlyTheGenuineObjectEndorsed(BackupStore store, Instant leak)
            throws IOException {
        assertThat(scan(store, leak))
                .as("during the swap")
                .isEqualTo(new EndorsementScan.Summary(0, 0, 1, List.of()));
        assertThat(scan(store, leak))
                .as("after the swap")
                .isEqualTo(new EndorsementScan.Summary(1, 0, 0, List.of()));
    }

    private EndorsementScan.Summary scan(BackupStore store, Instant leak) throws IOException {
        var scan = new EndorsementScan("prod", leaked.verifyingKey(), Optional.of(leak));
        scan.add(store, RecordIndex.none(store, new RepositoryLayout("prod")));
        return scan.summary();
    }

    private static Instant write(Path directory, byte[] content) throws IOException {
        Path file = Files.write(directory.resolve("a.json"), content);
        return ((FileTime) Files.getAttribute(file, "unix:ctime")).toInstant();
    }

    private static void respond(HttpExchange request, byte[] content, String time)
            throws IOException {
        try (request) {
            request.getResponseHeaders()
                    .add("Last-Modified", "Sun, 01 Mar 2026 %s GMT".formatted(time));
            if (request.getRequestMethod().equals("HEAD")) {
                request.getResponseHeaders().add("Content-Length", String.valueOf(content.length));
                request.sendResponseHeaders(200, -1);
            } else {
                request.sendResponseHeaders(200, content.length);
                request.getResponseBody().write(content);
            }
        }
    }
}
