package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

import javax.tools.ToolProvider;

/// Plants a bug in copies of source files, so that the product needs no hook for it.
public final class PlantedSource {
    private final Path directory;
    private final Set<Path> copies = new LinkedHashSet<>();

    /// @param directory receives the copies and their classes
    public PlantedSource(Path directory) {
        this.directory = directory;
    }

    /// Replaces a text that occurs exactly once in a source file.
    public void replace(Path source, String right, String wrong) throws IOException {
        Path copy = directory.resolve(source.getFileName());
        String text = Files.readString(copies.add(copy) ? source : copy);
        assertThat(text).containsOnlyOnce(right);
        Files.writeString(copy, text.replace(right, wrong));
    }

    /// Compiles the copies, and returns a loader that loads a layer and its users again with them.
    ///
    /// @param packages a pattern for the packages below `dev.quorate`
    public ClassLoader load(String packages) {
        if (!copies.isEmpty()) {
            var arguments = new ArrayList<>(List.of("-proc:none", "-d", directory.toString()));
            copies.forEach(copy -> arguments.add(copy.toString()));
            int exitCode =
                    ToolProvider.getSystemJavaCompiler()
                            .run(null, null, null, arguments.toArray(String[]::new));
            assertThat(exitCode).isZero();
        }
        return new Overlay(directory, packages);
    }

    /// Prefers the classes in a directory.
    private static final class Overlay extends ClassLoader {
        private final Path classes;
        private final String packages;

        Overlay(Path classes, String packages) {
            super(Overlay.class.getClassLoader());
            this.classes = classes;
            this.packages = packages;
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve)
                throws ClassNotFoundException {
            if (!name.matches("dev\\.quorate\\.(" + packages + ").*")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            String file = name.replace('.', '/') + ".class";
            try (InputStream in =
                    Files.exists(classes.resolve(file))
                            ? Files.newInputStream(classes.resolve(file))
                            : getResourceAsStream(file)) {
                if (in == null) {
                    throw new ClassNotFoundException(name);
                }
                byte[] bytes = in.readAllBytes();
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException unreadable) {
                throw new ClassNotFoundException(name, unreadable);
            }
        }
    }
}
