package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.app.host.ExternalBinaries;
import dev.quorate.app.recovery.InPlacePlanner.Options;
import dev.quorate.app.status.IncompleteLifecycle;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.manager.control.CertificateValidity;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedTarget;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataTarget;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnations;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.kubeadm.ControlPlaneRebuild;
import dev.quorate.restore.kubeadm.KubeadmNode;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.node.NodeTarget;
import dev.quorate.restore.node.Nodes;
import dev.quorate.restore.statefulset.StatefulSetApi;
import dev.quorate.restore.statefulset.StatefulSetTarget;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// The cluster whose data one command replaces, as it was when the command began.
///
/// @param found the record before it was compared with the hosts
/// @param stored the spec in the state directory
/// @param spec the spec of the new members, apart from the version
/// @param version the etcd version that the members last ran
/// @param renewing whether Quorate's expired certificate is renewed with those of stopped nodes
record InPlaceCluster(
        InPlaceService service,
        Cluster handle,
        Options options,
        ProgressListener progress,
        DataTarget target,
        ClusterRecord found,
        ClusterRecord record,
        ClusterSpec stored,
        ClusterSpec spec,
        EtcdVersion version,
        boolean renewing) {
    private static final Logger LOG = LoggerFactory.getLogger(InPlaceCluster.class);

    static InPlaceCluster open(
            InPlaceService service, Cluster cluster, Options options, ProgressListener progress)
            throws IOException, InterruptedException {
        var app = service.app();
        app.managerState().sharing().requireStoppable(cluster.spec());
        var found = cluster.record();
        service.changes().awaitReady(cluster, options.timeouts().lock(), progress);
        var stored = cluster.spec();
        var nodes = Optional.<Nodes>empty();
        var renewing = false;
        if (stored.external().filter(at -> at.statefulSet().isEmpty()).isPresent()) {
            ControlPlaneRebuild.Catalog catalog =
                    () -> {
                        try (var scope = options.openBackups(app, cluster.name())) {
                            return scope.repository()
                                    .controlPlaneFiles()
                                    .list(scope.requireSigner());
                        }
                    };
            var rebuild =
                    new ControlPlaneRebuild(
                            cluster,
                            catalog,
                            options.identities(),
                            options.files(),
                            app.clock().instant(),
                            progress);
            try (var _ = progress.task("Reading etcd's configuration on the nodes")) {
                nodes = Optional.of(Nodes.read(cluster, app.stateRoot(), Optional.of(rebuild)));
            }
            renewing = rebuild.refreshClient(nodes.get().usable());
        }
        var view = observe(cluster, renewing);
        var spec = new Relocation(app, cluster, view, progress).spec(options.specFile());
        var run =
                new ManagedTarget.Options(
                        options.command(),
                        options.caller().user(),
                        options.timeouts().operation(),
                        options.skipUnreachable(),
                        progress.steps());
        var statefulSet = spec.external().flatMap(ExternalSpec::statefulSet);
        DataTarget target;
        if (spec instanceof ManagedSpec managed) {
            target = new ManagedTarget(cluster.context(), managed, run);
        } else if (statefulSet.isPresent()) {
            var api =
                    StatefulSetApi.connect(statefulSet.get(), app.variables(), KubeClient.TIMEOUT);
            target =
                    new StatefulSetTarget(
                            cluster,
                            api,
                            run,
                            app.clock(),
                            progress,
                            id -> openLineage(app, cluster, id));
        } else {
            target = new NodeTarget(nodes.orElseThrow(), run, app.clock(), progress);
        }
        InPlaceCluster opened = null;
        try {
            var backedUp =
                    QuorumStarter.hasQuorum(view) || statefulSet.isPresent()
                            ? Set.<String>of()
                            : backedUp(app, cluster, options);
            var _ =
                    DataReplacement.catchUp(
                            cluster.state(), target.report(), target::report, backedUp);
            if (cluster.record().state() != State.RESTORING) {
                refuseIf(IncompleteLifecycle.of(cluster));
            }
            opened =
                    new InPlaceCluster(
                            service,
                            cluster,
                            options,
                            progress,
                            target,
                            found,
                            cluster.record(),
                            stored,
                            spec,
                            target.version(),
                            renewing);
            return opened;
        } finally {
            if (opened == null) {
                target.close();
            }
        }
    }

    /// Names the new lineage before its members start, so that a daemon with another state
    /// directory continues in it. Such a daemon would otherwise report a rollback. The outage does
    /// not wait for a slow store.
    private static void openLineage(AppContext app, Cluster cluster, long clusterId)
            throws InterruptedException {
        Runnable open =
                () -> {
                    try (var scope =
                            BackupScope.openForWriting(app, cluster.name(), Optional.empty())) {
                        var record = cluster.record();
                        var signer = cluster.pki().signer();
                        var lineage = LineageId.of(clusterId, record.incarnation());
                        scope.repository().requireOwner(record.uid(), signer.verifyingKey());
                        scope.repository()
                                .openLineage(
                                        new LineageManifest(
                                                lineage,
                                                record.incarnation(),
                                                lineage.clusterId(),
                                                LineageOrigin.parse(record.origin()),
                                                app.clock().instant()),
                                        signer);
                    } catch (OperatorException | IOException | InterruptedException failed) {
                        // The backup after the restore reports the cause.
                        LOG.debug("cannot open the lineage", failed);
                    }
                };
        var _ = Thread.startVirtualThread(open).join(AppContext.PROBE_TIMEOUT);
    }

    /// Returns the replacements that have begun a lineage in the store. The hosts may have lost
    /// every trace of them.
    private static Set<String> backedUp(AppContext app, Cluster cluster, Options options)
            throws IOException {
        var created = cluster.record().createdAt();
        try (var scope = BackupScope.openForReading(app, cluster.name(), options.store())) {
            return scope
                    .repository()
                    .lineages(scope.trustedKey().orElseThrow())
                    .manifests()
                    .stream()
                    .map(LineageManifest::token)
                    .filter(token -> Incarnations.since(token, created))
                    .collect(Collectors.toSet());
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (OperatorException | IOException failed) {
            // The table of sources reports the cause.
            LOG.debug("cannot read the lineages", failed);
            return Set.of();
        }
    }

    AppContext app() {
        return service.app();
    }

    /// Plans the files of kubeadm nodes; see [ControlPlaneRebuild#plan].
    List<String> planFiles(Optional<Instant> point) throws IOException, InterruptedException {
        return target instanceof NodeTarget nodes
                ? nodes.nodes().rebuild().orElseThrow().plan(nodes.nodes().usable(), point)
                : List.of();
    }

    boolean rebuildsAllNodes() {
        return target instanceof NodeTarget nodes
                && nodes.nodes().usable().stream()
                        .allMatch(node -> node instanceof KubeadmNode at && at.empty());
    }

    /// Corrects an error that says that nothing was changed.
    OperatorException withWrittenFiles(OperatorException failed) {
        var written =
                target instanceof NodeTarget nodes
                        ? nodes.nodes().rebuild().orElseThrow().written()
                        : List.<String>of();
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
                spec.hosts().stream()
                        .filter(host -> options.specFile().isPresent() && !host.draining())
                        .map(host -> " " + host.name() + "=" + host.peerUrl() + host.dataDir());
        return new Request(kind, arguments + hosts.collect(Collectors.joining()));
    }

    /// Observes the cluster at its stored addresses.
    ClusterView observe() throws IOException, InterruptedException {
        return observe(handle, renewing);
    }

    /// Refuses invalid certificates first, because they make a running cluster look dead.
    private static ClusterView observe(Cluster cluster, boolean renewing)
            throws IOException, InterruptedException {
        var view = cluster.observe(AppContext.PROBE_TIMEOUT);
        if (renewing) {
            return view;
        }
        var spec = cluster.spec();
        refuseIf(
                CertificateValidity.check(
                        spec,
                        CertificateValidity.read(spec, cluster.pki(), view.at()),
                        view,
                        view.at()));
        return view;
    }

    private static void refuseIf(Optional<Refuse> decision) {
        if (decision.isPresent()) {
            throw decision.get().error();
        }
    }

    /// Both texts have `%s` or `%1$s` for the cluster's name.
    OperatorException refused(ErrorCode code, String problem, String remedy) {
        return code.error(problem.formatted(handle.name()), remedy.formatted(handle.name()))
                .as(Failure.REFUSED);
    }

    /// Refuses to recover a cluster that may be accepting writes.
    ///
    /// Nodes of an external cluster that lost their data can bootstrap an empty cluster. Its quorum
    /// does not count if the operator names a member that is not part of it.
    ///
    /// @param from the source that the operator has named
    void requireNoQuorum(ClusterView view, Optional<String> from)
            throws IOException, InterruptedException {
        var nodes =
                target instanceof NodeTarget external
                        ? Optional.of(external.nodes())
                        : Optional.<Nodes>empty();
        if (QuorumStarter.hasQuorum(view)) {
            var serving =
                    view.members().stream()
                            .filter(MemberView::healthy)
                            .map(at -> at.member().name())
                            .toList();
            var others =
                    nodes.stream()
                            .flatMap(all -> all.usable().stream())
                            .map(node -> node.member().name())
                            .filter(name -> !serving.contains(name))
                            .toList();
            if (from.filter(others::contains).isEmpty()) {
                throw refused(
                        ErrorCode.NOT_APPLICABLE,
                        "cluster \"%s\" has quorum, so there is nothing to recover",
                        "quorate cluster status -c %1$s  # shows how to repair the other members\n"
                                + "quorate restore plan -c %1$s --to-time now-15m  # if the data is"
                                + " wrong"
                                + (others.isEmpty()
                                        ? ""
                                        : "\n"
                                              + "quorate dr recover-quorum -c %1$s --from MEMBER"
                                              + " --dry-run  # if the running members have started"
                                              + " empty, and a stopped one has the data"));
            }
        } else if (nodes.isPresent()) {
            var running = nodes.get().running();
            if (2 * running.size() > nodes.get().hosts().size()
                    && view.answers().stream().map(Answered::member).distinct().count()
                            < running.size()) {
                throw ErrorCode.QUORUM_UNCONFIRMED.error(
                        "cannot tell whether cluster \"%s\" has quorum: etcd is running on %s, but does not respond to this machine%s"
                                .formatted(
                                        handle.name(),
                                        String.join(", ", running),
                                        view.endpointProblem()),
                        "quorate cluster status -c %s  # then repair the connection, or stop etcd on those nodes"
                                .formatted(handle.name()));
            }
        }
    }

    /// Places the members of a new incarnation.
    DataTarget.Layout layout(EtcdVersion restored) throws IOException, InterruptedException {
        var incarnation =
                Incarnations.after(
                        record.incarnation(),
                        app().clusters().incarnation(handle.name()),
                        app().clock().instant());
        try {
            return target.plan(incarnation, restored);
        } catch (OperatorException refused) {
            if (refused.code() == ErrorCode.HOST_UNREACHABLE && options.specFile().isEmpty()) {
                ChangeService.requireKnownHostKeys(handle);
            }
            throw refused;
        }
    }

    /// Describes how a managed cluster's spec changes.
    ///
    /// @param restored the etcd version that the new data needs
    List<String> specChanges(EtcdVersion restored) throws IOException, InterruptedException {
        if (!(spec instanceof ManagedSpec managed)) {
            return List.of();
        }
        var notes = new ArrayList<String>();
        if (!restored.equals(version)) {
            notes.add(
                    "etcd %s cannot read this backup, so the cluster and its spec are changed to etcd %s."
                            .formatted(version, restored));
            var flags = service.rollouts().removedFlags(managed, restored, progress);
            refuseIf(
                    flags.map(removed ->
                            new Refuse(
                                    removed.code(),
                                    "this backup needs another etcd version, and "
                                            + removed.problem(),
                                    "quorate cluster apply -f FILE -c %s  # without these flags; or restore a later point"
                                            .formatted(handle.name()))));
        } else if (!version.equals(managed.version())) {
            notes.add(
                    "The members last ran etcd %s, so the spec is changed from %s to that version."
                            .formatted(version, managed.version()));
        }
        var changes =
                SpecDiff.between(stored, spec).stream()
                        .map(change ->
                                change.field() + (change.weakens() ? " (weakens protection)" : ""))
                        .toList();
        if (!changes.isEmpty()) {
            notes.add("These fields of the spec change: %s.".formatted(String.join(", ", changes)));
        }
        return notes;
    }

    EtcdBinaries binaries(EtcdVersion wanted) throws IOException, InterruptedException {
        return handle.isExternal()
                ? new ExternalBinaries(app(), handle)
                        .of(wanted, exact -> app().binaries(exact, progress))
                : app().binaries(wanted, progress);
    }
}
