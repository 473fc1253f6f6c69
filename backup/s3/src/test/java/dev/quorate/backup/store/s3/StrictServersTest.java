package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;

import dev.quorate.OperatorException;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.LocalS3;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.S3Keys;
import dev.quorate.backup.store.Sample;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.backup.store.StrictS3;
import dev.quorate.backup.store.StrictS3.Quirk;
import dev.quorate.backup.store.TestStoreSettings;
import dev.quorate.manager.spec.value.S3Options;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/// Tests the store against the rules of AWS and R2 that the real test servers do not have.
class StrictServersTest {
    private static final ObjectKey KEY = new ObjectKey("prod/a=b");
    private static final StoreSettings SETTINGS =
            TestStoreSettings.withKeys(StoreSettings.DEFAULT, new S3Keys("key", "secret"));
    private static final int PART = StoreSettings.DEFAULT.partBytes();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void everyListingIgnoresNamesThatXmlCannotRepresent(boolean encodes) throws Exception {
        try (var server = encodes ? new StrictS3() : new StrictS3(Quirk.IGNORES_ENCODING_TYPE);
                BackupStore store = server.open(Optional.empty())) {
            server.put("etcd/" + KEY, new byte[1]);
            // Only URL encoding can list the last name.
            List<String> strays =
                    List.of(
                            "prod/\u0001",
                            "\u001f/a",
                            "prod/%61=b",
                            "prod/100%+é",
                            encodes ? "prod/\uffff" : "prod/\u000b");
            for (String stray : strays) {
                server.put("etcd/" + stray, new byte[1]);
                var _ = server.beginUpload("etcd/" + stray, new byte[1]);
            }
            var _ = server.beginUpload("etcd/prod/abandoned", new byte[1]);

            assertThat(store.list("prod/").map(StoredObject::key)).containsExactly(KEY);
            assertThat(store.folders()).containsExactly("prod");
            try (BackupStore past = server.open(Optional.of(server.tick()))) {
                assertThat(past.list("prod/").map(StoredObject::key)).containsExactly(KEY);
            }
            try (var bucket = new S3Bucket(server.address("etcd"), SETTINGS)) {
                new StaleUploads(bucket, Duration.ZERO).sweepOnce(KEY.text(), server.tick());
            }
            assertThat(server.keysOfUploads())
                    .hasSameSizeAs(strays)
                    .doesNotContain("etcd/prod/abandoned");
        }
    }

    @Test
    void largeObjectHasLargerPartsOfOneSize() throws Exception {
        byte[] content = Sample.bytes(1, 3 * PART);
        try (var server = new StrictS3(Quirk.EQUAL_PARTS);
                BackupStore store = server.open(Optional.empty())) {
            store.put(
                    KEY,
                    ObjectSource.sized(100L << 30, ObjectSource.of(content)),
                    PutCondition.ALWAYS);

            assertThat(server.partSizes()).hasSize(3);
            assertThat(server.partSizes().getFirst() * 10_000L).isGreaterThan(100L << 30);
            try (var in = store.open(KEY, 0)) {
                assertThat(Arrays.mismatch(in.readAllBytes(), content)).isEqualTo(-1);
            }
        }
    }

    @Test
    void saysThatDirectoryBucketsAreNotSupported() throws Exception {
        try (var server = new StrictS3(Quirk.NO_CONTENT_MD5);
                BackupStore store = server.open(Optional.empty())) {
            assertThatThrownBy(() ->
                            store.put(KEY, ObjectSource.of(new byte[1]), PutCondition.IF_ABSENT))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            failed ->
                                    assertThat(failed.remedy().text())
                                            .contains("does not support S3 directory buckets"));
        }
    }

    @Test
    void putsTheBucketOfATenantInThePath() throws Exception {
        try (var server = new StrictS3()) {
            server.put(KEY.text(), new byte[1]);
            // With an IP address, every bucket is in the path.
            int port = server.address("").options().endpoint().orElseThrow().getPort();
            var options =
                    S3Options.NONE.withServer(
                            Optional.of(URI.create("http://localhost:" + port)),
                            Optional.empty(),
                            Optional.empty());

            try (BackupStore store = Stores.open(options.address("s3://acme:backups"), SETTINGS)) {
                assertThat(store.find(KEY)).isPresent();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"aws:kms:dsse, aws:kms:dsse", ", aws:kms"})
    void kmsKeyKeepsTheChosenEncryption(@Nullable String chosen, String sent) throws Exception {
        var header = new AtomicReference<String>();
        HttpServer server = LocalS3.serve(() -> LocalS3.EMPTY_LISTING);
        server.createContext(
                "/backups/prod",
                exchange -> {
                    try (exchange) {
                        exchange.getRequestBody().readAllBytes();
                        header.set(
                                exchange.getRequestHeaders()
                                        .getFirst("x-amz-server-side-encryption"));
                        exchange.sendResponseHeaders(200, -1);
                    }
                });
        var options =
                S3Options.parse(
                                Optional.of("http://127.0.0.1:" + server.getAddress().getPort()),
                                Optional.empty(),
                                true,
                                Optional.empty())
                        .with(Optional.empty(), Optional.of("alias/backups"), Optional.empty())
                        .withSse(Optional.ofNullable(chosen));
        try (BackupStore store = Stores.open(options.address("s3://backups"), SETTINGS)) {
            store.put(KEY, ObjectSource.of(new byte[1]), PutCondition.ALWAYS);

            assertThat(header).hasValue(sent);
        } finally {
            server.stop(0);
        }
    }
}
