package dev.quorate.backup.store.azure;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// The fields of a storage account's connection string. The SDK's own parser is not public, and
/// Quorate must know the account and the endpoint before it connects.
final class ConnectionString {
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

    /// A string with a SAS names its account only in the endpoint: in the host, or in the path of
    /// an emulator.
    Optional<String> account() {
        Optional<String> inEndpoint =
                field("BlobEndpoint")
                        .map(url ->
                                url.replaceFirst(
                                        "https?://(?:([^./]+)\\.(?:\\w+\\.)?blob\\..*|[^/]+/([^/]+)/?)",
                                        "$1$2"));
        return field("AccountName")
                .or(() -> inEndpoint)
                .filter(name -> name.matches("[a-z0-9]{3,24}"));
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
