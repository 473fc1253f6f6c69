package dev.quorate.backup.inspect;

import dev.quorate.KeyText;

import java.util.ArrayList;
import java.util.List;

/// Selects the changes that a revert takes back, by their key and their kind.
///
/// @param keys a [KeyScope.Prefix] if only deletions are selected
public record ChangeSelection(
        KeyScope keys, boolean deletionsOnly, List<KeyScope.Prefix> excluded) {
    public ChangeSelection {
        excluded = List.copyOf(excluded);
    }

    /// Selects all changes to the keys.
    public static ChangeSelection of(KeyScope keys) {
        return new ChangeSelection(keys, false, List.of());
    }

    /// Selects the deletions below a prefix.
    public static ChangeSelection deleted(byte[] prefix) {
        return new ChangeSelection(new KeyScope.Prefix(prefix), true, List.of());
    }

    public ChangeSelection excluding(List<KeyScope.Prefix> prefixes) {
        return new ChangeSelection(keys, deletionsOnly, prefixes);
    }

    public boolean contains(byte[] key) {
        for (KeyScope.Prefix prefix : excluded) {
            if (prefix.contains(key)) {
                return false;
            }
        }
        return keys.contains(key);
    }

    public boolean selects(KeyEvent change) {
        return contains(change.key()) && (!deletionsOnly || change.kind() == KeyEvent.Kind.DELETED);
    }

    /// Returns the equivalent command-line options.
    public List<String> arguments() {
        var arguments = new ArrayList<>(keys.option());
        if (deletionsOnly) {
            arguments.set(0, "--deleted");
        }
        for (KeyScope.Prefix prefix : excluded) {
            arguments.addAll(List.of("--exclude", KeyText.argument(prefix.bytes())));
        }
        return arguments;
    }
}
