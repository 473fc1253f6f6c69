package dev.quorate.tests.conventions;

import dev.quorate.Checkout;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Gives tests access to the modules, sources and class files of the checkout.
final class Repository {
    /// The directories of the product's modules, in build order.
    static final List<String> MODULES = Checkout.modules();

    private static final String TESTS = "src/test";

    private final Path root;

    private Repository(Path root) {
        this.root = root;
    }

    static Repository current() {
        return new Repository(Checkout.ROOT);
    }

    Path root() {
        return root;
    }

    /// Returns all main and test sources in sorted order, except generated ones.
    List<Path> sources() {
        return sourceRoots().flatMap(directory -> walk(directory, ".java")).sorted().toList();
    }

    /// Returns the main class directories. Fails if a module was not compiled, because rules would
    /// then pass without checking it.
    List<Path> mainClasses() {
        return MODULES.stream()
                .filter(module -> hasSources(module, "src/main/java"))
                .map(module -> compiled(module, "target/classes"))
                .toList();
    }

    /// Returns the test class directories that exist. A partial build may omit some.
    List<Path> testClasses() {
        return Stream.concat(MODULES.stream(), Stream.of(TESTS))
                .map(module -> root.resolve(module).resolve("target/test-classes"))
                .filter(Files::isDirectory)
                .toList();
    }

    /// Returns the sorted files with this suffix below a directory, which may not exist.
    List<Path> files(String directory, String suffix) {
        return walk(root.resolve(directory), suffix).sorted().toList();
    }

    /// Returns the path relative to the checkout.
    String relative(Path file) {
        return root.relativize(file).toString();
    }

    static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }

    private Stream<Path> sourceRoots() {
        Stream<Path> ofModules =
                MODULES.stream()
                        .flatMap(module ->
                                Stream.of("main", "test")
                                        .map(kind -> module + "/src/" + kind + "/java"))
                        .map(root::resolve);
        return Stream.concat(ofModules, Stream.of(root.resolve(TESTS).resolve("java")))
                .filter(Files::isDirectory);
    }

    private boolean hasSources(String module, String directory) {
        return walk(root.resolve(module).resolve(directory), ".java").findAny().isPresent();
    }

    private Path compiled(String module, String directory) {
        Path classes = root.resolve(module).resolve(directory);
        if (!Files.isDirectory(classes)) {
            throw new IllegalStateException(
                    module + " has sources but no " + directory + ": build with -am");
        }
        return classes;
    }

    private static Stream<Path> walk(Path directory, String suffix) {
        if (!Files.isDirectory(directory)) {
            return Stream.empty();
        }
        try (Stream<Path> files = Files.walk(directory)) {
            return files
                    .filter(Files::isRegularFile)
                    .filter(file -> file.getFileName().toString().endsWith(suffix))
                    .toList()
                    .stream();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list " + directory, e);
        }
    }
}
