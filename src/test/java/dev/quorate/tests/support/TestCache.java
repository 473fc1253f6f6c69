package dev.quorate.tests.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The directory `test` in Quorate's cache, in which fixtures keep their downloads between runs.
public final class TestCache {
    private TestCache() {}

    /// Returns a subdirectory, which is created if it is missing.
    public static Path directory(String name) throws IOException {
        var environment = System.getenv();
        var home = environment.getOrDefault("HOME", System.getProperty("user.home"));
        var caches = environment.getOrDefault("XDG_CACHE_HOME", home + "/.cache");
        var cache = environment.getOrDefault("QUORATE_CACHE", caches + "/quorate");
        return Files.createDirectories(Path.of(cache, "test", name)).toRealPath();
    }
}
