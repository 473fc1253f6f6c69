package dev.quorate.tests.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.fixture.Disk;
import dev.quorate.tests.fixture.ManagedCluster;
import dev.quorate.tests.fixture.MemberProcess;
import dev.quorate.tests.fixture.PeerLinks;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.fixture.RunningCommand;
import dev.quorate.tests.fixture.Volume;
import dev.quorate.tests.fixture.Writer;
import dev.quorate.tests.healing.Watched;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;

import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/// Injects member, disk and daemon faults in a seeded order while a client writes. No acknowledged
/// write may be lost, only members that lost data may be replaced, and the cluster must end up
/// healthy.
@Tag("full")
class ChaosIT {
    private static final long SEED = 20_261_124;
    private static final Duration LONG = Duration.ofMinutes(5);
    private static final int WRITES_UNSEEN = 60;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    private enum Fault {
        KILL,
        KILL_ALL,
        FREEZE,
        FREEZE_DAEMON,
        KILL_DAEMON,
        STORE_AWAY,
        WIPE,
        ROLL_BACK,
        FULL_DISK,
        LINKS_CUT
    }

    /// Injects each fast fault once. The long run covers the slow faults.
    @Test
    void shortRunLosesNoWrites() throws Exception {
        var faults =
                new ArrayList<>(
                        List.of(
                                Fault.KILL,
                                Fault.KILL_ALL,
                                Fault.FREEZE,
                                Fault.KILL_DAEMON,
                                Fault.WIPE,
                                Fault.ROLL_BACK));
        Collections.shuffle(faults, new Random(SEED));
        new Storm(Watched.create(quorate, "storm"), SEED).rage(faults.iterator());
    }

    @Test
    void longRunLosesNoWrites() throws Exception {
        var seed = Long.getLong("chaos.seed", SEED + 1);
        var random = new Random(seed);
        var end = System.nanoTime() + LONG.toNanos();
        var faults = new ArrayList<>(List.of(Fault.values()));
        if (!Volume.possible()) {
            faults.remove(Fault.FULL_DISK);
        }
        Collections.shuffle(faults, random);
        // Each fault once, then random faults until the time is up.
        new Storm(Watched.create(quorate, "tempest"), seed)
                .rage(
                        Stream.concat(
                                        faults.stream(),
                                        Stream.generate(() ->
                                                        faults.get(random.nextInt(faults.size())))
                                                .takeWhile(_ -> System.nanoTime() < end))
                                .iterator());
    }

    /// One chaos run. The seed determines the faults and their order.
    private static final class Storm {
        private final Watched watched;
        private final long seed;
        private final Random random;
        private final Map<Fault, Integer> fired = new EnumMap<>(Fault.class);
        private final List<String> lost = new ArrayList<>();
        private RunningCommand daemon;

        Storm(Watched watched, long seed) throws Exception {
            this.watched = watched;
            this.seed = seed;
            this.random = new Random(seed);
            this.daemon = watched.daemon();
        }

        void rage(Iterator<Fault> faults) throws Exception {
            System.out.println("chaos seed " + seed);
            watched.awaitWatch(daemon.pid());
            try (var writer = Writer.to(watched.cluster())) {
                while (faults.hasNext()) {
                    var fault = faults.next();
                    happen(fault, writer);
                    fired.merge(fault, 1, Integer::sum);
                }
                watched.awaitWholeWithHelp();
                writer.awaitProgress();
                System.out.printf(
                        "chaos seed %d: %s; %d writes acknowledged, %d with unknown outcome,"
                                + " longest gap %d ms%n",
                        seed,
                        fired,
                        writer.acknowledged(),
                        writer.unknown(),
                        writer.longestGap().toMillis());
                writer.verifyAllPresent(watched.cluster());
                assertThat(fired.values().stream().mapToInt(count -> count).sum())
                        .as("injected faults")
                        .isGreaterThanOrEqualTo(5);
                assertThat(writer.acknowledged()).isGreaterThanOrEqualTo(50);
            }
            assertThat(watched.stepsDoneByAnybody("remove ")).isLessThanOrEqualTo(lost.size());
        }

        private void happen(Fault fault, Writer writer) throws Exception {
            switch (fault) {
                case KILL -> any().kill();
                case KILL_ALL -> watched.cluster().memberProcesses().forEach(MemberProcess::kill);
                case FREEZE -> freeze(any().pid(), 500 + random.nextInt(2_500));
                case FREEZE_DAEMON -> freeze(daemon.pid(), 500 + random.nextInt(2_000));
                case KILL_DAEMON -> {
                    daemon.kill();
                    daemon = watched.daemon();
                }
                case STORE_AWAY -> storeAway();
                case WIPE -> {
                    var victim = oneOfThree();
                    watched.cluster().wipe(victim.path("host").asString());
                    goes(victim);
                }
                case ROLL_BACK -> {
                    var victim = oneOfThree();
                    var disk = new Disk(watched.cluster(), victim.path("host").asString());
                    var older = disk.copy();
                    var before = writer.acknowledged();
                    Awaitility.await("writes newer than the copy")
                            .atMost(Duration.ofMinutes(1))
                            .until(() -> writer.acknowledged() >= before + WRITES_UNSEEN);
                    disk.setBackTo(older);
                    goes(victim);
                }
                case FULL_DISK -> watched.fillTheDiskOf(oneOfThree().path("host").asString());
                case LINKS_CUT -> cutOff(oneOfThree().path("host").asString());
            }
        }

        /// Partitions a member from its peers. Clients and Quorate can still reach it.
        private void cutOff(String host) throws Exception {
            try (var links = PeerLinks.among(watched.cluster())) {
                watched.awaitWholeWithHelp();
                for (var other : ManagedCluster.each(watched.status(), "host")) {
                    links.lose(host, other);
                    links.lose(other, host);
                }
                watched.awaitPartitioned(host);
                links.mend();
                watched.awaitWholeWithHelp();
            }
        }

        /// Picks a member once all are healthy, because a second data loss would lose quorum.
        private JsonNode oneOfThree() {
            watched.awaitWholeWithHelp();
            return watched.status().path("members").path(random.nextInt(3));
        }

        private void goes(JsonNode victim) {
            lost.add(victim.path("id").asString());
            watched.awaitHealed(victim.path("id").asString());
        }

        private MemberProcess any() {
            Awaitility.await("a running member")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> {
                        if (watched.cluster().memberProcesses().isEmpty()) {
                            watched.startAll();
                        }
                        return !watched.cluster().memberProcesses().isEmpty();
                    });
            var processes = watched.cluster().memberProcesses();
            return processes.get(random.nextInt(processes.size()));
        }

        private static void freeze(long pid, int millis) throws Exception {
            Watched.signal(pid, "STOP");
            try {
                var until = System.nanoTime() + Duration.ofMillis(millis).toNanos();
                Awaitility.await().until(() -> System.nanoTime() > until);
            } finally {
                Watched.signal(pid, "CONT");
            }
        }

        /// Checks that a backup fails while the store is unavailable and succeeds afterwards.
        private void storeAway() throws Exception {
            var store = watched.quorate().home().resolve("store");
            var away = store.resolveSibling("store-away");
            var name = watched.cluster().name();
            watched.awaitWholeWithHelp();
            watched.here().done("backup", "now", "-c", name);
            Files.move(store, away);
            Files.writeString(store, "not a directory");
            assertThat(watched.here().run("backup", "now", "-c", name).exitCode()).isNotZero();
            Files.delete(store);
            Files.move(away, store);
            watched.here().done("backup", "now", "-c", name);
            assertThat(ManagedCluster.members(watched.status())).isNotEmpty();
        }
    }
}
