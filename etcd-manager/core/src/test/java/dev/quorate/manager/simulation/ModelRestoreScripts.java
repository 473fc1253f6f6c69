package dev.quorate.manager.simulation;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.manager.host.ssh.AdoptedNode.Directory;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/// Models the functions of `node.sh`, `systemd.sh` and `volume.sh` that replace a member's data,
/// for one process. Each step is a side effect, so a kill or a fault can leave a function half
/// done. Nodes are numbered from 1.
public final class ModelRestoreScripts {
    private static final Duration CALL = Duration.ofMillis(200);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

    private final World world;
    private final SimulatedProcess program;
    private final ModelOwner owner;
    private final ModelProgram.DataWriter files;

    ModelRestoreScripts(
            World world,
            SimulatedProcess program,
            ModelOwner owner,
            ModelProgram.DataWriter files) {
        this.world = world;
        this.program = program;
        this.owner = owner;
        this.files = files;
    }

    private Machine reach(int node) {
        program.enter();
        Machine machine = owner.node(node).machine();
        if (!machine.up() || !world.network().managementOpen(machine.index())) {
            program.spend(CONNECT_TIMEOUT);
            throw ErrorCode.HOST_UNREACHABLE.error(
                    "cannot connect to node " + machine.name(), Remedy.repeat());
        }
        return machine;
    }

    private Machine read(int node) {
        program.spend(CALL);
        return reach(node);
    }

    /// Makes one change that needs no node, such as a request to the Kubernetes API.
    public void request(String what, Runnable change) throws IOException, InterruptedException {
        var _ =
                program.<String, IOException>effect(
                        what,
                        () -> {
                            world.invariants().beforeHostChange(program);
                            change.run();
                            return what;
                        });
    }

    private void change(int node, Consumer<Machine> change)
            throws IOException, InterruptedException {
        request("change node " + node, () -> change.accept(reach(node)));
    }

    private static void require(boolean condition, String refusal) {
        if (!condition) {
            throw ErrorCode.HOST_COMMAND_FAILED.error(refusal, Remedy.repeat());
        }
    }

    /// Models `facts`.
    public List<Directory> directories(int node) {
        Machine machine = read(node);
        var directories = new ArrayList<Directory>();
        machine.data().ifPresent(data -> directories.add(describe(".", data)));
        for (Machine.Quarantined quarantined : machine.quarantined()) {
            quarantined
                    .data()
                    .ifPresent(data -> directories.add(describe(quarantined.reason(), data)));
        }
        machine.staged.ifPresent(
                data -> directories.add(describe("quorate-staged-" + data.mark, data)));
        return directories;
    }

    /// `volume.sh` also reports restored data as started if another client has started etcd on it.
    private Directory describe(String name, DataDir data) {
        boolean usedUnmarked =
                owner.hasPods()
                        && data.used
                        && !data.mark.text().equals("-")
                        && data.progress.equals("-");
        return new Directory(name, data.mark, usedUnmarked ? "started" : data.progress);
    }

    /// Returns the ID in the log of the data that is in place.
    public Optional<MemberId> memberId(int node) {
        return read(node).data().map(data -> new MemberId(data.memberId()));
    }

    public boolean inUse(int node) {
        return read(node).process().isPresent();
    }

    /// Fails unless the node can be reached.
    public void check(int node) {
        var _ = read(node);
    }

    /// @param prepared the `member` directory that [ModelSite#prepare] has created
    public void stage(int node, Incarnation incarnation, Path prepared)
            throws IOException, InterruptedException {
        change(
                node,
                machine -> {
                    DataDir data = Objects.requireNonNull(world.prepared().remove(prepared));
                    data.mark = incarnation;
                    machine.staged = Optional.of(data);
                });
    }

    public void discard(int node) throws IOException, InterruptedException {
        change(node, machine -> machine.staged = Optional.empty());
    }

    /// Blocks and stops the unit of a node.
    public void stop(int node) throws IOException, InterruptedException {
        for (Runnable step : owner.node(node).blocking()) {
            change(node, _ -> step.run());
        }
    }

    /// Unblocks and starts the unit of a node.
    public void start(int node) throws IOException, InterruptedException {
        for (Runnable step : owner.node(node).unblocking()) {
            change(node, _ -> step.run());
        }
    }

    /// Starts a unit that is not blocked.
    public void restart(int node) throws IOException, InterruptedException {
        change(node, _ -> owner.node(node).start());
    }

    /// Quarantines the data in place, and moves the staged data there.
    ///
    /// @param old names the quarantine directory
    public void swap(int node, Incarnation incarnation, String old)
            throws IOException, InterruptedException {
        Machine found = read(node);
        if (found.staged.isEmpty()
                && found.data().filter(data -> data.mark.equals(incarnation)).isPresent()) {
            return;
        }
        change(
                node,
                machine -> {
                    requireSwappable(node, incarnation);
                    if (machine.data().isPresent()) {
                        int earlier = machine.quarantined().size();
                        machine.quarantine(
                                "quarantine-" + old + (earlier == 0 ? "" : "." + earlier));
                    }
                });
        change(
                node,
                machine -> {
                    requireSwappable(node, incarnation);
                    machine.place(machine.staged.orElseThrow());
                    machine.staged = Optional.empty();
                });
    }

    private void requireSwappable(int number, Incarnation incarnation) {
        ModelNode node = owner.node(number);
        require(
                node.machine().staged.filter(data -> data.mark.equals(incarnation)).isPresent(),
                "the restored data is missing");
        require(!node.mayRun(), "etcd was enabled again after Quorate had stopped it");
    }

    /// Records `started` or `finished` in restored data. A finished restore stays so.
    public void progress(int node, String progress) throws IOException, InterruptedException {
        change(
                node,
                machine ->
                        machine.data()
                                .filter(data -> !data.progress.equals("finished"))
                                .ifPresent(data -> data.progress = progress));
    }

    /// @param quarantine the name of a quarantine directory to copy instead of the data in place
    public void copy(int node, Optional<String> quarantine, Path target) throws IOException {
        Machine machine = read(node);
        List<String> names =
                machine.quarantined().stream().map(Machine.Quarantined::reason).toList();
        files.write(
                machine.spec(),
                quarantine.map(name -> Integer.toString(names.indexOf(name))),
                target);
    }
}
