package dev.quorate.app.notify;

import dev.quorate.app.status.model.Condition;

import java.net.URI;
import java.util.Locale;

/// The address of `docs/reference/conditions.md`, which has an entry for each reason.
public record RunbookUrl(URI page) {
    static RunbookUrl parse(String text) {
        if (!text.matches("(https?|file)://[^#\\s]+")) {
            throw new IllegalArgumentException(
                    "is not an http, https or file URL without a fragment");
        }
        return new RunbookUrl(URI.create(text));
    }

    /// Returns the URL of the reason's entry.
    public String of(Condition.Reason reason) {
        return page + "#" + reason.text().toLowerCase(Locale.ROOT);
    }
}
