package dev.quorate.restore.simulation;

import dev.quorate.Failure;
import dev.quorate.Remedy;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.HostFacts.Data;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.simulation.TestHostAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.HostPath;
import dev.quorate.manager.spec.value.MemberId;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The host of a cluster's only member.
final class Machine implements TestHostAccess {
    private static final long FREE = 1L << 40;

    private final World world;
    private final HostSpec spec;
    private @Nullable MemberRecord record;
    private @Nullable MemberData memberData;
    private boolean running;

    /// The contents of a data directory.
    ///
    /// @param clusterId derived from the cluster token, as in etcd
    record MemberData(long clusterId, MemberId member, String name, SmallEtcd store) {
        static MemberData of(String clusterToken, String name, SmallEtcd store) {
            var clusterId = id(clusterToken);
            return new MemberData(clusterId, new MemberId(id(name + clusterToken)), name, store);
        }

        private static long id(String text) {
            var hash = 0xcbf29ce484222325L;
            for (var i = 0; i < text.length(); i++) {
                hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
            }
            return hash ^ hash >>> 29;
        }
    }

    Machine(World world, HostSpec spec) {
        this.world = world;
        this.spec = spec;
    }

    String peerUrl() {
        return spec.peerUrl();
    }

    /// Sets up the state that `cluster create` would leave.
    void bootstrap(MemberRecord memberRecord, MemberData first) {
        world.invariants().starting(first);
        record = memberRecord;
        memberData = first;
        running = true;
    }

    /// Returns the member if it is running.
    Optional<MemberData> serving() {
        return running ? Optional.ofNullable(memberData) : Optional.empty();
    }

    /// Replaces the data with a different history of the same cluster.
    void rollBack(SmallEtcd other) {
        var now = memberData;
        if (now != null) {
            memberData = new MemberData(now.clusterId(), now.member(), now.name(), other);
        }
    }

    @Override
    public HostFacts inspect(HostSpec host) {
        return new HostFacts(
                record == null ? new RecordReading.Absent() : new RecordReading.Present(record),
                running
                        ? new MemberProcess.Running(1, World.START_TIME, List.of())
                        : new MemberProcess.None(),
                memberData == null ? Data.NONE : Data.PRESENT,
                FREE,
                List.of(),
                MemberFailure.NONE);
    }

    @Override
    public void writeRecord(HostSpec host, MemberRecord memberRecord) throws IOException {
        effect("record " + memberRecord.state(), () -> record = memberRecord);
    }

    private void effect(String what, Runnable deed) throws IOException {
        try {
            var _ =
                    world.program()
                            .effect(
                                    what,
                                    () -> {
                                        deed.run();
                                        return what;
                                    });
        } catch (InterruptedException never) {
            throw new IllegalStateException("unexpected interrupt", never);
        }
    }

    @Override
    public void start(HostSpec host, LaunchSpec order) throws IOException {
        effect(
                "start " + order.memberRecord().member(),
                () -> {
                    var placed = memberData;
                    if (placed == null) {
                        throw dev.quorate.ErrorCode.DATA_LOST
                                .error(
                                        "there is no data on " + host.name(),
                                        "etcd was not started.",
                                        Remedy.check("inspect the host"))
                                .as(Failure.REFUSED);
                    }
                    if (!running) {
                        world.invariants().starting(placed);
                        running = true;
                    }
                });
    }

    @Override
    public void stop(HostSpec host, Duration timeout) throws IOException {
        effect("stop " + host.name(), () -> running = false);
    }

    @Override
    public Optional<HostPath> quarantine(HostSpec host, String reason) {
        throw new IllegalStateException("quarantine is not modeled");
    }

    @Override
    public void installData(HostSpec host, Path preparedMember) throws IOException {
        effect("place " + preparedMember, () -> memberData = world.prepared(preparedMember));
    }
}
