package dev.quorate.tests.support;

import dev.quorate.Checkout;

import org.junit.platform.engine.discovery.ClassNameFilter;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Asks JUnit which test classes of all modules belong to a tier. `src/test/run` needs the list for
/// its progress, and runs the classes of `explore` one at a time.
public final class TierClasses {
    private TierClasses() {}

    /// @param arguments the file to write, and the tag expressions for unit and for integration
    ///   tests
    public static void main(String[] arguments) throws IOException {
        Files.write(Path.of(arguments[0]), find(arguments[1], arguments[2]));
    }

    /// Returns the sorted names of the compiled classes that have a test with matching tags.
    static Set<String> find(String unitTags, String integrationTags) throws IOException {
        var directories = new HashSet<Path>();
        var urls = new ArrayList<URL>();
        for (String module :
                Stream.concat(Checkout.modules().stream(), Stream.of("src/test")).toList()) {
            Path directory = Checkout.file(module + "/target/test-classes");
            if (Files.isDirectory(directory)) {
                directories.add(directory);
                urls.add(directory.toUri().toURL());
            }
        }

        Thread thread = Thread.currentThread();
        ClassLoader own = thread.getContextClassLoader();
        try (var loader = new URLClassLoader(urls.toArray(URL[]::new), own)) {
            thread.setContextClassLoader(loader);
            var classes = new TreeSet<String>();
            classes.addAll(discover(directories, ".*Test", unitTags));
            classes.addAll(discover(directories, ".*IT", integrationTags));
            return classes;
        } finally {
            thread.setContextClassLoader(own);
        }
    }

    private static List<String> discover(Set<Path> directories, String names, String tags) {
        var request =
                LauncherDiscoveryRequestBuilder.request()
                        .selectors(DiscoverySelectors.selectClasspathRoots(directories))
                        .filters(
                                ClassNameFilter.includeClassNamePatterns(names),
                                TagFilter.includeTags(tags))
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
