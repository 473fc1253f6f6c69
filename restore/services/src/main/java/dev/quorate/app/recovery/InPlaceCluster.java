package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.app.cluster.RolloutService;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.manager.apply.CertificateValidity;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.SourceChoice.Wanted;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.SnapshotRebuilder;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// The cluster whose data one command replaces, as it was when the command began.
///
/// @param found the record before it was compared with the hosts
/// @param stored the spec in the state directory
/// @param version the etcd version that the members last ran
/// @param view the observation from which the command plans
record InPlaceCluster(
        Cluster handle,
        ReplacementOptions options,
        ProgressListener progress,
        InPlaceTarget target,
        ClusterRecord found,
        ClusterRecord record,
        ClusterSpec stored,
        EtcdVersion version,
        ClusterView view) {

    InPlaceDriver driver() {
        return target.driver();
    }

    /// Returns the spec of the new members, apart from the version.
    ClusterSpec spec() {
        return target.spec();
    }

    FileRebuild files() {
        return target.files();
    }

    Optional<MemberBlocks> blocks() {
        return target.blocks();
    }

    InPlaceCluster withRecord(ClusterRecord updated) {
        return new InPlaceCluster(
                handle, options, progress, target, found, updated, stored, version, view);
    }

    /// Corrects an error that says that nothing was changed.
    OperatorException withWrittenFiles(OperatorException failed) {
        List<String> written = files().written();
        return written.isEmpty()
                ? failed
                : failed.withUnchanged(
                        "Control plane files were written on %s. etcd's data was not changed."
                                .formatted(String.join(", ", written)));
    }

    boolean restoring() {
        return record.state() == State.RESTORING;
    }

    /// Returns whether the record called this request unfinished when the command began.
    boolean wasUnfinished(Request request) {
        return found.state() == State.RESTORING
                && found.inPlace().orElseThrow().request().equals(request);
    }

    boolean hasSnapshot() {
        return handle.state().hasSnapshot(record.incarnation());
    }

    /// Adds the hosts of a spec file, so that a request for other hosts does not resume this one.
    Request request(Request.Kind kind, String arguments) {
        var hosts =
                spec().hosts().stream()
                        .filter(host -> options.specFile().isPresent() && !host.draining())
                        .map(host -> " " + host.name() + "=" + host.peerUrl() + host.dataDir());
        return new Request(kind, arguments + hosts.collect(Collectors.joining()));
    }

    /// Observes the cluster at its stored addresses.
    ClusterView observe() throws IOException, InterruptedException {
        return observe(handle, target.renewing());
    }

    /// Refuses invalid certificates first, because they make a running cluster look dead.
    static ClusterView observe(Cluster cluster, boolean renewing)
            throws IOException, InterruptedException {
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        new ClaimState(cluster.state()).requireCurrent();
        if (renewing) {
            return view;
        }
        var spec = cluster.spec();
        CertificateValidity.check(
                        spec,
                        CertificateValidity.readForClients(spec, cluster.pki(), view.at()),
                        view,
                        view.at())
                .ifPresent(InPlaceCluster::refuse);
        return view;
    }

    private static void refuse(Refuse decision) {
        throw decision.error();
    }

    /// Returns a refusal. The problem has `%s` for the cluster's name.
    OperatorException refused(ErrorCode code, String problem, Remedy remedy) {
        return code.error(problem.formatted(handle.name()), remedy).as(Failure.REFUSED);
    }

    /// Refuses to recover a cluster that may be accepting writes.
    ///
    /// Nodes of an adopted cluster that lost their data can bootstrap an empty cluster. Its quorum
    /// does not count if the operator names a member that is not part of it. The same holds for
    /// pods, whose volumes also show it without that.
    ///
    /// @param from the source that the operator has named
    void requireNoQuorum(ClusterView view, Wanted from) throws IOException, InterruptedException {
        if (!QuorumStarter.hasQuorum(view)) {
            requireNoSilentMajority(view);
            return;
        }
        List<String> others = driver().outsideQuorum(view);
        boolean named = from instanceof Wanted.Named(var member) && others.contains(member);
        if (!named && !lacksWritesOfAnyPod(others)) {
            throw refused(
                    ErrorCode.NOT_APPLICABLE,
                    "cluster \"%s\" has quorum, so there is nothing to recover",
                    insteadOfRecovery(others));
        }
    }

    /// Returns whether the responding members lack the writes on the volume of one of these pods.
    private boolean lacksWritesOfAnyPod(List<String> pods)
            throws IOException, InterruptedException {
        if (blocks().isEmpty() || pods.isEmpty()) {
            return false;
        }
        ClusterView seen = handle.observeWithHosts(Cluster.PROBE_TIMEOUT);
        for (HostView host : seen.hosts()) {
            NodeView pod = host.requireNode();
            // A dry run blocks nothing, and the volume of a running pod is not read.
            boolean suspected =
                    pod.unread() && !pod.hasBlock() && seen.hasUnservedMemberAt(host.peerUrl());
            if (suspected || seen.lacksWritesOf(host)) {
                return true;
            }
        }
        return false;
    }

    /// Refuses a restore or an undo that could neither save the state of members that may be
    /// serving, nor verify their successors. The preflight decides about members that reject
    /// Quorate, because a restore may cure that.
    void requireResponsive(ClusterView view) throws IOException, InterruptedException {
        if (!QuorumStarter.hasQuorum(view) && rejection(view).isEmpty()) {
            requireNoSilentMajority(view);
        }
    }

    private static Optional<ProbeResult.NoResponse> rejection(ClusterView view) {
        return view.probes().values().stream()
                .flatMap(probe -> probe.refusal().stream())
                .findFirst();
    }

    /// Refuses to stop members ahead of the preflight while they reject Quorate. A healthy cluster
    /// then seems to have no quorum.
    void requireAccepted(ClusterView view) {
        Optional<ProbeResult.NoResponse> rejection = rejection(view);
        if (rejection.isPresent()
                && !QuorumStarter.hasQuorum(view)
                && !options.overrides().contains(SafetyCheck.PREFLIGHT)) {
            throw ErrorCode.ETCD_DENIED
                    .error(
                            "cannot tell whether cluster \"%s\" has quorum, because etcd rejects Quorate: %s"
                                    .formatted(
                                            handle.name(),
                                            Text.printable(rejection.get().reason())),
                            rejection
                                    .get()
                                    .remedy(stored)
                                    .or(
                                            Remedy.repeat()
                                                    .overriding(SafetyCheck.PREFLIGHT)
                                                    .comment(
                                                            "only if you know that quorum is"
                                                                    + " lost")))
                    .as(Failure.REFUSED);
        }
    }

    private void requireNoSilentMajority(ClusterView view)
            throws IOException, InterruptedException {
        if (!options.overrides().contains(SafetyCheck.SILENT_MEMBERS)) {
            driver().running(view).requireNoHiddenQuorum(handle.name(), view);
        }
    }

    /// @param stopped the members on nodes or pods that are not part of the quorum
    private Remedy insteadOfRecovery(List<String> stopped) {
        Remedy repair =
                Subcommand.CLUSTER_STATUS
                        .on(handle.name())
                        .comment("shows how to repair the other members");
        Remedy restore =
                Subcommand.BACKUP_STATUS
                        .on(handle.name())
                        .comment("if the data is wrong: shows the points that can be restored");
        if (stopped.isEmpty()) {
            return repair.then(restore);
        }
        Remedy fromStopped =
                Subcommand.DR_RECOVER_QUORUM
                        .on(handle.name())
                        .with("--from", "MEMBER", "--dry-run")
                        .comment(
                                "if the running members have started empty, and a stopped one has"
                                        + " the data");
        return repair.then(restore).then(fromStopped);
    }

    /// Places the members of a new incarnation.
    InPlaceDriver.Layout layout(EtcdVersion restored, ClusterRegistry registry, ClusterView seen)
            throws IOException, InterruptedException {
        var incarnation =
                record.incarnation()
                        .next(
                                registry.incarnation(handle.name()),
                                handle.clock().instant(),
                                seen.raftTerm());
        try {
            return driver().plan(incarnation, restored, seen);
        } catch (OperatorException refused) {
            if (refused.code() == ErrorCode.HOST_UNREACHABLE
                    && options.specFile().isEmpty()
                    && handle instanceof ManagedCluster managed) {
                ChangeService.requireKnownHostKeys(managed);
            }
            throw refused;
        }
    }

    /// Describes how a managed cluster's spec changes.
    ///
    /// @param restored the etcd version that the new data needs
    List<String> specChanges(EtcdVersion restored, EtcdInstaller installer)
            throws IOException, InterruptedException {
        if (!(spec() instanceof ManagedSpec managed)) {
            return List.of();
        }

        var notes = new ArrayList<String>();
        if (!restored.equals(version)) {
            notes.add(
                    "etcd %s cannot read this backup, so the cluster and its spec are changed to etcd %s."
                            .formatted(version, restored));
            var flags = RolloutService.removedFlags(installer, managed, restored, progress);
            flags.map(removed ->
                            new Refuse(
                                    removed.code(),
                                    "this backup needs another etcd version, and "
                                            + removed.problem(),
                                    Subcommand.CLUSTER_APPLY
                                            .on(handle.name())
                                            .with("-f", "FILE")
                                            .comment(
                                                    "without these flags; or restore a later"
                                                            + " point")))
                    .ifPresent(InPlaceCluster::refuse);
        } else if (!version.equals(managed.version())) {
            notes.add(
                    "The members last ran etcd %s, so the spec is changed from %s to that version."
                            .formatted(version, managed.version()));
        }
        var changes =
                SpecDiff.between(stored, spec()).stream().map(SpecDiff.Change::field).toList();
        if (!changes.isEmpty()) {
            notes.add("These fields of the spec change: %s.".formatted(String.join(", ", changes)));
        }
        return notes;
    }

    /// Returns the last replacement, which must exist.
    ClusterRecord.InPlace lastReplacement() {
        return record.inPlace().orElseThrow();
    }

    SnapshotRebuilder rebuilder(RestoreService.Plan source) throws IOException {
        return new SnapshotRebuilder(source.repository(), source.restore(), handle.clock());
    }

    /// Returns the loss of encryption for another cluster's data, if there is one.
    List<SpecDiff.Change> exposure(RestoreService.Plan source) throws IOException {
        if (options.fromCluster().isEmpty()) {
            return List.of();
        }
        return source.exposureTo(new SettingsGate(handle.state()).recipients(spec()));
    }
}
