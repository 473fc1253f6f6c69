package dev.quorate.web;

import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// A GET or HEAD request.
///
/// @param path decoded, with a leading slash
/// @param query the decoded parameters; the last value of a repeated parameter applies
/// @param headers the first value of each header, by its name in lower case
public record Request(String path, Map<String, String> query, Map<String, String> headers) {

    static Request of(URI target, Map<String, String> headers) {
        var query = new HashMap<String, String>();
        if (target.getRawQuery() != null) {
            for (var pair : target.getRawQuery().split("&", -1)) {
                var parts = pair.split("=", 2);
                query.put(decode(parts[0]), parts.length == 2 ? decode(parts[1]) : "");
            }
        }
        return new Request(String.valueOf(target.getPath()), query, headers);
    }

    private static String decode(String text) {
        return URLDecoder.decode(text, StandardCharsets.UTF_8);
    }

    /// Returns the segments of the path. `/` has none.
    public List<String> segments() {
        return Arrays.stream(path.split("/")).filter(part -> !part.isEmpty()).toList();
    }

    /// Returns a query parameter, or empty if it is missing or has no value.
    public Optional<String> parameter(String name) {
        return Optional.ofNullable(query.get(name)).filter(value -> !value.isEmpty());
    }

    public Optional<String> header(String name) {
        return Optional.ofNullable(headers.get(name.toLowerCase(Locale.ROOT)));
    }
}
