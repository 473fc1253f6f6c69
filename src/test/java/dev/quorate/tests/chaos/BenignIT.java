package dev.quorate.tests.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.fixture.Links;
import dev.quorate.tests.fixture.ManagedCluster;
import dev.quorate.tests.fixture.MemberProcess;
import dev.quorate.tests.fixture.PeerLinks;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.fixture.Relay;
import dev.quorate.tests.fixture.RunningCommand;
import dev.quorate.tests.fixture.SetClock;
import dev.quorate.tests.fixture.SlowDisk;
import dev.quorate.tests.fixture.Volume;
import dev.quorate.tests.fixture.Writer;
import dev.quorate.tests.healing.Watched;

import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;

/// Tests that faults without data loss never cause a member to be replaced.
@Tag("full")
class BenignIT {
    private static final long SEED = 20_261_124;

    /// One-way delay, shorter than the election timeout.
    private static final Duration SLOWLY = Duration.ofMillis(150);

    /// etcd's default election timeout.
    private static final Duration ELECTION = Duration.ofSeconds(1);

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    /// Harmless faults and how often each is injected. The counts respect the daemon's limit of six
    /// restarts per member and hour.
    private enum Disturbance {
        MEMBER_FROZEN(4),
        MAJORITY_FROZEN(4),
        DAEMON_FROZEN(4),
        MEMBER_KILLED(4),
        ALL_KILLED(1),
        MACHINE_REBOOTED(2),
        LINK_CUT(2),
        LINK_ONE_WAY(2),
        MANAGER_CUT_OFF(3),
        DISK_SLOW(2),
        DISK_FULL(2);

        private final int times;

        Disturbance(int times) {
            this.times = times;
        }
    }

    /// Network faults between running members.
    private enum Rift {
        ALONE,
        DEAF,
        MUTE,
        APART_FROM_ONE,
        SLOW
    }

    private @Nullable RunningCommand daemon;
    private int victims;

    @Test
    void thirtyFaultsCauseNoMembershipChange() throws Exception {
        var watched = Watched.create(quorate, "benign");
        daemon = watched.daemon();
        watched.awaitWatch(daemon().pid());
        var ids = ManagedCluster.each(watched.status(), "id");
        var random = new Random(SEED);
        var kinds = new ArrayList<Disturbance>();
        for (var kind : Disturbance.values()) {
            kinds.addAll(Collections.nCopies(kind.times, kind));
        }
        Collections.shuffle(kinds, random);
        // Full disks come last because they use up a member's hourly restarts.
        kinds.sort(Comparator.comparing(Disturbance.DISK_FULL::equals));
        assertThat(kinds).hasSize(30);
        try (var writer = Writer.to(watched.cluster())) {
            for (var kind : kinds) {
                disturb(watched, kind, random);
                watched.awaitWhole();
                assertThat(ManagedCluster.each(watched.status(), "id")).isEqualTo(ids);
            }
            writer.awaitProgress();
            System.out.printf(
                    "%d faults: longest write gap %d ms, %d writes acknowledged%n",
                    kinds.size(), writer.longestGap().toMillis(), writer.acknowledged());
            writer.verifyAllPresent(watched.cluster());
        }
        assertNoMembershipChange(watched);
    }

    @Test
    void partitionedMembersAreNotReplaced() throws Exception {
        var watched = Watched.create(quorate, "partitions");
        watched.awaitWatch(watched.daemon().pid());
        var ids = ManagedCluster.each(watched.status(), "id");
        var random = new Random(SEED);
        try (var links = PeerLinks.among(watched.cluster());
                var writer = Writer.to(watched.cluster())) {
            for (var rift : Rift.values()) {
                for (var role : List.of("leader", "follower")) {
                    watched.awaitWhole();
                    var victim = hostOf(watched, role);
                    tear(links, rift, victim, others(watched, victim));
                    if (rift == Rift.ALONE) {
                        watched.awaitPartitioned(victim);
                    }
                    outlastGrace(random);
                    links.mend();
                    writer.awaitProgress();
                }
            }
            watched.awaitWhole();
            assertThat(ManagedCluster.each(watched.status(), "id")).isEqualTo(ids);
            System.out.printf(
                    "%d partitions: longest write gap %d ms, %d writes acknowledged%n",
                    2 * Rift.values().length,
                    writer.longestGap().toMillis(),
                    writer.acknowledged());
            writer.verifyAllPresent(watched.cluster());
        }
        assertNoMembershipChange(watched);
    }

    private static void tear(PeerLinks links, Rift rift, String victim, List<String> others) {
        for (var other : rift == Rift.APART_FROM_ONE ? others.subList(0, 1) : others) {
            switch (rift) {
                case ALONE, APART_FROM_ONE -> {
                    links.lose(victim, other);
                    links.lose(other, victim);
                }
                case DEAF -> links.lose(other, victim);
                case MUTE -> links.lose(victim, other);
                case SLOW -> {
                    links.delay(victim, other, SLOWLY);
                    links.delay(other, victim, SLOWLY);
                }
            }
        }
    }

    private static String hostOf(Watched watched, String role) {
        return Watched.member(watched.status(), seen -> seen.path("role").asString().equals(role))
                .path("host")
                .asString();
    }

    private static List<String> others(Watched watched, String host) {
        return ManagedCluster.each(watched.status(), "host").stream()
                .filter(each -> !each.equals(host))
                .toList();
    }

    private static void assertNoMembershipChange(Watched watched) {
        for (var change : List.of("remove ", "add ", "promote ")) {
            assertThat(watched.stepsDoneByAnybody(change)).as(change).isZero();
        }
    }

    /// A clock jump must not shorten a grace period, delay a restart, or count earlier restarts
    /// twice.
    @Test
    void clockJumpsCauseNoReplacement() throws Exception {
        var watched = Watched.create(quorate, "clocks");
        var file = watched.cluster().directory().resolve("cluster.yaml");
        Files.writeString(file, Files.readString(file).replace("dataLost: 1s", "dataLost: 1h"));
        var clock = SetClock.in(quorate.home());
        watched.awaitWatch(quorate.begin(clock, "daemon", "run", "--listen", "off").pid());
        var ids = ManagedCluster.each(watched.status(), "id");
        var hosts = ManagedCluster.each(watched.status(), "host");
        try (var writer = Writer.to(watched.cluster())) {
            for (var hours : List.of(25, -25, 0)) {
                watched.awaitContent();
                var lost = hosts.get(victims++ % hosts.size());
                var process = watched.cluster().process(lost);
                var data = watched.cluster().dataDirectory(lost).resolve("member");
                var away = quorate.home().resolve("away");
                // Move the data first, so that the daemon cannot restart the member in between.
                Files.move(data, away);
                process.kill();
                awaitGrace(watched);
                var started = watched.stepsDone("start ");
                clock.set(Duration.ofHours(hours));
                // Restarting a second member makes the daemon reevaluate the first.
                watched.cluster().process(hosts.get(victims % hosts.size())).kill();
                Awaitility.await("a restart")
                        .atMost(Duration.ofMinutes(3))
                        .until(() -> watched.stepsDone("start ") > started);
                awaitGrace(watched);
                Files.move(away, data);
                watched.awaitWhole();
            }
            assertThat(ManagedCluster.each(watched.status(), "id")).isEqualTo(ids);
            writer.verifyAllPresent(watched.cluster());
        }
        assertNoMembershipChange(watched);
    }

    /// Waits until the daemon reports a grace period for the member with missing data.
    private static void awaitGrace(Watched watched) {
        watched.awaitDecision(
                "a grace period",
                decision -> decision.path("reason").asString("").contains("after a grace period"));
    }

    /// Split votes add terms, so the number of elections has only a lower bound.
    @Test
    void killingLeaderTwentyTimesCausesOnlyElections() throws Exception {
        var watched = Watched.create(quorate, "leaders");
        watched.awaitWatch(watched.daemon().pid());
        var ids = ManagedCluster.each(watched.status(), "id");
        try (var writer = Writer.to(watched.cluster())) {
            var before = raftTerm(watched);
            for (var kill = 0; kill < 20; kill++) {
                watched.awaitWhole();
                watched.cluster().process(hostOf(watched, "leader")).kill();
                writer.awaitProgress();
                watched.here().done("member", "start", "-c", "leaders", "--yes");
            }
            watched.awaitWhole();
            var elections = raftTerm(watched) - before;
            System.out.printf(
                    "20 leaders killed: %d elections, longest write gap %d ms%n",
                    elections, writer.longestGap().toMillis());
            assertThat(elections).isGreaterThanOrEqualTo(20);
            assertThat(writer.longestGap()).isLessThan(ELECTION.multipliedBy(5));
            assertThat(ManagedCluster.each(watched.status(), "id")).isEqualTo(ids);
            writer.verifyAllPresent(watched.cluster());
        }
        assertNoMembershipChange(watched);
    }

    private static long raftTerm(Watched watched) {
        return ManagedCluster.members(watched.status())
                .mapToLong(member -> member.path("raftTerm").asLong(0))
                .max()
                .orElseThrow();
    }

    private void disturb(Watched watched, Disturbance kind, Random random) throws Exception {
        var processes = watched.cluster().memberProcesses();
        var one = processes.get(random.nextInt(processes.size()));
        switch (kind) {
            case MEMBER_KILLED -> processes.get(victims++ % processes.size()).kill();
            case ALL_KILLED -> processes.forEach(MemberProcess::kill);
            case MACHINE_REBOOTED -> {
                daemon().kill();
                processes.forEach(MemberProcess::kill);
                daemon = watched.daemon();
            }
            case MEMBER_FROZEN -> freeze(List.of(one.pid()), random);
            case MAJORITY_FROZEN ->
                    freeze(
                            processes.stream()
                                    .filter(process -> process.pid() != one.pid())
                                    .map(MemberProcess::pid)
                                    .toList(),
                            random);
            case DAEMON_FROZEN -> freeze(List.of(daemon().pid()), random);
            case LINK_CUT ->
                    disturbLinks(
                            watched,
                            relays -> relays.get(random.nextInt(relays.size())).cut(),
                            random);
            case LINK_ONE_WAY ->
                    disturbLinks(
                            watched,
                            relays -> relays.get(random.nextInt(relays.size())).mute(),
                            random);
            case MANAGER_CUT_OFF ->
                    disturbLinks(watched, relays -> relays.forEach(Relay::cut), random);
            case DISK_SLOW -> slowDown(one, random);
            case DISK_FULL -> {
                if (Volume.possible()) {
                    watched.fillTheDiskOf("local-%d".formatted(1 + victims++ % 3));
                } else {
                    freezeInstead(kind, one, random);
                }
            }
        }
    }

    /// Injects a fault between Quorate and the members. Peer traffic is unaffected.
    private static void disturbLinks(Watched watched, Consumer<List<Relay>> trouble, Random random)
            throws Exception {
        try (var links = Links.to(watched.cluster())) {
            watched.awaitWhole();
            trouble.accept(links.relays());
            outlastGrace(random);
            links.mend();
            watched.awaitWhole();
        }
    }

    private static void slowDown(MemberProcess member, Random random) throws Exception {
        var disk = SlowDisk.under(member);
        if (disk.isPresent()) {
            try (var _ = disk.get()) {
                outlastGrace(random);
            }
        } else {
            freezeInstead(Disturbance.DISK_SLOW, member, random);
        }
    }

    private static void freezeInstead(Disturbance kind, MemberProcess member, Random random)
            throws Exception {
        System.out.printf("%s is not supported on this machine; freezing a member instead%n", kind);
        freeze(List.of(member.pid()), random);
    }

    private RunningCommand daemon() {
        return Objects.requireNonNull(daemon, "the daemon was not started");
    }

    private static void freeze(List<Long> pids, Random random) throws Exception {
        for (var pid : pids) {
            Watched.signal(pid, "STOP");
        }
        outlastGrace(random);
        for (var pid : pids) {
            Watched.signal(pid, "CONT");
        }
    }

    /// Waits longer than the grace period for lost data.
    private static void outlastGrace(Random random) {
        var until =
                System.nanoTime() + Watched.GRACE.plusMillis(500 + random.nextInt(6_000)).toNanos();
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> System.nanoTime() > until);
    }
}
