package dev.quorate.backup.store.azure;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.spec.value.AzureAddress;
import dev.quorate.manager.spec.value.AzureAddressParser;

import java.net.URI;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Reads the environment variables of the Azure CLI and of `azure-identity`.
///
/// A key or a SAS belongs to one account. Variables that name another account are skipped, so that
/// the primary and the secondary store can have their own credentials.
record AzureVariables(Map<String, String> values) {
    static final String CONNECTION_STRING = "AZURE_STORAGE_CONNECTION_STRING";
    static final String ACCOUNT = "AZURE_STORAGE_ACCOUNT";
    static final String KEY = "AZURE_STORAGE_KEY";
    static final String SAS = "AZURE_STORAGE_SAS_TOKEN";
    static final String ENDPOINT = "AZURE_STORAGE_SERVICE_ENDPOINT";
    static final String TOKEN_FILE = "AZURE_FEDERATED_TOKEN_FILE";
    static final String TENANT = "AZURE_TENANT_ID";
    static final String CLIENT = "AZURE_CLIENT_ID";
    static final String AUTHORITY = "AZURE_AUTHORITY_HOST";
    static final String SELECTION = "AZURE_TOKEN_CREDENTIALS";

    /// Each of these is a source of credentials, in the order of their precedence.
    private static final List<String> SOURCES =
            List.of(CONNECTION_STRING, KEY, SAS, TOKEN_FILE, CLIENT, SELECTION);

    static final Set<String> NAMES =
            Stream.concat(SOURCES.stream(), Stream.of(ACCOUNT, ENDPOINT, TENANT, AUTHORITY))
                    .collect(Collectors.toUnmodifiableSet());

    private static final String MANAGED_IDENTITY = "ManagedIdentityCredential";

    private static final String PRINCIPAL_SECRETS =
            "AZURE_(CLIENT_SECRET|CLIENT_CERTIFICATE_\\w+|USERNAME|PASSWORD)";

    Optional<String> get(String name) {
        return Optional.ofNullable(values.get(name))
                .map(String::strip)
                .filter(value -> !value.isEmpty());
    }

    /// @throws OperatorException (bad input) if the variable is not set
    String require(String name, String because) {
        return get(name)
                .orElseThrow(() ->
                        invalid(
                                "%s is set, but %s is not".formatted(because, name),
                                "set " + name));
    }

    /// Returns the variable that has the credentials for an account, if there is one.
    Optional<String> sourceFor(String account) {
        return SOURCES.stream()
                .filter(name -> isSource(name) && applies(name, account))
                .findFirst();
    }

    /// Refuses variables that select a login of `azure-identity` which Quorate does not have.
    /// Otherwise another identity, or the daemon's credentials, would take its place.
    void requireSupportedLogin(String account) {
        String source = sourceFor(account).orElse("");
        if (List.of(CONNECTION_STRING, KEY, SAS).contains(source)) {
            return;
        }
        Optional<String> secret =
                values.keySet().stream()
                        .filter(name -> name.matches(PRINCIPAL_SECRETS) && get(name).isPresent())
                        .sorted()
                        .findFirst();
        // A workload identity logs in as the same client.
        if (secret.isPresent() && !source.equals(TOKEN_FILE)) {
            throw invalid(
                    "%s is set, but Quorate cannot log in as a service principal or a user"
                            .formatted(secret.get()),
                    "set %s or %s, or unset %s".formatted(KEY, SAS, secret.get()));
        }
        Optional<String> selected = get(SELECTION);
        if (selected.isPresent() && !selects(selected.get(), source)) {
            throw invalid(
                    "%s selects %s, which Quorate cannot use with these variables"
                            .formatted(SELECTION, Text.printable(selected.get())),
                    "set %s or %s, or unset %s".formatted(KEY, SAS, SELECTION));
        }
    }

    /// Returns whether a value of [#SELECTION] includes the identity of a source.
    private static boolean selects(String selection, String source) {
        if (selection.equalsIgnoreCase("WorkloadIdentityCredential")) {
            return source.equals(TOKEN_FILE);
        }
        return !source.isEmpty()
                && (selection.equalsIgnoreCase(MANAGED_IDENTITY)
                        || selection.equalsIgnoreCase("prod"));
    }

    private boolean isSource(String name) {
        // Other programs use this variable to select other credentials.
        if (name.equals(SELECTION)) {
            return get(name).filter(MANAGED_IDENTITY::equalsIgnoreCase).isPresent();
        }
        return get(name).isPresent();
    }

    private boolean applies(String name, String account) {
        return accountOf(name).orElse(account).equals(account);
    }

    /// Returns the only account that a variable is for, or empty if it may be for any.
    private Optional<String> accountOf(String name) {
        return switch (name) {
            case CONNECTION_STRING -> connectionString().flatMap(ConnectionString::account);
            case KEY, SAS -> get(ACCOUNT);
            case ENDPOINT ->
                    get(ENDPOINT).flatMap(ConnectionString::accountIn).or(() -> get(ACCOUNT));
            default -> Optional.empty();
        };
    }

    /// Returns the error for an account without a [#sourceFor].
    OperatorException noCredentials(AzureAddress address) {
        String skipped =
                SOURCES.stream()
                        .filter(name -> get(name).isPresent())
                        .flatMap(name ->
                                accountOf(name)
                                        .map(other ->
                                                "; %s is for the account %s".formatted(name, other))
                                        .stream())
                        .collect(Collectors.joining());
        return ErrorCode.STORE_LOGIN_FAILED.error(
                "no credentials found for %s%s".formatted(address, skipped),
                "Nothing was read or written.",
                Remedy.check("set %s, %s or %s".formatted(KEY, SAS, CONNECTION_STRING))
                        .or(
                                Remedy.shell("export %s=%s".formatted(SELECTION, MANAGED_IDENTITY))
                                        .comment("on a virtual machine with a managed identity")));
    }

    Optional<ConnectionString> connectionString() {
        return get(CONNECTION_STRING).map(ConnectionString::parse);
    }

    /// Returns the endpoint that the variables give an account.
    Optional<URI> endpointFor(String account) {
        if (sourceFor(account).equals(Optional.of(CONNECTION_STRING))) {
            return connectionString()
                    .orElseThrow()
                    .endpoint()
                    .map(url -> endpoint(url, CONNECTION_STRING));
        }
        if (!applies(ENDPOINT, account)) {
            return Optional.empty();
        }
        return get(ENDPOINT).map(url -> endpoint(url, ENDPOINT));
    }

    private static URI endpoint(String url, String variable) {
        try {
            return AzureAddressParser.endpoint(url);
        } catch (OperatorException refused) {
            throw refused.withProblem(variable + ": " + refused.problem());
        }
    }

    /// Returns the saved variables that would hide the credentials in these: a source that takes
    /// precedence for the same account, and the account of an earlier key.
    Set<String> replacedIn(AzureVariables saved) {
        var replaced = new HashSet<String>();
        for (String added : SOURCES.stream().filter(this::isSource).toList()) {
            for (String preferred : SOURCES.subList(0, SOURCES.indexOf(added))) {
                if (saved.accountOf(preferred)
                        .map(account -> applies(added, account))
                        .orElse(true)) {
                    replaced.add(preferred);
                }
            }
            if (added.equals(KEY) || added.equals(SAS)) {
                replaced.add(ACCOUNT);
            }
        }
        return replaced;
    }

    /// Removes every key and signature of these variables from a text.
    String redact(String text) {
        Stream<Optional<String>> secrets =
                Stream.of(get(KEY), connectionString().flatMap(ConnectionString::key));
        String redacted = text.replaceAll("(?i)(sig(=|%3D))[^&\\s\"'<]+", "$1REDACTED");
        for (String secret : secrets.flatMap(Optional::stream).toList()) {
            redacted = redacted.replace(secret, "REDACTED");
        }
        return redacted;
    }

    static OperatorException invalid(String problem, String advice) {
        return ErrorCode.CONFIG_INVALID.error(
                problem, "Nothing was read or written.", Remedy.check(advice));
    }

    @Override
    public String toString() {
        return "AzureVariables[redacted]";
    }
}
