package dev.quorate.manager.spec.value;

import dev.quorate.OperatorException;
import dev.quorate.net.Urls;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.regex.Pattern;

/// Parses and validates the URL of a store's server. No error repeats the URL, which may contain a
/// password or a signature.
///
/// @param service the kind of store, for errors
/// @param example a valid URL
record EndpointParser(String service, String example) {
    private static final int PORT_MAX = 65_535;

    private static final Pattern METADATA_SERVICE =
            Pattern.compile("169\\.254(\\.\\d{1,3}){2}|\\[fe80:.*|\\[fd00:ec2::254]");

    private static final Pattern LOOPBACK =
            Pattern.compile("(?i)localhost\\.?|127(\\.\\d{1,3}){3}|\\[::1]");

    /// Returns whether traffic to an endpoint leaves this machine without TLS.
    static boolean isRemotePlaintext(URI endpoint) {
        return "http".equals(endpoint.getScheme())
                && !LOOPBACK.matcher(Urls.host(endpoint)).matches();
    }

    /// Returns the URL without a trailing slash, so that one server has one spelling.
    ///
    /// @throws OperatorException (bad input) if the URL is invalid
    URI parse(String text) {
        URI uri = uri(text);
        String scheme = uri.getScheme() == null ? "" : uri.getScheme().toLowerCase(Locale.ROOT);
        if (!scheme.equals("https") && !scheme.equals("http")) {
            throw invalid("does not start with https:// or http://");
        }
        if (uri.getRawUserInfo() != null || text.contains("@")) {
            throw invalid("must not contain a user or password");
        }
        if (!Urls.hasHost(uri)) {
            throw invalid("has no host");
        }
        if (Urls.port(uri) == 0 || Urls.port(uri) > PORT_MAX) {
            throw invalid("has the invalid port %d".formatted(Urls.port(uri)));
        }
        if (uri.getRawQuery() != null || uri.getRawFragment() != null) {
            throw invalid("must not contain a query or fragment");
        }
        if (METADATA_SERVICE.matcher(Urls.host(uri)).matches()) {
            throw invalid("is the address of a cloud metadata service");
        }
        String path = uri.getRawPath().replaceFirst("/+$", "");
        return URI.create(scheme + "://" + uri.getRawAuthority() + path);
    }

    private URI uri(String text) {
        try {
            return new URI(text);
        } catch (URISyntaxException _) {
            throw invalid("is not a valid URL");
        }
    }

    private OperatorException invalid(String what) {
        return StoreAddressParser.invalid(
                "the %s endpoint %s".formatted(service, what),
                "use only a scheme, host, port and path, for example " + example);
    }
}
