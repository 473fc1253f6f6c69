package dev.quorate.manager.simulation;

import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.simulation.Entry.Change;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.IntConsumer;
import java.util.function.ObjIntConsumer;

/// The hosts, the network and etcd of the cluster simulation, for tests that run the real services.
/// Hosts are numbered from 1, in the order of the spec.
public final class ModelSite implements AutoCloseable {
    private final World world;
    private final ModelStateDirectory otherLocks;

    public ModelSite(long seed, ManagedSpec spec) {
        world =
                new World(
                        new Scenario(
                                seed,
                                spec,
                                false,
                                0,
                                20_000,
                                1,
                                Duration.ofDays(1),
                                false,
                                Duration.ZERO,
                                List.of()),
                        false);
        world.invariants().allowServices();
        world.startHeartbeats();
        otherLocks = new ModelStateDirectory(spec, world.stateDirectory().record());
    }

    /// Returns binaries that exist only by name.
    public static EtcdBinaries binaries(EtcdVersion version) {
        return Simulation.standIns(version);
    }

    /// Lets other software than Quorate create a cluster on the first hosts.
    public ModelOwner install(AdoptedAccess.InstallationKind installation, int members) {
        var owner = new ModelOwner(world, installation, members);
        owner.createCluster();
        return owner;
    }

    public ModelProgram newProgram(String name) {
        return new ModelProgram(world, name, world.stateDirectory());
    }

    /// Returns a process of a manager that was replaced. It has its own locks, so any change of a
    /// host or of the membership is a violation.
    public ModelProgram newDeposedProgram(String name) {
        return new ModelProgram(world, name, otherLocks);
    }

    /// Fails the run, even from inside a command that catches exceptions.
    public void violate(String problem) {
        world.timeline().fail(new Violation("settings", problem));
    }

    public Instant now() {
        return world.wall();
    }

    /// Moves the wall clock ahead. Nothing happens in the skipped time.
    public void skip(Duration time) {
        world.jumpClock(time);
    }

    /// Lets the processes and Raft run.
    public void pass(Duration time) {
        world.timeline().runUntil(world.now() + time.toNanos());
    }

    public void every(Duration interval, Runnable action) {
        world.timeline()
                .backgroundAfter(
                        interval,
                        () -> {
                            action.run();
                            every(interval, action);
                        });
    }

    private Machine at(int host) {
        return world.machines().get(host - 1);
    }

    public int hostOf(Endpoint endpoint) {
        return world.machineAt(endpoint).index() + 1;
    }

    public int hostOf(HostSpec host) {
        return world.machine(host).index() + 1;
    }

    public Optional<FencingToken> token(int host) {
        return at(host).token;
    }

    public boolean runs(int host) {
        return at(host).process().isPresent();
    }

    /// Returns whether the manager gets a timely response from a host's member.
    public boolean answers(int host) {
        return at(host).answers()
                && at(host).process().orElseThrow().responds()
                && world.network().clientOpen(host - 1);
    }

    /// Returns whether a host's member serves linearizable reads.
    public boolean serves(int host) {
        world.raft().settle();
        return at(host).process().filter(world.raft()::serves).isPresent();
    }

    /// Returns the revision of a write, if it was acknowledged.
    public OptionalLong write(int host, int id) {
        if (!serves(host)) {
            return OptionalLong.empty();
        }
        Member member = at(host).process().orElseThrow();
        Member leader = world.raft().leaderOf(member).orElseThrow();
        return world.raft().propose(member, new Change.Write(id, 1))
                ? OptionalLong.of(leader.data().revision())
                : OptionalLong.empty();
    }

    public void compact(int host) {
        compact(host, at(host).process().orElseThrow().data().revision());
    }

    public void compact(int host, long revision) {
        var _ =
                world.raft()
                        .propose(at(host).process().orElseThrow(), new Change.Compact(revision));
    }

    /// Returns what a host's member has applied.
    public Optional<MemberImage> applied(int host) {
        return at(host).data().map(data -> image(data, data.committed()));
    }

    /// Returns what a running member has applied, even if its files were unlinked.
    public MemberImage served(int host) {
        DataDir data = at(host).process().orElseThrow().data();
        return image(data, data.committed());
    }

    /// Returns what the whole log of a member leads to.
    ///
    /// @param quarantined the name of a quarantine directory to read instead
    public Optional<MemberImage> logged(int host, Optional<String> quarantined) {
        return data(host, quarantined).map(data -> image(data, data.size()));
    }

    /// Returns the log and the member list behind [#logged].
    public Optional<MemberHistory> history(int host, Optional<String> quarantined) {
        return data(host, quarantined).map(MemberHistory::of);
    }

    private Optional<DataDir> data(int host, Optional<String> quarantined) {
        return quarantined
                .map(name -> at(host).quarantined().get(Integer.parseInt(name)).data())
                .orElse(at(host).data());
    }

    /// Returns what the logs in a host's quarantine lead to.
    public List<MemberImage> quarantinedLogs(int host) {
        return at(host).quarantined().stream()
                .flatMap(each -> each.data().stream())
                .map(data -> image(data, data.size()))
                .toList();
    }

    private MemberImage image(DataDir data, int entries) {
        Entry last = entries == 0 ? new Entry(0, 0, new Change.Noop()) : data.entry(entries);
        return new MemberImage(
                data.clusterId(),
                data.memberId(),
                last.term(),
                last.index(),
                data.config().peers().stream().map(Peer::id).toList(),
                world.versions().minor(),
                data.keyspace(entries));
    }

    /// Models `etcdutl snapshot restore`.
    ///
    /// @param directory the path with which the data is later installed
    public void prepare(
            Path directory,
            String member,
            List<PlanStep.Peer> peers,
            String clusterToken,
            Keyspace keys) {
        String own =
                peers.stream()
                        .filter(peer -> peer.member().equals(member))
                        .findFirst()
                        .orElseThrow()
                        .peerUrl();
        var data =
                DataDir.empty(EtcdStartup.idOf(own + clusterToken), clusterId(peers, clusterToken));
        for (PlanStep.Peer peer : peers) {
            data.append(
                    1,
                    new Change.Add(
                            new Peer(
                                    EtcdStartup.idOf(peer.peerUrl() + clusterToken),
                                    peer.member(),
                                    peer.peerUrl(),
                                    "",
                                    false,
                                    "restore")));
            data.commitNext();
        }
        data.append(1, new Change.Restored(keys));
        data.commitNext();
        data.raiseTerm(1);
        world.prepared().put(directory, data);
    }

    /// An owner's token gives the restored members the ID that a bootstrap gives them.
    private static long clusterId(List<PlanStep.Peer> peers, String clusterToken) {
        if (!clusterToken.equals(ModelOwner.DEFAULT_TOKEN)) {
            return EtcdStartup.idOf(clusterToken);
        }
        return EtcdStartup.idOf(
                peers.stream()
                        .map(peer -> EtcdStartup.idOf(peer.peerUrl() + clusterToken))
                        .toList()
                        .toString());
    }

    /// Removes a host's member with `etcdctl`, through another member.
    public void removeMember(int host) {
        var victim = new MemberId(at(host).process().orElseThrow().id());
        Machine other = at(host == 1 ? 2 : 1);
        ChangeOutcome outcome =
                new MembershipRequest(world, "external", other, new MembershipChange.Remove(victim))
                        .handle();
        if (!(outcome instanceof ChangeOutcome.Done)) {
            throw new IllegalStateException("removal: " + outcome);
        }
    }

    public void kill(int host) {
        at(host).kill();
    }

    /// Kills a member, and returns the action that starts it again as systemd would. That has no
    /// effect once the manager has started, quarantined or replaced the member.
    public Runnable crash(int host) {
        Machine machine = at(host);
        Optional<DataDir> data = machine.process().map(Member::data);
        machine.kill();
        return () -> {
            if (data.isPresent()
                    && machine.up()
                    && machine.process().isEmpty()
                    && machine.data().equals(data)) {
                machine.restart();
            }
        };
    }

    /// Suspends etcd on a host, as SIGSTOP does, and returns the action that lets it continue.
    public Runnable freeze(int host) {
        at(host).freeze();
        return at(host)::thaw;
    }

    /// Lets the manager's next membership change take effect, but time out.
    public void loseNextResponse() {
        world.plan(new World.RequestFault(World.RequestFault.Kind.RESPONSE_LOST, Duration.ZERO));
    }

    /// Delivers the manager's next membership change after its timeout.
    public void delayNextRequest(Duration delay) {
        world.plan(new World.RequestFault(World.RequestFault.Kind.DELAYED, delay));
    }

    /// Damages the member's database, and kills the member.
    public void corrupt(int host) {
        at(host).corrupt();
    }

    public boolean hasCorruptData(int host) {
        return at(host).hasCorruptData();
    }

    /// Makes every start of etcd fail on intact data.
    public void crashLoop(int host) {
        at(host).loopCrashes(1);
        at(host).kill();
    }

    public void endCrashLoop(int host) {
        at(host).loopCrashes(-1);
    }

    /// @param whole whether the member record and the quarantined data are lost too
    public void wipe(int host, boolean whole) {
        if (whole) {
            at(host).reinstall();
        } else {
            at(host).wipe(false);
        }
    }

    /// Cuts the power of a host, and returns the action that boots it.
    public Runnable powerOff(int host) {
        at(host).goDown();
        return at(host)::comeUp;
    }

    /// Makes a host impossible to inspect, while its etcd responds. Returns the repair.
    public Runnable cutManagement(int host) {
        world.network().cutManagement(host - 1, 1);
        return () -> world.network().cutManagement(host - 1, -1);
    }

    /// Writes `bytes` through a host's member, in log entries of 100 kB. A learner receives 20 MB
    /// per second.
    public void growDatabase(int host, int id, long bytes) {
        Member member = at(host).process().orElseThrow();
        int entries = Math.toIntExact(bytes / 100_000);
        var _ = world.raft().propose(member, new Change.Write(id, entries));
        world.growDatabase(bytes);
    }

    /// Raises the NOSPACE alarm for a host's member. It lasts until it is disarmed.
    public void fillDatabase(int host) {
        var member = new MemberId(served(host).memberId());
        world.alarms().add(new World.ActiveAlarm(member, "NOSPACE", world.now()));
    }

    /// Raises a CORRUPT alarm that names a host's member, whose data stays intact.
    public void raiseCorruptAlarm(int host) {
        var member = new MemberId(served(host).memberId());
        world.alarms().add(new World.ActiveAlarm(member, "CORRUPT", world.now()));
    }

    /// Fills the disk of a host, and returns the action that frees it.
    public Runnable fillDisk(int host) {
        at(host).fillDisk();
        return at(host)::freeDisk;
    }

    /// Makes a host report this much free disk space. Its member keeps running.
    public void reportFreeSpace(int host, long bytes) {
        at(host).freeBytes = bytes;
    }

    /// Makes a host report why no data can be restored on it.
    public void obstructRestore(int host, String obstacle) {
        at(host).restoreObstacle = Optional.of(obstacle);
    }

    /// Makes the manager's requests to a member time out, and returns the action that ends that.
    public Runnable cutFromManager(int host) {
        world.network().cutClient(host - 1, 1);
        return () -> world.network().cutClient(host - 1, -1);
    }

    /// Separates a member from its peers, and returns the action that reconnects it.
    public Runnable cutFromPeers(int host) {
        Runnable outgoing = cutOutgoing(host);
        Runnable incoming = cutIncoming(host);
        return () -> {
            outgoing.run();
            incoming.run();
        };
    }

    /// Drops what a member sends to its peers, and returns the action that ends that.
    public Runnable cutOutgoing(int host) {
        return cutLinks((other, by) -> world.network().cutPeers(host - 1, other.index(), by));
    }

    /// Drops what its peers send to a member, and returns the action that ends that.
    public Runnable cutIncoming(int host) {
        return cutLinks((other, by) -> world.network().cutPeers(other.index(), host - 1, by));
    }

    private Runnable cutLinks(ObjIntConsumer<Machine> link) {
        IntConsumer cut =
                by -> {
                    world.machines().forEach(other -> link.accept(other, by));
                    world.markActive();
                };
        cut.accept(1);
        return () -> cut.accept(-1);
    }

    /// Separates these hosts from the others, but not from each other, and returns the action that
    /// ends that.
    public Runnable partition(List<Integer> side) {
        IntConsumer cut =
                by -> {
                    for (int host : side) {
                        for (Machine other : world.machines()) {
                            if (!side.contains(other.index() + 1)) {
                                world.network().cutPeers(host - 1, other.index(), by);
                                world.network().cutPeers(other.index(), host - 1, by);
                            }
                        }
                    }
                    world.markActive();
                };
        cut.accept(1);
        return () -> cut.accept(-1);
    }

    /// Keeps the manager from reaching a host and its member, and returns the action that ends
    /// that.
    public Runnable hideHost(int host) {
        Runnable client = cutFromManager(host);
        world.network().cutManagement(host - 1, 1);
        return () -> {
            client.run();
            world.network().cutManagement(host - 1, -1);
        };
    }

    /// Takes an image of every running member, and returns the action that boots them from it.
    public Runnable takeDiskImages() {
        List<Machine> running =
                world.machines().stream().filter(at -> at.process().isPresent()).toList();
        running.forEach(Machine::copyData);
        return () -> {
            running.forEach(Machine::kill);
            running.forEach(at -> at.place(at.copy().orElseThrow()));
            running.forEach(Machine::restart);
        };
    }

    @Override
    public void close() {
        world.timeline().close();
    }
}
