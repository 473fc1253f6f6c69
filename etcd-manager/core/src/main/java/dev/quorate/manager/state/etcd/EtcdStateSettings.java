package dev.quorate.manager.state.etcd;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// The address of a state store in etcd, and the credentials for it.
///
/// @param prefix of all keys, with a slash at both ends
public record EtcdStateSettings(
        String url, List<Endpoint> endpoints, String prefix, ClientCredentials credentials) {
    public static final String URL = "QUORATE_STATE";
    public static final String CACERT = "QUORATE_STATE_CACERT";
    public static final String CERT = "QUORATE_STATE_CERT";
    public static final String KEY = "QUORATE_STATE_KEY";
    public static final String IDENTITY = "QUORATE_STATE_IDENTITY";

    private static final Pattern FORM =
            Pattern.compile("etcd(\\+http)?://([^/@]+)((?:/[\\w.-]+)+)/?");

    /// @param variables the environment, which names the TLS files
    /// @throws OperatorException if the URL or a file is invalid
    public static EtcdStateSettings parse(String url, Map<String, String> variables) {
        var parts = FORM.matcher(url);
        if (!parts.matches()) {
            throw invalidUrl();
        }
        var endpoints = new ArrayList<Endpoint>();
        for (var address : parts.group(2).split(",", -1)) {
            try {
                endpoints.add(Endpoint.of(URI.create("etcd://" + address)));
            } catch (IllegalArgumentException _) {
                throw invalidUrl();
            }
        }
        if (endpoints.stream().anyMatch(endpoint -> endpoint.port() > 65_535)) {
            throw invalidUrl();
        }
        var credentials =
                parts.group(1) == null
                        ? tls(variables)
                        : new ClientCredentials(
                                false, Optional.empty(), Optional.empty(), Optional.empty());
        return new EtcdStateSettings(
                url.replaceFirst("/$", ""),
                List.copyOf(endpoints),
                parts.group(3) + "/",
                credentials);
    }

    private static ClientCredentials tls(Map<String, String> variables) {
        var certificate = file(variables, CERT);
        var key = file(variables, KEY);
        if (certificate.isPresent() != key.isPresent()) {
            throw invalid(
                    "%s and %s must be set together".formatted(CERT, KEY),
                    Remedy.check("set both variables, or neither"));
        }
        return new ClientCredentials(
                true,
                file(variables, CACERT),
                certificate.map(file -> new ClientCertificate(file, key.orElseThrow())),
                Optional.empty());
    }

    /// Returns the file that a variable names, if it is set.
    ///
    /// @throws OperatorException if the file cannot be read
    public static Optional<Path> file(Map<String, String> variables, String variable) {
        var file =
                Optional.ofNullable(variables.get(variable))
                        .filter(name -> !name.isEmpty())
                        .map(Path::of);
        if (file.isPresent()
                && !(Files.isRegularFile(file.get()) && Files.isReadable(file.get()))) {
            throw invalid(
                    "%s: %s is not a readable file".formatted(variable, file.get()),
                    Remedy.check("correct " + variable));
        }
        return file;
    }

    /// Returns the error for an invalid state URL. It does not repeat the URL, which may contain a
    /// password.
    private static OperatorException invalidUrl() {
        return invalid(
                URL + " is not a valid state URL",
                Remedy.check(
                        "use etcd://HOST:PORT[,HOST:PORT...]/PREFIX, or etcd+http:// without TLS"));
    }

    /// Returns the error for a wrong setting.
    public static OperatorException invalid(String problem, Remedy remedy) {
        return ErrorCode.CONFIG_INVALID.error(problem, remedy);
    }

    /// Returns the error for a failed call.
    ///
    /// @param opened whether an earlier call has succeeded, which rules out wrong settings
    OperatorException failure(EtcdException cause, boolean opened) {
        var problem = "cannot use the state at %s (%s): %s".formatted(url, URL, cause.getMessage());
        if (!opened && (cause.kind().concernsTls() || cause.kind() == EtcdException.Kind.DENIED)) {
            return invalid(
                    problem,
                    Remedy.check(
                            "check %s, %s and %s, and that the URL begins with etcd+http:// if etcd has no TLS"
                                    .formatted(CACERT, CERT, KEY)));
        }
        // With TLS 1.3, a client may see only that etcd has closed the connection.
        if (!opened && problem.matches("(?s).*(Network closed|ClosedChannel|Connection reset).*")) {
            problem +=
                    "; etcd closes the connection if it rejects %s, or if it has no TLS and the URL needs etcd+http://"
                            .formatted(CERT);
        }
        return ErrorCode.STATE_UNAVAILABLE.error(
                problem,
                opened
                        ? "Completed steps are kept. The remaining steps were not started."
                        : "Nothing was changed.",
                Remedy.check(
                        "check %s, its credentials and the health of that etcd cluster, then run the same command again"
                                .formatted(URL)),
                cause);
    }
}
