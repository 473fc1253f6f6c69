package dev.quorate.manager.simulation;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.host.Host.LaunchSpec;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure.Cause;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.MemberRecord.State;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.host.Upload;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.HostPath;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// The host access of one simulated process, including each host's start guard.
class ModelHosts implements TestHostAccess {
    private static final Duration ACCESS = Duration.ofMillis(5);
    private static final Duration NO_ACCESS = Duration.ofSeconds(2);
    private static final Duration ENDING = Duration.ofMillis(300);

    private final World world;
    private final SimulatedProcess program;

    ModelHosts(World world, SimulatedProcess program) {
        this.world = world;
        this.program = program;
    }

    @Override
    public HostFacts inspect(HostSpec host) throws IOException {
        program.enter();
        return reach(host).facts(/* readsLog= */ host.local());
    }

    @Override
    public boolean reaches(HostSpec from, HostSpec to, Duration deadline) throws IOException {
        program.enter();
        Machine witness = reach(from);
        Machine other = world.machine(to);
        return other.up() && world.network().peersOpen(witness.index(), other.index());
    }

    Machine reach(HostSpec host) throws IOException {
        var machine = world.machine(host);
        if (!machine.up() || !world.network().managementOpen(machine.index())) {
            program.spend(NO_ACCESS);
            throw new ConnectException("host %s does not answer".formatted(host.name()));
        }
        program.spend(ACCESS);
        return machine;
    }

    @Override
    public void writeRecord(HostSpec host, MemberRecord memberRecord) throws IOException {
        var _ =
                effect(
                        "record %s on %s".formatted(memberRecord.member(), host.name()),
                        host,
                        machine -> {
                            if (occupied(machine, memberRecord)) {
                                throw ErrorCode.HOST_OCCUPIED.error(
                                        "there is already a member on " + host.name(),
                                        "The member record was not changed.",
                                        Remedy.check("inspect the host"));
                            }
                            world.invariants().beforeRecordWrite(program, machine, memberRecord);
                            machine.write(memberRecord);
                            world.log(
                                    "%s: member record on %s set to %s %s",
                                    program.name(),
                                    host.name(),
                                    memberRecord.member(),
                                    memberRecord.state());
                            return machine;
                        });
    }

    /// Mirrors the checks that a real host makes before it writes a member record.
    private static boolean occupied(Machine machine, MemberRecord memberRecord) {
        var there = machine.record();
        return memberRecord.state() == State.JOINED
                ? there.filter(was -> !was.member().equals(memberRecord.member())).isPresent()
                : machine.process().isPresent()
                        || machine.data().isPresent()
                        || there.filter(was -> was.state() == State.JOINED).isPresent();
    }

    /// An action on a reachable machine.
    private interface HostAction<T> {
        T on(Machine machine) throws IOException;
    }

    private <T> T effect(String what, HostSpec host, HostAction<T> deed) throws IOException {
        try {
            return program.<T, IOException>effect(
                    what,
                    () -> {
                        Machine machine = reach(host);
                        admit(machine);
                        world.invariants().beforeHostChange(program);
                        return deed.on(machine);
                    });
        } catch (InterruptedException never) {
            throw new IllegalStateException("unexpected interrupt", never);
        }
    }

    @Override
    public void start(HostSpec host, LaunchSpec order) throws IOException {
        var _ =
                effect(
                        "start %s on %s".formatted(order.memberRecord().member(), host.name()),
                        host,
                        machine -> {
                            if (machine.process().isEmpty()) {
                                guard(machine, order);
                            }
                            return machine;
                        });
        program.spend(ENDING);
    }

    /// Mirrors `start-guard.sh`.
    private void guard(Machine machine, LaunchSpec order) {
        var wanted = order.memberRecord();
        var found = machine.record();
        if (found.isEmpty()) {
            throw refused(ErrorCode.RECORD_MISMATCH, machine);
        }
        var record = found.get();
        if (!record.managerUid().equals(wanted.managerUid())
                || !record.clusterUid().equals(wanted.clusterUid())
                || !record.incarnation().equals(wanted.incarnation())
                || !record.member().equals(wanted.member())
                || (wanted.memberId().isPresent()
                        && !record.memberId().equals(wanted.memberId()))) {
            throw refused(ErrorCode.RECORD_MISMATCH, machine);
        }
        switch (record.state()) {
            case PERMITTED -> {
                if (machine.data().isPresent()) {
                    throw refused(ErrorCode.DATA_PRESENT, machine);
                }
            }
            case PLACED -> {
                if (machine.data().isEmpty()) {
                    throw refused(ErrorCode.DATA_LOST, machine);
                }
            }
            case STARTED, JOINED -> {
                if (machine.data().isEmpty()) {
                    throw refused(ErrorCode.DATA_LOST, machine);
                }
            }
        }
        if (!world.versions().start(machine, order)) {
            machine.failToStart(Cause.CONFIG, "invalid value");
            return;
        }
        var start = EtcdStartup.of(world, machine, order.arguments());
        world.invariants().beforeGuardedStart(machine, start);
        if (record.state() == State.PERMITTED || record.state() == State.PLACED) {
            machine.write(used(record));
        }
        start.run();
    }

    private static MemberRecord used(MemberRecord record) {
        return new MemberRecord(
                record.managerUid(),
                record.cluster(),
                record.clusterUid(),
                record.incarnation(),
                record.member(),
                record.memberId(),
                record.clusterId(),
                State.STARTED,
                record.writtenAt());
    }

    private static OperatorException refused(ErrorCode code, Machine machine) {
        return code.error(
                        "the start guard on %s refused: %s".formatted(machine.name(), code),
                        "etcd was not started.",
                        Remedy.check("inspect the host"))
                .as(Failure.REFUSED);
    }

    @Override
    public void stop(HostSpec host, Duration timeout) throws IOException {
        var _ =
                effect(
                        "stop %s".formatted(host.name()),
                        host,
                        machine -> {
                            world.invariants().stopping(program, machine);
                            machine.process().filter(Member::leads).ifPresent(this::handsOver);
                            machine.kill();
                            return machine;
                        });
        program.spend(ENDING);
    }

    @Override
    public Optional<HostPath> quarantine(HostSpec host, String reason) throws IOException {
        return effect(
                "quarantine %s".formatted(host.name()),
                host,
                machine -> {
                    if (machine.process().isPresent()) {
                        throw ErrorCode.DATA_IN_USE.error(
                                "etcd is running on " + host.name(),
                                "Nothing was moved.",
                                Remedy.check("stop the member first"));
                    }
                    world.invariants().beforeQuarantine(program, machine);
                    world.log("%s: quarantined the data on %s", program.name(), host.name());
                    var had = machine.record().isPresent() || machine.data().isPresent();
                    machine.quarantine(reason);
                    return had
                            ? Optional.of(host.dataDir().resolve("quarantine"))
                            : Optional.empty();
                });
    }

    @Override
    public void installData(HostSpec host, Path preparedMember) throws IOException {
        var _ =
                effect(
                        "install data on " + host.name(),
                        host,
                        machine -> {
                            if (machine.data().isPresent()) {
                                throw refused(ErrorCode.DATA_PRESENT, machine);
                            }
                            machine.place(
                                    Objects.requireNonNull(
                                            world.prepared().remove(preparedMember)));
                            return machine;
                        });
    }

    @Override
    public void stageData(HostSpec host, Upload preparedMember) throws IOException {
        var _ = effect("stage data on " + host.name(), host, machine -> machine);
    }

    /// The name of a quarantine directory is its index.
    @Override
    public List<QuarantinedData> listQuarantined(HostSpec host) throws IOException {
        var list = new ArrayList<QuarantinedData>();
        for (var each : reach(host).quarantined()) {
            list.add(
                    new QuarantinedData(
                            host.dataDir().resolve(Integer.toString(list.size())),
                            0,
                            world.wall(),
                            each.reason(),
                            each.record()
                                    .<RecordReading>map(RecordReading.Present::new)
                                    .orElseGet(RecordReading.Absent::new)));
        }
        return list;
    }

    /// Transfers leadership to the first eligible voter, as etcd does on SIGTERM.
    private void handsOver(Member leader) {
        for (var voter : leader.data().config().voters()) {
            if (voter.id() != leader.id() && world.raft().transfer(leader, voter.id())) {
                return;
            }
        }
    }

    /// Runs before each change. The planner's own simulation has only one manager.
    void admit(Machine machine) throws IOException {}
}
