package dev.quorate.app.systemd;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.StoreProvider;
import dev.quorate.backup.store.StoreSettings.SavedVariables;
import dev.quorate.io.UserText;
import dev.quorate.restore.adopted.EnvironmentFile;
import dev.quorate.restore.adopted.EnvironmentFile.Entry;
import dev.quorate.restore.adopted.EnvironmentFile.Flaw;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Reads and rewrites `store.env`, which systemd passes to the daemon.
final class CredentialsFile {
    private CredentialsFile() {}

    /// Returns only the variables that the daemon gets, so that a command never works with
    /// credentials that the daemon lacks. systemd knows no byte order mark.
    static SavedVariables read(Path file) throws IOException {
        return parse(file, new String(UserText.bytes(file), UTF_8));
    }

    static SavedVariables parse(Path file, String text) {
        if (text.indexOf('\0') >= 0) {
            return ignored(file, "it has zero bytes, as UTF-16 does");
        }
        var variables = new TreeMap<String, String>();
        Optional<String> firstFlaw = Optional.empty();
        for (Entry entry : EnvironmentFile.parse(text)) {
            if (entry.assigns() && entry.value().contains("\uFFFD")) {
                return ignored(file, "line %d is not UTF-8".formatted(lineOf(entry, text)));
            }
            if (entry.assigns()) {
                variables.put(entry.name(), entry.value());
            }
            if (firstFlaw.isEmpty()) {
                firstFlaw = entry.flaw().map(flaw -> describe(file, lineOf(entry, text), flaw));
            }
        }
        return new SavedVariables(file, variables, firstFlaw);
    }

    private static SavedVariables ignored(Path file, String reason) {
        return new SavedVariables(
                file, Map.of(), Optional.of("systemd ignores %s: %s".formatted(file, reason)));
    }

    private static String describe(Path file, long line, Flaw flaw) {
        return "line %d of %s %s".formatted(line, file, flaw.reason());
    }

    private static long lineOf(Entry entry, String text) {
        return text.substring(0, entry.start()).lines().count() + 1;
    }

    /// Adds variables to the text of the file, in a form that systemd and a shell both read. This
    /// removes only the variables that the new credentials replace, such as the old key's session
    /// token. `HTTPS_PROXY` also replaces `https_proxy`, which would take precedence.
    static String with(Path file, String existing, Map<String, String> variables) {
        variables.forEach((name, value) -> UnitFiles.requireOneLine(value, name));
        Map<String, String> saved = parse(file, existing).values();
        var replaced = new HashSet<String>();
        for (StoreProvider provider : Stores.plugIns()) {
            replaced.addAll(provider.replacedVariables(saved, variables));
        }

        var text = new StringBuilder();
        int copied = 0;
        List<Entry> entries = EnvironmentFile.parse(existing);
        for (Entry entry : entries) {
            if (entry.has(Flaw.OPEN_QUOTE)) {
                // The new variables would become a part of that value.
                throw ErrorCode.CONFIG_INVALID.error(
                        describe(file, lineOf(entry, existing), Flaw.OPEN_QUOTE),
                        "Nothing was changed.",
                        Remedy.check("close the quote").then(Remedy.RETRY));
            }
            if (replaced.contains(entry.name())
                    || variables.keySet().stream().anyMatch(entry.name()::equalsIgnoreCase)) {
                endLine(text.append(existing, copied, entry.start()));
                copied = entry.end();
            }
        }
        endLine(text.append(existing, copied, existing.length()));
        variables.forEach((name, value) ->
                text.append(
                        "%s=\"%s\"\n".formatted(name, value.replaceAll("[\\\\\"$`]", "\\\\$0"))));
        return text.toString();
    }

    /// Keeps the next line from continuing the last one.
    private static void endLine(StringBuilder text) {
        if (!text.isEmpty() && text.charAt(text.length() - 1) != '\n') {
            text.append('\n');
        }
        if (text.length() > 1 && text.charAt(text.length() - 2) == '\\') {
            text.append('\n');
        }
    }
}
