package dev.quorate.manager.simulation;

import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.host.HostFacts.Writer;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.host.MemberFailure.Cause;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.QuarantineName;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A host for one member, with its member record, disk and process.
final class Machine {
    /// etcd's `ReqTimeout`, after which a member publishes its name again.
    private static final long REPUBLISH_DELAY = Duration.ofSeconds(7).toNanos();

    /// How long after a start an inspection still reads the last log index.
    private static final long STARTUP_PERIOD = Duration.ofSeconds(10).toNanos();

    private final World world;
    private final int index;
    private final HostSpec spec;
    private final List<Quarantined> quarantined = new ArrayList<>();
    private @Nullable MemberRecord record;
    private @Nullable DataDir data;

    /// What the last manager has recorded.
    Optional<FencingToken> token = Optional.empty();

    Optional<String> restoreObstacle = Optional.empty();

    /// What the host reports while its disk is not full.
    long freeBytes = 1L << 40;

    /// Whether a [ModelNode] starts etcd here, with no start guard.
    boolean hasOwner;

    /// The restored data that waits beside the data of an adopted member.
    Optional<DataDir> staged = Optional.empty();

    private @Nullable DataDir unmounted;
    private boolean joinedOnVolume;
    private @Nullable DataDir copy;
    private @Nullable Member process;
    private @Nullable ForeignEtcd foreignEtcd;
    private Instant processStartedAt = Instant.EPOCH;
    private List<String> commandLine = List.of();
    private long pid;
    private long dataVisibleAt;
    private long startedAt;
    private long answersAt;
    private MemberFailure failure = MemberFailure.NONE;
    private int down;
    private int freezes;
    private int fullDisks;
    private int crashLoops;
    private int missingVolumes;
    private long diskNanos;
    private long inspectedAt;
    private boolean lost;
    private long maintainedSince = Long.MAX_VALUE;

    /// The content of a quarantine directory.
    record Quarantined(Optional<DataDir> data, Optional<MemberRecord> record, String reason) {}

    Machine(World world, int index, HostSpec spec) {
        this.world = world;
        this.index = index;
        this.spec = spec;
    }

    int index() {
        return index;
    }

    HostSpec spec() {
        return spec;
    }

    String name() {
        return spec.name();
    }

    boolean up() {
        return down == 0 && !lost;
    }

    boolean lost() {
        return lost;
    }

    boolean frozen() {
        return freezes > 0;
    }

    boolean diskFull() {
        return fullDisks > 0;
    }

    boolean crashLoops() {
        return crashLoops > 0;
    }

    private boolean volumeMissing() {
        return missingVolumes > 0;
    }

    private boolean onAnotherVolume() {
        return record != null
                && record.state() == MemberRecord.State.JOINED
                && joinedOnVolume == volumeMissing();
    }

    /// Returns the fsync latency.
    long diskNanos() {
        return diskNanos;
    }

    /// Returns the extra replication latency.
    long lagNanos() {
        return diskNanos;
    }

    Optional<Member> process() {
        return Optional.ofNullable(process);
    }

    Optional<MemberRecord> record() {
        return Optional.ofNullable(record);
    }

    /// Returns the contents of the data directory.
    Optional<DataDir> data() {
        return Optional.ofNullable(data);
    }

    List<Quarantined> quarantined() {
        return quarantined;
    }

    boolean hosts(String member) {
        return record != null && record.member().equals(member);
    }

    void write(MemberRecord memberRecord) {
        record = memberRecord;
        joinedOnVolume = !volumeMissing();
    }

    /// Returns the time of the last inspection, in virtual nanoseconds.
    long inspectedAt() {
        return inspectedAt;
    }

    /// Inspects the host for the manager.
    HostFacts facts() {
        return facts(/* readsLog= */ true);
    }

    /// @param readsLog whether the inspection finds the end of the Raft log, which that of a
    ///   managed server does not
    HostFacts facts(boolean readsLog) {
        inspectedAt = world.now();
        var visible = Optional.ofNullable(data).filter(_ -> world.now() >= dataVisibleAt);
        var young = process == null || world.now() < startedAt + STARTUP_PERIOD;
        return new HostFacts(
                record == null ? new RecordReading.Absent() : new RecordReading.Present(record),
                process == null
                        ? new MemberProcess.None()
                        : new MemberProcess.Running(pid, processStartedAt, commandLine),
                visible.isEmpty() ? HostFacts.Data.NONE : HostFacts.Data.PRESENT,
                fullDisks > 0 ? 0 : freeBytes,
                List.of(),
                process == null ? failure : MemberFailure.NONE,
                readsLog && visible.isPresent() && young
                        ? OptionalLong.of(visible.get().lastIndex())
                        : OptionalLong.empty(),
                visible.map(there -> new Writer(new MemberId(there.memberId()), there.clusterId())),
                onAnotherVolume()
                        ? "the data was on a different device when the member joined"
                        : "",
                false,
                Optional.empty(),
                token,
                returned(),
                files());
    }

    private List<String> returned() {
        return IntStream.range(0, quarantined.size())
                .filter(i -> QuarantineName.isReturned(quarantined.get(i).reason()))
                .mapToObj(Integer::toString)
                .toList();
    }

    private DataFiles files() {
        if (data == null || (process != null && !hasOwner)) {
            return DataFiles.NONE;
        }
        String stamp = data.memberId() + ":" + data.lastIndex() + ":" + data.corrupt();
        return new DataFiles(Map.of("snap/db", new DataFiles.Version(1 << 20, stamp)));
    }

    boolean hasCorruptData() {
        return data != null && data.corrupt();
    }

    /// Records a successful start of etcd.
    void run(Member member, boolean fresh, List<String> flags) {
        commandLine = Stream.concat(Stream.of("etcd"), flags.stream()).toList();
        process = member;
        member.data().used = true;
        pid = world.nextPid();
        processStartedAt = world.wall();
        data = member.data();
        dataVisibleAt = fresh ? world.now() + 200_000_000L : 0;
        startedAt = world.now();
        answersAt = fresh && missesItsName(member, flags) ? world.now() + REPUBLISH_DELAY : 0;
        failure = MemberFailure.NONE;
        world.raft().join(member);
        world.log("etcd %s started on %s with ID %016x", member.name(), name(), member.id());
        world.markActive();
    }

    /// Decides whether a joining member misses its own publish entry. It serves clients only after
    /// reading that entry in the log, and sometimes the entry arrives inside a snapshot instead.
    private static boolean missesItsName(Member member, List<String> flags) {
        return flags.contains("--initial-cluster-state=existing") && member.id() % 2 != 0;
    }

    boolean answers() {
        return process != null && world.now() >= answersAt;
    }

    /// Records a failed start of etcd.
    void failToStart(Cause cause, String evidence) {
        failure = new MemberFailure(cause, evidence);
        world.log("etcd on %s failed to start: %s", name(), evidence);
    }

    /// Makes etcd exit with an error.
    void exit(Cause cause, String evidence) {
        if (process != null) {
            var ended = process;
            endProcess();
            failure = new MemberFailure(cause, evidence);
            world.log("etcd %s on %s exited: %s", ended.name(), name(), evidence);
        }
    }

    void kill() {
        if (process != null) {
            world.log("etcd %s on %s was killed", process.name(), name());
            endProcess();
            failure = MemberFailure.NONE;
        }
    }

    private void endProcess() {
        if (process != null) {
            world.raft().leave(process);
            process.stepDown();
            process = null;
            world.markActive();
        }
    }

    void goDown() {
        down++;
        kill();
    }

    void comeUp() {
        down--;
    }

    void lose() {
        kill();
        lost = true;
        if (data != null) {
            world.taint(data, "its host was lost");
        }
    }

    void freeze() {
        freezes++;
    }

    void thaw() {
        freezes--;
        world.markActive();
    }

    void fillDisk() {
        fullDisks++;
        if (process != null) {
            exit(Cause.DISK_FULL, "write: no space left on device");
        }
    }

    void freeDisk() {
        fullDisks--;
    }

    void listen(ForeignEtcd other) {
        foreignEtcd = other;
    }

    void closePort(ForeignEtcd other) {
        if (other.equals(foreignEtcd)) {
            foreignEtcd = null;
        }
    }

    /// Returns the foreign etcd on the member's client port, if any.
    Optional<ForeignEtcd> foreignEtcd() {
        return Optional.ofNullable(foreignEtcd).filter(_ -> up());
    }

    void loopCrashes(int by) {
        crashLoops += by;
    }

    void slowDisk(long nanos) {
        diskNanos += nanos;
    }

    /// Deletes all data.
    ///
    /// @param underneath whether etcd keeps running on the unlinked files
    void wipe(boolean underneath) {
        if (!underneath) {
            kill();
        }
        if (data != null && !hasNothingToForget()) {
            world.taint(data, "its data was deleted");
        }
        data = null;
    }

    /// A restored member has voted for no leader if it has never started, or if most members have
    /// not.
    private boolean hasNothingToForget() {
        if (record == null) {
            return false;
        }
        Incarnation incarnation = record.incarnation();
        List<MemberRecord.State> states =
                world.machines().stream()
                        .flatMap(machine -> machine.record().stream())
                        .filter(other -> other.incarnation().equals(incarnation))
                        .map(MemberRecord::state)
                        .toList();
        return record.state() == MemberRecord.State.PLACED
                || 2 * Collections.frequency(states, MemberRecord.State.PLACED) > states.size();
    }

    void corrupt() {
        if (data != null) {
            data.damage();
            kill();
        }
    }

    /// Unmounts the volume, leaving an empty mount point.
    void unmount() {
        kill();
        missingVolumes++;
        if (missingVolumes == 1) {
            unmounted = data;
            data = null;
        }
    }

    void mount() {
        missingVolumes--;
        if (missingVolumes == 0) {
            if (unmounted != null && data == null) {
                data = unmounted;
            } else if (unmounted != null) {
                world.taint(unmounted, "its volume was replaced by other data");
            }
            unmounted = null;
        }
    }

    /// Saves a disk image.
    void copyData() {
        copy = data == null ? null : data.copy();
    }

    Optional<DataDir> copy() {
        return Optional.ofNullable(copy);
    }

    /// Replaces the data with an older disk image.
    void rollBack(DataDir old) {
        kill();
        if (data != null && data.memberId() == old.memberId()) {
            if (data.size() > old.size()) {
                world.taint(old, "its data was rolled back");
            }
            data = old;
        }
    }

    void quarantine(String reason) {
        quarantined.add(new Quarantined(data(), record(), reason));
        data = null;
        record = null;
    }

    /// Replaces the host with an empty one.
    void reinstall() {
        wipe(false);
        record = null;
        quarantined.clear();
        staged = Optional.empty();
        token = Optional.empty();
    }

    /// @param since the start of maintenance in virtual nanoseconds; [Long#MAX_VALUE] ends it
    void maintain(long since) {
        maintainedSince = since;
    }

    long maintainedSince() {
        return maintainedSince;
    }

    void place(DataDir prepared) {
        data = prepared;
    }

    /// Starts etcd with its last flags and no guard, as an owner's unit does.
    void restart() {
        EtcdStartup.of(world, this, commandLine.subList(1, commandLine.size())).run();
    }
}
