package dev.quorate.manager.control;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.certs.ClusterPki;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.grpc.ClientTls;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.local.LocalHost;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ExpectedOwner;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.plan.PlanPreview;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.RollbackDetector;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.manager.state.file.StateDirectory;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// A cluster that this manager knows, with all that is needed to look at it and to change it.
public final class Cluster implements AutoCloseable {
    private static final int PROBES_MAX = 16;

    private final StateDirectory manager;
    private final FileClusterState state;
    private final ClusterPki pki;
    private final Etcd etcd;
    private final LocalHost hosts;
    private final Clock clock;
    private final ClusterContext context;

    /// What lies outside this process: real members on real machines, or a model of them.
    public record ClusterPorts(Etcd etcd, Host hosts, FanOut sideBySide, Clock clock) {}

    private Cluster(
            StateDirectory manager,
            FileClusterState home,
            ClusterPki pki,
            LocalHost hosts,
            ClusterPorts outside) {
        this.manager = manager;
        this.state = home;
        this.pki = pki;
        this.etcd = outside.etcd();
        this.hosts = hosts;
        this.clock = outside.clock();
        var known =
                new SpecCache(
                        home.specFile(),
                        file -> new SpecReader(manager.store()).readOwn(file).orThrow());
        this.context =
                new ClusterContext(
                        home,
                        new ClusterContext.Subject() {
                            @Override
                            public ClusterSpec spec() throws IOException {
                                return known.read();
                            }

                            @Override
                            public String managerUid() throws IOException {
                                return manager.managerUid(home);
                            }
                        },
                        etcd,
                        outside.hosts(),
                        outside.sideBySide(),
                        MemberCertificates.from(pki),
                        clock);
    }

    /// Who asks, and how long they are willing to wait.
    ///
    /// @param what the command as it was typed, for others that find the cluster held
    /// @param timeout after which the operation stops at a safe step
    public record Request(Intent intent, String what, String person, Duration timeout) {}

    /// Opens a known cluster. Nothing is asked of it yet.
    public static Cluster open(StateDirectory manager, FileClusterState home, InstantSource clock)
            throws IOException {
        var pki = ClusterPki.open(home.pki());
        var hosts = new LocalHost(manager.root(), clock);
        var outside =
                new ClusterPorts(
                        new GrpcEtcd(tls(pki)), hosts, FanOut.threads(PROBES_MAX), Clock.of(clock));
        return new Cluster(manager, home, pki, hosts, outside);
    }

    /// Opens a known cluster whose members are not on this machine.
    public static Cluster open(StateDirectory manager, FileClusterState home, ClusterPorts outside)
            throws IOException {
        return new Cluster(
                manager,
                home,
                ClusterPki.open(home.pki()),
                new LocalHost(manager.root(), outside.clock()),
                outside);
    }

    /// With what this manager calls the cluster's members.
    public static ClientTls tls(ClusterPki pki) {
        var pair = pki.client(ClusterPki.OWN_CLIENT);
        return new ClientTls(pair.trustedFile(), pair.certificateFile(), pair.keyFile());
    }

    /// Who watches over it and all others of this home now.
    public Optional<Holder> daemon() throws IOException {
        return manager.watch().holder(Role.LEADER);
    }

    public String name() {
        return state.name();
    }

    public FileClusterState state() {
        return state;
    }

    public ClusterPki pki() {
        return pki;
    }

    public Etcd etcd() {
        return etcd;
    }

    public LocalHost hosts() {
        return hosts;
    }

    public ClusterRecord record() throws IOException {
        return context.record();
    }

    public ClusterSpec spec() throws IOException {
        return context.spec();
    }

    /// The etcd that members were last started with; empty when no journal tells.
    public Optional<EtcdVersion> startedEtcd() throws IOException {
        return JournalSummary.of(state.journal().operations()).started();
    }

    /// Whether anything was ever done to its hosts.
    public boolean begun() throws IOException {
        return state.journal().operations().stream()
                .flatMap(operation -> operation.entries().stream())
                .anyMatch(entry -> entry.step().isPresent());
    }

    /// Replaces the specification; the next operation converges on it.
    public void write(ClusterSpec spec) throws IOException {
        DurableFiles.replace(
                state.specFile(), SpecWriter.yaml(spec).getBytes(StandardCharsets.UTF_8));
    }

    public ExpectedOwner owner() throws IOException {
        return context.owner();
    }

    /// Looks at every host and member, and calls damaged what was rolled back.
    public ClusterView observe(Duration deadline) throws IOException, InterruptedException {
        return observe(spec(), deadline);
    }

    /// The same against another specification than the one that is kept.
    public ClusterView observe(ClusterSpec spec, Duration deadline)
            throws IOException, InterruptedException {
        // Read afterwards, it tells what members did during the look: they would seem set back.
        var seen = state.appliedIndexes();
        return RollbackDetector.marked(
                context.observer(spec).observe(spec, owner(), deadline),
                seen,
                ConditionTracker.ailments(state));
    }

    /// What operations on this cluster are made with.
    public ClusterContext context() {
        return context;
    }

    /// What would be done if this were asked now.
    public PlanPreview preview(Intent intent, ClusterSpec wanted)
            throws IOException, InterruptedException {
        var now = clock.instant();
        var seen = state.appliedIndexes();
        var view = context.observer(wanted).observe(wanted, owner(), ProbeTimeout.USUAL);
        return PlanPreview.of(wanted, view, history(intent, seen, now), now);
    }

    /// The history that a decision on this cluster would be based on now.
    ///
    /// @param seen the highest applied index of each member, from before the look
    public ClusterHistory history(Intent intent, Map<MemberId, Long> seen) throws IOException {
        return history(intent, seen, clock.instant());
    }

    private ClusterHistory history(Intent intent, Map<MemberId, Long> seen, Instant now)
            throws IOException {
        return context.historyOf(context.past(seen), "preview", intent, now, now, List.of());
    }

    /// What a member is or was called: its id, and the names under which the journal knows it.
    public Set<String> names(MemberId id) throws IOException {
        var names = new TreeSet<String>();
        names.add(id.toString());
        for (var operation : state.journal().operations()) {
            for (var entry : operation.entries()) {
                entry.step().ifPresent(step -> nameOf(step, id).ifPresent(names::add));
            }
        }
        return names;
    }

    private static Optional<String> nameOf(PlanStep step, MemberId id) {
        return switch (step) {
            case PlanStep.RecordMemberId latch when latch.id().equals(id) ->
                    Optional.of(latch.member());
            case PlanStep.RemoveMember remove when remove.id().equals(id) ->
                    Optional.of(remove.member());
            case PlanStep.PromoteLearner promote when promote.id().equals(id) ->
                    Optional.of(promote.member());
            case PlanStep.PrepareHost _,
                    PlanStep.PrepareHostForRestore _,
                    PlanStep.InstallRestoredData _,
                    PlanStep.StartMember _,
                    PlanStep.StopMember _,
                    PlanStep.AddLearner _,
                    PlanStep.MoveLeader _,
                    PlanStep.QuarantineData _,
                    PlanStep.RecordMemberId _,
                    PlanStep.RemoveMember _,
                    PlanStep.PromoteLearner _ ->
                    Optional.empty();
        };
    }

    /// Takes the cluster for a command: nobody else changes it until the hold is closed. The daemon
    /// gives way at its next step boundary.
    public HeldLock lock(Role role, String what, String person) throws IOException {
        return lock(role, what, person, Duration.ZERO);
    }

    /// @param patience with another person's operation
    public HeldLock lock(Role role, String what, String person, Duration patience)
            throws IOException {
        try {
            return state.locks().claim(role, what, person, patience);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new OperatorException(
                    Failure.INTERRUPTED,
                    ErrorCode.INTERRUPTED,
                    "interrupted while waiting for cluster %s".formatted(name()),
                    "Nothing was changed.",
                    "run the same command again",
                    interrupted);
        }
    }

    /// Does what was asked, or goes on with it where it was interrupted before.
    ///
    /// @param hold of the role [Role#OPERATION], taken before the specification was changed
    /// @param binaries of the version that the specification names
    /// @param rebuilt the data of a restore, for that intent alone
    public OperationReport run(
            Request request,
            HeldLock hold,
            EtcdBinaries binaries,
            Optional<RestoredData> rebuilt,
            OperationListener listener)
            throws IOException, InterruptedException {
        return context.run(request, hold, binaries, rebuilt, listener);
    }

    @Override
    public void close() {
        etcd.close();
    }
}
