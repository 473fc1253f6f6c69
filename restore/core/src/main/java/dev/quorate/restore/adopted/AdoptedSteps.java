package dev.quorate.restore.adopted;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Stopwatch;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.apply.Uploads;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.JournalSummary;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.host.PackedFile;
import dev.quorate.manager.host.Upload;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.Rejection;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.replace.ReplacementSnapshot;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry.Type;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.net.Urls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Runs and journals the steps that replace the data of an adopted cluster.
public final class AdoptedSteps {
    public static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);
    public static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    public static final Step SWAP =
            new Step(
                    Phase.SWAP,
                    "quarantine the old data and install the restored data",
                    "Quarantined the old data and installed the restored data");

    private static final String KIND = JournalSummary.EXTERNAL_RESTORE;

    /// How long to wait for the remaining members once there is a quorum. They may be unreachable
    /// from this machine.
    private static final Duration MEMBER_WAIT = Duration.ofSeconds(45);

    private final Cluster cluster;
    private final ManagedDriver.Options options;
    private final InstantSource clock;
    private final NoticeListener notes;
    private Journal.@Nullable Writer journal;

    /// @param summary the step in a plan
    /// @param completed the line that is printed after the step
    public record Step(Phase phase, String summary, String completed) {
        /// Describes the steps of a phase and of the later ones.
        public static List<String> from(Phase next, Step... steps) {
            return List.of(steps).stream()
                    .filter(step -> step.phase.compareTo(next) >= 0)
                    .map(Step::summary)
                    .toList();
        }
    }

    /// The work of one step.
    public interface Action {
        void run() throws IOException, InterruptedException;
    }

    /// @param notes receives each finished step, and warnings
    public AdoptedSteps(
            Cluster cluster,
            ManagedDriver.Options options,
            InstantSource clock,
            NoticeListener notes) {
        this.cluster = cluster;
        this.options = options;
        this.clock = clock;
        this.notes = notes;
    }

    /// Refuses a cluster whose members are not the hosts in its spec.
    public static OperatorException wrongHosts(AdoptedCluster cluster, String reason)
            throws IOException {
        return ErrorCode.CONTROL_PLANE_INVALID.error(
                "cannot restore cluster \"%s\" in place: %s"
                        .formatted(cluster.name(), Text.printable(reason)),
                addHosts(cluster)
                        .comment("adds hosts")
                        .or(
                                Remedy.changeSpec(
                                        cluster.name(),
                                        "correct `hosts`; this also works while etcd is down"))
                        .or(Subcommand.DR_RUNBOOK.on(cluster.name()).comment("restore by hand")));
    }

    /// Returns the command that puts the nodes of all known members into the spec. It repeats the
    /// login of the hosts that are already there.
    public static Remedy addHosts(AdoptedCluster cluster) throws IOException {
        AdoptedAccess access = cluster.spec().access();
        Optional<SshTarget> login =
                access.hosts().stream().flatMap(host -> host.ssh().stream()).findFirst();
        String user = login.flatMap(SshTarget::user).map(name -> name + "@").orElse("");
        String nodes =
                cluster.knownMembers().members().stream()
                        .flatMap(member -> member.peerUrls().stream().limit(1))
                        .map(url -> user + Urls.host(URI.create(url)))
                        .collect(Collectors.joining(","));
        if (nodes.isEmpty()) {
            nodes = user + Urls.host(access.endpoints().getFirst());
        }
        List<String> key =
                login.flatMap(SshTarget::identityFile)
                        .map(file -> List.of("--ssh-key", file.toString()))
                        .orElse(List.of());
        return Subcommand.CLUSTER_ADOPT
                .on(cluster.name())
                .with("--ssh", nodes)
                .withAll(key)
                .comment("adds the hosts while etcd responds; USER@HOST selects another login");
    }

    /// Refuses data that the members' etcd cannot run. Their owner chooses the version. All patch
    /// releases of a minor version have the same data format, so any of them may prepare the data.
    public void requireVersion(EtcdVersion needed, EtcdVersion running) {
        if (!needed.sameLineAs(running)) {
            throw ErrorCode.UNSUPPORTED_VERSION.error(
                    "cannot restore a backup of etcd %s: the oldest etcd installed for a member is %s"
                            .formatted(needed, running),
                    Remedy.check("install etcd %s on every member".formatted(needed.line()))
                            .or(
                                    Remedy.check(
                                            "choose an earlier point, if the backups have one of"
                                                    + " etcd "
                                                    + running.line())));
        }
    }

    /// Uploads the `member` directory of one member.
    public interface Uploader {
        void upload(Placement member, Upload directory) throws IOException, InterruptedException;
    }

    /// Creates the data of the members on this machine, uploads it, and deletes it here.
    public void stage(
            ReplacementSnapshot source,
            List<Placement> members,
            NewCluster formed,
            Uploads.SpaceCheck space,
            Uploader uploader)
            throws IOException, InterruptedException {
        // This name lets the next command delete the directory of a killed one.
        Path work = ScratchDirectory.at(cluster.state().scratch()).newFile();
        try (var database = PackedFile.shared()) {
            List<RestoredData.Target> targets =
                    members.stream()
                            .map(member ->
                                    new RestoredData.Target(
                                            member.member(), work, /* uploaded= */ true))
                            .toList();
            List<Path> prepared = source.prepareAll(targets, formed);
            new Uploads(cluster.context().fanOut(), space, source.memberBytes())
                    .run(
                            members,
                            member ->
                                    uploader.upload(
                                            member,
                                            Upload.ofMember(
                                                    prepared.get(members.indexOf(member)),
                                                    database)));
        } finally {
            DurableFiles.deleteTree(work);
        }
    }

    public void run(Step step, HeldLock lock, Action action)
            throws IOException, InterruptedException {
        lock.check();
        var writer = journal(lock);
        writer.unplanned(Type.INTENT, step.summary, "", clock.instant());
        var begun = Stopwatch.start(cluster.clock());
        try {
            action.run();
        } catch (OperatorException failed) {
            writer.unplanned(Type.FAILED, step.summary, failed.problem(), clock.instant());
            throw failed;
        }
        writer.unplanned(Type.DONE, step.summary, "", clock.instant());
        notes.done("%s (%s)".formatted(step.completed, Text.duration(begun.elapsed())));
    }

    /// Ends the operation in the journal.
    public void close(HeldLock lock, String result) throws IOException, InterruptedException {
        var voters = cluster.observe(PROBE_TIMEOUT).voters();
        journal(lock)
                .close(
                        result,
                        voters.stream().map(voter -> voter.member().id()).toList(),
                        clock.instant());
        journal = null;
    }

    /// Continues the journal of the restore that is resumed, and closes that of any other.
    private Journal.Writer journal(HeldLock lock) throws IOException {
        if (journal != null) {
            return journal;
        }
        var all = cluster.state().journal();
        var begun = cluster.record().inPlace().orElseThrow().at();
        for (var open : all.operations()) {
            if (open.planned() && !open.closed()) {
                // An interrupted repair must not be resumed on the restored members.
                all.resume(open, lock.epoch(), options.user())
                        .supersede(options.command(), clock.instant());
            }
            if (open.kind().equals(KIND) && !open.closed()) {
                var writer = all.resume(open, lock.epoch(), options.user());
                if (!open.openedAt().isBefore(begun)) {
                    journal = writer;
                    return writer;
                }
                writer.supersede(options.command(), clock.instant());
            }
        }
        journal =
                all.beginUnplanned(
                        KIND, options.user(), options.command(), lock.epoch(), clock.instant());
        return journal;
    }

    /// Waits for the started members. Returns the problem if they have no quorum by the deadline.
    public Optional<Problem> awaitMembers(Deadline deadline)
            throws IOException, InterruptedException {
        return awaitMembers(deadline, _ -> {});
    }

    /// @param check receives each observation, and ends the wait by throwing
    /// @throws OperatorException at once if the members reject Quorate's certificate or login
    public Optional<Problem> awaitMembers(Deadline deadline, FanOut.Each<ClusterView> check)
            throws IOException, InterruptedException {
        var memberWait = Deadline.after(MEMBER_WAIT, cluster.clock());
        while (true) {
            var view = cluster.observe(Duration.ofSeconds(2));
            check.run(view);
            Optional<Rejection> rejection = Rejection.byMajority(view);
            if (rejection.isPresent()) {
                throw rejection.get().refusal(cluster.spec()).error();
            }
            var silent = view.voters().stream().filter(voter -> !voter.healthy()).toList();
            boolean anyStarting =
                    silent.stream().anyMatch(voter -> Rejection.by(voter, view).isEmpty());
            if (silent.size() == view.voters().size()) {
                memberWait = Deadline.after(MEMBER_WAIT, cluster.clock());
            } else if (!anyStarting || memberWait.expired()) {
                for (var member : silent) {
                    notes.warning(whyUnverified(member, view));
                }
                return Optional.empty();
            }
            if (deadline.expired()) {
                return Optional.of(
                        new Problem(
                                "etcd did not become healthy in time" + view.endpointProblem()));
            }
            cluster.clock().pause(POLL_INTERVAL);
        }
    }

    private static String whyUnverified(MemberView member, ClusterView view) {
        Optional<Rejection> rejection = Rejection.by(member, view);
        if (rejection.isPresent()) {
            return rejection.get().problem() + "; its data is not verified";
        }
        return "etcd at %s has not started or does not respond to this machine, so its data is not verified"
                .formatted(String.join(", ", member.member().peerUrls()));
    }
}
