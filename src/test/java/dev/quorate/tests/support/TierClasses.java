package dev.quorate.tests.support;

import dev.quorate.Checkout;

import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Asks JUnit which test classes of all modules belong to a tier. `src/test/run` needs the list for
/// its progress, and runs the classes of `explore` one at a time.
public final class TierClasses {
    private TierClasses() {}

    /// @param arguments the file to write, and the tag expressions for unit and for integration
    ///   tests
    public static void main(String[] arguments) throws IOException {
        var classes = new TreeSet<String>();
        classes.addAll(withTags(namesEndingIn("Test"), arguments[1]));
        classes.addAll(withTags(namesEndingIn("IT"), arguments[2]));
        Files.write(Path.of(arguments[0]), classes);
    }

    private static List<String> namesEndingIn(String suffix) throws IOException {
        var directories = new ArrayList<>(List.of(Checkout.file("src/test/java")));
        Checkout.modules()
                .forEach(module -> directories.add(Checkout.file(module + "/src/test/java")));
        directories.removeIf(Files::notExists);

        var names = new ArrayList<String>();
        for (Path directory : directories) {
            try (Stream<Path> files = Files.walk(directory)) {
                files.map(file -> directory.relativize(file).toString())
                        .filter(file -> file.endsWith(suffix + ".java"))
                        .forEach(file -> names.add(file.replace(".java", "").replace('/', '.')));
            }
        }
        return names;
    }

    /// Returns the classes that have a test with matching tags. It fails for a class that cannot be
    /// loaded, which a scan of the class path would silently omit.
    static List<String> withTags(List<String> names, String tags) {
        var request =
                LauncherDiscoveryRequestBuilder.request()
                        .selectors(names.stream().map(DiscoverySelectors::selectClass).toList())
                        .filters(TagFilter.includeTags(tags))
                        .build();
        TestPlan plan = LauncherFactory.create().discover(request);
        var classes = new ArrayList<String>();
        for (TestIdentifier engine : plan.getRoots()) {
            for (TestIdentifier test : plan.getChildren(engine)) {
                if (test.getSource().orElseThrow() instanceof ClassSource source) {
                    classes.add(source.getClassName());
                }
            }
        }
        return classes;
    }
}
