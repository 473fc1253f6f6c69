package dev.quorate.manager.spec.value;

import static dev.quorate.manager.spec.value.StoreAddressParser.invalid;

import java.net.URI;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// Parses and validates the addresses of Azure Blob Storage and their endpoint.
public final class AzureAddressParser {
    private static final String EXPECTED = "use azure://ACCOUNT/CONTAINER/PREFIX";

    private static final Pattern ACCOUNT = Pattern.compile("[a-z0-9]{3,24}");
    private static final Pattern CONTAINER = Pattern.compile("(?=.{3,63}$)[a-z0-9]+(-[a-z0-9]+)*");

    private static final EndpointParser ENDPOINTS =
            new EndpointParser("Azure", "https://ACCOUNT.blob.core.usgovcloudapi.net");

    private AzureAddressParser() {}

    static StoreAddress address(String text, Map<String, String> settings) {
        String[] parts = text.substring(AzureAddress.SCHEME.length()).split("/", 3);
        // The address is not repeated, because this place may have a key.
        if (!ACCOUNT.matcher(parts[0]).matches()) {
            throw invalid(
                    "the store address has no valid storage account",
                    EXPECTED + "; an account has 3 to 24 lowercase letters and digits");
        }
        if (parts.length < 2 || parts[1].isEmpty()) {
            throw invalid("the store address %s has no container".formatted(text), EXPECTED);
        }
        if (!CONTAINER.matcher(parts[1]).matches()) {
            throw invalid(
                    "'%s' in %s is not a valid container name".formatted(parts[1], text),
                    "use 3 to 63 lowercase letters, digits and single hyphens");
        }
        return new AzureAddress(
                parts[0],
                parts[1],
                StoreAddressParser.prefix(text, parts.length < 3 ? "" : parts[2]),
                Optional.ofNullable(settings.get("azure-endpoint"))
                        .map(AzureAddressParser::endpoint));
    }

    /// @throws dev.quorate.OperatorException (bad input) if the URL is invalid
    public static URI endpoint(String text) {
        return ENDPOINTS.parse(text);
    }
}
