package dev.quorate.backup.store.azure;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The fields of a storage account's connection string. The SDK's own parser is not public, and
/// Quorate must know the account and the endpoint before it connects.
final class ConnectionString {
    private static final String ACCOUNT = "[a-z0-9]{3,24}";

    private static final Pattern ENDPOINT =
            Pattern.compile(
                    "https?://(?:(%1$s)\\.(?:\\w+\\.)?blob\\.[^/]+|[^/]+/(%1$s))/?"
                            .formatted(ACCOUNT));

    private final Map<String, String> fields;

    private ConnectionString(Map<String, String> fields) {
        this.fields = fields;
    }

    /// Ignores what is not a field, because an error must not repeat any part of the text.
    static ConnectionString parse(String text) {
        var fields = new HashMap<String, String>();
        for (String field : text.split(";")) {
            String[] nameAndValue = field.strip().split("=", 2);
            if (nameAndValue.length == 2 && !nameAndValue[1].isEmpty()) {
                fields.put(nameAndValue[0], nameAndValue[1]);
            }
        }
        return new ConnectionString(fields);
    }

    private Optional<String> field(String name) {
        return Optional.ofNullable(fields.get(name));
    }

    /// A string with a SAS names its account only in the endpoint.
    Optional<String> account() {
        return field("AccountName")
                .filter(name -> name.matches(ACCOUNT))
                .or(() -> field("BlobEndpoint").flatMap(ConnectionString::accountIn));
    }

    /// Returns the account that an endpoint names in its host, or in the path of an emulator.
    static Optional<String> accountIn(String endpoint) {
        Matcher url = ENDPOINT.matcher(endpoint);
        if (!url.matches()) {
            return Optional.empty();
        }
        return Optional.of(url.group(1) != null ? url.group(1) : url.group(2));
    }

    Optional<String> endpoint() {
        if (field("BlobEndpoint").isPresent()) {
            return field("BlobEndpoint");
        }
        String protocol = field("DefaultEndpointsProtocol").orElse("https");
        String suffix = field("EndpointSuffix").orElse("core.windows.net");
        return account().map(account -> "%s://%s.blob.%s".formatted(protocol, account, suffix));
    }

    Optional<String> key() {
        return field("AccountKey");
    }

    Optional<String> sas() {
        return field("SharedAccessSignature");
    }
}
