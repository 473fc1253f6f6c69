package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.app.backup.StoreTrial;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.S3Keys;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.TestStoreSettings;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.MinioServer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/// Tests the features of buckets that only MinIO has among the test servers.
@Timeout(600)
class VersionedBucketIT {
    private MinioServer server;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        server = new MinioServer(directory);
    }

    @AfterEach
    void stop() {
        if (server != null) {
            server.close();
        }
    }

    private S3Options options() {
        return new S3Options(
                Optional.of(server.endpoint()), Optional.empty(), true, Optional.empty());
    }

    private BackupStore open(S3Options options, Optional<Instant> time) {
        return Stores.open(
                options.address("s3://bucket/etcd").asOf(time),
                TestStoreSettings.withKeys(StoreSettings.DEFAULT, MinioServer.ROOT));
    }

    private void put(String name, String content) {
        server.admin()
                .putObject(
                        request -> request.bucket("bucket").key("etcd/dev/" + name),
                        RequestBody.fromString(content));
    }

    private void delete(String name) {
        server.admin().deleteObject(request -> request.bucket("bucket").key("etcd/dev/" + name));
    }

    private static String read(BackupStore store, String name, long offset) throws Exception {
        try (var in = store.open(new ObjectKey("dev/" + name), offset)) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private void versioning(BucketVersioningStatus status) {
        server.admin()
                .putBucketVersioning(request ->
                        request.bucket("bucket")
                                .versioningConfiguration(versions -> versions.status(status)));
    }

    /// MinIO closes the connection after it has refused a conditional write.
    @Test
    void trialWithoutRetriesSurvivesRefusedConditionalWrites() throws Exception {
        server.admin().createBucket(request -> request.bucket("bucket"));
        StoreOpener stores =
                (address, settings) ->
                        Stores.open(
                                address,
                                TestStoreSettings.withKeys(settings, MinioServer.ROOT)
                                        .withRetries(1, Duration.ofSeconds(30)));
        var warnings = new ArrayList<String>();

        for (int trial = 0; trial < 3; trial++) {
            new StoreTrial(stores, options().address("s3://bucket/etcd"), "prod")
                    .run(new WarningCollector(warnings));
        }

        assertThat(warnings).isEmpty();
    }

    @Test
    void readsThePastBeyondOneThousandVersions() throws Exception {
        server.createLockedBucket("bucket");
        var many = IntStream.range(0, 1100).mapToObj("a%04d"::formatted).toList();
        many.parallelStream().forEach(name -> put(name, name));
        put("buried", "outdated");
        put("buried", "authentic");
        put("deleted-later", "kept");
        put("pruned", "gone");
        delete("pruned");
        var time = Instant.now().plusMillis(2);
        await().until(() -> Instant.now().isAfter(time.plusMillis(2)));
        IntStream.range(0, 1100).forEach(_ -> put("buried", "garbage"));
        delete("deleted-later");
        put("planted", "garbage");
        put("pruned", "garbage");

        try (var past = open(options(), Optional.of(time));
                var unlisted = open(options(), Optional.of(time))) {
            var listed = past.list("dev/").map(object -> object.key().text().substring(4)).toList();

            assertThat(listed)
                    .startsWith(many.toArray(String[]::new))
                    .hasSize(1102)
                    .endsWith("buried", "deleted-later");
            for (var store : List.of(past, unlisted)) {
                assertThat(read(store, "buried", 0)).isEqualTo("authentic");
                assertThat(read(store, "deleted-later", 2)).isEqualTo("pt");
                assertThat(store.find(new ObjectKey("dev/planted"))).isEmpty();
                assertThat(store.find(new ObjectKey("dev/pruned"))).isEmpty();
                assertThat(store.find(new ObjectKey("dev/a"))).isEmpty();
            }
            assertThatThrownBy(() -> past.delete(new ObjectKey("dev/buried")))
                    .hasMessageContaining("read-only");
        }
    }

    @Test
    void reportsEachDegreeOfProtection() throws Exception {
        server.admin().createBucket(request -> request.bucket("bucket"));
        try (var store = open(options(), Optional.empty());
                var past = open(options(), Optional.of(Instant.now()));
                var denied =
                        Stores.open(
                                options().address("s3://bucket"),
                                TestStoreSettings.withKeys(
                                        StoreSettings.DEFAULT, new S3Keys("unknown", "unknown")))) {
            assertThat(store.protection().text()).isEqualTo("not versioned");
            assertThatThrownBy(() -> past.list(""))
                    .hasMessageContaining("the bucket is not versioned");
            versioning(BucketVersioningStatus.ENABLED);
            assertThat(store.protection().text()).isEqualTo("versioned, not locked");
            versioning(BucketVersioningStatus.SUSPENDED);
            assertThat(store.protection().text()).isEqualTo("versioning suspended");
            assertThat(denied.protection().text()).isEqualTo("unknown");
        }
    }

    /// Shows a limit: without a signature to tell them apart, only the server's times order
    /// versions.
    @Test
    void backdatedVersionHidesButDoesNotDestroyTheOriginal() throws Exception {
        server.createLockedBucket("bucket");
        put("object", "authentic");
        var original =
                server.admin().listObjectVersions(list -> list.bucket("bucket")).versions().get(0);
        var forged = original.lastModified().plusMillis(1);
        var request = PutObjectRequest.builder().bucket("bucket").key(original.key());
        request.overrideConfiguration(http -> http.putHeader("X-Minio-Source-Mtime", "" + forged));
        var policy =
                """
                {"Version": "2012-10-17", "Statement": [
                  {"Effect": "Allow", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::*"}]}
                """;

        try (var attacker = server.client(server.credentials(policy));
                var past = open(options(), Optional.of(forged.plusMillis(1)))) {
            attacker.putObject(request.build(), RequestBody.fromString("garbage"));

            assertThat(read(past, "object", 0)).isEqualTo("garbage");
        }
        var get = GetObjectRequest.builder().bucket("bucket").key(original.key());
        var kept = server.admin().getObjectAsBytes(get.versionId(original.versionId()).build());
        assertThat(kept.asUtf8String()).isEqualTo("authentic");
    }

    @Test
    void storesObjectsWithKmsKeyAndStorageClass() throws Exception {
        server.createLockedBucket("bucket");
        var options =
                options()
                        .with(
                                Optional.empty(),
                                Optional.of(MinioServer.KMS_KEY),
                                Optional.of("REDUCED_REDUNDANCY"));
        try (var store = open(options, Optional.empty())) {
            for (var bytes : new int[] {1, StoreSettings.DEFAULT.partBytes() + 1}) {
                store.put(
                        new ObjectKey("dev/" + bytes),
                        ObjectSource.of(new byte[bytes]),
                        PutCondition.IF_ABSENT);

                var head =
                        server.admin()
                                .headObject(request ->
                                        request.bucket("bucket").key("etcd/dev/" + bytes));
                assertThat(head.ssekmsKeyId()).endsWith(MinioServer.KMS_KEY);
                assertThat(head.storageClassAsString()).isEqualTo("REDUCED_REDUNDANCY");
                assertThat(read(store, "" + bytes, 0)).hasSize(bytes);
            }
        }
    }

    @Test
    void passesTheTrialOfAnAdoptionWithAes256InALockedBucket() throws Exception {
        server.createLockedBucket("bucket");
        var address = options().withSse(Optional.of("AES256")).address("s3://bucket/etcd");
        var warnings = new ArrayList<String>();

        new StoreTrial(
                        (at, settings) ->
                                Stores.open(
                                        at, TestStoreSettings.withKeys(settings, MinioServer.ROOT)),
                        address,
                        "dev")
                .run(new WarningCollector(warnings));

        assertThat(warnings).isEmpty();
        assertThat(
                        server.admin()
                                .listObjectVersions(request -> request.bucket("bucket"))
                                .versions())
                .isNotEmpty()
                .allSatisfy(version -> {
                    var head =
                            server.admin()
                                    .headObject(request ->
                                            request.bucket("bucket")
                                                    .key(version.key())
                                                    .versionId(version.versionId()));
                    assertThat(head.serverSideEncryptionAsString()).isEqualTo("AES256");
                });
    }

    @Test
    void trialWarnsIfVersionsCannotBeRead() throws Exception {
        server.createLockedBucket("bucket");
        var warnings = new ArrayList<String>();
        try (var proxy = FaultyProxy.inFrontOf(server.endpoint())) {
            proxy.setBehavior(request ->
                    request.target().contains("versionId=")
                            ? new FaultyProxy.Action.Answer(403, "AccessDenied")
                            : new FaultyProxy.Action.Forward(request));
            var options =
                    new S3Options(
                            Optional.of(proxy.endpoint()),
                            Optional.empty(),
                            true,
                            Optional.empty());

            new StoreTrial(
                            (at, settings) ->
                                    Stores.open(
                                            at,
                                            TestStoreSettings.withKeys(settings, MinioServer.ROOT)),
                            options.address("s3://bucket"),
                            "dev")
                    .run(new WarningCollector(warnings));
        }

        assertThat(warnings)
                .singleElement()
                .asString()
                .contains("--store-time", "s3:GetObjectVersion");
    }
}
