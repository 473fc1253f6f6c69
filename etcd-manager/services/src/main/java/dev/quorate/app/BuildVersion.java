package dev.quorate.app;

import java.io.IOException;
import java.io.InputStream;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/// The version of this build, as `quorate --version` prints it.
public final class BuildVersion {
    private static final String RESOURCE = "version.txt";

    private BuildVersion() {}

    /// Returns the version that the build wrote into the resources, for example `1.4.0`.
    public static String read() throws IOException {
        try (InputStream in = BuildVersion.class.getResourceAsStream(RESOURCE)) {
            if (in == null) {
                throw new IllegalStateException(RESOURCE + " is missing from the jar");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
        }
    }

    /// Returns the jar's modification time, which distinguishes builds of the same version. Empty
    /// when running from class files.
    public static Optional<Instant> builtAt() throws IOException {
        try {
            // A class has no code source if the jar was moved together with its startup cache.
            var resource = Objects.requireNonNull(BuildVersion.class.getResource(RESOURCE));
            return resource.openConnection() instanceof JarURLConnection jar
                    ? Optional.of(
                            Files.getLastModifiedTime(Path.of(jar.getJarFileURL().toURI()))
                                    .toInstant())
                    : Optional.empty();
        } catch (URISyntaxException noFile) {
            return Optional.empty();
        }
    }
}
