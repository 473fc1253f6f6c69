package dev.quorate.backup.kubernetes;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;

/// Cuts the kind and some fields of the metadata out of an object in JSON, for a parser to read. It
/// only finds where values end, which takes a fraction of the time that a parser needs to skip
/// them. It stops after the metadata, which the API server writes before the spec and the status.
final class JsonMetadata {
    private final byte[] json;
    private final ByteArrayOutputStream excerpt = new ByteArrayOutputStream(256);
    private int position;

    private JsonMetadata(byte[] json) {
        this.json = json;
    }

    /// Returns an object with `kind` and `metadata`, or nothing if the JSON has an unusual form.
    /// Only a parser can say what that form means.
    static Optional<byte[]> excerpt(byte[] json, Set<String> fields) {
        var cutter = new JsonMetadata(json);
        return cutter.copyObject(fields)
                ? Optional.of(cutter.excerpt.toByteArray())
                : Optional.empty();
    }

    private boolean copyObject(Set<String> fields) {
        boolean kind = false;
        boolean metadata = false;
        for (char separator = '{'; !(kind && metadata); separator = ',') {
            int start = position + 1;
            String name = memberName(separator);
            if (name.equals("metadata")) {
                copy((kind || metadata) ? ',' : '{', start);
                metadata = true;
                if (!copyMetadata(fields)) {
                    return false;
                }
            } else if (name.isEmpty() || !skipValue()) {
                return false;
            } else if (name.equals("kind")) {
                copy((kind || metadata) ? ',' : '{', start);
                kind = true;
            }
            skipSpace();
        }
        excerpt.write('}');
        return true;
    }

    private boolean copyMetadata(Set<String> fields) {
        excerpt.write('{');
        boolean first = true;
        skipSpace();
        char separator = '{';
        do {
            int start = position + 1;
            String name = memberName(separator);
            if (name.isEmpty() || !skipValue()) {
                return false;
            }
            if (fields.contains(name)) {
                copy(first ? ' ' : ',', start);
                first = false;
            }
            separator = ',';
        } while (!take('}'));
        excerpt.write('}');
        return true;
    }

    /// Reads a separator, a name and its colon. Returns the name, or the empty string if one of
    /// them is missing or the name has an escape.
    private String memberName(char separator) {
        if (!take(separator) || !take('"')) {
            return "";
        }
        int start = position;
        position = endOfString(start);
        if (position >= json.length) {
            return "";
        }
        var name = new String(json, start, position - start, StandardCharsets.ISO_8859_1);
        position++;
        return take(':') && name.indexOf('\\') < 0 ? name : "";
    }

    /// Moves to the comma or the brace after a value. Returns false if there is none.
    private boolean skipValue() {
        int depth = 0;
        for (int at = position; at < json.length; at++) {
            byte next = json[at];
            if (next == '"') {
                at = endOfString(at + 1);
            } else if (next == '{' || next == '[') {
                depth++;
            } else if (depth == 0 && (next == ',' || next == '}')) {
                position = at;
                return true;
            } else if (next == '}' || next == ']') {
                depth--;
            }
        }
        return false;
    }

    /// Returns the position of the closing quote, or one past the end.
    private int endOfString(int start) {
        byte[] text = json;
        int at = start;
        while (at < text.length && text[at] != '"') {
            at += text[at] == '\\' ? 2 : 1;
        }
        return at;
    }

    private boolean take(char expected) {
        skipSpace();
        if (position == json.length || json[position] != expected) {
            return false;
        }
        position++;
        return true;
    }

    private void skipSpace() {
        while (position < json.length && Character.isWhitespace(json[position])) {
            position++;
        }
    }

    private void copy(char separator, int start) {
        excerpt.write(separator);
        excerpt.write(json, start, position - start);
    }
}
