package dev.quorate.web;

import java.net.URI;
import java.util.Map;

/// Creates requests without a server.
public final class TestRequests {
    private TestRequests() {}

    /// Parses a target such as `/clusters/prod?range=1h`.
    public static Request of(String target) {
        return Request.of(URI.create(target), Map.of());
    }
}
