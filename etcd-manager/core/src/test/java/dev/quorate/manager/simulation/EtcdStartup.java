package dev.quorate.manager.simulation;

import dev.quorate.manager.host.MemberFailure.Cause;
import dev.quorate.manager.simulation.Entry.Change;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Models etcd's startup (`server/etcdserver/bootstrap.go`). With a log, etcd resumes and ignores
/// the `--initial-*` flags. Without one, it bootstraps a cluster or joins an existing one.
final class EtcdStartup {
    private final World world;
    private final Machine machine;
    private final String name;
    private final boolean fresh;
    private final String token;
    private final Map<String, String> urls;
    private final List<String> arguments;

    private EtcdStartup(
            World world,
            Machine machine,
            String name,
            boolean fresh,
            String token,
            Map<String, String> urls,
            List<String> arguments) {
        this.arguments = arguments;
        this.world = world;
        this.machine = machine;
        this.name = name;
        this.fresh = fresh;
        this.token = token;
        this.urls = urls;
    }

    /// @param arguments etcd's flags
    static EtcdStartup of(World world, Machine machine, List<String> arguments) {
        var flags = new LinkedHashMap<String, String>();
        for (var argument : arguments) {
            var parts = argument.substring(2).split("=", 2);
            flags.put(parts[0], parts.length == 2 ? parts[1] : "");
        }
        var name = Objects.requireNonNull(flags.get("name"));
        var cluster = flags.getOrDefault("initial-cluster", name + "=" + machine.spec().peerUrl());
        var urls = new LinkedHashMap<String, String>();
        for (var peer : cluster.split(",")) {
            var parts = peer.split("=", 2);
            urls.put(parts[1], parts[0]);
        }
        return new EtcdStartup(
                world,
                machine,
                name,
                flags.getOrDefault("initial-cluster-state", "new").equals("new"),
                flags.getOrDefault("initial-cluster-token", "etcd-cluster"),
                urls,
                arguments);
    }

    boolean fresh() {
        return fresh;
    }

    String token() {
        return token;
    }

    String name() {
        return name;
    }

    void run() {
        if (machine.foreignEtcd().isPresent()) {
            machine.failToStart(Cause.PORT_TAKEN, "listen tcp: bind: address already in use");
            return;
        }
        if (machine.diskFull()) {
            machine.failToStart(Cause.DISK_FULL, "mkdir: no space left on device");
            return;
        }
        if (machine.crashLoops()) {
            machine.failToStart(Cause.UNKNOWN, "fatal: out of memory");
            return;
        }
        if (machine.data().isPresent()) {
            resume(machine.data().get());
        } else if (fresh) {
            bootstrap();
        } else {
            join();
        }
    }

    private void resume(DataDir data) {
        if (data.corrupt()) {
            machine.failToStart(Cause.UNKNOWN, "panic: assertion failed: Page expected to be: 2");
        } else if (data.config().removed().contains(data.memberId())) {
            machine.failToStart(
                    Cause.REMOVED, "the member has been permanently removed from the cluster");
        } else {
            run(new Member(machine, data, name, world.now()), false);
        }
    }

    /// Bootstraps a member. Fails if a peer knows that it already bootstrapped with the same
    /// initial cluster.
    private void bootstrap() {
        var ids = new LinkedHashMap<String, Long>();
        urls.keySet().forEach(url -> ids.put(url, idOf(url + token)));
        var clusterId = idOf(ids.values().toString());
        var mine = Objects.requireNonNull(ids.get(machine.spec().peerUrl()));
        var known = remote().flatMap(config -> config.peer(mine));
        if (known.filter(world.rules()::alreadyBootstrapped).isPresent()) {
            machine.failToStart(
                    Cause.CLUSTER_MISMATCH,
                    "member %016x has already been bootstrapped".formatted(mine));
            return;
        }
        var data = DataDir.empty(mine, clusterId);
        ids.forEach((url, id) -> {
            var peer =
                    new Peer(
                            id, Objects.requireNonNull(urls.get(url)), url, "", false, "bootstrap");
            data.append(1, new Change.Add(peer));
            data.commitNext();
        });
        data.raiseTerm(1);
        run(new Member(machine, data, name, world.now()), true);
    }

    private void join() {
        var remote = remote();
        if (remote.isEmpty()) {
            machine.failToStart(
                    Cause.PEERS_UNREACHABLE,
                    "could not retrieve cluster information from the given URLs");
            return;
        }
        if (remote.get().peers().isEmpty()) {
            machine.failToStart(
                    Cause.UNKNOWN, "failed to get raft cluster member(s) from the given URLs");
            return;
        }
        var listed = remote.get().peers().stream().map(Peer::peerUrl).toList();
        if (!world.rules().sameMembers(listed, urls.keySet())) {
            machine.failToStart(
                    Cause.CLUSTER_MISMATCH, "error validating peerURLs: member count is unequal");
            return;
        }
        var mine = remote.get().at(machine.spec().peerUrl()).orElseThrow();
        var data = DataDir.empty(mine.id(), remoteClusterId());
        var member = new Member(machine, data, name, world.now());
        member.join(remote.get());
        run(member, true);
    }

    private void run(Member member, boolean begins) {
        world.invariants().starting(machine, this, member.data(), begins);
        machine.run(member, begins, arguments);
    }

    /// Fetches the member list from a reachable peer.
    private Optional<Membership> remote() {
        return reachable().map(Member::advertisedMembers);
    }

    private long remoteClusterId() {
        return reachable().orElseThrow().data().clusterId();
    }

    /// Finds the first peer that answers, in URL order (`getRemotePeerURLs` and
    /// `getClusterFromRemotePeers`, `server/etcdserver/cluster_util.go`, 3.4.23 to 3.7.5).
    private Optional<Member> reachable() {
        return world.raft().members().stream()
                .filter(member -> member.machine() != machine)
                .filter(member -> urls.containsKey(member.machine().spec().peerUrl()))
                .filter(Member::responds)
                .filter(member ->
                        world.network().peersOpen(machine.index(), member.machine().index())
                                && world.network()
                                        .peersOpen(member.machine().index(), machine.index()))
                .min(Comparator.comparing(member -> member.machine().spec().peerUrl()));
    }

    static long idOf(String text) {
        var hash = 0xcbf29ce484222325L;
        for (var i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
        }
        hash ^= hash >>> 29;
        return hash == 0 ? 1 : hash;
    }
}
