package dev.quorate.manager.simulation;

import dev.quorate.Clock;
import dev.quorate.Problem;
import dev.quorate.certs.MemberFiles;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.Hosts;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.LockManager;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// One process of the manager in a [ModelSite], and its ports.
public final class ModelProgram {
    private final World world;
    private final ModelStateDirectory lockFiles;
    private final SimulatedProcess process;
    private volatile @Nullable Thread main;

    /// The code of a process.
    public interface Body {
        void run() throws IOException, InterruptedException;
    }

    /// Writes the files of a member.
    public interface DataWriter {
        void write(HostSpec host, Optional<String> quarantined, Path target) throws IOException;
    }

    /// Learns which certificates a host has received.
    public interface CertificateListener {
        /// @param started whether a new process has loaded the trusted CAs
        void installed(HostSpec host, MemberFiles files, boolean started) throws IOException;
    }

    ModelProgram(World world, String name, ModelStateDirectory lockFiles) {
        this.lockFiles = lockFiles;
        this.world = world;
        this.process = new SimulatedProcess(world, name);
    }

    public void start(Body body) {
        process.start(() -> {
            main = Thread.currentThread();
            try {
                body.run();
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        });
    }

    public void kill() {
        process.kill();
    }

    public void freeze(Duration lasting) {
        process.freeze(lasting);
    }

    public boolean exited() {
        return process.dead();
    }

    /// @param action runs before each side effect, and may kill the process
    public void atCrashPoint(Runnable action) {
        process.atCrashPoint(action);
    }

    /// Announces a side effect. Those of helper threads are not counted, because their order
    /// varies.
    public void beforeEffect() {
        if (Thread.currentThread().equals(main)) {
            process.crashPoint();
        }
        requireAlive();
    }

    public void requireAlive() {
        if (process.dead()) {
            throw new Killed();
        }
    }

    public Etcd etcd() {
        return new ModelEtcd(world, process);
    }

    public Hosts hosts(SshHost.Owner owner, CertificateListener certificates, DataWriter files) {
        return new ModelHosts(world, process) {
            @Override
            void admit(Machine machine) throws IOException {
                if (machine.token.isPresent()) {
                    owner.claimant()
                            .require(ObservedToken.onHost(machine.name(), machine.token.get()));
                }
                machine.token = Optional.of(owner.claimant().current().token());
            }

            @Override
            public RestoreSite inspectForRestore(HostSpec host, EtcdVersion version) {
                return new RestoreSite(
                        Optional.empty(), 0, world.machine(host).restoreObstacle.map(Problem::new));
            }

            @Override
            public void claim(HostSpec host) throws IOException {
                beforeEffect();
                admit(reach(host));
            }

            @Override
            public void start(HostSpec host, Host.LaunchSpec order) throws IOException {
                claim(host);
                certificates.installed(
                        host,
                        owner.certificates().apply(order.memberRecord().member()),
                        world.machine(host).process().isEmpty());
                super.start(host, order);
            }

            @Override
            public void installCertificates(HostSpec host, String member, MemberFiles issued)
                    throws IOException {
                claim(host);
                certificates.installed(host, issued, false);
            }

            @Override
            public void copyData(HostSpec host, Optional<String> quarantined, Path target)
                    throws IOException {
                var _ = inspect(host);
                files.write(host, quarantined, target);
            }
        };
    }

    public NodeHosts nodes(ModelOwner owner, SshHost.Owner manager, DataWriter files) {
        var nodes = new ModelNodeHosts(world, process, owner, manager.claimant(), files);
        return owner.hasPods() ? new ModelPodHosts(nodes) : nodes;
    }

    public ModelRestoreScripts restoreScripts(ModelOwner owner, DataWriter files) {
        return new ModelRestoreScripts(world, process, owner, files);
    }

    public FanOut fanOut() {
        return process;
    }

    public LockManager locks() {
        return new ModelLocks(world, process, lockFiles);
    }

    public Clock clock() {
        return new ModelClock(world, process);
    }

    /// Waits for exactly this time, whereas the clock prolongs a pause while nothing happens.
    public void sleep(Duration time) {
        process.rest(time.toNanos(), time.toNanos());
        process.enter();
    }
}
