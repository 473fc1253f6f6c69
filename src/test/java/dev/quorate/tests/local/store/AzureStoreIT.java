package dev.quorate.tests.local.store;

import static dev.quorate.backup.store.PutCondition.ALWAYS;
import static dev.quorate.backup.store.PutCondition.IF_ABSENT;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.azure.storage.blob.BlobClient;
import com.azure.storage.blob.models.AccessTier;
import com.azure.storage.blob.models.BlockListType;
import com.azure.storage.blob.specialized.BlobLeaseClientBuilder;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.app.backup.StoreTrial;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.Sample;
import dev.quorate.backup.store.StoreContract;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoreRequests;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoreSettings.SavedVariables;
import dev.quorate.manager.spec.value.AzureAddress;
import dev.quorate.tests.support.AzuriteServer;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.FaultyProxy.Action;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;

/// Runs the store contract against Azurite, and the faults that it can reproduce.
class AzureStoreIT implements StoreContract {
    private static final String CONTAINER = "etcd-backups";
    private static final ObjectKey KEY = new ObjectKey("prod/data.zst");

    private static AzuriteServer server;

    private final String prefix = "team/" + UUID.randomUUID();

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        server = AzuriteServer.start(directory, "127.0.0.1");
        server.container(CONTAINER);
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    public AzureAddress address() {
        return new AzureAddress(
                AzuriteServer.ACCOUNT, CONTAINER, prefix, Optional.of(server.endpoint()));
    }

    @Override
    public StoreSettings settings() {
        return settingsWith("AZURE_STORAGE_KEY", AzuriteServer.KEY);
    }

    private static StoreSettings settingsWith(String variable, String value) {
        return new StoreSettings(
                Optional.empty(),
                PART,
                4,
                5,
                Duration.ofSeconds(30),
                Duration.ofMinutes(1),
                Duration.ofHours(24),
                Optional.empty(),
                Optional.of(new SavedVariables(Path.of("store.env"), Map.of(variable, value))));
    }

    @Override
    public int raceRounds() {
        return 3;
    }

    private BackupStore store() {
        return Stores.open(address(), settings());
    }

    private BlobClient blob() {
        return server.container(CONTAINER).getBlobClient(prefix + "/" + KEY);
    }

    private byte[] stored() {
        return blob().downloadContent().toBytes();
    }

    private static OperatorException failureOf(ThrowingCallable call) {
        OperatorException failure = catchThrowableOfType(OperatorException.class, call);
        assertThat(failure).isNotNull().hasNoCause();
        return failure;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "AZURE_STORAGE_KEY",
                "AZURE_STORAGE_SAS_TOKEN",
                "AZURE_STORAGE_CONNECTION_STRING"
            })
    void passesTheTrialOfAnAdoption(String variable) throws Exception {
        String value =
                switch (variable) {
                    case "AZURE_STORAGE_KEY" -> AzuriteServer.KEY;
                    case "AZURE_STORAGE_SAS_TOKEN" ->
                            "?" + server.sas(CONTAINER, "rwdl", Duration.ofHours(1));
                    default -> server.connectionString();
                };
        var warnings = new ArrayList<String>();

        new StoreTrial(
                        (address, _) -> Stores.open(address, settingsWith(variable, value)),
                        address(),
                        "prod")
                .run(new WarningCollector(warnings));

        assertThat(warnings).isEmpty();
    }

    /// With the same block IDs, the failed writer's first block would be in the other's blob.
    @Test
    void blocksOfAnotherWriterNeverEnterABlob() throws Exception {
        byte[] own = Sample.bytes(1, 2 * PART + 1);
        try (BackupStore store = store()) {
            ObjectSource failing =
                    out -> {
                        out.write(Sample.bytes(2, PART + 1));
                        awaitStagedBlocks(3);
                        throw new IOException("the member went away");
                    };

            store.put(
                    KEY,
                    out -> {
                        out.write(own);
                        awaitStagedBlocks(2);
                        assertThatThrownBy(() -> store.put(KEY, failing, IF_ABSENT))
                                .hasMessage("the member went away");
                    },
                    IF_ABSENT);
        }

        assertThat(stored()).isEqualTo(own);
    }

    @Test
    void writerWhoseBlocksWereDiscardedFailsInsteadOfMixing() throws Exception {
        byte[] other = Sample.bytes(2, 2 * PART + 1);
        try (BackupStore store = store()) {
            ObjectSource overtaken =
                    out -> {
                        out.write(Sample.bytes(1, 2 * PART + 1));
                        awaitStagedBlocks(2);
                        store.put(KEY, ObjectSource.of(other), ALWAYS);
                    };

            assertThat(failureOf(() -> store.put(KEY, overtaken, ALWAYS)).code())
                    .isEqualTo(ErrorCode.STORE_FAILED);
        }

        assertThat(stored()).isEqualTo(other);
    }

    private void awaitStagedBlocks(int count) {
        await().atMost(Duration.ofSeconds(30))
                .ignoreExceptions()
                .until(() ->
                        blob().getBlockBlobClient()
                                        .listBlocks(BlockListType.UNCOMMITTED)
                                        .getUncommittedBlocks()
                                        .size()
                                == count);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, PART + 3})
    void recognizesItsOwnBlobAfterALostResponse(int length) throws Exception {
        var dropped = new AtomicBoolean();
        byte[] bytes = Sample.bytes(1, length);
        try (var proxy = FaultyProxy.inFrontOf(server.endpoint());
                BackupStore store = through(proxy)) {
            proxy.setBehavior(request ->
                    request.has("If-None-Match") && !dropped.getAndSet(true)
                            ? new Action.DropResponse(request)
                            : new Action.Forward(request));

            assertThat(store.put(KEY, ObjectSource.of(bytes), IF_ABSENT))
                    .isInstanceOf(PutResult.Stored.class);
        }

        assertThat(dropped).isTrue();
        assertThat(stored()).isEqualTo(bytes);
    }

    @Test
    void resumesADownloadAfterALostConnection() throws Exception {
        var cut = new AtomicBoolean();
        byte[] bytes = Sample.bytes(1, 1 << 20);
        try (var proxy = FaultyProxy.inFrontOf(server.endpoint());
                BackupStore store = through(proxy)) {
            store.put(KEY, ObjectSource.of(bytes), IF_ABSENT);
            proxy.setBehavior(request ->
                    request.has("If-Match") && !cut.getAndSet(true)
                            ? new Action.Truncate(request, 1000)
                            : new Action.Forward(request));

            try (InputStream in = store.open(KEY, 0)) {
                assertThat(in.readAllBytes()).isEqualTo(bytes);
            }
        }

        assertThat(cut).isTrue();
    }

    private BackupStore through(FaultyProxy proxy) {
        return Stores.open(
                address().at(URI.create(proxy.endpoint() + "/" + AzuriteServer.ACCOUNT)),
                settings());
    }

    @Test
    void neverContinuesADownloadWithAnotherVersion() throws Exception {
        try (BackupStore store = store()) {
            store.put(KEY, ObjectSource.of(Sample.bytes(1, 1 << 20)), ALWAYS);
            try (InputStream in = store.open(KEY, 0)) {
                store.put(KEY, ObjectSource.of(Sample.bytes(2, 1 << 20)), ALWAYS);

                assertThatThrownBy(in::readAllBytes)
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("was replaced or deleted during the download");
            }
        }
    }

    @Test
    void explainsALeaseAndASnapshot() throws Exception {
        try (BackupStore store = store()) {
            store.put(KEY, ObjectSource.of(new byte[] {1}), ALWAYS);
            var lease = new BlobLeaseClientBuilder().blobClient(blob()).buildClient();
            lease.acquireLease(-1);

            OperatorException replacing =
                    failureOf(() -> store.put(KEY, ObjectSource.of(new byte[] {2}), ALWAYS));
            assertThat(replacing.problem())
                    .contains("cannot write", "it has a lease", "412 LeaseIdMissing");
            assertThat(replacing.remedy().text())
                    .contains("az storage blob lease break", prefix + "/" + KEY);
            assertThat(failureOf(() -> store.delete(KEY)).problem())
                    .contains("cannot delete", "it has a lease");
            assertThat(store.put(KEY, ObjectSource.of(new byte[] {2}), IF_ABSENT))
                    .isInstanceOf(PutResult.AlreadyExists.class);

            lease.releaseLease();
            blob().createSnapshot();
            assertThat(failureOf(() -> store.delete(KEY)).problem()).contains("it has snapshots");
        }
        assertThat(stored()).containsExactly(1);
    }

    @Test
    void archivedBlobIsColdAndNotMissing() throws Exception {
        try (BackupStore store = store()) {
            store.put(KEY, ObjectSource.of(new byte[] {1}), ALWAYS);
            blob().setAccessTier(AccessTier.ARCHIVE);

            OperatorException reading = failureOf(() -> store.open(KEY, 0));

            assertThat(reading.code()).isEqualTo(ErrorCode.OBJECT_IN_COLD_STORAGE);
            assertThat(reading.remedy().text())
                    .contains("az storage blob set-tier", "--prefix " + prefix + "/prod/ ");
            assertThat(store.find(KEY)).isPresent();
            assertThat(
                            failureOf(() -> store.put(KEY, ObjectSource.of(new byte[] {2}), ALWAYS))
                                    .problem())
                    .contains("cannot write", "archive tier");
        }
    }

    @Test
    void missingContainerIsNoMissingObject() {
        var absent = new AzureAddress(AzuriteServer.ACCOUNT, "mistyped", "", address().endpoint());
        try (BackupStore store = Stores.open(absent, settings())) {
            assertThat(failureOf(() -> store.find(KEY)).code()).isEqualTo(ErrorCode.STORE_MISSING);
            assertThat(failureOf(() -> store.open(KEY, 0)).code())
                    .isEqualTo(ErrorCode.STORE_MISSING);
            assertThat(failureOf(() -> store.delete(KEY)).problem())
                    .contains("has no container mistyped");
        }
    }

    @Test
    void wrongKeyIsNoMissingObject() {
        try (BackupStore store =
                Stores.open(address(), settingsWith("AZURE_STORAGE_KEY", "d3Jvbmc="))) {
            OperatorException failure = failureOf(() -> store.find(KEY));

            assertThat(failure.code()).isEqualTo(ErrorCode.STORE_LOGIN_FAILED);
            assertThat(failure.remedy().text()).contains("AZURE_STORAGE_KEY (saved in store.env)");
        }
    }

    @Test
    void sasWithoutThePermissionToWriteIsDenied() throws IOException {
        String sas = server.sas(CONTAINER, "rl", Duration.ofHours(1));
        try (BackupStore store =
                Stores.open(address(), settingsWith("AZURE_STORAGE_SAS_TOKEN", sas))) {
            assertThat(store.find(KEY)).isEmpty();

            OperatorException failure =
                    failureOf(() -> store.put(KEY, ObjectSource.of(new byte[1]), IF_ABSENT));

            assertThat(failure.code()).isEqualTo(ErrorCode.STORE_DENIED);
            assertThat(failure.remedy().text()).contains("read, write, delete and list");
        }
    }

    @Test
    void countsItsRequests() throws IOException {
        try (BackupStore store = store()) {
            assertThat(store.find(KEY)).isEmpty();
            long listings = requests(StoreRequests.Kind.LIST);
            long lookups = requests(StoreRequests.Kind.HEAD);

            assertThat(store.list("")).isEmpty();
            assertThat(store.find(KEY)).isEmpty();

            assertThat(requests(StoreRequests.Kind.LIST)).isEqualTo(listings + 1);
            assertThat(requests(StoreRequests.Kind.HEAD)).isEqualTo(lookups + 1);
        }
    }

    private long requests(StoreRequests.Kind kind) {
        return StoreRequests.totals()
                .getOrDefault(new StoreRequests.Counter(address().toString(), kind), 0L);
    }

    @Test
    void reportsTheClockAndUnknownProtection() throws IOException {
        try (BackupStore store = store()) {
            assertThat(store.protection()).isEqualTo(StoreProtection.UNKNOWN);
            assertThat(store.clockAhead()).contains(Duration.ZERO);
        }
    }
}
