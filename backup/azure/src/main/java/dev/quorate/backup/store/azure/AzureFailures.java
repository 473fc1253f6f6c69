package dev.quorate.backup.store.azure;

import com.azure.core.exception.ClientAuthenticationException;
import com.azure.core.http.HttpHeaderName;
import com.azure.storage.blob.models.BlobStorageException;
import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import com.microsoft.aad.msal4j.MsalException;
import com.microsoft.aad.msal4j.MsalServiceException;
import com.microsoft.aad.msal4j.MsalThrottlingException;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.manager.spec.value.AzureAddress;

import java.net.ConnectException;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.net.ssl.SSLException;

/// Translates the failure of one request into an error for operators.
///
/// The SDK's exceptions quote URLs and responses, which may have a SAS. They are therefore never
/// the cause of an error, and every text passes through [AzureVariables#redact]. The codes are from
/// "Blob Storage error codes" in Azure's REST reference.
///
/// @param specOf the cluster whose spec has the store's address
/// @param blob the name in the container, or the listed prefix
record AzureFailures(
        AzureConnection connection, Optional<String> specOf, Request request, String blob) {
    private static final int MESSAGE_LENGTH_MAX = 300;
    private static final HttpHeaderName ERROR_CODE = HttpHeaderName.fromString("x-ms-error-code");

    /// The later lines have the request's ID and time.
    private static final Pattern MESSAGE = Pattern.compile("<Message>([^<\\n]*)");

    /// The detail of a failed login says whether a SAS has expired, or the clock is wrong.
    private static final Pattern LOGIN_DETAIL =
            Pattern.compile(
                    "<AuthenticationErrorDetail>((?:Signature not valid|Request date)[^<\\n]*)");

    /// The kinds of requests, with the words for what they do.
    enum Request {
        READ("read"),
        LIST("list"),
        WRITE("write"),
        DELETE("delete");

        private final String verb;

        Request(String verb) {
            this.verb = verb;
        }
    }

    /// Returns Azure's error code, or an empty string if the response is not from Azure.
    static String codeOf(BlobStorageException failed) {
        String code = failed.getResponse().getHeaderValue(ERROR_CODE);
        return code == null ? "" : code;
    }

    String server() {
        return "Azure at " + address().serviceUrl();
    }

    private AzureAddress address() {
        return connection.address();
    }

    OperatorException of(RuntimeException failed) {
        List<Throwable> causes = Throwables.getCausalChain(failed);
        for (Throwable cause : causes) {
            if (cause instanceof OperatorException known) {
                return known;
            }
            if (cause instanceof BlobStorageException response) {
                return ofResponse(response);
            }
            if (cause instanceof ClientAuthenticationException || cause instanceof MsalException) {
                return withoutToken(causes);
            }
        }
        return withoutResponse(causes);
    }

    private OperatorException withoutToken(List<Throwable> causes) {
        String problem =
                "cannot get a token for %s: %s".formatted(connection.origin(), reason(causes));
        if (causes.stream().anyMatch(AzureFailures::isBusyLogin)) {
            return error(
                    ErrorCode.STORE_UNREACHABLE,
                    problem,
                    Remedy.check("wait and run the command again"));
        }
        return error(
                ErrorCode.STORE_LOGIN_FAILED,
                problem,
                Remedy.check("check the identity; see docs/guide/azure.md"));
    }

    private static boolean isBusyLogin(Throwable cause) {
        return cause instanceof MsalThrottlingException
                || (cause instanceof MsalServiceException response
                        && response.statusCode() != null
                        && isTransient(response.statusCode()));
    }

    /// Returns whether a status asks for a retry, as that of `ServerBusy` does.
    private static boolean isTransient(int status) {
        return status == 408 || status == 429 || status >= 500;
    }

    private OperatorException ofResponse(BlobStorageException response) {
        String answer = answer(response);
        return switch (codeOf(response)) {
            case "ContainerNotFound", "ContainerBeingDeleted" ->
                    error(
                            ErrorCode.STORE_MISSING,
                            "%s has no container %s: %s"
                                    .formatted(server(), address().container(), answer),
                            Remedy.check(
                                            "check the container's name; Quorate does not create"
                                                    + " containers")
                                    .or(
                                            az("container create", "--name", address().container())
                                                    .comment("create it")));
            case "AuthenticationFailed",
                    "InvalidAuthenticationInfo",
                    "NoAuthenticationInformation",
                    "KeyBasedAuthenticationNotPermitted" ->
                    rejected(answer, "check %s, its expiry, and this machine's clock");
            // The account's firewall has this code too.
            case "AuthorizationFailure" ->
                    rejected(
                            answer,
                            "check %s, its expiry, and that the account's firewall admits this"
                                    + " machine");
            case "BlobArchived", "BlobBeingRehydrated" -> archived(answer);
            case "LeaseIdMissing" ->
                    refused(
                            "it has a lease",
                            answer,
                            az(
                                            "blob lease break",
                                            "--container-name",
                                            address().container(),
                                            "--blob-name",
                                            blob)
                                    .comment(
                                            "if the program that holds the lease no longer needs"
                                                    + " it"));
            case "SnapshotsPresent" ->
                    refused(
                            "it has snapshots",
                            answer,
                            az(
                                            "blob delete",
                                            "--container-name",
                                            address().container(),
                                            "--name",
                                            blob,
                                            "--delete-snapshots",
                                            "only")
                                    .comment("if they are no longer needed"));
            case "BlobImmutableDueToPolicy", "BlobImmutableDueToLegalHold" ->
                    refused(
                            "an immutability policy or a legal hold protects it",
                            answer,
                            Remedy.check(
                                    request == Request.DELETE
                                            ? "wait until the protection has ended, and run the"
                                                    + " command again"
                                            : "use a container without an immutability policy; see"
                                                    + " docs/guide/azure.md"));
            default -> byStatus(response.getStatusCode(), answer);
        };
    }

    private OperatorException byStatus(int status, String answer) {
        if (status == 403) {
            return error(
                    ErrorCode.STORE_DENIED,
                    "%s denied the request to %s %s/%s: %s"
                            .formatted(server(), request.verb, address().container(), blob, answer),
                    Remedy.check(
                            "check %s: an identity needs the role Storage Blob Data Contributor, and a SAS the permissions read, write, delete and list"
                                    .formatted(connection.origin())));
        }
        if (isTransient(status)) {
            return uncertain(
                    "%s returned %s".formatted(server(), answer),
                    Remedy.check(
                            "wait and run the command again; if the error persists, check the"
                                    + " account in Azure's portal"));
        }
        return error(
                ErrorCode.STORE_FAILED,
                "%s returned %s for the request to %s %s/%s"
                        .formatted(server(), answer, request.verb, address().container(), blob),
                Remedy.check(
                                "the cause is unknown: look up the server's answer in Azure's"
                                        + " documentation")
                        .or(checkAddress()));
    }

    /// @param advice has a placeholder for the credentials
    private OperatorException rejected(String answer, String advice) {
        Remedy remedy = Remedy.check(advice.formatted(connection.origin()));
        if (List.of(AzureVariables.KEY, AzureVariables.SAS).contains(connection.source())) {
            remedy =
                    remedy.then(
                            Remedy.check(
                                    "if it is for another account, also set %s for the account %s"
                                            .formatted(
                                                    AzureVariables.CONNECTION_STRING,
                                                    address().account())));
        }
        return error(
                ErrorCode.STORE_LOGIN_FAILED,
                "%s rejected the credentials: %s".formatted(server(), answer),
                remedy);
    }

    private OperatorException refused(String cause, String answer, Remedy remedy) {
        return error(
                ErrorCode.STORE_DENIED,
                "cannot %s the blob %s, because %s: %s"
                        .formatted(request.verb, blob, cause, answer),
                remedy);
    }

    /// Rehydration takes hours and a restore needs many blobs, so the remedy covers the cluster's
    /// whole folder.
    private OperatorException archived(String answer) {
        String folder = blob.substring(0, blob.indexOf('/', address().prefix().length() + 1) + 1);
        String place = "%s --container-name %s".formatted(accountOptions(), address().container());
        Remedy rehydrate =
                Remedy.shell(
                        "az storage blob list %s --prefix %s --num-results '*' --query \"[?properties.blobTier=='Archive'].name\" --output tsv | while read -r name; do az storage blob set-tier %s --tier Cool --name \"$name\"; done"
                                .formatted(place, ShellText.quoted(folder), place));
        String problem = "the blob is in the archive tier: " + answer;
        if (request != Request.READ) {
            problem = "cannot %s %s: %s".formatted(request.verb, blob, problem);
        }
        return error(
                ErrorCode.OBJECT_IN_COLD_STORAGE,
                problem,
                Remedy.check("suspend the lifecycle rule first, or it archives the blobs again")
                        .then(
                                rehydrate.comment(
                                        "rehydrates the cluster's blobs, which takes hours and has"
                                                + " a fee")));
    }

    private Remedy az(String command, String... arguments) {
        return Remedy.shell("az storage %s %s".formatted(command, accountOptions()))
                .withAll(List.of(arguments));
    }

    private String accountOptions() {
        return "--account-name "
                + address().account()
                + address()
                        .endpoint()
                        .map(url -> " --blob-endpoint " + ShellText.quoted(url.toString()))
                        .orElse("");
    }

    OperatorException timedOut() {
        return uncertain("the request to %s timed out".formatted(server()), checkAddress());
    }

    private OperatorException withoutResponse(List<Throwable> causes) {
        if (has(causes, HttpTimeoutException.class) || has(causes, TimeoutException.class)) {
            return timedOut();
        }
        if (has(causes, SSLException.class)) {
            return error(
                    ErrorCode.STORE_TLS_FAILED,
                    "TLS handshake with %s failed: %s".formatted(server(), reason(causes)),
                    Remedy.check(
                            "check the endpoint; for a private CA, set SSL_CERT_FILE to a PEM file"
                                    + " with that CA"));
        }
        if (has(causes, ConnectException.class)) {
            // The JDK's client drops the text of these errors.
            String reason =
                    has(causes, UnresolvedAddressException.class)
                            ? "unknown host"
                            : "connection refused, or no route to the host";
            return error(
                    ErrorCode.STORE_UNREACHABLE,
                    "cannot reach %s: %s".formatted(server(), reason),
                    checkAddress());
        }
        return uncertain(
                "no valid response from %s: %s".formatted(server(), reason(causes)),
                checkAddress());
    }

    private static boolean has(List<Throwable> causes, Class<? extends Throwable> type) {
        return causes.stream().anyMatch(type::isInstance);
    }

    private Remedy checkAddress() {
        String setting =
                specOf.map("the store in the spec of cluster \"%s\""::formatted).orElse("--store");
        String endpoint = address().endpoint().isPresent() ? ", its endpoint" : "";
        return Remedy.check("check %s%s and the network".formatted(setting, endpoint));
    }

    private String answer(BlobStorageException response) {
        String status = (response.getStatusCode() + " " + codeOf(response)).strip();
        for (Pattern part : List.of(LOGIN_DETAIL, MESSAGE)) {
            Matcher found = part.matcher(String.valueOf(response.getMessage()));
            if (found.find()) {
                return oneLine("%s (%s)".formatted(status, found.group(1)));
            }
        }
        return oneLine(status);
    }

    private String reason(List<Throwable> causes) {
        Throwable last =
                causes.reversed().stream()
                        .filter(cause -> cause.getMessage() != null)
                        .findFirst()
                        .orElse(causes.getLast());
        return oneLine(ErrorText.of(last));
    }

    private String oneLine(String text) {
        String line = connection.variables().redact(text).replaceAll("\\p{Cntrl}+", " ").strip();
        return Ascii.truncate(line, MESSAGE_LENGTH_MAX, "…");
    }

    /// Returns the error for a request that may have arrived.
    private OperatorException uncertain(String problem, Remedy remedy) {
        OperatorException error = error(ErrorCode.STORE_UNREACHABLE, problem, remedy);
        if (request == Request.WRITE || request == Request.DELETE) {
            return error.withUnchanged(
                    "The object may or may not have been changed. It is safe to run the command"
                            + " again.");
        }
        return error;
    }

    private OperatorException error(ErrorCode code, String problem, Remedy remedy) {
        String hop = connection.proxy().map(", through %s"::formatted).orElse("");
        Remedy test =
                specOf.map(cluster ->
                                Subcommand.BACKUP_LIST
                                        .on(cluster)
                                        .comment("tests access to the store"))
                        .orElse(Remedy.NONE);
        return code.error(
                problem + hop, "No object in the backup store was changed.", remedy.then(test));
    }
}
