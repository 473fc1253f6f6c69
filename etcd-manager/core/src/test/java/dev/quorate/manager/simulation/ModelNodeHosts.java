package dev.quorate.manager.simulation;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.manager.claim.model.Claimant;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.node.LogHeader;
import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Models `member.sh` for one process. Each step of a script is a side effect, so a kill or a power
/// cut can leave it half done.
record ModelNodeHosts(
        World world,
        SimulatedProcess program,
        ModelOwner owner,
        Claimant manager,
        ModelProgram.DataWriter writer)
        implements NodeHosts {
    private static final Duration CALL = Duration.ofMillis(200);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

    private ModelNode reach(HostSpec host) {
        program.enter();
        Machine machine = world.machine(host.name());
        if (!machine.up() || !world.network().managementOpen(machine.index())) {
            program.spend(CONNECT_TIMEOUT);
            throw ErrorCode.HOST_UNREACHABLE.error(
                    "cannot connect to node %s".formatted(host.name()), Remedy.repeat());
        }
        return owner.node(machine.index() + 1);
    }

    private ModelNode readSettings(HostSpec host) {
        program.spend(CALL);
        ModelNode node = reach(host);
        require(node.hasSettings(), "node %s has no etcd manifest".formatted(host.name()));
        return node;
    }

    private static void require(boolean condition, String refusal) {
        if (!condition) {
            throw ErrorCode.HOST_COMMAND_FAILED.error(refusal, Remedy.repeat());
        }
    }

    private static void requireBlocked(ModelNode node) {
        require(
                node.activity() == NodeView.Activity.BLOCKED,
                "etcd was enabled again after Quorate had stopped it");
    }

    private void run(HostSpec host, List<Runnable> steps) throws IOException, InterruptedException {
        for (Runnable step : steps) {
            var _ =
                    program.<ModelNode, IOException>effect(
                            "change " + host.name(),
                            () -> {
                                ModelNode node = reach(host);
                                admit(node.machine());
                                world.invariants().beforeHostChange(program);
                                step.run();
                                return node;
                            });
        }
    }

    /// An adoption alone does not claim a node.
    private void admit(Machine machine) throws IOException {
        if (machine.token.isPresent()) {
            manager.require(ObservedToken.onHost(machine.name(), machine.token.get()));
        }
        FencingToken token = manager.current().token();
        if (token.claim().number() > 0) {
            machine.token = Optional.of(token);
        }
    }

    @Override
    public Survey survey(
            AdoptedAccess access, ClusterView api, Observer.Purpose purpose, Set<String> toStop) {
        return new Survey(access.hosts(), this::inspect);
    }

    private NodeFacts inspect(HostSpec host) {
        ModelNode node = readSettings(host);
        owner.invariants().inspected(program, node);
        return node.facts();
    }

    @Override
    public void stop(HostSpec host) throws IOException, InterruptedException {
        ModelNode node = readSettings(host);
        require(node.kubeletRestarts, "the kubelet does not start");
        owner.invariants().beforeStop(program, node);
        run(host, node.blocking());
        requireBlocked(node);
    }

    @Override
    public Optional<String> quarantine(HostSpec host, String reason)
            throws IOException, InterruptedException {
        ModelNode node = readSettings(host);
        int before = node.quarantines();
        run(
                host,
                List.of(() -> {
                    requireBlocked(node);
                    owner.invariants().beforeQuarantine(program, node);
                    if (node.machine().data().isPresent()) {
                        node.machine().quarantine(reason);
                    }
                }));
        return node.quarantines() == before
                ? Optional.empty()
                : Optional.of("/var/lib/etcd/quarantine-" + before);
    }

    @Override
    public void writeLogHeader(HostSpec host, LogHeader header)
            throws IOException, InterruptedException {
        ModelNode node = readSettings(host);
        Runnable prepare =
                () -> {
                    requireBlocked(node);
                    require(node.machine().data().isEmpty(), "/var/lib/etcd is not empty");
                    node.restartClients();
                };
        Runnable install =
                () -> {
                    requireBlocked(node);
                    owner.invariants().beforeHeader(program, node, header);
                    node.machine()
                            .place(DataDir.empty(header.member().value(), header.clusterId()));
                };
        run(host, List.of(prepare, install));
    }

    @Override
    public void start(HostSpec host) throws IOException, InterruptedException {
        ModelNode node = readSettings(host);
        owner.invariants().beforeStart(program, node);
        require(
                node.machine().data().isPresent(),
                "there is no log, so etcd could start a cluster of its own");
        run(host, node.unblocking());
    }

    @Override
    public List<String> log(HostSpec host, int linesMax) {
        return reach(host).facts().service().failure().evidence().lines().toList();
    }

    @Override
    public Optional<FencingToken> token(HostSpec host) {
        return reach(host).machine().token;
    }

    @Override
    public void claim(HostSpec host) throws IOException {
        program.crashPoint();
        admit(reach(host).machine());
    }

    @Override
    public DataFiles files(HostSpec host) {
        return readSettings(host).facts().examinableFiles();
    }

    @Override
    public void copy(HostSpec host, Path target) throws IOException {
        writer.write(reach(host).machine().spec(), Optional.empty(), target);
    }
}
