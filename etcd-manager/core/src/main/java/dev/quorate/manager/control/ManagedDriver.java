package dev.quorate.manager.control;

import dev.quorate.ErrorCode;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.apply.ProbeTimeout;
import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.apply.StagedMembers;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.host.ssh.AdoptedNode.Layout;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.DataReport.Activity;
import dev.quorate.manager.replace.DataReport.Copy;
import dev.quorate.manager.replace.DataReport.Data;
import dev.quorate.manager.replace.DataReport.Stage;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.InPlaceHosts;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.replace.PlanNote;
import dev.quorate.manager.replace.Prerequisite;
import dev.quorate.manager.replace.ReplacementSnapshot;
import dev.quorate.manager.replace.RunningMembers;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.HeldLock;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// The members of a managed cluster, as the target of a replacement. The planner takes all steps
/// from `STOP` to `PUBLISH` in one operation.
public final class ManagedDriver implements InPlaceDriver {
    private static final Logger LOG = LoggerFactory.getLogger(ManagedDriver.class);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

    /// A member without open watches closes its client listener and its peer listener in a second
    /// each.
    private static final Duration STOP_TIME = Duration.ofSeconds(2);

    private final ManagedContext context;
    private final ManagedSpec spec;
    private final Options options;

    /// The data that this process has staged. Staging again is always safe.
    private @Nullable StagedMembers prepared;

    private final Map<String, Incarnation> staged = new HashMap<>();
    private final Map<String, Host.RestoreSite> sites = new ConcurrentHashMap<>();

    /// The view behind the last report. A member without quorum makes every observation wait.
    private @Nullable ClusterView reported;

    /// During a move, the view of the stored hosts that goes with [#reported].
    private @Nullable ClusterView beforeMove;

    /// The command that uses the target.
    ///
    /// @param command the command line after `quorate`
    /// @param skipUnreachable whether the operator has accepted members that cannot be stopped
    public record Options(
            String command,
            String user,
            Duration timeout,
            boolean skipUnreachable,
            OperationListener steps) {}

    /// @param spec must be stored before any phase after `STAGE`
    public ManagedDriver(ManagedContext context, ManagedSpec spec, Options options) {
        this.context = context;
        this.spec = spec;
        this.options = options;
    }

    /// Updates the record if a view shows that it is outdated, and returns whether it did.
    static boolean catchUp(ManagedContext context, ManagedSpec spec, ClusterView view)
            throws IOException, InterruptedException {
        return (context.record().state() == ClusterRecord.State.RESTORING
                        || view.hosts().stream().anyMatch(HostView::fromLaterRestore))
                && DataReplacement.catchUp(
                        context.state(),
                        new DataReport(
                                view.hosts().stream().map(ManagedDriver::copy).toList(),
                                List.of(),
                                Map.of()),
                        () ->
                                report(
                                        context,
                                        context.observe(
                                                spec,
                                                ProbeTimeout.NORMAL,
                                                Probes.BRIEF,
                                                Observer.Purpose.CHANGE),
                                        Map.of()),
                        Set.of());
    }

    private ClusterView lastView() throws IOException, InterruptedException {
        return reported != null ? reported : observe();
    }

    private ClusterView observe() throws IOException, InterruptedException {
        return context.observe(spec, PROBE_TIMEOUT, Probes.BRIEF, Observer.Purpose.CHANGE);
    }

    @Override
    public DataReport report() throws IOException, InterruptedException {
        reported =
                context.observe(spec, ProbeTimeout.NORMAL, Probes.BRIEF, Observer.Purpose.CHANGE);
        return report(context, reported, Map.copyOf(staged));
    }

    @Override
    public DataReport report(ClusterView seen) throws IOException, InterruptedException {
        return report(context, ofNewHosts(seen), Map.copyOf(staged));
    }

    /// Returns a view of the hosts in the new spec. A move to other hosts or addresses needs an
    /// observation of its own.
    private ClusterView ofNewHosts(ClusterView seen) throws IOException, InterruptedException {
        boolean sameHosts = seen.hosts().stream().map(HostView::spec).toList().equals(spec.hosts());
        if (sameHosts) {
            reported = seen;
        } else if (reported == null || !seen.equals(beforeMove)) {
            reported = observe();
            beforeMove = seen;
        }
        return reported;
    }

    @Override
    public ClusterView observeLast(DataReplacement.Observation observation)
            throws IOException, InterruptedException {
        if (beforeMove == null) {
            return observation.take();
        }
        reported = observe();
        beforeMove = observation.take();
        return beforeMove;
    }

    private static DataReport report(
            ManagedContext context, ClusterView view, Map<String, Incarnation> staged)
            throws IOException, InterruptedException {
        var listings = new ConcurrentHashMap<String, List<QuarantinedData>>();
        context.fanOut()
                .forEach(
                        view.hosts(),
                        host -> listings.put(host.name(), quarantined(context, host)));
        var owner = context.owner();
        var quarantined = new ArrayList<Copy>();
        for (var host : view.hosts()) {
            for (var data : listings.getOrDefault(host.name(), List.of())) {
                // A member that was removed earlier may have diverged, as after a split brain.
                if (data.reason().startsWith(PlanStep.QuarantineData.BEFORE_RESTORE)
                        && data.record() instanceof RecordReading.Present(var record)
                        && owner.owns(record)) {
                    quarantined.add(
                            new Copy(
                                    host.name(),
                                    record.member(),
                                    record.memberId(),
                                    record.incarnation(),
                                    stage(DataOwner.Stage.of(record.state())),
                                    Data.INTACT,
                                    Activity.STOPPED,
                                    Optional.of(data.name())));
                }
            }
        }
        return new DataReport(
                view.hosts().stream().map(ManagedDriver::copy).toList(), quarantined, staged);
    }

    /// Lists a host's quarantined data, or nothing if that fails. One failing disk must not hide
    /// the data on the other hosts.
    private static List<QuarantinedData> quarantined(ManagedContext context, HostView host)
            throws ClosedByInterruptException {
        try {
            return host.reachable() ? context.hosts().listQuarantined(host.spec()) : List.of();
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (IOException failed) {
            LOG.warn(
                    "cannot list the quarantined data on host {}: {}",
                    host.name(),
                    failed.getMessage());
            return List.of();
        }
    }

    private static Copy copy(HostView host) {
        if (!host.reachable() || !(host.owned() || host.fromLaterRestore())) {
            return Copy.none(
                    host.name(), host.reachable() ? Stage.EMPTY : Stage.UNKNOWN, Activity.STOPPED);
        }
        var owner = host.dataOwner().orElseThrow();
        var corrupt =
                owner.stage() == DataOwner.Stage.MISPLACED
                        || host.exitCause().filter(HostView.ExitCause::corrupt).isPresent();
        var serving = host.answered().filter(Answered::linearizable).isPresent();
        Data data = Data.MISSING;
        if (host.data() == HostView.Data.PRESENT) {
            data = corrupt ? Data.CORRUPT : Data.INTACT;
        }
        return new Copy(
                host.name(),
                owner.member(),
                owner.id(),
                owner.incarnation(),
                stage(owner.recorded()),
                data,
                Activity.of(serving, host.running()),
                Optional.empty());
    }

    private static Stage stage(DataOwner.Stage recorded) {
        return switch (recorded) {
            case PERMITTED, PLACED -> Stage.PLACED;
            case STARTED -> Stage.STARTED;
            case JOINED, MISPLACED, SUPERSEDED, LATER -> Stage.FINISHED;
        };
    }

    @Override
    public RunningMembers running(ClusterView seen) throws IOException {
        var running = new ArrayList<RunningMembers.Member>();
        for (HostView host : seen.hosts()) {
            if (host.running() && host.dataOwner().filter(DataOwner::ours).isPresent()) {
                running.add(
                        new RunningMembers.Member(
                                host.name(),
                                host.spec().clientUrl(),
                                host.answered().filter(Answered::acceptsLogin).isPresent()));
            }
        }
        int voters = seen.voters().isEmpty() ? context.spec().members() : seen.voters().size();
        return new RunningMembers(voters, running);
    }

    /// Returns the highest etcd version that is recorded or that a host reports. The journal may
    /// predate an upgrade. An unfinished restore has stored its version in the spec.
    @Override
    public EtcdVersion version() throws IOException, InterruptedException {
        var recorded =
                context.record().state() == ClusterRecord.State.RESTORING
                        ? spec.version()
                        : context.memberVersions().highest(spec);
        return Stream.concat(
                        Stream.of(recorded),
                        lastView().hosts().stream().flatMap(host -> host.version().stream()))
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }

    @Override
    public Layout plan(Incarnation incarnation, EtcdVersion version, ClusterView seen)
            throws IOException, InterruptedException {
        var view = ofNewHosts(seen);
        var hosts = new InPlaceHosts(spec, view);
        hosts.requireFenceable(options.skipUnreachable());
        var used =
                new ArrayList<>(
                        List.of(
                                spec.name()
                                        + "-"
                                        + JournalSummary.of(context.state().journal().operations())
                                                .namesUsed()));
        ClusterRecord record = context.record();
        List<Placement> last =
                record.inPlace().map(ClusterRecord.InPlace::placements).orElse(List.of());
        last.forEach(at -> used.add(at.member()));
        List<Placement> unfinished =
                record.state() == ClusterRecord.State.RESTORING ? last : List.of();
        var request = new Intent.Restore(incarnation, hosts.placements(used, unfinished));
        var preview = PlanPreview.ofInPlace(spec, view, request);
        if (preview.end() instanceof Refuse refuse) {
            throw refuse.error();
        }
        return new Layout(
                request,
                hosts.unfencedNames(),
                steps(preview),
                PlanNote.ofAll(hosts.notes(request.placements(), unfinished)));
    }

    @Override
    public List<String> remaining(Intent.Restore request, Phase next)
            throws IOException, InterruptedException {
        var now = context.clock().instant();
        var history =
                context.historyOf(
                        context.historyBuilder(Map.of()), "preview", request, now, now, List.of());
        return steps(PlanPreview.of(spec, observe(), history, now));
    }

    private static List<String> steps(PlanPreview preview) {
        return preview.steps().stream().map(next -> PlanPreview.summary(next.step())).toList();
    }

    @Override
    public void apply(
            Phase phase, Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException {
        if (phase == Phase.STAGE) {
            stage(request, source, lock);
            return;
        }
        staged.clear();
        var _ =
                context.run(
                        new Cluster.Request(
                                withUnfenced(request),
                                options.command(),
                                options.user(),
                                options.timeout()),
                        lock,
                        _ -> source.binaries(),
                        Optional.of(prepared != null ? prepared : source),
                        options.steps());
    }

    private Intent.Restore withUnfenced(Intent.Restore request) throws IOException {
        return new Intent.Restore(
                request.incarnation(),
                request.placements(),
                context.record().inPlace().flatMap(ClusterRecord.InPlace::unfenced));
    }

    /// Estimates the time to stop the running members. The planner stops the old members in turn.
    @Override
    public Duration restartWait() {
        if (reported == null) {
            return Duration.ZERO;
        }
        return STOP_TIME.multipliedBy(reported.hosts().stream().filter(HostView::running).count());
    }

    @Override
    public List<Prerequisite> prerequisites(Intent.Restore request) {
        return request.placements().stream()
                .map(member ->
                        Prerequisite.readOnly("host " + member.host(), () -> requireUsable(member)))
                .toList();
    }

    private void requireUsable(Placement member) throws IOException {
        Optional<Problem> obstacle = site(member).obstacle();
        if (obstacle.isPresent()) {
            throw ErrorCode.HOST_COMMAND_FAILED.error(
                    "cannot restore on host %s: %s".formatted(member.host(), obstacle.get()),
                    Remedy.check("correct this on host " + member.host()).then(Remedy.RETRY));
        }
    }

    @Override
    public Prerequisite space(List<Placement> members, long bytes) {
        return Prerequisite.readOnly(
                "the disk space on the hosts",
                () -> {
                    ClusterView view = lastView();
                    context.fanOut()
                            .forEach(
                                    members,
                                    member -> {
                                        OptionalLong free =
                                                view.host(member.host())
                                                        .orElseThrow()
                                                        .diagnostics()
                                                        .freeBytes();
                                        if (free.isPresent()) {
                                            StagedMembers.requireSpace(
                                                    spec,
                                                    host(member),
                                                    free.getAsLong() + site(member).leftoverBytes(),
                                                    bytes);
                                        }
                                    });
                });
    }

    @Override
    public Set<Platform> serverPlatforms(Intent.Restore request) throws IOException {
        var platforms = new HashSet<Platform>();
        for (Placement member : request.placements()) {
            site(member).platform().ifPresent(platforms::add);
        }
        return platforms;
    }

    private Host.RestoreSite site(Placement member) throws IOException {
        Host.RestoreSite site = sites.get(member.host());
        if (site == null) {
            site = context.hosts().inspectForRestore(host(member), spec.version());
            sites.put(member.host(), site);
        }
        return site;
    }

    private void stage(Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException {
        var peers =
                request.placements().stream()
                        .map(at -> new Peer(at.member(), host(at).peerUrl()))
                        .toList();
        var hosts = context.hosts().fenced(lock);
        List<Placement> members = report(context, lastView(), staged).unstaged(request);
        // The first change may raise the lock's epoch, so these short calls are not concurrent.
        for (Placement member : members) {
            HostSpec host = host(member);
            lock.check();
            hosts.discardStaged(host);
            StagedMembers.requireSpace(
                    spec, host, hosts.inspect(host).freeBytes(), source.memberBytes());
        }
        if (prepared == null) {
            prepared = context.staging(source, spec, lock);
        }
        prepared.stage(members, new NewCluster(peers, request.incarnation()));
        lock.check();
        members.forEach(member -> staged.put(member.host(), request.incarnation()));
    }

    @Override
    public void discard(Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException {
        for (var placement : request.placements()) {
            var host = spec.host(placement.host());
            if (host.isPresent()) {
                lock.check();
                source.delete(placement.member(), source.workDirectory(host.get()));
                staged.remove(placement.host());
                if (prepared != null) {
                    prepared.discard(placement);
                }
            }
        }
    }

    @Override
    public void fetch(Copy copy, Path target) throws IOException {
        context.hosts().copyData(spec.host(copy.host()).orElseThrow(), copy.quarantine(), target);
    }

    private HostSpec host(Placement placement) {
        return spec.host(placement.host()).orElseThrow();
    }
}
