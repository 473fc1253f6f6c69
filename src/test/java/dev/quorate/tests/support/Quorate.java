package dev.quorate.tests.support;

import dev.quorate.Checkout;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.local.TestPorts;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// A JUnit extension that runs Quorate in a private state directory. [#run] and [#succeed] run in
/// the test's JVM, which saves the JVM startup. [#start] and [#succeedInSubprocess] start a
/// separate process from an unpacked package.
///
/// The state directory lasts for one test or for the class. Afterwards all of its members are
/// killed, and it is deleted unless a test failed.
public final class Quorate implements AfterEachCallback, AfterAllCallback {
    private static final Path CLI = Checkout.file("cli");

    private final boolean shared;
    private final Map<String, String> variables;
    private final List<RunningCommand> started = new ArrayList<>();
    private @Nullable Path stateRoot;
    private boolean failed;

    private Quorate(boolean shared, Map<String, String> variables) {
        this.shared = shared;
        this.variables = Map.copyOf(variables);
    }

    public static Quorate forEachTest() {
        return new Quorate(false, Map.of());
    }

    /// Like [#forEachTest], but Quorate cannot install a missing etcd release.
    public static Quorate offlineForEachTest() {
        return new Quorate(false, AdoptedRelease.OFFLINE);
    }

    public static Quorate forTheClass() {
        return forTheClass(Map.of());
    }

    /// Shares one state directory among the tests of a class.
    ///
    /// @param variables environment variables for every command
    public static Quorate forTheClass(Map<String, String> variables) {
        return new Quorate(true, variables);
    }

    /// Creates a store in the state directory, and returns its address. An adoption must name one.
    public String localStore() {
        Path store = stateRoot().resolve("store");
        try {
            DurableFiles.directory(store);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return "file://" + store;
    }

    /// Returns `QUORATE_HOME`, creating it on first use.
    public synchronized Path stateRoot() {
        if (stateRoot == null) {
            try {
                var homes = Path.of("target", "homes").toAbsolutePath();
                Files.createDirectories(homes);
                stateRoot = Files.createTempDirectory(homes, "home-").toRealPath();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            var made = stateRoot;
            Runtime.getRuntime().addShutdownHook(new Thread(() -> MemberProcess.killAll(made)));
        }
        return stateRoot;
    }

    /// Runs a command to completion.
    public CommandRun run(String... arguments) {
        return new InProcessCli(stateRoot(), InstantSource.system(), variables).run(arguments);
    }

    /// Runs a command and asserts that it succeeds.
    public CommandRun succeed(String... arguments) {
        return run(arguments).expect(0);
    }

    /// Runs a command in a separate process and asserts that it succeeds.
    public CommandRun succeedInSubprocess(String... arguments)
            throws IOException, InterruptedException {
        return start(arguments).await().expect(0);
    }

    /// Starts a command in a separate process without waiting.
    public RunningCommand start(String... arguments) throws IOException {
        return start(List.of(Package.LAUNCHER.toString()), arguments);
    }

    /// Starts a command in a separate process through a wrapper, such as `env` or `unshare`.
    public RunningCommand startThrough(List<String> wrapper, String... arguments)
            throws IOException {
        var launcher = new ArrayList<>(wrapper);
        launcher.add(Package.LAUNCHER.toString());
        return start(launcher, arguments);
    }

    /// Starts a command in a separate process that uses the given clock.
    public RunningCommand start(AdjustableClock clock, String... arguments) throws IOException {
        return start(clock.launcher(), arguments);
    }

    /// Starts a command with another launcher, such as that of a package.
    public synchronized RunningCommand start(List<String> launcher, String... arguments)
            throws IOException {
        var command = new ArrayList<>(launcher);
        command.addAll(List.of(arguments));
        var files =
                Files.createDirectories(
                        stateRoot().resolveSibling(stateRoot().getFileName() + "-runs"));
        var out = files.resolve(started.size() + ".out");
        var err = files.resolve(started.size() + ".err");
        var builder =
                new ProcessBuilder(command)
                        .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
                        .redirectOutput(out.toFile())
                        .redirectError(err.toFile());
        builder.environment().putAll(environment());
        if (arguments[0].equals("daemon")) {
            // The optimizing compiler costs more than it saves in a short run.
            builder.environment().put("QUORATE_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        }
        builder.environment().putAll(variables);
        var running = new RunningCommand(String.join(" ", arguments), builder.start(), out, err);
        started.add(running);
        return running;
    }

    /// Returns the environment variables that make `quorate` use this state directory.
    public Map<String, String> environment() {
        return Map.of(
                "QUORATE_HOME",
                stateRoot().toString(),
                "QUORATE_FIRST_PORT",
                TestPorts.firstOf(stateRoot()),
                "QUORATE_JDK",
                System.getProperty("java.home"));
    }

    /// Returns the directory that contains `quorate`, for use in PATH.
    public static Path binDirectory() {
        return Package.LAUNCHER.resolveSibling("");
    }

    /// Creates a local cluster with `cluster create`.
    public CreatedCluster create(String name, int members, String version) {
        succeed(
                "cluster",
                "create",
                name,
                "--local",
                Integer.toString(members),
                "--etcd-version",
                version);
        return cluster(name, version);
    }

    /// Returns a handle for a cluster that exists or is being created.
    public CreatedCluster cluster(String name, String version) {
        return new CreatedCluster(this, name, EtcdTestBinaries.of(version));
    }

    /// Returns the etcd processes of all clusters in this state directory.
    public List<MemberProcess> memberProcesses() {
        return MemberProcess.under(stateRoot());
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        failed |= context.getExecutionException().isPresent();
        if (!shared) {
            cleanUp();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        failed |= context.getExecutionException().isPresent();
        cleanUp();
    }

    /// Kills all processes and deletes the state directory. For use outside JUnit.
    public void remove() throws IOException {
        cleanUp();
    }

    private synchronized void cleanUp() throws IOException {
        started.forEach(RunningCommand::kill);
        started.clear();
        if (stateRoot == null) {
            return;
        }
        MemberProcess.killAll(stateRoot);
        if (failed) {
            System.err.println("state directory kept for debugging: " + stateRoot);
        } else {
            Directories.delete(stateRoot);
            Directories.delete(stateRoot.resolveSibling(stateRoot.getFileName() + "-runs"));
        }
        stateRoot = null;
        failed = false;
    }

    /// The package layout with `lib` as a symbolic link. Its launcher never builds, and it reuses
    /// the checkout's startup cache.
    private static final class Package {
        static final Path LAUNCHER = unpack();

        private static Path unpack() {
            try {
                var directory = Files.createTempDirectory("quorate-package");
                var bin = Files.createDirectories(directory.resolve("bin"));
                for (var script :
                        List.of(
                                "quorate",
                                "find-java.sh",
                                "startup-cache.sh",
                                "hot-methods.json")) {
                    Files.copy(CLI.resolve("bin").resolve(script), bin.resolve(script));
                }
                Files.createSymbolicLink(
                        directory.resolve("lib"), CLI.resolve("dist/target/lib").toRealPath());
                Runtime.getRuntime().addShutdownHook(new Thread(() -> remove(directory)));
                return bin.resolve("quorate");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private static void remove(Path directory) {
            try {
                Directories.delete(directory);
            } catch (IOException e) {
                System.err.println("cannot delete " + directory + ": " + e);
            }
        }
    }
}
