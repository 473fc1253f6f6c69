package dev.quorate.backup.store.s3;

import static dev.quorate.ShellText.singleQuoted;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.store.remote.ServerClock;
import dev.quorate.manager.spec.value.S3Address;

import org.apache.hc.client5.http.ConnectTimeoutException;

import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkException;

import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;

/// Translates S3 errors and timeouts into operator errors.
///
/// Only the error code and the server's message are used, truncated and without control characters,
/// so keys, signatures and credentials never appear in the output.
final class S3Failures {
    private static final int SERVER_MESSAGE_LENGTH_MAX = 500;
    private static final Pattern EXPECTED_REGION = Pattern.compile("expecting '([A-Za-z0-9-]+)'");
    private static final String NOTHING_WRITTEN = "No object in the backup store was changed.";
    private static final String PERHAPS_WRITTEN =
            "The object may or may not have been written. It is safe to run the command again.";

    private final S3Address address;
    private final S3Settings settings;
    private final Optional<String> credentials;
    private final ProxyRoutes routes;
    private final Clock clock;

    /// @param credentials the name of the configured source of credentials
    S3Failures(S3Settings settings, Optional<String> credentials, ProxyRoutes routes, Clock clock) {
        this.address = settings.address();
        this.settings = settings;
        this.credentials = credentials;
        this.routes = routes;
        this.clock = clock;
    }

    /// @param key the full key in the bucket, or the listed prefix
    OperatorException of(SdkException e, S3Operation operation, String key) {
        var proxy = ofProxy(e, routes, server());
        if (proxy.isPresent()) {
            return operation.writes()
                            && e instanceof AwsServiceException response
                            && response.statusCode() >= 500
                    ? proxy.get().withUnchanged(PERHAPS_WRITTEN)
                    : proxy.get();
        }
        return switch (e) {
            case AwsServiceException response -> fromResponse(response, operation, key);
            case ApiCallTimeoutException _, ApiCallAttemptTimeoutException _ ->
                    timedOut(e, operation);
            default -> withoutResponse(e, operation);
        };
    }

    /// Translates a failure of the source of credentials.
    ///
    /// @param stsRoutes the routes of the requests to STS
    OperatorException ofCredentials(RuntimeException e, ProxyRoutes stsRoutes) {
        if (credentials.isEmpty()) {
            return denied(
                    ErrorCode.STORE_LOGIN_FAILED,
                    "no credentials found for %s (Instance role: %s)"
                            .formatted(server(), truncate(String.valueOf(e.getMessage()))),
                    Remedy.check(
                            "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or set AWS_PROFILE"),
                    e);
        }
        var reason =
                switch (e) {
                    case AwsServiceException sts ->
                            "STS returned " + statusLine(sts) + messageSuffix(sts);
                    case SdkException _ when e.getCause() instanceof IOException io ->
                            "cannot reach %s: %s"
                                    .formatted(
                                            credentials.get().equals(S3Credentials.CONTAINER_ROLE)
                                                    ? "its endpoint"
                                                    : "STS",
                                            truncate(String.valueOf(io.getMessage())));
                    // The causes may quote the output of credential_process.
                    default -> truncate(String.valueOf(e.getMessage()));
                };
        Optional<OperatorException> atProxy = ofProxy(e, stsRoutes, "STS for " + credentials.get());
        if (atProxy.isPresent()) {
            return atProxy.get();
        }
        String problem = "cannot get credentials from %s: %s".formatted(credentials.get(), reason);
        if (isOutage(e)) {
            return denied(
                    ErrorCode.STORE_UNREACHABLE,
                    problem,
                    Remedy.check(
                            "wait and run the command again; if the error persists, check the network and %s"
                                    .formatted(credentials.get())),
                    e);
        }
        Remedy remedy = Remedy.check("check " + credentials.get());
        if (e instanceof S3Credentials.UnsupportedProfileException) {
            remedy = S3Credentials.exportRemedy(settings);
        } else if (isUnknownCa(reason)) {
            remedy = Remedy.check("add the CA of STS to " + settings.caOrigin());
        }
        return denied(ErrorCode.STORE_LOGIN_FAILED, problem, remedy, e);
    }

    /// Returns whether the source of credentials is busy or down, rather than refusing.
    private static boolean isOutage(RuntimeException e) {
        return TransientErrors.includes(e)
                || e instanceof ApiCallTimeoutException
                || e instanceof ApiCallAttemptTimeoutException
                || e.getCause() instanceof SocketException
                || e.getCause() instanceof SocketTimeoutException
                || e.getCause() instanceof UnknownHostException;
    }

    /// Returns whether the JDK has found no CA for a certificate. Its other PKIX errors, such as an
    /// expired certificate, have nothing to do with the CA file.
    private static boolean isUnknownCa(String message) {
        return message.contains("unable to find valid certification path")
                || message.contains("does not chain with any of the trust anchors");
    }

    /// Returns an error if the request failed at the proxy. With a proxy, only the proxy is
    /// resolved and connected to, and a response without an AWS error code or request ID is the
    /// proxy's own.
    private Optional<OperatorException> ofProxy(
            RuntimeException e, ProxyRoutes taken, String target) {
        return taken.used()
                .flatMap(proxy -> {
                    var problem =
                            switch (e) {
                                case AwsServiceException response
                                        when code(response).isEmpty()
                                                && header(response, "x-amz-request-id").isEmpty() ->
                                        "%s returned %d for the request to %s%s"
                                                .formatted(
                                                        proxy,
                                                        response.statusCode(),
                                                        target,
                                                        response.statusCode() >= 500
                                                                ? ", or passed on that response"
                                                                : "");
                                case SdkException _
                                        when e.getCause() instanceof ConnectException
                                                || e.getCause() instanceof UnknownHostException
                                                || e.getCause() instanceof NoRouteToHostException
                                                || e.getCause()
                                                        instanceof ConnectTimeoutException ->
                                        "cannot reach %s for the request to %s: %s"
                                                .formatted(
                                                        proxy,
                                                        target,
                                                        String.valueOf(e.getCause().getMessage())
                                                                .replaceFirst(".*: ", ""));
                                default -> null;
                            };
                    return Optional.ofNullable(problem)
                            .map(text ->
                                    denied(
                                            ErrorCode.STORE_PROXY_FAILED,
                                            text,
                                            Remedy.check(
                                                    "check %s and the proxy's log, or add the host to NO_PROXY"
                                                            .formatted(proxy.variable())),
                                            e));
                });
    }

    private OperatorException fromResponse(
            AwsServiceException e, S3Operation operation, String key) {
        return switch (code(e)) {
            case "InvalidAccessKeyId" ->
                    denied(
                            ErrorCode.STORE_LOGIN_FAILED,
                            "%s does not recognize the access key (InvalidAccessKeyId)"
                                    .formatted(server()),
                            Remedy.check(
                                    "check that the access key from %s is correct for this server"
                                            .formatted(keysOrigin())),
                            e);
            case "SignatureDoesNotMatch" ->
                    denied(
                            ErrorCode.STORE_LOGIN_FAILED,
                            "%s rejected the secret key (SignatureDoesNotMatch)"
                                    .formatted(server()),
                            Remedy.check("check the secret key from " + keysOrigin()),
                            e);
            case "ExpiredToken", "TokenRefreshRequired", "InvalidToken" ->
                    denied(
                            ErrorCode.STORE_LOGIN_FAILED,
                            "%s rejected the session token as expired or invalid (%s)"
                                    .formatted(server(), code(e)),
                            Remedy.check("log in again, or renew AWS_SESSION_TOKEN and its keys"),
                            e);
            case "NoSuchBucket" ->
                    denied(
                            ErrorCode.STORE_MISSING,
                            "%s has no bucket %s (NoSuchBucket)"
                                    .formatted(server(), address.bucket()),
                            Remedy.check(
                                    "check the bucket name in %s, or create the bucket; Quorate does not create buckets"
                                            .formatted(
                                                    settings.store().specOf().isPresent()
                                                            ? "spec.backup.store"
                                                            : "--store")),
                            e);
            case "InvalidObjectState" -> cold(e, operation, key);
            case "RequestTimeTooSkewed", "RequestExpired", "RequestInTheFuture" -> skewed(e);
            case "PermanentRedirect", "IllegalLocationConstraintException", "InvalidRegion" ->
                    wrongRegion(e);
            // A malformed access key has this code too.
            case "AuthorizationHeaderMalformed" ->
                    EXPECTED_REGION.matcher(serverMessage(e)).find()
                            ? wrongRegion(e)
                            : refused(e, operation, key);
            case "QuotaExceeded",
                    "InsufficientCapacity",
                    "XMinioStorageFull",
                    "XMinioAdminBucketQuotaExceeded" ->
                    denied(
                            ErrorCode.STORE_FULL,
                            "%s has no space left for bucket %s (%s)"
                                    .formatted(server(), address.bucket(), code(e)),
                            Remedy.check("raise the quota, or prune old backups"),
                            e);
            default -> byStatus(e, operation, key);
        };
    }

    private OperatorException byStatus(AwsServiceException e, S3Operation operation, String key) {
        var status = e.statusCode();
        if (status == 301 || status == 307 || status == 308) {
            return header(e, "x-amz-bucket-region").isPresent() ? wrongRegion(e) : redirected(e);
        }

        if (TransientErrors.includes(e)) {
            // A server that has lost one object answers its downloads with 500.
            boolean oneObject =
                    status == 500
                            && (operation == S3Operation.GET
                                    || operation == S3Operation.GET_VERSION);
            return failure(
                    oneObject ? ErrorCode.STORE_FAILED : ErrorCode.STORE_UNREACHABLE,
                    "%s returned %s after %s%s"
                            .formatted(
                                    server(),
                                    statusLine(e),
                                    Text.count(Math.max(1, e.numAttempts()), "attempt"),
                                    messageSuffix(e)),
                    operation.writes() ? PERHAPS_WRITTEN : NOTHING_WRITTEN,
                    Remedy.check(
                            "wait and run the command again; if the error persists, contact the"
                                    + " store's administrator"),
                    e);
        }
        if (status == 400 && code(e).isEmpty() && settings.plaintext()) {
            return failure(
                    ErrorCode.STORE_FAILED,
                    "%s returned 400 without an S3 error code".formatted(server()),
                    NOTHING_WRITTEN,
                    Remedy.check(
                            "if the port uses TLS, use https:// in " + settings.endpointOrigin()),
                    e);
        }
        return refused(e, operation, key);
    }

    private OperatorException refused(AwsServiceException e, S3Operation operation, String key) {
        var refusal =
                new S3Refusal(e.statusCode(), code(e), serverMessage(e), operation, key, settings);
        String problem =
                "%s returned %s for %s".formatted(server(), statusLine(e), operation.permission());
        if (refusal.isDenial()) {
            problem =
                    "%s denied %s on %s: %s"
                            .formatted(
                                    server(),
                                    operation.permission(),
                                    refusal.resource(),
                                    statusLine(e));
        }
        S3Refusal.Advice advice = refusal.advice();
        return denied(advice.code(), problem + messageSuffix(e), advice.remedy(), e);
    }

    /// Returns the error for an object in cold storage. Thawing takes hours and a restore needs
    /// many objects, so the remedy thaws the cluster's whole folder.
    private OperatorException cold(AwsServiceException e, S3Operation operation, String key) {
        var folder = key.substring(0, key.indexOf('/', address.prefix().length() + 1) + 1);
        var aws = awsCommand();
        var list =
                "%s list-objects-v2 --bucket %s --prefix %s --query \"Contents[?StorageClass=='GLACIER'||StorageClass=='DEEP_ARCHIVE'].[Key]\" --output text"
                        .formatted(aws, address.bucket(), singleQuoted(folder));
        var thaw =
                Remedy.shell(
                        "%s | while read -r key; do %s restore-object --bucket %s --restore-request Days=7 --key \"$key\"; done"
                                .formatted(list, aws, address.bucket()));
        var remedy = thaw.comment("thaws the cluster's objects, which takes hours and has a fee");
        if (operation == S3Operation.GET_VERSION) {
            remedy =
                    Remedy.check(
                            "thaw the earlier versions of the objects; see"
                                    + " docs/guide/stores.md");
        }
        return ErrorCode.OBJECT_IN_COLD_STORAGE.error(
                "the object is in cold storage (InvalidObjectState)", NOTHING_WRITTEN, remedy, e);
    }

    /// Returns the AWS CLI with the settings of the address. The CLI reads the others from the same
    /// variables and files as Quorate.
    private String awsCommand() {
        var options = address.options();
        var command = new StringBuilder("aws");
        options.endpoint()
                .ifPresent(url ->
                        command.append(" --endpoint-url ").append(singleQuoted(url.toString())));
        options.region()
                .ifPresent(region -> command.append(" --region ").append(singleQuoted(region)));
        options.profile()
                .ifPresent(profile -> command.append(" --profile ").append(singleQuoted(profile)));
        options.caFile()
                .ifPresent(file ->
                        command.append(" --ca-bundle ").append(singleQuoted(file.toString())));
        return command + " s3api";
    }

    private OperatorException skewed(AwsServiceException e) {
        var offset =
                header(e, "Date")
                        .flatMap(ServerClock::parse)
                        .map(theirs -> Duration.between(theirs, clock.instant()));
        var howMuch =
                offset.map(difference ->
                                "%s %s"
                                        .formatted(
                                                Text.duration(difference.abs()),
                                                difference.isNegative() ? "behind" : "ahead of"))
                        .orElse("too far from");
        return denied(
                ErrorCode.STORE_LOGIN_FAILED,
                "this machine's clock is %s the clock of %s (%s)"
                        .formatted(howMuch, server(), code(e)),
                Remedy.check(
                        "synchronize this machine's clock (chronyc makestep, or timedatectl set-ntp"
                                + " true)"),
                e);
    }

    private OperatorException wrongRegion(AwsServiceException e) {
        var region =
                header(e, "x-amz-bucket-region")
                        .or(() ->
                                Optional.of(EXPECTED_REGION.matcher(serverMessage(e)))
                                        .filter(Matcher::find)
                                        .map(found -> found.group(1)));
        return denied(
                ErrorCode.STORE_MISSING,
                "bucket %s is not in the configured region%s (%s)"
                                .formatted(
                                        address.bucket(),
                                        region.map(name -> ", but in " + name).orElse(""),
                                        statusLine(e))
                        + (region.isEmpty() ? messageSuffix(e) : ""),
                region.map(name ->
                                Remedy.check(
                                        "set %s to %s, and remove any endpoint for another region"
                                                .formatted(settings.regionOrigin(), name)))
                        .orElse(
                                Remedy.check(
                                        "set %s to the bucket's region"
                                                .formatted(settings.regionOrigin()))),
                e);
    }

    private OperatorException redirected(AwsServiceException e) {
        // The query may have a signature.
        String target =
                header(e, "Location")
                        .map(url -> " to " + truncate(url.replaceFirst("\\?.*", "")))
                        .orElse("");
        return denied(
                ErrorCode.STORE_MISSING,
                "%s redirected the request%s: %s%s"
                        .formatted(server(), target, statusLine(e), messageSuffix(e)),
                Remedy.check(
                        "check %s and %s; Quorate does not follow redirects"
                                .formatted(settings.endpointOrigin(), settings.regionOrigin())),
                e);
    }

    private OperatorException timedOut(Throwable e, S3Operation operation) {
        return failure(
                ErrorCode.STORE_UNREACHABLE,
                "the request to %s timed out".formatted(server()),
                operation.writes() ? PERHAPS_WRITTEN : NOTHING_WRITTEN,
                Remedy.check(
                        "check the network and %s, then run the command again"
                                .formatted(settings.endpointOrigin())),
                e);
    }

    /// Translates a failure without a response by searching its chain of causes.
    private OperatorException withoutResponse(SdkException e, S3Operation operation) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            switch (cause) {
                case OperatorException known -> {
                    return known;
                }
                case UnknownHostException _ -> {
                    return unknownHost(e);
                }
                case SSLException tls -> {
                    return tls(tls, e);
                }
                case SocketTimeoutException _ -> {
                    return timedOut(e, operation);
                }
                case ConnectException refused -> {
                    // The HTTP client prefixes the reason with the address.
                    var reason = String.valueOf(refused.getMessage()).replaceFirst(".*: ", "");
                    return denied(
                            ErrorCode.STORE_UNREACHABLE,
                            "cannot reach %s: %s".formatted(server(), reason),
                            Remedy.check(
                                    "check the host and port in %s, and that the server is running"
                                            .formatted(settings.endpointOrigin())),
                            e);
                }
                default -> {}
            }
        }
        return failure(
                ErrorCode.STORE_UNREACHABLE,
                "no valid response from %s: %s".formatted(server(), shortened(e)),
                operation.writes() ? PERHAPS_WRITTEN : NOTHING_WRITTEN,
                settings.plaintext()
                        ? Remedy.check(
                                "check %s; if the port uses TLS, use https://"
                                        .formatted(settings.endpointOrigin()))
                        : Remedy.check("check the network and " + settings.endpointOrigin()),
                e);
    }

    private OperatorException unknownHost(SdkException e) {
        var hint =
                Remedy.check(
                        "check %s and this machine's DNS settings"
                                .formatted(
                                        settings.endpoint().isEmpty()
                                                ? settings.regionOrigin()
                                                : settings.endpointOrigin()));
        if (settings.endpoint().isPresent() && !settings.pathStyle()) {
            hint =
                    hint.then(
                            Remedy.check(
                                    "set %s if the server has no DNS name for each bucket"
                                            .formatted(
                                                    settings.option(
                                                            "--s3-path-style", "pathStyle"))));
        }
        return denied(
                ErrorCode.STORE_UNREACHABLE,
                "cannot reach %s: unknown host".formatted(server()),
                hint,
                e);
    }

    private OperatorException tls(SSLException tls, SdkException e) {
        var message = String.valueOf(tls.getMessage());
        if (isUnknownCa(message)) {
            return denied(
                    ErrorCode.STORE_TLS_FAILED,
                    "the certificate of %s is not signed by a trusted CA: %s"
                            .formatted(server(), shortened(e)),
                    Remedy.check(
                            "set %s to a PEM file with the server's CA"
                                    .formatted(settings.caOrigin())),
                    e);
        }
        if (tls instanceof SSLPeerUnverifiedException || message.contains("subject alternative")) {
            return denied(
                    ErrorCode.STORE_TLS_FAILED,
                    "the certificate of %s does not match the host name: %s"
                            .formatted(server(), truncate(message)),
                    Remedy.check(
                            "use a host name from the certificate in " + settings.endpointOrigin()),
                    e);
        }
        if (message.contains("Unsupported or unrecognized SSL message")) {
            return denied(
                    ErrorCode.STORE_TLS_FAILED,
                    "%s does not use TLS on this port".formatted(server()),
                    Remedy.check(
                            "use the TLS port in %s, or http:// for an unencrypted connection"
                                    .formatted(settings.endpointOrigin())),
                    e);
        }
        return denied(
                ErrorCode.STORE_TLS_FAILED,
                "TLS handshake with %s failed: %s".formatted(server(), withRootCause(message, e)),
                Remedy.check(
                        "check %s and the server's certificate"
                                .formatted(settings.endpointOrigin())),
                e);
    }

    private OperatorException denied(
            ErrorCode code, String problem, Remedy remedy, Throwable cause) {
        return failure(code, problem, NOTHING_WRITTEN, remedy, cause);
    }

    private OperatorException failure(
            ErrorCode code, String problem, String unchanged, Remedy remedy, Throwable cause) {
        var test =
                settings.store()
                        .specOf()
                        .map(cluster ->
                                Subcommand.BACKUP_LIST
                                        .on(cluster)
                                        .comment("tests access to the store"))
                        .orElse(Remedy.NONE);
        String hop = "";
        if (code != ErrorCode.STORE_PROXY_FAILED) {
            hop = routes.used().map(", through %s"::formatted).orElse("");
        }
        OperatorException error = code.error(problem + hop, unchanged, remedy.then(test), cause);
        return code == ErrorCode.STORE_LOGIN_FAILED ? settings.store().explainLogin(error) : error;
    }

    String server() {

        return "S3 at "
                + settings.endpoint().map(S3Settings.Setting::value).orElse(address.toString());
    }

    private String keysOrigin() {
        return credentials.orElse("the instance role");
    }

    static String code(AwsServiceException e) {
        var details = e.awsErrorDetails();
        return details == null || details.errorCode() == null ? "" : details.errorCode();
    }

    private static String serverMessage(AwsServiceException e) {
        var details = e.awsErrorDetails();
        return details == null || details.errorMessage() == null ? "" : details.errorMessage();
    }

    private static Optional<String> header(AwsServiceException e, String name) {
        var details = e.awsErrorDetails();
        return details == null || details.sdkHttpResponse() == null
                ? Optional.empty()
                : details.sdkHttpResponse().firstMatchingHeader(name);
    }

    private static String statusLine(AwsServiceException e) {
        return truncate(e.statusCode() + " " + code(e));
    }

    private static String messageSuffix(AwsServiceException e) {
        var message = truncate(serverMessage(e));
        return message.isEmpty() ? "" : " (%s)".formatted(message);
    }

    /// Adds the root cause, which has details such as the date of an expiry.
    private static String withRootCause(String message, SdkException e) {
        String text = truncate(ErrorText.plain(message));
        String root = shortened(e);
        return text.contains(root) ? text : "%s (%s)".formatted(text, root);
    }

    private static String shortened(SdkException e) {
        Throwable root = e;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return truncate(ErrorText.of(root));
    }

    private static String truncate(String text) {
        var line = text.replaceAll("\\p{Cntrl}+", " ").strip();
        return line.length() <= SERVER_MESSAGE_LENGTH_MAX
                ? line
                : line.substring(0, SERVER_MESSAGE_LENGTH_MAX) + "…";
    }
}
