package dev.quorate.tests.local.gameday;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.SystemdEtcd;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.file.Path;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Plays game days. `-Dgameday.seeds=3,10-20` replaces the seeds of whichever test runs, and
/// `-Dgameday.verbose=true` prints the transcripts of successful seeds too.
class GameDayIT {
    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @TempDir Path root;

    @AfterEach
    void killMembers() {
        MemberProcess.killAll(root);
    }

    /// These need what the model lacks: TLS, the daemon's threads, or the log of a killed etcd.
    static LongStream localSeeds() {
        return seeds("2,7,8,12,1539,10000,10006");
    }

    static LongStream serverSeeds() {
        return seeds("7,430");
    }

    static LongStream unitSeeds() {
        return seeds("7,9");
    }

    private static LongStream seeds(String fixed) {
        var explored = Long.toString(TestTier.seed(1) % Scenario.FIRST_POWER_CUT);
        return Stream.of(
                        System.getProperty("gameday.seeds", TestTier.sampleOr(fixed, explored))
                                .split(","))
                .map(range -> range.split("-"))
                .flatMapToLong(ends ->
                        LongStream.rangeClosed(
                                Long.parseLong(ends[0]), Long.parseLong(ends[ends.length - 1])));
    }

    /// The manager and all members are lost.
    @Test
    @Tag("journey")
    void printedCommandsRecoverTheCluster() {
        play(9, new Site.Local(root.resolve("data")));
    }

    @Tag("sampled")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("localSeeds")
    void printedCommandsRecoverFromMoreDisasters(long seed) {
        play(seed, new Site.Local(root.resolve("data")));
    }

    @Tag("sampled")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("serverSeeds")
    void printedCommandsRecoverServers(long seed) throws Exception {
        play(seed, new Site.Servers(Fleet.shared().reset()));
    }

    @Tag("sampled")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("unitSeeds")
    void printedCommandsRecoverAdoptedSystemdUnits(long seed) throws Exception {
        try (var etcd = SystemdEtcd.start(SystemdEtcd.Style.KUBESPRAY, AdoptedRelease.VERSION)) {
            etcd.copyCertificate(root.resolve("client"));
            play(seed, new Site.Units(etcd, root.resolve("client")));
        }
    }

    @Test
    @Tag("explore")
    void printedCommandsRecoverFromAPowerCut() {
        play(Scenario.FIRST_POWER_CUT + TestTier.seed(1), new Site.Local(root.resolve("data")));
    }

    @SuppressWarnings("SystemOut")
    private void play(long seed, Site site) {
        // The members would otherwise outlive a test run that is interrupted.
        Runtime.getRuntime().addShutdownHook(new Thread(this::killMembers));
        var scenario = site.adopted() ? Scenario.of(seed).adopted() : Scenario.of(seed);
        var manager = new RealManager(quorate);
        try (var day = new GameDay(scenario, site, manager, root)) {
            System.out.printf("%s: %s%n", scenario, day.play());
        } catch (Exception | AssertionError failure) {
            throw new AssertionError(
                    "%s%nReplay with -Dgameday.seeds=%d%n%s%n%s"
                            .formatted(scenario, seed, failure, manager.transcript()),
                    failure);
        }
        if (Boolean.getBoolean("gameday.verbose")) {
            System.out.println(manager.transcript());
        }
    }
}
