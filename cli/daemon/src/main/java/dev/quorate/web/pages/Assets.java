package dev.quorate.web.pages;

import dev.quorate.web.Handler;
import dev.quorate.web.Response;

import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;

/// Serves the style sheet, the scripts and the icon. They need no login, because the page that asks
/// for a login loads them too.
public final class Assets {
    private static final String SCRIPT = "text/javascript; charset=utf-8";

    private Assets() {}

    public static Map<String, Handler> routes() {
        return Map.of(
                "/assets/dashboard.css", _ -> resource("dashboard.css", "text/css; charset=utf-8"),
                "/assets/dashboard.js", _ -> resource("dashboard.js", SCRIPT),
                "/assets/session.js", _ -> resource("session.js", SCRIPT),
                "/assets/icon.svg", _ -> resource("icon.svg", "image/svg+xml"),
                "/assets/htmx.js", _ -> resource(htmxPath(), SCRIPT));
    }

    /// Returns the resource path of htmx. The path in a WebJar contains its version, which only the
    /// POM should name.
    private static String htmxPath() throws IOException {
        try (var in = open("/META-INF/maven/org.webjars.npm/htmx.org/pom.properties")) {
            var properties = new Properties();
            properties.load(in);
            return "/META-INF/resources/webjars/htmx.org/%s/dist/htmx.min.js"
                    .formatted(properties.getProperty("version"));
        }
    }

    private static Response resource(String name, String type) throws IOException {
        try (var in = open(name)) {
            return Response.of(200, type, in.readAllBytes());
        }
    }

    private static InputStream open(String resource) {
        return Objects.requireNonNull(Assets.class.getResourceAsStream(resource), resource);
    }
}
