package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.io.DurableFiles;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests `src/test/run` in a miniature checkout. A script takes the place of Maven, so that tests
/// can fail, crash and be skipped on request.
@Tag("convention")
class TestRunnerTest {
    private static final String REPORT = "target/quorate-test-report.md";

    /// Writes the output and the reports of Surefire 3.7. The file named after a class has its
    /// outcome, and the files in `tiers` have the classes that JUnit would find.
    private static final String MAVEN =
            """
            echo "$*" >options
            echo "[INFO] Scanning for projects..."
            for option; do
                case $option in
                    -Dtests.reports=*) reports=${option#*=} ;;
                    -Dtest=dev* | -Dit.test=dev*) classes+=,${option#*=} ;;
                    -Dtests.seed=*) seed=" ${option#*=}" ;;
                    -P*) tier=${option#-P} ;;
                    -Dtests.list=*) cp "tiers/$tier" "${option#*=}" ;;
                esac
            done
            for class in ${classes//,/ }; do
                [[ $class != *'#missing' ]] || continue
                class=${class%#*} tests=1 failures=0 skipped=0 detail=
                echo "${class##*.}$seed" >>ran
                echo "[INFO] Running $class"
                case $(cat "${class##*.}" 2>/dev/null) in
                    crashes) continue ;;
                    fails) failures=1 detail='<failure message="&#10;expected &quot;a&quot;"/>' ;;
                    skips) skipped=1 detail='<skipped message="no browser"/>' ;;
                    leaks) setsid sleep 600 >/dev/null 2>&1 & echo $! >leaked ;;
                    # The script's read times out after 10 seconds.
                    pauses)
                        printf '[INFO] Tests run: 1, Failures: 0, '
                        sleep 11
                        echo "Errors: 0, Skipped: 0, Time elapsed: 11.1 s -- in $class"
                        continue ;;
                    parameterized)
                        echo "[INFO] Running $class"
                        echo "[INFO] Tests run: 1, Failures: 0, Errors: 0, Skipped: 0, Time elapsed: 3.1 s -- in $class"
                        tests=0 ;;
                esac
                echo "[INFO] Tests run: $tests, Failures: $failures, Errors: 0, Skipped: $skipped, Time elapsed: 7.2 s -- in $class"
                mkdir -p "$reports"
                cat >"$reports/TEST-$class.xml" <<XML
            <testsuite name="$class" time="7.2" tests="1" errors="0" skipped="$skipped" failures="$failures">
              <testcase name="works(Path)[1]" classname="$class">
                $detail
              </testcase>
            </testsuite>
            XML
            done
            """;

    @TempDir private Path checkout;

    @BeforeEach
    void createCheckout() throws Exception {
        shell(
                        "cd '%s' && cp -r --parents cli/bin/*.sh src/test/{run,runner,suites,unexpected-skips} '%s'"
                                .formatted(Repository.current().root(), checkout))
                .expect(0);
        writeScript("bin/mvn", MAVEN);
        // An ordinary user installs no packages.
        writeScript("bin/id", "echo 1000");
        writeScript("cli/bin/quorate", "");
        write("src/test/etcd-versions", "");
        write("src/test/failed-seeds", "");
        write("certs/pki/src/test/java/dev/quorate/certs/KeyTest.java", "");
        write("certs/base/src/test/java/dev/quorate/Fixture.java", "");
        write("cli/services/src/test/java/dev/quorate/app/SweepTest.java", "");
        write("src/test/java/dev/quorate/tests/local/repair/JourneyIT.java", "");
        write("src/test/java/dev/quorate/tests/local/repair/FaultIT.java", "");
        String sweep = "dev.quorate.app.SweepTest\n";
        String key = "dev.quorate.certs.KeyTest\n";
        String journey = "dev.quorate.tests.local.repair.JourneyIT\n";
        write("tiers/default", sweep + key + journey);
        write("tiers/check", key);
        write("tiers/smoke", journey);
        write("tiers/full", sweep + key + "dev.quorate.tests.local.repair.FaultIT\n" + journey);
        write("tiers/explore", sweep);
    }

    @Test
    void defaultTierRunsUnitTestsAndJourneysAndKeepsMavensOutputInALog() throws Exception {
        var output = run("").expect(0).out();

        assertThat(takeClassesThatRan()).containsExactly("SweepTest", "KeyTest", "JourneyIT");
        assertThat(output)
                .contains("[3/3] JourneyIT passed in 7s", "Tests run: 3, Failures: 0", "PASSED")
                .doesNotContain("[INFO]");
        assertThat(checkout.resolve("target/tests/default/maven.log")).content().contains("[INFO]");
    }

    @Test
    void tierRunsTheClassesOfItsProfile() throws Exception {
        run("check").expect(0);
        assertThat(takeClassesThatRan()).containsExactly("KeyTest");
        assertThat(checkout.resolve("options"))
                .content()
                .contains("-Pcheck")
                .doesNotContain("-Dquick");

        run("smoke").expect(0);
        assertThat(takeClassesThatRan()).containsExactly("JourneyIT");
        assertThat(checkout.resolve("options")).content().contains("-Psmoke", "-Dquick");
    }

    @ParameterizedTest
    @CsvSource({"cli, SweepTest", "certs, KeyTest", "certs/pki, KeyTest"})
    void folderOrModuleNamesItsUnitTests(String suite, String test) throws Exception {
        run(suite).expect(0);

        assertThat(takeClassesThatRan()).containsExactly(test);
    }

    @Test
    void exploreRefusesAClassOfAnotherTier() throws Exception {
        assertThat(run("explore 5 FaultIT").expect(2).out()).contains("has the tag explore");
        assertThat(checkout.resolve("ran")).doesNotExist();
    }

    @Test
    void onlyTheTierCheckRebuildsWhatTheLauncherHasBuilt() throws Exception {
        Path built = checkout.resolve("certs/pki/target/classes/Key.class");
        for (String file :
                List.of(
                        "certs/pki/target/classes/Key.class",
                        "cli/dist/target/lib/quorate.jar",
                        "cli/dist/target/lib/.stamp")) {
            write(file, "");
        }

        assertThat(run("").expect(0).out()).doesNotContain("Building");
        assertThat(built).exists();

        assertThat(run("check KeyTest").expect(0).out()).contains("Building");
        assertThat(built).doesNotExist();
    }

    @Test
    void partsCombineIntoOneReportOnlyIfEachClassIsInExactlyOne() throws Exception {
        write("src/test/suites", "certs 2 a\ncli 1 b\nlocal.repair 3 c\n");
        run("part 1/2").expect(0);
        assertThat(takeClassesThatRan()).containsExactly("FaultIT", "JourneyIT");
        run("part 2/2").expect(0);
        assertThat(takeClassesThatRan()).containsExactly("SweepTest", "KeyTest");

        run("combine target/tests/part-*").expect(0);

        assertThat(checkout.resolve(REPORT))
                .content()
                .contains("part 1/2", "part 2/2", "passed. Tests run: 4");
        assertThat(run("combine target/tests/part-1").expect(1).out())
                .contains("not in exactly one part", "KeyTest");
        assertThat(run("combine target/tests/part-{1,2,2}").expect(1).out())
                .contains("not in exactly one part", "KeyTest");
        write("KeyTest", "crashes");
        run("part 2/2").expect(1);
        assertThat(run("combine target/tests/part-*").expect(1).out())
                .contains("Maven did not run all tests");
    }

    @Test
    void partOfAnEarlierCommitIsCombinedOnlyOnRequest() throws Exception {
        String commit =
                "git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m"
                        + " change";
        String earlier =
                shell("git init -q && %s && git rev-parse --short=12 HEAD".formatted(commit))
                        .expect(0)
                        .out()
                        .strip();
        write("src/test/suites", "certs 2 a\ncli 1 b\nlocal.repair 3 c\n");
        run("part 1/2").expect(0);
        String later = shell(commit + " && git rev-parse --short=12 HEAD").expect(0).out().strip();
        run("part 2/2").expect(0);

        assertThat(run("combine target/tests/part-*").expect(1).out())
                .contains("ran on " + earlier);
        run("combine --earlier-commits target/tests/part-*").expect(0);

        assertThat(checkout.resolve(REPORT))
                .content()
                .contains("part 1/2 of " + earlier, "part 2/2 of " + later, "combined on " + later);
        shell("git reset -q --hard HEAD~").expect(0);
        assertThat(run("combine --earlier-commits target/tests/part-*").expect(1).out())
                .contains("ran on " + later);
    }

    @Test
    void combinedReportFailsIfAPartHasNoResults() throws Exception {
        write("src/test/suites", "certs 2 a\ncli 1 b\nlocal.repair 3 c\n");
        run("part 1/2").expect(0);
        run("part 2/2").expect(0);
        DurableFiles.deleteTree(checkout.resolve("target/tests/part-2/reports"));

        assertThat(run("combine target/tests/part-*").expect(1).out())
                .contains("have no result", "KeyTest");

        assertThat(checkout.resolve(REPORT)).content().contains("Outcome: failed");
    }

    @Test
    void reportMarksAnExceededBudgetAndPasses() throws Exception {
        write("src/test/suites", "certs 2 a\ncli 1 b\nlocal.repair 3 c\n");
        run("part 1/1").expect(0);
        Path times = checkout.resolve("target/tests/part-1/reports/times");
        assertThat(times).content().containsPattern("dev.quorate.certs.KeyTest \\d+ \\d+");
        Files.writeString(
                times,
                "dev.quorate.certs.KeyTest 18000 30000\ndev.quorate.app.SweepTest 3000 600\n");

        run("combine target/tests/part-1").expect(0);

        assertThat(checkout.resolve(REPORT))
                .content()
                .contains("| certs | 3.0 | 2, **exceeded** | 5.0 |", "| cli | 0.5 | 1 | 0.1 |");
    }

    @Test
    void fullTierSaysThatItLeftOutThePackagingSuites() throws Exception {
        write("src/test/java/dev/quorate/tests/hosts/packaging/PackageIT.java", "");

        assertThat(run("full --no-packaging").expect(0).out())
                .contains("left out the packaging suites");

        assertThat(takeClassesThatRan()).hasSize(4).doesNotContain("PackageIT");
        assertThat(checkout.resolve(REPORT)).content().contains("Left out: the packaging suites");
        run("full").expect(0);
        assertThat(takeClassesThatRan()).contains("PackageIT");
    }

    @Test
    void runsNamedSuitesAndClassesAndShowsHowToRepeatAFailure() throws Exception {
        write("FaultIT", "fails");

        var output = run("local.repair KeyTest").expect(1).out();

        assertThat(takeClassesThatRan()).containsExactly("KeyTest", "FaultIT", "JourneyIT");
        assertThat(output).contains("expected \"a\"", "src/test/run FaultIT#works\n", "FAILED");
    }

    @Test
    void reportsAParameterizedClassOnce() throws Exception {
        write("JourneyIT", "parameterized");

        assertThat(run("").expect(0).out())
                .containsOnlyOnce("JourneyIT")
                .contains("[3/3] JourneyIT passed in 7s");
    }

    @Test
    void failsIfAClassEndsWithoutAResult() throws Exception {
        write("KeyTest", "crashes");

        assertThat(run("").expect(1).out())
                .contains("Maven did not run all tests", "KeyTest has started and has no result");
    }

    @Test
    void lineThatArrivesInTwoPiecesCounts() throws Exception {
        write("JourneyIT", "pauses");

        assertThat(run("").expect(0).out()).contains("[3/3] JourneyIT passed in 11s");
    }

    @Test
    void failsIfANamedMethodDoesNotExist() throws Exception {
        assertThat(run("FaultIT#works FaultIT#missing").expect(1).out())
                .contains("No test ran for FaultIT#missing");
    }

    @Test
    void failsIfEveryNamedTestIsSkipped() throws Exception {
        write("JourneyIT", "skips");

        assertThat(run("default JourneyIT").expect(1).out()).contains("No test ran for JourneyIT");
    }

    @Test
    void leavesTheTemporaryDirectoryOfAnotherCheckoutAlone(@TempDir Path other) throws Exception {
        shell("mkdir -p target/tests && ln -s '%s' target/tests/scratch".formatted(other))
                .expect(0);

        run("").expect(0);

        assertThat(other).exists();
    }

    @ParameterizedTest
    @CsvSource({"default, 0", "smoke, 1", "full, 1"})
    void onlyTheDefaultTierAcceptsAnyReasonForASkip(String tier, int exitCode) throws Exception {
        write("JourneyIT", "skips");

        assertThat(run(tier).expect(exitCode).out()).contains("Skipped in JourneyIT: no browser");
    }

    @ParameterizedTest
    @CsvSource({
        "local.repair nothing, no suite or test class \"nothing\"",
        "explore, needs a time limit",
        "full local, cannot be combined",
        "again, no full run"
    })
    void refusesBadInput(String arguments, String problem) throws Exception {
        assertThat(run(arguments).expect(2).out()).contains(problem);
        assertThat(checkout.resolve("target")).doesNotExist();
    }

    @Test
    void againRunsOnlyFailedAndUnfinishedClasses() throws Exception {
        write("FaultIT", "fails");
        write("KeyTest", "crashes");
        run("full").expect(1);
        assertThat(takeClassesThatRan()).hasSize(4);
        write("FaultIT", "passes");
        write("KeyTest", "passes");

        write("certs/pki/src/test/java/dev/quorate/certs/AddedTest.java", "");

        run("again").expect(0);

        assertThat(takeClassesThatRan()).containsExactly("AddedTest", "KeyTest", "FaultIT");
        assertThat(checkout.resolve(REPORT))
                .content()
                .contains(
                        "again with", "passed. Tests run: 5", "| FaultIT | local.repair | 7 | 1 |");
    }

    @Test
    void exploreUsesNewSeedsAndAFailedSeedJoinsTheFullTier() throws Exception {
        write("SweepTest", "fails");

        var output = run("explore 5").expect(1).out();
        var first = takeClassesThatRan().getFirst();
        run("explore 5").expect(1);
        var second = takeClassesThatRan().getFirst();

        assertThat(second).matches("SweepTest \\d+").isNotEqualTo(first);
        shell(output.replaceFirst("(?s).*Repeat: ([^\n]*).*", "$1")).expect(1);
        assertThat(takeClassesThatRan()).containsExactly(first);
        run("full").expect(1);
        assertThat(takeClassesThatRan()).contains(first, second);
    }

    @Test
    void endsLeftoverProcessesAndDeletesTemporaryFiles() throws Exception {
        write("JourneyIT", "leaks");

        run("").expect(0);

        var pid = Long.parseLong(Files.readString(checkout.resolve("leaked")).strip());
        await().until(() ->
                ProcessHandle.of(pid).flatMap(process -> process.info().command()).isEmpty());
        assertThat(checkout.resolve("tmp")).isEmptyDirectory();
    }

    private List<String> takeClassesThatRan() throws IOException {
        var file = checkout.resolve("ran");
        var classes = Files.readAllLines(file);
        Files.delete(file);
        return classes;
    }

    private CommandRun run(String arguments) throws Exception {
        return shell("src/test/run " + arguments);
    }

    private CommandRun shell(String script) throws Exception {
        var builder =
                new ProcessBuilder("bash", "-c", script)
                        .directory(checkout.toFile())
                        .redirectErrorStream(true);
        var environment = builder.environment();
        environment.put("PATH", checkout.resolve("bin") + ":" + System.getenv("PATH"));
        environment.put("TMPDIR", Files.createDirectories(checkout.resolve("tmp")).toString());
        environment.put("QUORATE_CACHE", checkout.resolve("cache").toString());
        environment.put("QUORATE_JDK", System.getProperty("java.home"));
        var process = builder.start();
        var output = process.inputReader().readAllAsString();
        return new CommandRun(script, process.waitFor(), output, "");
    }

    private void writeScript(String name, String body) throws IOException {
        write(name, "#!/usr/bin/env bash\n" + body);
        assertThat(checkout.resolve(name).toFile().setExecutable(true)).isTrue();
    }

    private void write(String name, String content) throws IOException {
        var file = checkout.resolve(name);
        Files.createDirectories(file.resolveSibling(""));
        Files.writeString(file, content);
    }
}
