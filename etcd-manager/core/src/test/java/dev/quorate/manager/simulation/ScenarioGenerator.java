package dev.quorate.manager.simulation;

import dev.quorate.manager.simulation.Fault.Kind;
import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/// Generates scenarios. A seed selects the cluster layout, a few kinds of fault, and their timing.
final class ScenarioGenerator {
    private static final List<String> VERSIONS =
            List.of("3.4.23", "3.5.21", "3.5.37", "3.6.10", "3.6.18", "3.7.5");

    /// Transient faults, which must never cause a member to be replaced.
    static final Set<Kind> BENIGN =
            EnumSet.of(
                    Kind.KILL,
                    Kind.FREEZE,
                    Kind.REBOOT,
                    Kind.DISK_FULL,
                    Kind.DISK_SLOW,
                    Kind.ALARM_NOSPACE,
                    Kind.ALARM_CORRUPT,
                    Kind.FOREIGN_ETCD_ON_PORT,
                    Kind.CUT_PEERS,
                    Kind.CUT_PEERS_ONE_WAY,
                    Kind.SLOW_PEERS,
                    Kind.LOSSY_PEERS,
                    Kind.ISOLATE,
                    Kind.MANAGER_LOSES_HOST,
                    Kind.MANAGER_LOSES_CLIENT_PORT,
                    Kind.SLOW_CLIENT_PORT,
                    Kind.LOSSY_CLIENT_PORT,
                    Kind.MANAGER_LOSES_HOST_ACCESS,
                    Kind.MANAGER_LOSES_ALL,
                    Kind.CLOCK_JUMP,
                    Kind.MANAGER_KILLED,
                    Kind.MANAGER_STOPPED,
                    Kind.MANAGER_FROZEN);

    private static final int BENIGN_EACH = 10;

    /// Allows for the restart backoff after a crash loop, which can last an hour.
    private static final Duration UNAIDED_WITHIN = Duration.ofMinutes(70);

    private static final Set<Kind> LOSSES =
            EnumSet.of(
                    Kind.WIPE,
                    Kind.WIPE_WHILE_RUNNING,
                    Kind.CORRUPT,
                    Kind.HOST_LOST,
                    Kind.UNMOUNT,
                    Kind.COMMAND_REPLACE,
                    Kind.COMMAND_GROW,
                    Kind.COMMAND_SHRINK,
                    Kind.EXTERNAL_REMOVE);

    private final SplittableRandom random;
    private final long seed;

    private ScenarioGenerator(long seed) {
        this.seed = seed;
        this.random = new SplittableRandom(seed).split();
    }

    /// Generates a scenario that may contain any fault.
    static Scenario storm(long seed) {
        return new ScenarioGenerator(seed).storm();
    }

    /// Generates a scenario with transient faults only.
    static Scenario benign(long seed) {
        return new ScenarioGenerator(seed).calm();
    }

    private Scenario storm() {
        var members = pick(List.of(1, 3, 3, 3, 3, 5, 5));
        var spares = random.nextInt(3);
        var hostLost = Duration.ofMinutes(pick(List.of(3, 5, 10)));
        var dataLost = Duration.ofSeconds(pick(List.of(1, 10, 30)));
        var spec =
                Scenario.spec(
                        pick(VERSIONS),
                        members,
                        spares,
                        new ReplacementSettings(true, dataLost, hostLost, 1 + random.nextInt(4)));
        var faults = Duration.ofMinutes(pick(List.of(5, 10, 20, 30)));
        var kinds = someKinds();
        var story = new ArrayList<Fault>();
        var count = 1 + random.nextInt(10);
        for (var i = 0; i < count; i++) {
            story.add(fault(pick(kinds), members + spares, faults));
        }
        if (random.nextInt(3) == 0) {
            burst(story);
        }
        story.sort(Comparator.comparing(Fault::at));
        var scenario =
                new Scenario(
                        seed,
                        spec,
                        random.nextInt(8) != 0,
                        1 + random.nextInt(4) / 2,
                        pick(List.of(20_000L, 20_000_000L, 600_000_000L)),
                        pick(List.of(1, 100, 2_000)),
                        Duration.ofSeconds(pick(List.of(2, 8, 30))),
                        false,
                        faults,
                        story);
        if (random.nextInt(10) != 0) {
            return scenario;
        }
        // Never both: the manager needs its own state to detect a member's rollback.
        var setBack = random.nextBoolean() ? Kind.DATA_ROLLBACK : Kind.STATE_ROLLBACK;
        story.add(fault(setBack, members + spares, faults));
        story.sort(Comparator.comparing(Fault::at));
        return scenario.with(story);
    }

    /// Picks fault kinds, always including one that forces a membership change during the others.
    private List<Kind> someKinds() {
        var all = new ArrayList<>(List.of(Kind.values()));
        all.removeAll(List.of(Kind.DATA_ROLLBACK, Kind.STATE_ROLLBACK));
        var kinds = new ArrayList<Kind>();
        var count = 2 + random.nextInt(6);
        for (var i = 0; i < count; i++) {
            kinds.add(pick(all));
        }
        kinds.add(pick(List.copyOf(LOSSES)));
        return kinds;
    }

    /// Moves all faults into one 20-second window.
    private void burst(List<Fault> story) {
        var at = story.getFirst().at();
        story.replaceAll(fault ->
                new Fault(
                        at.plusMillis(random.nextInt(20_000)),
                        fault.kind(),
                        fault.machine(),
                        fault.other(),
                        fault.lasting(),
                        fault.amount()));
    }

    private Fault fault(Kind kind, int machines, Duration within) {
        var at = Duration.ofMillis(20_000 + random.nextLong(within.toMillis() - 20_000));
        var machine = random.nextInt(machines);
        var other = (machine + 1 + random.nextInt(Math.max(1, machines - 1))) % machines;
        var minutes = Duration.ofSeconds(1 + random.nextInt(900));
        return switch (kind) {
            case KILL, WIPE, WIPE_WHILE_RUNNING, CORRUPT, HOST_LOST, COMMAND_STOP ->
                    new Fault(at, kind, machine, -1, Duration.ZERO, 0);
            case FREEZE,
                    REBOOT,
                    DISK_FULL,
                    ALARM_NOSPACE,
                    ALARM_CORRUPT,
                    CRASH_LOOP,
                    ISOLATE,
                    MANAGER_LOSES_HOST,
                    MANAGER_LOSES_CLIENT_PORT,
                    MANAGER_LOSES_HOST_ACCESS,
                    UNMOUNT,
                    MAINTENANCE ->
                    new Fault(at, kind, machine, -1, minutes, 0);
            case FOREIGN_ETCD_ON_PORT ->
                    new Fault(at, kind, machine, -1, minutes, random.nextInt(2));
            case EXTERNAL_REPLACE ->
                    new Fault(at, kind, machine, -1, Duration.ZERO, random.nextInt(2));
            case SPEC_EDITED -> new Fault(at, kind, -1, -1, minutes, random.nextInt(3));
            case DATA_ROLLBACK -> new Fault(at, kind, machine, -1, at.dividedBy(2), 0);
            case STATE_ROLLBACK -> new Fault(at, kind, -1, -1, at.dividedBy(2), 0);
            case DISK_SLOW, SLOW_CLIENT_PORT ->
                    new Fault(at, kind, machine, -1, minutes, 50 + random.nextInt(9_000));
            case SLOW_PEERS ->
                    new Fault(at, kind, machine, other, minutes, 20 + random.nextInt(1_500));
            // Kept short, because every link change causes events.
            case LOSSY_PEERS, LOSSY_CLIENT_PORT ->
                    new Fault(
                            at,
                            kind,
                            machine,
                            kind == Kind.LOSSY_PEERS ? other : -1,
                            minutes.dividedBy(8),
                            1 + random.nextInt(1_000));
            case CUT_PEERS, CUT_PEERS_ONE_WAY -> new Fault(at, kind, machine, other, minutes, 0);
            case HOSTS_SWAPPED -> new Fault(at, kind, machine, other, minutes, random.nextInt(2));
            // Kept short, so that the process that lost its lock wakes while there is still work.
            case MANAGER_FROZEN -> new Fault(at, kind, -1, -1, minutes.dividedBy(8), 0);
            case MANAGER_LOSES_ALL, MANAGER_DISK_FULL, PAUSED ->
                    new Fault(at, kind, -1, -1, minutes, 0);
            case CLOCK_JUMP -> new Fault(at, kind, -1, -1, Duration.ZERO, clockJump());
            case MANAGER_KILLED,
                    MANAGER_STOPPED,
                    OBSERVATIONS_LOST,
                    JOURNAL_LOST,
                    REQUEST_LOST,
                    RESPONSE_LOST,
                    COMMAND_RESTART,
                    COMMAND_GROW,
                    COMMAND_SHRINK,
                    COMMAND_DEFRAG,
                    COMMAND_MOVE_LEADER ->
                    new Fault(at, kind, -1, -1, Duration.ZERO, 0);
            case MANAGER_KILLED_BEFORE_EFFECT, MANAGER_KILLED_AFTER_EFFECT ->
                    new Fault(at, kind, -1, -1, Duration.ZERO, 1 + random.nextInt(60));
            case MANAGER_FROZEN_AT_EFFECT ->
                    new Fault(at, kind, -1, -1, minutes, 1 + random.nextInt(60));
            case REQUEST_DELAYED ->
                    new Fault(
                            at, kind, -1, -1, Duration.ofMillis(2_600 + random.nextInt(20_000)), 0);
            case EXTERNAL_ADD, EXTERNAL_REMOVE, COMMAND_REPLACE ->
                    new Fault(at, kind, -1, -1, Duration.ZERO, random.nextInt(100));
        };
    }

    /// Picks a jump of up to a day or up to about a year, in either direction.
    private int clockJump() {
        var seconds = random.nextInt(-90_000, 90_000);
        return random.nextInt(4) == 0 ? seconds * 400 : seconds;
    }

    private Scenario calm() {
        var members = pick(List.of(1, 3, 3, 3, 5));
        var spares = random.nextInt(3);
        var spec =
                Scenario.spec(
                        pick(VERSIONS),
                        members,
                        spares,
                        new ReplacementSettings(
                                true, Duration.ofSeconds(10), Duration.ofMinutes(60), 2));
        var story = new ArrayList<Fault>();
        var at = Duration.ofSeconds(30);
        for (var i = 0; i < BENIGN_EACH; i++) {
            var drawn = fault(pick(List.copyOf(BENIGN)), members, Duration.ofHours(1));
            var lasting = drawn.lasting().multipliedBy(8).dividedBy(3);
            story.add(
                    new Fault(
                            at,
                            drawn.kind(),
                            drawn.machine(),
                            drawn.other(),
                            drawn.kind() == Kind.REBOOT ? Duration.ofMinutes(40) : lasting,
                            drawn.amount()));
            at =
                    random.nextInt(3) == 0
                            ? at.plusSeconds(random.nextInt(60))
                            : at.plus(story.getLast().lasting()).plusSeconds(60);
        }
        var over =
                story.stream()
                        .map(fault -> fault.at().plus(fault.lasting()))
                        .max(Comparator.naturalOrder())
                        .orElseThrow();
        return new Scenario(
                seed,
                spec,
                true,
                1,
                20_000_000L,
                100,
                Duration.ofSeconds(20),
                true,
                over.plus(UNAIDED_WITHIN),
                story);
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }
}
