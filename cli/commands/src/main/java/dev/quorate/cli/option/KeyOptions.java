package dev.quorate.cli.option;

import dev.quorate.backup.inspect.KeyScope;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

/// The options that select one key or a key prefix.
public final class KeyOptions {
    @Option(
            names = "--prefix",
            paramLabel = "PREFIX",
            converter = KeyBytes.Option.class,
            description = "Select keys with this prefix. Write a byte as \\xNN.")
    private @Nullable KeyBytes prefix;

    @Option(
            names = "--key",
            paramLabel = "KEY",
            converter = KeyBytes.Option.class,
            description = "Select this key.")
    private @Nullable KeyBytes key;

    public KeyScope scope() {
        if (key != null) {
            return new KeyScope.Key(key.bytes());
        }
        return prefix == null ? KeyScope.all() : new KeyScope.Prefix(prefix.bytes());
    }
}
