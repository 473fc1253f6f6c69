package dev.quorate.backup.inspect;

import dev.quorate.KeyText;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;

import java.util.Arrays;
import java.util.List;

/// Selects keys by prefix or by exact name.
public sealed interface KeyScope extends KeyFilter {
    /// The scope of all keys with a prefix. An empty prefix selects all keys.
    record Prefix(byte[] bytes) implements KeyScope {}

    record Key(byte[] bytes) implements KeyScope {}

    /// Returns the scope of all keys.
    static KeyScope all() {
        return new Prefix(new byte[0]);
    }

    @Override
    default boolean contains(byte[] key) {
        return switch (this) {
            case Prefix(var bytes) ->
                    key.length >= bytes.length
                            && Arrays.equals(key, 0, bytes.length, bytes, 0, bytes.length);
            case Key(var bytes) -> Arrays.equals(key, bytes);
        };
    }

    /// Returns a description for messages.
    default String text() {
        return switch (this) {
            case Prefix(var bytes) -> bytes.length == 0 ? "all keys" : "keys under " + of(bytes);
            case Key(var bytes) -> "key " + of(bytes);
        };
    }

    /// Returns the equivalent command-line option.
    default List<String> option() {
        return switch (this) {
            case Prefix(var bytes) -> List.of("--prefix", KeyText.argument(bytes));
            case Key(var bytes) -> List.of("--key", KeyText.argument(bytes));
        };
    }

    private static String of(byte[] bytes) {
        return KeyText.of(bytes);
    }
}
