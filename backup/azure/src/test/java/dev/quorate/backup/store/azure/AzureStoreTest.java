package dev.quorate.backup.store.azure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.microsoft.aad.msal4j.MsalServiceException;
import com.microsoft.aad.msal4j.MsalThrottlingException;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.AzureAddress;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/// Tests the responses that Azurite cannot give, as Azure's REST reference describes them.
class AzureStoreTest {
    private static final ObjectKey KEY = new ObjectKey("prod/cluster.json");
    private static final String SIGNATURE = "c2VjcmV0%2Bc2lnbmF0dXJl";

    private final HttpServer server =
            HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    AzureStoreTest() throws IOException {}

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private AzureStore storeAt(HttpHandler handler) {
        return storeAt(handler, Duration.ofSeconds(30));
    }

    private AzureStore storeAt(HttpHandler handler, Duration timeout) {
        server.createContext("/", handler);
        server.start();
        var endpoint =
                URI.create("http://127.0.0.1:%d/acme".formatted(server.getAddress().getPort()));
        return new AzureStore(
                new AzureAddress("acme", "backups", "etcd", Optional.of(endpoint)),
                StoreSettings.DEFAULT.withRetries(2, timeout),
                Map.of(AzureVariables.SAS, "sv=2024-11-04&sig=" + SIGNATURE));
    }

    private static boolean asksForAccount(HttpExchange exchange) {
        return exchange.getRequestURI().getQuery().contains("restype=account");
    }

    private static void succeed(HttpExchange exchange, String header, String value)
            throws IOException {
        try (exchange) {
            exchange.getResponseHeaders().add(header, value);
            exchange.sendResponseHeaders(200, -1);
        }
    }

    private static void fail(HttpExchange exchange, int status, String code, String message)
            throws IOException {
        try (exchange) {
            exchange.getRequestBody().readAllBytes();
            byte[] body =
                    "<Error><Code>%s</Code><Message>%s\nRequestId:1</Message></Error>"
                            .formatted(code, message)
                            .getBytes(UTF_8);
            exchange.getResponseHeaders().add("x-ms-error-code", code);
            exchange.getResponseHeaders().add("Content-Type", "application/xml");
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    @Test
    void refusesAHierarchicalNamespace() {
        AzureStore store = storeAt(exchange -> succeed(exchange, "x-ms-is-hns-enabled", "true"));

        assertThatThrownBy(() -> store.list(""))
                .hasMessageContaining("has a hierarchical namespace");
    }

    @Test
    void recognizesAHierarchicalNamespaceByABlobIfTheAccountIsRefused() {
        AzureStore store =
                storeAt(exchange -> {
                    if (asksForAccount(exchange)) {
                        fail(exchange, 404, "ResourceNotFound", "No such resource.");
                    } else {
                        succeed(exchange, "x-ms-resource-type", "file");
                    }
                });

        assertThatThrownBy(() -> store.find(KEY))
                .hasMessageContaining("has a hierarchical namespace");
    }

    @Test
    void explainsAnImmutabilityPolicy() {
        AzureStore store =
                storeAt(exchange -> {
                    if (asksForAccount(exchange)) {
                        succeed(exchange, "x-ms-is-hns-enabled", "false");
                    } else {
                        fail(
                                exchange,
                                409,
                                "BlobImmutableDueToPolicy",
                                "The blob is immutable due to a policy.");
                    }
                });

        OperatorException replacing =
                catchThrowableOfType(
                        OperatorException.class,
                        () -> store.put(KEY, ObjectSource.of(new byte[1]), PutCondition.ALWAYS));
        OperatorException deleting =
                catchThrowableOfType(OperatorException.class, () -> store.delete(KEY));

        assertThat(replacing.code()).isEqualTo(ErrorCode.STORE_DENIED);
        assertThat(replacing.problem())
                .contains(
                        "cannot write the blob etcd/prod/cluster.json",
                        "409 BlobImmutableDueToPolicy (The blob is immutable");
        assertThat(replacing.remedy().text()).contains("without an immutability policy");
        assertThat(deleting.remedy().text()).contains("wait until the protection has ended");
    }

    @ParameterizedTest
    @CsvSource({"408, RequestTimeout", "500, OperationTimedOut", "503, ServerBusy"})
    void requestToRetryIsAnOutage(int status, String code) {
        AzureStore store =
                storeAt(exchange -> {
                    if (asksForAccount(exchange)) {
                        succeed(exchange, "x-ms-is-hns-enabled", "false");
                    } else {
                        fail(exchange, status, code, "Retry.");
                    }
                });

        assertThat(catchThrowableOfType(OperatorException.class, () -> store.delete(KEY)).code())
                .isEqualTo(ErrorCode.STORE_UNREACHABLE);
    }

    @Test
    void throttledLoginIsAnOutage() {
        var connection =
                AzureConnection.of(
                        new AzureAddress("acme", "backups", "", Optional.empty()),
                        StoreSettings.DEFAULT,
                        Map.of(AzureVariables.CLIENT, "client"));
        var failures =
                new AzureFailures(connection, Optional.empty(), AzureFailures.Request.READ, "a");

        assertThat(failures.of(new MsalThrottlingException(1000)).code())
                .isEqualTo(ErrorCode.STORE_UNREACHABLE);
        assertThat(failures.of(new MsalServiceException("refused", "invalid_client")).code())
                .isEqualTo(ErrorCode.STORE_LOGIN_FAILED);
    }

    /// Azure encodes the names that XML cannot represent.
    @Test
    void ignoresEncodedNames() throws IOException {
        String blob =
                "<Blob>%s<Properties><Last-Modified>Mon, 04 Jan 2027 10:00:00"
                    + " GMT</Last-Modified><Content-Length>7</Content-Length></Properties></Blob>";
        String blobs =
                blob.formatted("<Name>etcd/prod/a</Name>")
                        + blob.formatted("<Name Encoded=\"true\">etcd%2Fprod%2F%EF%BF%BF</Name>");
        String folders =
                "<BlobPrefix><Name>etcd/prod/</Name></BlobPrefix><BlobPrefix><Name"
                        + " Encoded=\"true\">etcd%2F%EF%BF%BF%2F</Name></BlobPrefix>";
        AzureStore store =
                storeAt(exchange -> {
                    boolean delimited = exchange.getRequestURI().getQuery().contains("delimiter=");
                    byte[] page =
                            "<EnumerationResults><Blobs>%s</Blobs><NextMarker/></EnumerationResults>"
                                    .formatted(delimited ? folders : blobs)
                                    .getBytes(UTF_8);
                    try (exchange) {
                        exchange.getResponseHeaders().add("Content-Type", "application/xml");
                        exchange.sendResponseHeaders(200, page.length);
                        exchange.getResponseBody().write(page);
                    }
                });

        assertThat(store.list("prod/").map(object -> object.key().text()))
                .containsExactly("prod/a");
        assertThat(store.folders()).containsExactly("prod");
    }

    /// Azure may end a page early, even before its first blob.
    @Test
    void continuesAListingAfterAnEmptyPage() throws IOException {
        String blob =
                "<Blob><Name>etcd/prod/a</Name><Properties><Last-Modified>Mon, 04 Jan 2027 10:00:00"
                    + " GMT</Last-Modified><Content-Length>7</Content-Length></Properties></Blob>";
        AzureStore store =
                storeAt(exchange -> {
                    boolean first = !exchange.getRequestURI().getQuery().contains("marker=");
                    byte[] page =
                            "<EnumerationResults><Blobs>%s</Blobs><NextMarker>%s</NextMarker></EnumerationResults>"
                                    .formatted(first ? "" : blob, first ? "2" : "")
                                    .getBytes(UTF_8);
                    try (exchange) {
                        exchange.getResponseHeaders().add("Content-Type", "application/xml");
                        exchange.sendResponseHeaders(200, page.length);
                        exchange.getResponseBody().write(page);
                    }
                });

        assertThat(store.list("prod/").map(object -> object.key().text()))
                .containsExactly("prod/a");
    }

    @ParameterizedTest
    @CsvSource({"412, ConditionNotMet", "409, BlobImmutableDueToPolicy"})
    void createOnlyWriteFindsTheExistingBlob(int status, String code) throws Exception {
        AzureStore store =
                storeAt(exchange -> {
                    if (exchange.getRequestMethod().equals("PUT")) {
                        fail(exchange, status, code, "Refused.");
                    } else {
                        succeed(exchange, "Last-Modified", "Mon, 04 Jan 2027 10:00:00 GMT");
                    }
                });

        assertThat(store.put(KEY, ObjectSource.of(new byte[1]), PutCondition.IF_ABSENT))
                .isInstanceOf(PutResult.AlreadyExists.class);
    }

    @Test
    void removesTheSasFromAnErrorThatQuotesTheRequest() {
        AzureStore store =
                storeAt(exchange ->
                        fail(
                                exchange,
                                503,
                                "ServerBusy",
                                "Cannot serve "
                                        + exchange.getRequestURI()
                                                .toString()
                                                .replace("&", "&amp;")));

        OperatorException failure =
                catchThrowableOfType(OperatorException.class, () -> store.list(""));

        assertThat(failure.code()).isEqualTo(ErrorCode.STORE_UNREACHABLE);
        assertThat(failure)
                .hasMessageContaining("sig=REDACTED")
                .hasMessageNotContaining("c2VjcmV0")
                .hasNoCause();
    }

    @Test
    void endsACallThatGetsNoResponse() {
        AzureStore store = storeAt(_ -> {}, Duration.ofMillis(300));

        assertThatThrownBy(() -> store.find(KEY)).hasMessageContaining("timed out");
    }
}
