package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/// Tests the rules themselves: each must report a planted violation, and none may report the
/// planted classes that are allowed.
@Tag("convention")
class ArchitectureRulesTest {
    private static final List<Planted> VIOLATIONS =
            List.of(
                    planted(
                            "writers leave the disk reserve",
                            "dev.quorate.restore.Streamer",
                            "class Streamer { Object w(java.nio.file.Path p) throws Exception {"
                                    + " return java.nio.file.Files.newOutputStream(p); } }"),
                    planted(
                            "writers leave the disk reserve",
                            "dev.quorate.restore.Copier",
                            "class Copier { Object w(java.nio.file.Path p) throws Exception {"
                                    + " return java.nio.file.Files.copy(p, p); } }"),
                    planted(
                            "writers leave the disk reserve",
                            "dev.quorate.restore.Opener",
                            "class Opener { Object w(java.nio.file.Path p) throws Exception {"
                                    + " return java.nio.file.StandardOpenOption.WRITE; } }"),
                    planted(
                            "writers leave the disk reserve",
                            "dev.quorate.restore.Spawner",
                            "class Spawner { Object w(java.nio.file.Path p) throws Exception {"
                                    + " return new ProcessBuilder().start(); } }"),
                    planted(
                            "nothing outlives its command",
                            "dev.quorate.restore.Stager",
                            "class Stager { void m() throws Exception {"
                                    + " java.nio.file.Files.createTempFile(null, null); } }"),
                    planted(
                            "nothing outlives its command",
                            "dev.quorate.restore.OwnHook",
                            "class OwnHook { void m() throws Exception {"
                                    + " Runtime.getRuntime().addShutdownHook(null); } }"),
                    planted(
                            "nothing outlives its command",
                            "dev.quorate.restore.Launcher",
                            "class Launcher { void m() throws Exception {"
                                    + " new ProcessBuilder().start(); } }"),
                    planted(
                            "nothing outlives its command",
                            "dev.quorate.io.Dumper",
                            "class Dumper { void m() throws Exception {"
                                    + " DurableFiles.create(); } }"
                                    + " class DurableFiles { static void create() {} }"),
                    planted(
                            "listings leave out foreign files",
                            "dev.quorate.backup.Lister",
                            "class Lister { Object l(dev.quorate.backup.store.BackupStore s)"
                                    + " throws Exception { return s.list(\"\"); } }"),
                    planted(
                            "objects are read inside the guard",
                            "dev.quorate.restore.Scan",
                            "class Scan { dev.quorate.backup.kubernetes.DecodedObject o;"
                                    + " void rule() { o.json(); } void scan() { rule(); } }"),
                    planted(
                            "questions about keys use the reader",
                            "dev.quorate.app.kube.Downloader",
                            "class Downloader { interface LogCursor {} LogCursor cursor; }"),
                    planted(
                            "store requests are built once",
                            "dev.quorate.backup.store.s3.Sweeper",
                            "class Sweeper { Object o(software.amazon.awssdk.services.s3.S3Client"
                                    + " c) { return c.listBuckets(); } }"),
                    planted(
                            "store requests are built once",
                            "dev.quorate.backup.store.s3.S3Bucket",
                            "class S3Bucket { software.amazon.awssdk.services.s3.S3Client c; Object"
                                    + " a() { return c.listBuckets(); } Object b() { return"
                                    + " c.listBucketsPaginator(); } }"),
                    planted(
                            "prunes are in the history",
                            "dev.quorate.app.jobs.Sweeper",
                            "class Sweeper { Object o = new dev.quorate.backup.retention.Pruner();"
                                    + " }"),
                    planted(
                            "core services do not use features",
                            "dev.quorate.app.status.Upward",
                            "class Upward { dev.quorate.app.jobs.Builder up; }"),
                    planted(
                            "recovery and status use only ports",
                            "dev.quorate.app.recovery.Timed",
                            "class Timed { Object o = java.time.Instant.now(); }"),
                    planted(
                            "the kind of cluster is decided once",
                            "dev.quorate.backup.Asker",
                            "class Asker { interface Spec { Object external(); } Object o(Spec s) {"
                                    + " return s.external(); } }"),
                    planted(
                            "only a store knows its kind of address",
                            "dev.quorate.app.jobs.Chooser",
                            "class Chooser { interface StoreAddress {} record S3Address()"
                                + " implements StoreAddress {} boolean b(StoreAddress a) { return a"
                                + " instanceof S3Address; } }"),
                    planted(
                            "services are wired in one place",
                            "dev.quorate.app.jobs.Builder",
                            "public class Builder { static final class AService {} Object o = new"
                                    + " AService(); }"),
                    planted(
                            "services keep their collaborators private",
                            "dev.quorate.app.jobs.OpenService",
                            "public record OpenService(Runnable helper) {}"),
                    planted(
                            "services keep their collaborators private",
                            "dev.quorate.app.jobs.LendingService",
                            "public final class LendingService { private final"
                                + " java.time.InstantSource clock = null; java.time.InstantSource"
                                + " clock() { return clock; } }"),
                    planted(
                            "manager packages use only lower packages",
                            "dev.quorate.manager.observe.Upward",
                            "class Upward { dev.quorate.manager.apply.Step up; }"),
                    planted(
                            "manager packages use only lower packages",
                            "dev.quorate.manager.novelty.Unplanned",
                            "class Unplanned { dev.quorate.manager.spec.Wish used; }"),
                    planted(
                            "plan uses only spec and values of observe",
                            "dev.quorate.manager.plan.Prober",
                            "class Prober { void go(dev.quorate.manager.observe.Observer o) {"
                                    + " o.look(); } }"),
                    planted(
                            "plan uses only spec and values of observe",
                            "dev.quorate.manager.plan.Caller",
                            "class Caller { dev.quorate.manager.etcd.Line line; }"),
                    planted(
                            "pure code uses no I/O, threads or libraries",
                            "dev.quorate.manager.plan.Reader",
                            "class Reader { byte[] r(java.nio.file.Path p) throws Exception {"
                                    + " return java.nio.file.Files.readAllBytes(p); } }"),
                    planted(
                            "pure code uses no I/O, threads or libraries",
                            "dev.quorate.manager.plan.Logger",
                            "class Logger { org.slf4j.Some log; }"),
                    planted(
                            "pure code uses no I/O, threads or libraries",
                            "dev.quorate.manager.plan.Forker",
                            "class Forker { void go(Runnable r) { Thread.startVirtualThread(r); }"
                                    + " }"),
                    planted(
                            "pure code uses no I/O, threads or libraries",
                            "dev.quorate.backup.retention.Writer",
                            "class Writer { java.io.OutputStream out; }"),
                    planted(
                            "pure code uses no I/O, threads or libraries",
                            "dev.quorate.manager.spec.Opener",
                            "record Opener(java.io.File file) {}"),
                    planted(
                            "pure code uses no clock or random numbers",
                            "dev.quorate.manager.plan.Impatient",
                            "class Impatient { java.time.Instant now() { return"
                                    + " java.time.Instant.now(); } }"),
                    planted(
                            "pure code uses no clock or random numbers",
                            "dev.quorate.manager.plan.Stopwatch",
                            "class Stopwatch { long now() { return System.nanoTime(); } }"),
                    planted(
                            "pure code uses no clock or random numbers",
                            "dev.quorate.backup.retention.Gambler",
                            "class Gambler { int roll() { return new java.util.Random().nextInt();"
                                    + " } }"),
                    planted(
                            "pure code uses no clock or random numbers",
                            "dev.quorate.manager.plan.Namer",
                            "class Namer { Object name() { return java.util.UUID.randomUUID(); }"
                                    + " }"),
                    planted(
                            "pure code uses no clock or random numbers",
                            "dev.quorate.manager.spec.Resolver",
                            "record Resolver(java.nio.file.Path p) { Object real() throws Exception"
                                    + " { return p.toRealPath(); } }"),
                    planted(
                            "app does not use the terminal",
                            "dev.quorate.app.Talker",
                            "class Talker { void say() { System.out.println(); } }"),
                    planted(
                            "front ends make changes only through app",
                            "dev.quorate.cli.Shortcut",
                            "class Shortcut { void run(dev.quorate.backup.Cleaner c) { c.clean(); }"
                                    + " }"),
                    planted(
                            "front ends make changes only through app",
                            "dev.quorate.daemon.Shortcut",
                            "class Shortcut { Runnable task(dev.quorate.backup.Cleaner c) { return"
                                    + " c::clean; } }"),
                    planted(
                            "the snapshot engine stands alone",
                            "dev.quorate.backup.snapshot.Dependent",
                            "class Dependent { dev.quorate.manager.spec.Wish used; }"),
                    planted(
                            "packages form no cycles",
                            "dev.quorate.certs.left.There",
                            "public class There { dev.quorate.certs.right.Back back; }"),
                    planted(
                            "packages are named for their subject",
                            "dev.quorate.backup.util.Odds",
                            "class Odds {}"),
                    planted(
                            "packages are named for their subject",
                            "dev.quorate.restore.common.Ends",
                            "class Ends {}"),
                    planted(
                            "classes are named for their role",
                            "dev.quorate.restore.StoreImpl",
                            "class StoreImpl {}"),
                    planted(
                            "classes are named for their role",
                            "dev.quorate.restore.PathUtil",
                            "class PathUtil {}"),
                    planted(
                            "classes are named for their role",
                            "dev.quorate.restore.RestoreHelper",
                            "class RestoreHelper {}"),
                    planted(
                            "waits use Deadline",
                            "dev.quorate.restore.Timer",
                            "class Timer { java.util.function.LongSupplier now = System::nanoTime;"
                                    + " }"),
                    planted(
                            "waits use Deadline",
                            "dev.quorate.restore.Parker",
                            "class Parker { void go() {"
                                    + " java.util.concurrent.locks.LockSupport.parkNanos(1); } }"),
                    planted(
                            "waits use Deadline",
                            "dev.quorate.restore.Poller",
                            "class Poller { void go() throws Exception {"
                                    + " java.util.concurrent.TimeUnit.SECONDS.sleep(1); } }"),
                    planted(
                            "nothing sleeps",
                            "dev.quorate.restore.Sleeper",
                            "class Sleeper { void nap() throws Exception { Thread.sleep(1); } }"),
                    planted(
                            "nothing uses java.util.logging",
                            "dev.quorate.restore.OldLogger",
                            "class OldLogger { java.util.logging.Logger log; }"),
                    planted(
                            "nothing is mocked",
                            "dev.quorate.restore.Mocked",
                            "class Mocked { org.mockito.Some mock; }"));

    private static final List<Planted> INNOCENT =
            List.of(
                    planted(
                            "",
                            "dev.quorate.backup.kubernetes.DecodedObject",
                            "public record DecodedObject(Object json, String kind) {}"),
                    planted(
                            "",
                            "dev.quorate.backup.store.BackupStore",
                            "public interface BackupStore { void delete(); int size(); Object"
                                    + " list(String f); }"),
                    planted(
                            "",
                            "dev.quorate.backup.Cleaner",
                            "public record Cleaner(dev.quorate.backup.store.BackupStore store) {"
                                    + " public void clean() { store.delete(); } public int size() {"
                                    + " return store.size(); } }"),
                    planted(
                            "",
                            "dev.quorate.app.Service",
                            "public class Service { public void clean(dev.quorate.backup.Cleaner c)"
                                    + " { c.clean(); } }"),
                    planted(
                            "",
                            "dev.quorate.cli.Screen",
                            "public class Screen { int run(dev.quorate.app.Service s,"
                                + " dev.quorate.backup.Cleaner c) { s.clean(c); return c.size(); }"
                                + " }"),
                    planted("", "dev.quorate.backup.retention.Pruner", "public class Pruner {}"),
                    planted("", "dev.quorate.manager.apply.Step", "public class Step {}"),
                    planted(
                            "",
                            "dev.quorate.manager.spec.Wish",
                            "public record Wish(java.nio.file.Path at) {}"),
                    planted(
                            "",
                            "dev.quorate.manager.etcd.Line",
                            "public interface Line { void ask(); }"),
                    planted(
                            "",
                            "dev.quorate.manager.observe.Fact",
                            "public record Fact(int value) {}"),
                    planted(
                            "",
                            "dev.quorate.manager.observe.Observer",
                            "public class Observer { public Fact look() { return new Fact(1); } }"),
                    planted(
                            "",
                            "dev.quorate.manager.plan.Thinker",
                            "class Thinker { int decide(dev.quorate.manager.observe.Fact f,"
                                    + " dev.quorate.manager.spec.Wish w, java.time.Instant now) {"
                                    + " return f.value(); } }"),
                    planted(
                            "",
                            "dev.quorate.certs.right.Back",
                            "public class Back { dev.quorate.certs.left.There there; }"));

    /// Stubs of the libraries that planted classes use.
    private static final List<Planted> LIBRARIES =
            Stream.concat(
                            Stream.concat(
                                            ArchitectureRules.LIBRARIES.keySet().stream()
                                                    .filter(library ->
                                                            !library.startsWith("com.sun.")),
                                            Stream.of("org.slf4j", "org.mockito"))
                                    .map(library ->
                                            planted("", library + ".Some", "public class Some {}")),
                            Stream.of(
                                    planted(
                                            "",
                                            "software.amazon.awssdk.services.s3.S3Client",
                                            "public interface S3Client { Object listBuckets();"
                                                    + " Object listBucketsPaginator(); }")))
                    .toList();

    @TempDir private static Path classes;

    private static JavaClasses compiled;

    @BeforeAll
    static void compile() {
        var compiler = ToolProvider.getSystemJavaCompiler();
        var problems = new StringWriter();
        boolean succeeded =
                compiler.getTask(
                                problems,
                                null,
                                null,
                                List.of(
                                        "-d",
                                        classes.toString(),
                                        "-proc:none",
                                        "-cp",
                                        classes.toString()),
                                null,
                                Stream.of(violations(), INNOCENT, LIBRARIES)
                                        .flatMap(List::stream)
                                        .map(Planted::source)
                                        .toList())
                        .call();
        assertThat(succeeded).as(problems.toString()).isTrue();
        compiled = new ClassFileImporter().importPath(classes);
    }

    static List<Planted> violations() {
        return Stream.concat(
                        VIOLATIONS.stream(),
                        ArchitectureRules.LIBRARIES.keySet().stream()
                                .map(ArchitectureRulesTest::library))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("violations")
    void reportsPlantedViolation(Planted planted) {
        ArchRule rule = ArchitectureRules.named(planted.rule());

        var found = rule.evaluate(compiled).getFailureReport().getDetails();

        assertThat(found).anySatisfy(line -> assertThat(line).contains(planted.className()));
    }

    @Test
    void acceptsAllowedClasses() {
        var accused =
                allRules().values().stream()
                        .flatMap(rule ->
                                rule.evaluate(compiled).getFailureReport().getDetails().stream())
                        .filter(line -> INNOCENT.stream().anyMatch(i -> accuses(line, i)));

        assertThat(accused).isEmpty();
    }

    @Test
    void failsWhenARuleMatchesNoClass() {
        var withoutPlanner =
                compiled.that(
                        DescribedPredicate.describe(
                                "are not in plan", type -> !type.getName().contains(".plan.")));
        var rule = ArchitectureRules.named("plan uses only spec and values of observe");

        assertThatThrownBy(() -> rule.check(withoutPlanner))
                .hasMessageContaining("failed to check any classes");
    }

    @Test
    void everyRuleHasAPlantedViolation() {
        var covered = violations().stream().map(Planted::rule).collect(Collectors.toSet());

        assertThat(covered).containsAll(allRules().keySet());
    }

    /// Returns whether the line names this class as the origin of a violation, not as its target.
    /// Both halves of the planted cycle are violations by design.
    private static boolean accuses(String line, Planted innocent) {
        return !line.startsWith("Cycle")
                && line.contains("<" + innocent.className())
                && line.indexOf(innocent.className()) == line.indexOf("dev.quorate");
    }

    private static Map<String, ArchRule> allRules() {
        var rules = new HashMap<>(ArchitectureRules.forProduct());
        rules.putAll(ArchitectureRules.forEverything());
        return rules;
    }

    private static Planted planted(String rule, String className, String body) {
        return new Planted(rule, className, body);
    }

    /// Returns a class that uses a library outside the packages that may.
    private static Planted library(String library) {
        String name = "Uses_" + library.replace('.', '_');
        String type = library + (library.startsWith("com.sun.") ? ".HttpServer" : ".Some");
        return planted(
                library + " is confined",
                "dev.quorate.restore.install." + name,
                "class %s { %s used; }".formatted(name, type));
    }

    record Planted(String rule, String className, String body) {
        JavaFileObject source() {
            String packageName = className.substring(0, className.lastIndexOf('.'));
            String text = "package " + packageName + "; " + body;
            var uri = URI.create("string:///" + className.replace('.', '/') + ".java");
            return new SimpleJavaFileObject(uri, JavaFileObject.Kind.SOURCE) {
                @Override
                public CharSequence getCharContent(boolean ignoreEncodingErrors) {
                    return text;
                }
            };
        }

        @Override
        public String toString() {
            return className;
        }
    }
}
