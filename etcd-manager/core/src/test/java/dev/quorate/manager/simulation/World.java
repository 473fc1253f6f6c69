package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.simulation.Entry.Change;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/// The simulated environment: machines, network, disks, etcd, the manager's state directory and
/// clock, and a writing client.
final class World {
    private static final Instant START_TIME = Instant.parse("2026-03-01T00:00:00Z");
    private static final Duration TICK = Duration.ofMillis(400);
    private static final Duration CALM_TICK = Duration.ofSeconds(4);
    private static final long STIRRED_FOR = Duration.ofSeconds(8).toNanos();
    private static final int EFFECTS_MAX = 3_000;

    /// The probe timeout of commands. A member that answers within it counts as healthy.
    private static final long UNNOTICED_MAX = Duration.ofSeconds(2).toNanos();

    private static final long TRANSFER_RATE = 20_000_000;

    private final Scenario scenario;
    private final Scheduler timeline = new Scheduler(this::checkAfter);
    private final List<Machine> machines = new ArrayList<>();
    private final Map<Integer, Machine> machineByPort = new HashMap<>();
    private final Network network;
    private final RaftModel raft;
    private final ReconfigurationRules rules;
    private final Invariants invariants = new Invariants(this);
    private final ModelStateDirectory stateDirectory;
    private final ModelVersions versions;
    private final SplittableRandom random;
    private final SplittableRandom clients;
    private final BitSet acknowledged = new BitSet();
    private final Map<Long, String> tainted = new HashMap<>();
    private final Deque<RequestFault> requestFaults = new ArrayDeque<>();
    private final List<ActiveAlarm> alarms = new ArrayList<>();
    private final List<String> trace = new ArrayList<>();
    private final boolean tracing;
    private long stirredUntil;
    private boolean ticking;
    private long pids = 100;
    private int writes;
    private long linesWritten;
    private long bytesAdded;
    private Duration clockOffset = Duration.ZERO;
    private int effects;
    private int effectsInAll;
    private long pausedSince;
    private int effectiveFaults;
    private String lastRefusal = "";
    private @Nullable CrashPoint strike;
    private Consumer<SimulatedProcess> onEnd = _ -> {};

    private final Map<Path, DataDir> prepared = new HashMap<>();

    /// A network fault that affects one etcd request.
    record RequestFault(Kind kind, Duration lasting) {
        enum Kind {
            REQUEST_LOST,
            RESPONSE_LOST,
            DELAYED
        }

        String describe() {
            return switch (kind) {
                case REQUEST_LOST -> "is lost";
                case RESPONSE_LOST -> "arrives, but its response is lost";
                case DELAYED -> "is delayed by %d ms".formatted(lasting.toMillis());
            };
        }
    }

    /// An active etcd alarm. All members know it, and it outlives the member that raised it.
    ///
    /// @param at virtual nanoseconds
    record ActiveAlarm(MemberId member, String name, long at) {
        /// Formats the alarm as in a member's status response.
        String describe() {
            return member.equals(MemberId.NONE)
                    ? "alarm:%s ".formatted(name)
                    : "memberID:%s alarm:%s "
                            .formatted(Long.toUnsignedString(member.value()), name);
        }
    }

    /// A planned kill or freeze of a manager process.
    ///
    /// @param effect the number of the side effect, counted from now
    record CrashPoint(int effect, boolean before, Duration frozenFor) {
        boolean freezes() {
            return !frozenFor.isZero();
        }
    }

    World(Scenario scenario, boolean tracing) {
        this(scenario, tracing, new ReconfigurationRules(scenario.spec().version()));
    }

    /// @param rules the reconfiguration checks of the simulated etcd
    World(Scenario scenario, boolean tracing, ReconfigurationRules rules) {
        this.scenario = scenario;
        this.tracing = tracing;
        var spec = scenario.spec();
        var seeds = new SplittableRandom(scenario.seed());
        this.network = new Network(spec.hosts().size());
        this.raft = new RaftModel(this, seeds.split());
        this.random = seeds.split();
        this.clients = seeds.split();
        this.rules = rules;
        this.versions = new ModelVersions(this);
        for (var host : spec.hosts()) {
            var machine = new Machine(this, machines.size(), host);
            machines.add(machine);
            machineByPort.put(host.clientPort(), machine);
        }
        this.stateDirectory = new ModelStateDirectory(spec, scenario.record(START_TIME));
    }

    Scenario scenario() {
        return scenario;
    }

    Scheduler timeline() {
        return timeline;
    }

    Network network() {
        return network;
    }

    RaftModel raft() {
        return raft;
    }

    /// Returns the checks of the leader's etcd version, which changes in an upgrade.
    ReconfigurationRules rules() {
        return raft.members().stream()
                .filter(Member::leads)
                .findFirst()
                .map(leader -> versions.of(leader.machine()))
                .filter(running -> !running.equals(version()))
                .map(ReconfigurationRules::new)
                .orElse(rules);
    }

    Invariants invariants() {
        return invariants;
    }

    ModelStateDirectory stateDirectory() {
        return stateDirectory;
    }

    SplittableRandom random() {
        return random;
    }

    List<Machine> machines() {
        return machines;
    }

    Machine machine(String host) {
        return machines.stream().filter(at -> at.name().equals(host)).findFirst().orElseThrow();
    }

    /// Resolves a host in the spec to a machine, by its data directory.
    Machine machine(HostSpec host) {
        if (!host.local()) {
            return machine(host.name());
        }
        return machines.stream()
                .filter(at -> at.spec().localDataDir().equals(host.localDataDir()))
                .findFirst()
                .orElseThrow();
    }

    Machine machineAt(Endpoint endpoint) {
        return Optional.ofNullable(machineByPort.get(endpoint.port())).orElseThrow();
    }

    ModelVersions versions() {
        return versions;
    }

    /// Returns the version with which the cluster was created.
    EtcdVersion version() {
        return scenario.spec().version();
    }

    long now() {
        return timeline.now();
    }

    /// Returns the wall-clock time on the manager's machine.
    Instant wall() {
        return START_TIME.plusNanos(timeline.now()).plus(clockOffset);
    }

    void jumpClock(Duration by) {
        clockOffset = clockOffset.plus(by);
    }

    long nextPid() {
        return pids++;
    }

    long dbBytes() {
        return scenario.dbBytes() + bytesAdded + linesWritten * 100;
    }

    void growDatabase(long bytes) {
        bytesAdded += bytes;
    }

    /// Returns the duration of a new member's initial snapshot transfer.
    long transferNanos() {
        return dbBytes() * 1_000 / (TRANSFER_RATE / 1_000_000);
    }

    /// Adds a line to the trace.
    @SuppressWarnings("AnnotateFormatMethod")
    void log(String format, Object... arguments) {
        if (tracing) {
            var seconds = now() / 1_000_000_000.0;
            trace.add("%10.3f  ".formatted(seconds) + format.formatted(arguments));
        }
    }

    List<String> trace() {
        return trace;
    }

    /// Runs Raft at a faster tick for a while, after a change.
    void markActive() {
        stirredUntil = now() + STIRRED_FOR;
        raft.unsettle();
        if (!ticking) {
            ticking = true;
            timeline.backgroundAfter(TICK, this::tick);
        }
    }

    boolean recentlyActive() {
        return now() < stirredUntil;
    }

    private void tick() {
        raft.settle();
        if (now() < stirredUntil) {
            timeline.backgroundAfter(TICK, this::tick);
        } else {
            ticking = false;
        }
    }

    /// Starts the periodic Raft heartbeat.
    void startHeartbeats() {
        raft.settle();
        versions.monitor();
        timeline.backgroundAfter(CALM_TICK, this::startHeartbeats);
    }

    void write() {
        var machine = machines.get(clients.nextInt(machines.size()));
        var lines = 1 + clients.nextInt(scenario.entriesPerWriteMax());
        // Both alarms block puts. Reads and membership changes still work.
        if (alarms.isEmpty()
                && machine.up()
                && machine.process().filter(raft::serves).isPresent()) {
            var id = writes++;
            if (raft.propose(machine.process().get(), new Change.Write(id, lines))) {
                acknowledged.set(id);

                linesWritten += lines;
            }
        }
        timeline.backgroundAfter(
                Duration.ofMillis(
                        scenario.writeEvery().toMillis() / 2
                                + clients.nextLong(scenario.writeEvery().toMillis())),
                this::write);
    }

    /// Returns the data directories that the restore tool has built, by path.
    Map<Path, DataDir> prepared() {
        return prepared;
    }

    List<ActiveAlarm> alarms() {
        return alarms;
    }

    BitSet acknowledged() {
        return acknowledged;
    }

    /// Marks a member that has lost state, and so may have forgotten votes or acknowledged entries.
    void taint(DataDir data, String why) {
        tainted.putIfAbsent(data.memberId(), why);
        log("member %016x must never run again: %s", data.memberId(), why);
    }

    Optional<String> tainted(long memberId) {
        return Optional.ofNullable(tainted.get(memberId));
    }

    /// Checks whether any data or host was permanently lost.
    boolean hasPermanentLoss() {
        return !tainted.isEmpty()
                || machines.stream()
                        .anyMatch(
                                at -> at.lost() || at.data().filter(DataDir::corrupt).isPresent());
    }

    /// Returns the actual voters and their health.
    QuorumState quorumState() {
        raft.settle();
        var config = config();
        var voters = new HashSet<Long>();
        for (var voter : config.voters()) {
            voters.add(voter.id());
        }
        var serving = new HashSet<Long>();
        var slow = new HashSet<Long>();
        for (var member : raft.members()) {
            if (voters.contains(member.id()) && raft.serves(member)) {
                var late = member.machine().diskNanos() >= UNNOTICED_MAX;
                (late ? slow : serving).add(member.id());
            }
        }
        return new QuorumState(now(), voters, serving, slow);
    }

    /// Returns the newest committed member list on any disk.
    Membership config() {
        DataDir newest = null;
        for (var machine : machines) {
            var data = machine.data().orElse(null);
            if (data != null
                    && !(machine.hasOwner && data.config().peers().size() == 1)
                    && (newest == null || data.appliedIndex() > newest.appliedIndex())) {
                newest = data;
            }
        }
        for (var member : raft.members()) {
            if (!member.alone()
                    && (newest == null || member.data().appliedIndex() > newest.appliedIndex())) {
                newest = member.data();
            }
        }
        return newest == null ? Membership.EMPTY : newest.config();
    }

    void plan(RequestFault nextRequestFault) {
        requestFaults.add(nextRequestFault);
    }

    Optional<RequestFault> nextRequestFault() {
        return Optional.ofNullable(requestFaults.poll());
    }

    void plan(CrashPoint next) {
        effects = 0;
        strike = next;
    }

    /// Records the error code of a refused command for the operator.
    void refused(String code) {
        lastRefusal = code;
    }

    /// Returns and clears the error code of the last refused command; empty if there is none.
    String takeRefusal() {
        var code = lastRefusal;
        lastRefusal = "";
        return code;
    }

    /// Counts a fault that had an effect.
    void countEffectiveFault() {
        effectiveFaults++;
    }

    int effectiveFaults() {
        return effectiveFaults;
    }

    void pauseBegins() {
        pausedSince = now();
    }

    /// Returns the start of the pause in virtual nanoseconds.
    long pausedSince() {
        return pausedSince;
    }

    int countEffect(SimulatedProcess program) {
        invariants.beforeEffect(program);
        if (++effectsInAll > EFFECTS_MAX) {
            throw new Violation("liveness", "more than %d side effects".formatted(EFFECTS_MAX));
        }

        return ++effects;
    }

    /// Checks whether a planned kill or freeze is still pending.
    boolean crashPending() {
        return strike != null;
    }

    int effects() {
        return effects;
    }

    /// Kills or freezes a process if that was planned for this side effect.
    void strike(SimulatedProcess program, int number, String what, boolean before) {
        var planned = strike;
        if (planned == null || planned.effect() != number || planned.before() != before) {
            return;
        }
        strike = null;
        log("%s, %s: %s", program.name(), before ? "before" : "after", what);
        if (planned.freezes()) {
            program.freeze(planned.frozenFor());
        } else {
            program.kill();
        }
    }

    /// @param listener called for every process that exits
    void onEnd(Consumer<SimulatedProcess> listener) {
        onEnd = listener;
    }

    void ended(SimulatedProcess program) {
        onEnd.accept(program);
    }

    void checkAfter() {
        invariants.check();
    }
}
