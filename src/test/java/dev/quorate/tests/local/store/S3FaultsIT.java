package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.S3Keys;
import dev.quorate.backup.store.Sample;
import dev.quorate.backup.store.StoreCapabilities.ConditionalWrites;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.FaultyProxy.Action;
import dev.quorate.tests.support.FaultyProxy.Request;
import dev.quorate.tests.support.S3Server;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/// Tests the S3 store against a faulty server. The server does not check signatures, so the proxy
/// can modify requests.
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class S3FaultsIT {
    private static final int SEVERAL_PARTS = StoreSettings.PART_BYTES_MIN + 1000;
    private static final ObjectKey KEY = new ObjectKey("prod/data");

    private final S3Server server;
    private final FaultyProxy proxy;
    private int testNumber;

    S3FaultsIT(@TempDir Path directory) throws IOException {
        server = S3Server.startWithoutSignatures(directory);
        server.createBucket("backups");
        proxy = FaultyProxy.inFrontOf(server.endpoint());
    }

    @AfterAll
    void stop() throws IOException {
        proxy.close();
        server.close();
    }

    @BeforeEach
    void resetProxy() {
        testNumber++;
        proxy.setBehavior(Action.Forward::new);
        proxy.clearRequests();
    }

    private BackupStore open() {
        return open(3, Duration.ofSeconds(20), Duration.ofHours(24));
    }

    private BackupStore open(int attempts, Duration timeout, Duration abandonedAfter) {
        return open(attempts, timeout, timeout, abandonedAfter);
    }

    private BackupStore open(
            int attempts, Duration attempt, Duration call, Duration abandonedAfter) {
        var options =
                new S3Options(
                        Optional.of(proxy.endpoint()), Optional.empty(), true, Optional.empty());
        var settings =
                new StoreSettings(
                        Optional.of(new S3Keys("any", "secret-of-any")),
                        StoreSettings.PART_BYTES_MIN,
                        2,
                        attempts,
                        attempt,
                        call,
                        abandonedAfter,
                        Optional.empty(),
                        Optional.empty());
        return Stores.open(new S3Address("backups", "place-" + testNumber, options), settings);
    }

    private static byte[] read(BackupStore store, ObjectKey key) throws IOException {
        try (var in = store.open(key, 0)) {
            return in.readAllBytes();
        }
    }

    private static boolean isWriteOfData(Request request) {
        return isWrite(request) && request.target().contains("prod/data");
    }

    /// Matches a single-part upload or the completion of a multipart upload.
    private static boolean isWrite(Request request) {
        return isCompletion(request)
                || (request.method().equals("PUT") && !request.target().contains("partNumber="));
    }

    private static boolean isCompletion(Request request) {
        return request.method().equals("POST") && request.target().contains("uploadId=");
    }

    private void injectFault(int times, Predicate<Request> when, FaultyProxy.Behavior how) {
        var left = new AtomicInteger(times);
        proxy.setBehavior(request ->
                when.test(request) && left.getAndDecrement() > 0
                        ? how.on(request)
                        : new Action.Forward(request));
    }

    private static void assertFails(ThrowingCallable call, ErrorCode code, String... words) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        failure -> {
                            assertThat(failure.code()).isEqualTo(code);
                            assertThat(failure.failure()).isEqualTo(Failure.STORE_UNREACHABLE);
                            assertThat(failure.problem() + " " + failure.remedy().text())
                                    .contains(words)
                                    .doesNotContain("secret-of-any");
                        });
    }

    /// The write succeeds but its response is lost, so the retry finds the client's own object.
    @ParameterizedTest
    @ValueSource(ints = {1000, SEVERAL_PARTS})
    void recognizesOwnWriteAfterLostResponse(int length) throws Exception {
        try (var store = open()) {
            injectFault(1, S3FaultsIT::isWriteOfData, Action.DropResponse::new);
            var bytes = Sample.bytes(1, length);

            var result = store.put(KEY, ObjectSource.of(bytes), PutCondition.IF_ABSENT);

            assertThat(result).isInstanceOf(PutResult.Stored.class);
            assertThat(read(store, KEY)).isEqualTo(bytes);
            assertThat(proxy.requests().stream().filter(S3FaultsIT::isWriteOfData))
                    .hasSizeGreaterThan(1);
        }
    }

    @Test
    void detectsExistingObjectAfterLostResponse() throws Exception {
        try (var store = open()) {
            store.put(KEY, ObjectSource.of(new byte[] {1}), PutCondition.IF_ABSENT);
            injectFault(1, S3FaultsIT::isWriteOfData, Action.DropResponse::new);

            var result = store.put(KEY, ObjectSource.of(new byte[] {2}), PutCondition.IF_ABSENT);

            assertThat(result).isInstanceOf(PutResult.AlreadyExists.class);
            assertThat(read(store, KEY)).containsExactly(1);
        }
    }

    /// The SDK's retry quota lasts for at most 100 retries, and only successful calls refill it.
    @Test
    void stillRetriesAfterALongOutage() throws Exception {
        var source = ObjectSource.of(new byte[] {1});
        try (var store = open()) {
            injectFault(Integer.MAX_VALUE, S3FaultsIT::isWriteOfData, Action.DropResponse::new);
            for (var call = 0; call < 60; call++) {
                assertThatThrownBy(() -> store.put(KEY, source, PutCondition.IF_ABSENT))
                        .hasMessageContaining("no valid response");
            }
            injectFault(1, S3FaultsIT::isWriteOfData, Action.DropResponse::new);

            assertThat(store.put(KEY, source, PutCondition.IF_ABSENT))
                    .isInstanceOf(PutResult.Stored.class);
        }
    }

    @Test
    void resumesTruncatedDownload() throws Exception {
        try (var store = open()) {
            var bytes = Sample.bytes(1, 300_000);
            store.put(KEY, ObjectSource.of(bytes), PutCondition.ALWAYS);
            injectFault(
                    2,
                    request -> request.method().equals("GET") && !request.target().contains("list"),
                    request -> new Action.Truncate(request, 70_000));

            assertThat(read(store, KEY)).isEqualTo(bytes);
            assertThat(proxy.requests()).filteredOn(request -> request.has("Range")).hasSize(2);
        }
    }

    @Test
    void downloadsALargeObjectInRangesAndResumesAfterAFailedRange() throws Exception {
        var content = new byte[(26 << 20) + 1];
        new Random(1).nextBytes(content);
        try (var store = open()) {
            store.put(KEY, out -> out.write(content), PutCondition.ALWAYS);
            proxy.clearRequests();

            assertThat(Arrays.mismatch(read(store, KEY), content)).isEqualTo(-1);
            assertThat(proxy.requests()).filteredOn(S3FaultsIT::isBoundedRange).hasSize(3);

            proxy.clearRequests();
            injectFault(
                    1, S3FaultsIT::isBoundedRange, request -> new Action.Truncate(request, 70_000));

            assertThat(Arrays.mismatch(read(store, KEY), content)).isEqualTo(-1);
            assertThat(proxy.requests())
                    .anyMatch(request -> request.has("Range") && !isBoundedRange(request));
        }
    }

    private static boolean isBoundedRange(Request request) {
        return request.headers().stream().anyMatch(line -> line.matches("(?i)range: .*-\\d+"));
    }

    @Test
    void failsDownloadThatMakesNoProgress() throws Exception {
        try (var store = open()) {
            store.put(KEY, ObjectSource.of(Sample.bytes(1, 300_000)), PutCondition.ALWAYS);
            injectFault(
                    Integer.MAX_VALUE,
                    request -> request.method().equals("GET") && !request.target().contains("list"),
                    request -> new Action.Truncate(request, 0));

            assertThatThrownBy(() -> read(store, KEY)).isInstanceOf(IOException.class);
        }
    }

    @Test
    void retriesWhenServerIsBusy() throws Exception {
        try (var store = open()) {
            injectFault(2, S3FaultsIT::isWriteOfData, _ -> new Action.Answer(503, "SlowDown"));

            assertThat(store.put(KEY, ObjectSource.of(new byte[] {1}), PutCondition.ALWAYS))
                    .isInstanceOf(PutResult.Stored.class);
        }
    }

    @Test
    void reportsServerThatStaysBusy() throws Exception {
        try (var store = open()) {
            proxy.setBehavior(_ -> new Action.Answer(503, "SlowDown"));

            assertFails(
                    () -> store.list(""),
                    ErrorCode.STORE_UNREACHABLE,
                    "503 SlowDown",
                    "3 attempts");
        }
    }

    /// Only the overall timeout can end this call: the server hangs and the attempt timeout is a
    /// day.
    @Test
    void timesOutWhenServerHangs() throws Exception {
        var forever = Duration.ofHours(24);
        try (var store = open(2, forever, Duration.ofMillis(500), forever)) {
            proxy.setBehavior(_ -> new Action.Hang());

            assertFails(() -> store.find(KEY), ErrorCode.STORE_UNREACHABLE, "timed out");
        }
    }

    /// A retry after the attempt timeout would conflict with the first request.
    @Test
    void waitsForSlowMultipartCompletion() throws Exception {
        var attempt = Duration.ofSeconds(2);
        try (var store = open(3, attempt, Duration.ofSeconds(30), Duration.ofHours(24))) {
            injectFault(
                    1,
                    S3FaultsIT::isCompletion,
                    request -> new Action.Delay(request, attempt.multipliedBy(2)));

            assertThat(
                            store.put(
                                    KEY,
                                    ObjectSource.of(Sample.bytes(1, SEVERAL_PARTS)),
                                    PutCondition.ALWAYS))
                    .isInstanceOf(PutResult.Stored.class);

            assertThat(proxy.requests()).filteredOn(S3FaultsIT::isCompletion).hasSize(1);
        }
    }

    @ParameterizedTest
    @CsvSource({"501, NotImplemented", "400, InvalidArgument"})
    void checksBeforeWritingIfConditionalWritesAreRejected(int status, String code)
            throws Exception {
        proxy.setBehavior(request ->
                request.has("If-None-Match")
                        ? new Action.Answer(status, code)
                        : new Action.Forward(request));

        assertNoOverwrite(ConditionalWrites.REFUSED, ConditionalWrites.REFUSED, "rejects");
    }

    @Test
    void checksBeforeWritingIfConditionalWritesAreIgnored() throws Exception {
        proxy.setBehavior(request -> new Action.Forward(request.without("If-None-Match")));

        assertNoOverwrite(ConditionalWrites.IGNORED, ConditionalWrites.IGNORED, "ignores");
    }

    @Test
    void detectsConditionsIgnoredOnlyForMultipartUploads() throws Exception {
        proxy.setBehavior(request ->
                new Action.Forward(
                        isCompletion(request) ? request.without("If-None-Match") : request));

        assertNoOverwrite(
                ConditionalWrites.HONORED, ConditionalWrites.IGNORED, "multipart uploads");
    }

    private void assertNoOverwrite(
            ConditionalWrites ofPut, ConditionalWrites ofMultipart, String caveat)
            throws Exception {
        try (var store = open()) {
            for (var length : List.of(1000, SEVERAL_PARTS)) {
                var key = new ObjectKey("prod/" + length);
                var first = ObjectSource.of(Sample.bytes(1, length));
                var second = ObjectSource.of(Sample.bytes(2, length));

                assertThat(store.put(key, first, PutCondition.IF_ABSENT))
                        .isEqualTo(store.put(key, first, PutCondition.IF_ABSENT))
                        .isInstanceOf(PutResult.Stored.class);
                assertThat(store.put(key, second, PutCondition.IF_ABSENT))
                        .isInstanceOf(PutResult.AlreadyExists.class);
                assertThat(read(store, key)).isEqualTo(Sample.bytes(1, length));
            }
            assertThat(store.capabilities().conditionalPut()).isEqualTo(ofPut);
            assertThat(store.capabilities().conditionalMultipart()).isEqualTo(ofMultipart);
            assertThat(store.capabilities().warnings()).anyMatch(text -> text.contains(caveat));
            assertThat(store.list("").map(object -> object.key().text()))
                    .containsExactly("prod/1000", "prod/" + SEVERAL_PARTS);
        }
    }

    @Test
    void abortsUploadWhenPartIsDenied() throws Exception {
        try (var store = open()) {
            injectFault(
                    Integer.MAX_VALUE,
                    request -> request.target().contains("partNumber=2"),
                    _ -> new Action.Answer(403, "AccessDenied"));

            assertFails(
                    () ->
                            store.put(
                                    KEY,
                                    ObjectSource.of(Sample.bytes(1, SEVERAL_PARTS)),
                                    PutCondition.IF_ABSENT),
                    ErrorCode.STORE_DENIED,
                    "grant s3:PutObject on arn:aws:s3:::backups/place-%d/prod/data"
                            .formatted(testNumber));

            assertThat(proxy.requests())
                    .anyMatch(request ->
                            request.method().equals("DELETE")
                                    && request.target().contains("uploadId="));
            proxy.setBehavior(Action.Forward::new);
            assertThat(store.find(KEY)).isEmpty();
        }
    }

    @Test
    void abortsOnlyAbandonedUploads() throws Exception {
        injectFault(
                Integer.MAX_VALUE,
                request ->
                        request.method().equals("DELETE")
                                || request.target().contains("partNumber=2"),
                _ -> new Action.Answer(403, "AccessDenied"));
        var source = ObjectSource.of(Sample.bytes(1, SEVERAL_PARTS));
        try (var crashed = open()) {
            assertThatThrownBy(() -> crashed.put(KEY, source, PutCondition.ALWAYS))
                    .isInstanceOf(OperatorException.class);
        }
        proxy.setBehavior(Action.Forward::new);

        assertThat(uploadsAbortedBy(Duration.ofHours(24))).isZero();
        assertThat(uploadsAbortedBy(Duration.ZERO)).isEqualTo(1);
        assertThat(uploadsAbortedBy(Duration.ZERO)).isZero();
    }

    private long uploadsAbortedBy(Duration abandonedAfter) throws Exception {
        proxy.clearRequests();
        try (var store = open(3, Duration.ofSeconds(20), abandonedAfter)) {
            var source = ObjectSource.of(Sample.bytes(2, SEVERAL_PARTS));
            assertThat(store.put(new ObjectKey("prod/other"), source, PutCondition.ALWAYS))
                    .isInstanceOf(PutResult.Stored.class);
        }
        return proxy.requests().stream()
                .filter(request -> request.method().equals("DELETE"))
                .count();
    }

    @Test
    void rejectsResponseWithWrongRange() throws Exception {
        try (var store = open()) {
            store.put(KEY, ObjectSource.of(new byte[] {1, 2, 3}), PutCondition.ALWAYS);
            proxy.setBehavior(request -> new Action.Forward(request.without("Range")));

            assertThatThrownBy(() -> store.open(KEY, 1))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("from byte 1");
        }
    }

    /// Without s3:ListBucket, S3 reports a missing object as denied. A denial does not show that
    /// the object is missing.
    @Test
    void doesNotTreatAccessDeniedAsNotFound() throws Exception {
        try (var store = open()) {
            store.put(KEY, ObjectSource.of(new byte[] {1}), PutCondition.ALWAYS);
            injectFault(
                    Integer.MAX_VALUE,
                    request -> request.method().equals("HEAD"),
                    _ -> new Action.Answer(403, "AccessDenied"));

            assertFails(
                    () -> store.find(KEY),
                    ErrorCode.STORE_DENIED,
                    "s3:GetObject",
                    "s3:ListBucket on arn:aws:s3:::backups");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "GET, list-type, AccessDenied, STORE_DENIED, grant s3:ListBucket on arn:aws:s3:::backups",
        "GET, list-type, ExpiredToken, STORE_LOGIN_FAILED, AWS_SESSION_TOKEN",
        "DELETE, prod, AccessDenied, STORE_DENIED, grant s3:DeleteObject on arn:aws:s3:::backups/",
        "GET, prod, AccessDenied, STORE_DENIED, grant s3:GetObject on arn:aws:s3:::backups/",
    })
    void reportsMissingPermission(
            String method, String target, String code, ErrorCode expected, String words) {
        injectFault(
                Integer.MAX_VALUE,
                request -> request.method().equals(method) && request.target().contains(target),
                _ -> new Action.Answer(403, code));

        assertFails(
                () -> {
                    try (var store = open()) {
                        store.list("");
                        store.delete(KEY);
                        store.open(KEY, 0);
                    }
                },
                expected,
                words);
    }

    @Test
    void reportsClockSkew() {
        var theirs =
                DateTimeFormatter.RFC_1123_DATE_TIME.format(
                        Instant.now().plus(Duration.ofHours(1)).atOffset(ZoneOffset.UTC));
        proxy.setBehavior(
                _ -> new Action.Answer(403, "RequestTimeTooSkewed", List.of("Date: " + theirs)));

        assertFails(
                () -> open().list(""),
                ErrorCode.STORE_LOGIN_FAILED,
                "behind the clock of",
                "synchronize this machine's clock");
    }

    @Test
    void reportsBucketRegion() {
        proxy.setBehavior(_ ->
                new Action.Answer(
                        301, "PermanentRedirect", List.of("x-amz-bucket-region: eu-west-3")));

        assertFails(() -> open().list(""), ErrorCode.STORE_MISSING, "--s3-region to eu-west-3");
    }

    @Test
    void doesNotFollowRedirectToAnotherHost() {
        proxy.setBehavior(_ ->
                new Action.Answer(
                        307,
                        "TemporaryRedirect",
                        List.of("Location: " + server.endpoint() + "/backups")));

        assertFails(() -> open().list(""), ErrorCode.STORE_MISSING, "307");
    }

    /// S3 answers both GET and HEAD with 400 for an object that has a customer's key (SSE-C).
    @Test
    void objectEncryptedWithAForeignKeyIsUnreadableAndNoOutage() throws Exception {
        try (var store = open()) {
            var _ = store.put(KEY, out -> out.write(new byte[3]), PutCondition.ALWAYS);
            injectFault(
                    100,
                    request -> request.target().endsWith("/prod/data"),
                    _ -> new Action.Answer(400, "InvalidRequest"));

            assertThat(store.find(KEY).orElseThrow().bytes()).isEqualTo(3);
            assertThatThrownBy(() -> StoredInput.read(store, KEY, 0, 1))
                    .isInstanceOf(UnreadableException.class);
        }
    }

    @Test
    void findsTheCauseOfADeniedHead() throws Exception {
        try (var store = open()) {
            store.put(KEY, ObjectSource.of(new byte[] {1}), PutCondition.ALWAYS);
            proxy.setBehavior(_ -> new Action.Answer(403, "InvalidAccessKeyId"));

            assertFails(() -> store.find(KEY), ErrorCode.STORE_LOGIN_FAILED, "InvalidAccessKeyId");
        }
    }
}
