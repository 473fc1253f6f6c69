package dev.quorate;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// Finds the files of the checkout that a test runs in, from any module and from an IDE.
public final class Checkout {
    /// The absolute path of the checkout.
    public static final Path ROOT = findRoot();

    private static final Pattern MODULE = Pattern.compile("<module>(.+)</module>");

    private Checkout() {}

    /// Resolves a path such as `docs/README.md` against the checkout.
    public static Path file(String path) {
        return ROOT.resolve(path);
    }

    /// Returns the directories of the product's modules, such as `backup/core`, in build order.
    public static List<String> modules() {
        try {
            return MODULE.matcher(Files.readString(file("pom.xml")))
                    .results()
                    .map(match -> match.group(1))
                    .filter(module -> !module.equals("src/test"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the `src/main` directories of all modules that have one.
    public static List<Path> mainDirectories() {
        return modules().stream()
                .map(module -> file(module + "/src/main"))
                .filter(Files::isDirectory)
                .toList();
    }

    /// Returns the main source file of a class, in whichever module it is.
    ///
    /// @param name the path below `dev/quorate` without a suffix, such as `app/Clusters`
    public static Path source(String name) {
        return mainDirectories().stream()
                .map(main -> main.resolve("java/dev/quorate/" + name + ".java"))
                .filter(Files::exists)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no module contains " + name));
    }

    private static Path findRoot() {
        // Maven and the benchmarks set basedir. An IDE starts a test in its module.
        Path start = Path.of(System.getProperty("basedir", "")).toAbsolutePath();
        for (Path directory = start; directory != null; directory = directory.getParent()) {
            if (Files.exists(directory.resolve("cli/bin/quorate"))) {
                return directory;
            }
        }
        throw new IllegalStateException(start + " is not inside a checkout of Quorate");
    }
}
