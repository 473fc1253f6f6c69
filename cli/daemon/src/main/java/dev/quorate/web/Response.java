package dev.quorate.web;

import dev.quorate.OperatorException;
import dev.quorate.manager.release.Machine;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/// The response to a [Request].
///
/// @param headers additional headers, which replace the server's defaults, such as `Cache-Control`
@SuppressWarnings("ArrayRecordComponent") // Responses are sent, and never compared.
public record Response(int status, String contentType, byte[] body, Map<String, String> headers) {
    public static Response of(int status, String contentType, byte[] body) {
        return new Response(status, contentType, body, Map.of());
    }

    public static Response html(int status, String html) {
        return of(status, "text/html; charset=utf-8", html.getBytes(StandardCharsets.UTF_8));
    }

    /// Returns plain text, and adds a final line break.
    public static Response text(int status, String text) {
        return of(
                status,
                "text/plain; charset=utf-8",
                (text + "\n").getBytes(StandardCharsets.UTF_8));
    }

    /// Returns an error as the command line prints it.
    static Response text(OperatorException error) {
        String next = Machine.current().remedies().render(error.remedy()).text();
        return text(
                status(error),
                "error: %s\nnext:  %s".formatted(error.problem(), next.replace("\n", "\nnext:  ")));
    }

    /// Returns the HTTP status for an error.
    public static int status(OperatorException error) {
        return switch (error.failure()) {
            case BAD_INPUT -> 400;
            case NOT_FOUND -> 404;
            case REFUSED ->
                    switch (error.code()) {
                        case UNAUTHENTICATED -> 401;
                        case REQUEST_REFUSED -> 403;
                        default -> 409;
                    };
            case TARGET_UNREACHABLE -> 409;
            default -> 503;
        };
    }

    public Response withHeader(String name, String value) {
        var all = new HashMap<>(headers);
        all.put(name, value);
        return new Response(status, contentType, body, all);
    }
}
