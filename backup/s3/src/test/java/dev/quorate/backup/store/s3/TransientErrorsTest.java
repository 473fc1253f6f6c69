package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.LocalS3;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.S3Keys;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.TestStoreSettings;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.services.sts.model.StsException;

import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/// Checks that a server's request to retry is followed, and never taken for a refusal.
class TransientErrorsTest {
    private static final ObjectKey KEY = new ObjectKey("a");

    @ParameterizedTest
    @CsvSource({
        "400, RequestTimeout",
        "400, SlowDown",
        "400, KMS.ThrottlingException",
        "408, RequestTimeout",
        "409, OperationAborted",
        "429, TooManyRequests",
        "503, SlowDown"
    })
    void repeatsTheRequestAndThenReportsAnOutage(int status, String code) throws Exception {
        var requests = new AtomicInteger();
        HttpServer server =
                LocalS3.serve(
                        () -> status,
                        () -> {
                            requests.incrementAndGet();
                            return error(code);
                        });
        try (BackupStore store = open(server)) {
            assertThatThrownBy(() -> store.list("").close())
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            failed ->
                                    assertThat(failed.code())
                                            .isEqualTo(ErrorCode.STORE_UNREACHABLE))
                    .hasMessageContaining(code + " after 2 attempts");
            assertThat(requests).hasValue(2);
        } finally {
            server.stop(0);
        }
    }

    @Test
    void lastingConflictOfAConditionalWriteIsAnOutage() throws Exception {
        HttpServer server = LocalS3.serve(() -> LocalS3.EMPTY_LISTING);
        server.createContext(
                "/backups/",
                exchange -> {
                    try (exchange) {
                        exchange.getRequestBody().readAllBytes();
                        if (exchange.getRequestMethod().equals("HEAD")) {
                            exchange.sendResponseHeaders(404, -1);
                            return;
                        }
                        byte[] body = error("ConditionalRequestConflict").getBytes(UTF_8);
                        exchange.sendResponseHeaders(409, body.length);
                        exchange.getResponseBody().write(body);
                    }
                });
        try (BackupStore store = open(server)) {
            assertThatThrownBy(() ->
                            store.put(KEY, ObjectSource.of(new byte[1]), PutCondition.IF_ABSENT))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            failed ->
                                    assertThat(failed.code())
                                            .isEqualTo(ErrorCode.STORE_UNREACHABLE))
                    .hasMessageContaining("conflict with another request");
        } finally {
            server.stop(0);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "400, Throttling, STORE_UNREACHABLE",
        "400, IDPCommunicationError, STORE_UNREACHABLE",
        "503, ServiceUnavailable, STORE_UNREACHABLE",
        "403, AccessDenied, STORE_LOGIN_FAILED"
    })
    void busyStsIsNoFailedLogin(int status, String code, ErrorCode expected) {
        var settings =
                new S3Settings(
                        new S3Address("backups", "", S3Options.NONE),
                        StoreSettings.DEFAULT,
                        Map.of(),
                        ProfileFile.aggregator().build());
        var routes = new ProxyRoutes(Map.of());
        RuntimeException answer =
                StsException.builder()
                        .statusCode(status)
                        .awsErrorDetails(AwsErrorDetails.builder().errorCode(code).build())
                        .build();

        OperatorException error =
                new S3Failures(settings, Optional.of("a role"), routes, Clock.systemUTC())
                        .ofCredentials(answer, routes);

        assertThat(error.code()).isEqualTo(expected);
        assertThat(error.problem()).contains(code);
    }

    private static String error(String code) {
        return "<Error><Code>%s</Code></Error>".formatted(code);
    }

    private static BackupStore open(HttpServer server) {
        var options =
                S3Options.parse(
                        Optional.of("http://127.0.0.1:" + server.getAddress().getPort()),
                        Optional.empty(),
                        true,
                        Optional.empty());
        return Stores.open(
                options.address("s3://backups"),
                TestStoreSettings.withKeys(StoreSettings.DEFAULT, new S3Keys("key", "secret"))
                        .withRetries(2, Duration.ofSeconds(30)));
    }
}
