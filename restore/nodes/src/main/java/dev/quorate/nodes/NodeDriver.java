package dev.quorate.nodes;

import static dev.quorate.manager.observe.FanOut.onAll;
import static dev.quorate.restore.adopted.AdoptedSteps.SWAP;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.io.DiskReserve;
import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.host.ssh.AdoptedNode.Layout;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.plan.model.Rejection;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.InPlaceHosts;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.replace.PlanNote;
import dev.quorate.manager.replace.Prerequisite;
import dev.quorate.manager.replace.ReplacementSnapshot;
import dev.quorate.manager.replace.RunningMembers;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.net.Urls;
import dev.quorate.nodes.systemd.SystemdNode;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.restore.adopted.AdoptedSteps.Step;
import dev.quorate.restore.adopted.EtcdNode;
import dev.quorate.restore.adopted.RestartTiming;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The static pods or systemd units of an adopted cluster, as the target of a replacement. Each
/// step ends on all nodes before the next one begins.
public final class NodeDriver implements InPlaceDriver {
    private static final String DEFAULT_CLIENT_URL = "http://localhost:2379";
    private static final Step STOP_API =
            new Step(
                    Phase.STOP,
                    "stop the API servers, controller managers and schedulers",
                    "Stopped the API servers, controller managers and schedulers");
    private static final Step STOP_ETCD =
            new Step(Phase.STOP, "stop etcd, and keep it from starting", "Stopped etcd");
    private static final Step START_UNITS =
            new Step(Phase.START, "allow etcd to start, and start it", "Started etcd");
    private static final Step START_PODS =
            new Step(
                    Phase.START,
                    "write --initial-cluster into the manifests and start etcd",
                    "Started etcd with the new --initial-cluster");
    private static final Step START_API =
            new Step(
                    Phase.PUBLISH,
                    "start the other components and wait for /readyz",
                    "Started the other components; every API server is ready");

    private final AdoptedCluster cluster;
    private final Nodes nodes;
    private final ManagedDriver.Options options;
    private final AdoptedSteps steps;

    private final Step start;
    private final boolean api;

    /// Whether this command has seen every API server ready.
    private boolean apiReady;

    /// The members before this command left some out.
    private List<KnownMembers.Member> before = List.of();

    /// @param notes receives each finished step, and warnings
    public NodeDriver(
            Nodes nodes, ManagedDriver.Options options, InstantSource clock, NoticeListener notes) {
        this.cluster = nodes.cluster();
        this.nodes = nodes;
        this.options = options;

        this.steps = new AdoptedSteps(cluster, options, clock, notes);
        this.start = nodes.usable().getFirst() instanceof SystemdNode ? START_UNITS : START_PODS;
        this.api = nodes.usable().stream().anyMatch(EtcdNode::runsApi);
    }

    @Override
    public List<String> outsideQuorum(ClusterView view) {
        List<String> serving =
                view.members().stream()
                        .filter(MemberView::healthy)
                        .map(at -> at.member().name())
                        .toList();
        return nodes.usable().stream()
                .map(node -> node.member().name())
                .filter(name -> !serving.contains(name))
                .toList();
    }

    @Override
    public DataReport report() throws IOException, InterruptedException {
        return nodes.report();
    }

    @Override
    public DataReport report(ClusterView seen) throws IOException, InterruptedException {
        return nodes.report(seen);
    }

    @Override
    public RunningMembers running(ClusterView seen) throws IOException, InterruptedException {
        List<MemberId> responding =
                seen.answers().stream()
                        .filter(Answered::acceptsLogin)
                        .map(Answered::member)
                        .toList();
        var running = new ArrayList<RunningMembers.Member>();
        for (EtcdNode node : nodes.running()) {
            boolean responds = node.shell().memberId().filter(responding::contains).isPresent();
            String url = node.clientUrls().stream().findFirst().orElse(DEFAULT_CLIENT_URL);
            running.add(new RunningMembers.Member(node.name(), url, responds));
        }
        return new RunningMembers(nodes.hosts().size(), running);
    }

    @Override
    public EtcdVersion version() {
        return nodes.version().runnable();
    }

    @Override
    public ClusterView observeLast(DataReplacement.Observation observation)
            throws IOException, InterruptedException {
        var again = nodes.readAgain().usable();
        if (!again.stream()
                .map(EtcdNode::settings)
                .toList()
                .equals(nodes.usable().stream().map(EtcdNode::settings).toList())) {
            throw DataReplacement.changed(cluster.name());
        }

        return observation.take();
    }

    @Override
    public Layout plan(Incarnation incarnation, EtcdVersion version, ClusterView view)
            throws IOException, InterruptedException {
        Matches matches = nodes.match(nodes.memberList(view));
        var omitted = nodes.requireMembers(view, matches, options.skipUnreachable());
        steps.requireVersion(version, nodes.version());
        var notes = new ArrayList<String>();
        notes.add(
                api
                        ? "The Kubernetes API is unavailable for a minute or two. The kubelet on"
                                + " each control plane node is restarted; workloads keep running."
                        : "Quorate stops and starts only etcd, not its clients.");

        new OwnerCommands(nodes).stopApi().ifPresent(notes::add);
        // The preflight decides about members that reject Quorate.
        if (view.membership().isEmpty()
                && Rejection.byMajority(view).isEmpty()
                && 2 * nodes.running().size() > nodes.hosts().size()
                && cluster.record().state() != ClusterRecord.State.RESTORING) {
            notes.add(
                    "etcd is running, but does not respond to this machine. Repair the connection"
                            + " first: "
                            + (api ? "the API servers start" : "the restore finishes")
                            + " only after Quorate has verified the restored etcd.");
        }
        notes.addAll(matches.notes());
        List<String> rejoining = matches.withoutMember();
        if (!rejoining.isEmpty()) {
            notes.add(
                    "These nodes are not in the member list, and become members again: %s. To leave one out, remove it from `hosts` in the spec."
                            .formatted(String.join(", ", rejoining)));
        }
        if (!omitted.isEmpty()) {
            notes.add(
                    "These are left out and removed from the spec: %s. If they return with their data, they can serve it until you stop them. The cluster has %s until you add nodes back; the result shows how."
                            .formatted(
                                    Text.printable(String.join(", ", omitted)),
                                    Text.count(nodes.usable().size(), "member")));
            notes.add(InPlaceHosts.RISK);
        }
        if (start.equals(START_UNITS)
                && nodes.ownersClusterToken(nodes.usable(), matches).isEmpty()) {
            notes.add(
                    "The cluster gets a new cluster token. Two nodes that later start empty with"
                            + " --initial-cluster-state=new would form a cluster of their own, so"
                            + " change that setting to existing.");
        }
        var request =
                new Intent.Restore(
                        incarnation, nodes.usable().stream().map(Nodes::placement).toList());
        var all = new ArrayList<>(PlanNote.ofAll(notes));
        // The estimate includes this time.
        all.add(PlanNote.routine(slowestTiming().note(nodes.usable().size())));
        return new Layout(request, omitted, remaining(request, Phase.STAGE), all);
    }

    @Override
    public List<String> remaining(Intent.Restore request, Phase next) {
        return api
                ? Step.from(next, STOP_API, STOP_ETCD, SWAP, start, START_API)
                : Step.from(next, STOP_ETCD, SWAP, start);
    }

    @Override
    public void apply(
            Phase phase, Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException {
        var incarnation = request.incarnation();
        var affected = phase == Phase.STOP ? nodes.usable() : placed(request);
        var deadline = Deadline.after(options.timeout());
        switch (phase) {
            case STAGE -> {
                prepareHosts(lock);
                stage(request, source, lock);
            }
            case STOP -> {
                dropOmitted(request, lock);
                if (api) {
                    steps.run(STOP_API, lock, () -> onAll(affected, EtcdNode::stopApi));
                }
                steps.run(STOP_ETCD, lock, () -> onAll(affected, EtcdNode::stopEtcd));
            }
            case SWAP -> {
                dropOmitted(request, lock);
                var report = nodes.reportData();
                FanOut.Each<EtcdNode> swap =
                        node ->
                                node.shell()
                                        .swap(
                                                node.etcd(),
                                                incarnation,
                                                report.on(node.name()).incarnation());
                steps.run(SWAP, lock, () -> onAll(affected, swap));
            }
            case START -> steps.run(start, lock, () -> startEtcd(affected, deadline));
            case PUBLISH -> {
                AdoptedSteps.Action finish = () -> onAll(affected, node -> finish(node, deadline));
                if (api) {
                    steps.run(START_API, lock, finish);
                    apiReady = true;
                } else {
                    lock.check();
                    finish.run();
                }
                steps.close(
                        lock,
                        "%d/%d %s"
                                .formatted(
                                        affected.size(),
                                        cluster.record().restore().placements().size(),
                                        api ? "API servers ready" : "members started"));
            }
            case VERIFY, DONE, LOST -> throw new IllegalArgumentException(phase.name());
        }
    }

    @Override
    public void prepareHosts(HeldLock lock) throws IOException, InterruptedException {
        if (nodes.rebuild().isPresent()) {
            lock.check();
            nodes.rebuild().get().apply();
        }
    }

    @Override
    public Duration restartWait() {
        return slowestTiming().expectedWait(nodes.usable().size());
    }

    private RestartTiming slowestTiming() {
        int members = nodes.usable().size();
        return nodes.usable().stream()
                .map(node -> node.member().timing())
                .max(Comparator.comparing(timing -> timing.expectedWait(members)))
                .orElseThrow();
    }

    private List<EtcdNode> placed(Intent.Restore request) {
        return request.placements().stream().map(at -> nodes.node(at.host())).toList();
    }

    @Override
    public List<Prerequisite> prerequisites(Intent.Restore request) {
        FanOut.Each<EtcdNode> check = node -> node.shell().preflight(node.etcd(), node.tlsFiles());
        return List.of(Prerequisite.readOnly("the nodes", () -> onAll(placed(request), check)));
    }

    @Override
    public Prerequisite space(List<Intent.Placement> members, long bytes) {
        return Prerequisite.readOnly(
                "the disk space on the nodes",
                () -> onAll(members, member -> requireSpace(member.host(), bytes)));
    }

    private void requireSpace(String name, long bytes) throws IOException, InterruptedException {
        var shell = nodes.node(name).shell();
        var data = shell.layout().data();
        DiskReserve.requireOnHost(
                "%s on node %s".formatted(data, name),
                shell.stagingBytes(),
                bytes,
                AdoptedNode.on(shell.host(), "du -h -d 1 " + ShellText.quoted(data)));
    }

    private void stage(Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException {
        List<Intent.Placement> members = nodes.reportData().unstaged(request);
        lock.check();
        onAll(
                members,
                member -> {
                    nodes.node(member.host()).shell().discardStaged();
                    requireSpace(member.host(), source.memberBytes());
                });
        List<EtcdNode> all = placed(request);
        Matches matches = nodes.match(nodes.lastMemberList());
        List<Peer> peers =
                all.stream()
                        .map(each -> new Peer(each.member().name(), matches.restoredUrl(each)))
                        .toList();
        String clusterToken =
                nodes.ownersClusterToken(all, matches).orElse(request.incarnation().text());
        steps.stage(
                source,
                members,
                new NewCluster(peers, request.incarnation(), clusterToken),
                this::requireSpace,
                (member, directory) ->
                        nodes.node(member.host()).shell().stage(request.incarnation(), directory));
    }

    /// The clients of a control plane need its API servers, which start last.
    @Override
    public Optional<Instant> servingSince(Instant lastPhaseEnded) {
        return api && !apiReady ? Optional.empty() : Optional.of(lastPhaseEnded);
    }

    @Override
    public void discard(Intent.Restore request, ReplacementSnapshot source, HeldLock lock)
            throws IOException, InterruptedException {
        lock.check();
        onAll(nodes.usable(), node -> node.shell().discardStaged());
    }

    @Override
    public void fetch(DataReport.Copy copy, Path target) throws IOException, InterruptedException {
        nodes.node(copy.host()).shell().copyData(copy.quarantine(), target);
    }

    private void startEtcd(List<EtcdNode> started, Deadline deadline)
            throws IOException, InterruptedException {
        var initialCluster =
                started.stream()
                        .map(node -> node.member().name() + "=" + node.member().peerUrl())
                        .collect(Collectors.joining(","));
        onAll(started, node -> node.startEtcd(initialCluster));
        var problem = steps.awaitMembers(deadline);
        for (var node : started) {
            if (!node.shell().facts(node.etcd()).etcdEnabled()) {
                throw notReady("etcd has exited on node " + node.name(), node, "etcd");
            }
        }
        if (problem.isPresent()) {
            throw notReady(problem.get().text(), started.getFirst(), "etcd");
        }
    }

    static void finish(EtcdNode node, Deadline deadline) throws IOException, InterruptedException {
        var why = node.startApi(deadline);
        if (why.isPresent()) {
            throw notReady(
                    "the API server on node %s did not become ready in time: %s"
                            .formatted(node.name(), Text.printable(why.get().text())),
                    node,
                    "kube-apiserver");
        }
        node.shell().finish();
    }

    private static OperatorException notReady(String problem, EtcdNode node, String component) {
        return ErrorCode.TIMED_OUT.error(
                problem,
                "The restored data is installed on every node.",
                node.logCommand(component));
    }

    /// Removes the nodes that are left out from the spec, with their endpoints, before any restored
    /// member starts. Together they could return with a quorum, and be taken for the cluster.
    private void dropOmitted(Intent.Restore request, HeldLock lock) throws IOException {
        var external = cluster.spec().access();
        var placed = request.placements().stream().map(Intent.Placement::host).toList();
        var kept = external.hosts().stream().filter(host -> placed.contains(host.name())).toList();
        var known = cluster.knownMembers().members();
        if (kept.isEmpty()
                || (kept.equals(external.hosts())
                        && known.size() <= kept.size()
                        && nodes.vanished().isEmpty())) {
            return;
        }
        var first = external.endpoints().getFirst();
        var endpoints = new LinkedHashSet<URI>();
        for (var host : kept) {
            endpoints.add(
                    Stream.concat(
                                    external.endpoints().stream().map(URI::toString),
                                    known.stream().flatMap(member -> member.endpoint().stream()))
                            .filter(url -> nodes.hostAt(url).equals(Optional.of(host.name())))
                            .findFirst()
                            .map(URI::create)
                            .orElseGet(() ->
                                    URI.create(
                                            first.getScheme()
                                                    + "://"
                                                    + new Endpoint(
                                                            host.address(), Urls.port(first)))));
        }
        var watched =
                Stream.of(
                                known.stream().flatMap(member -> member.endpoint().stream()),
                                external.endpoints().stream().map(URI::toString),
                                cluster.knownMembers().former().stream()
                                        .map(KnownMembers.Former::endpoint))
                        .flatMap(urls -> urls)
                        .filter(url -> nodes.hostAt(url).filter(placed::contains).isEmpty())
                        .distinct()
                        .toList();
        lock.check();
        before = known;
        cluster.narrow(kept, List.copyOf(endpoints), watched);
    }

    @Override
    public Remedy conclude(Intent.Restore request) throws IOException, InterruptedException {
        var kept = cluster.spec().accessibleHosts();
        var left = nodes.hosts().stream().filter(host -> !kept.contains(host)).toList();
        return new OwnerCommands(nodes)
                .afterRestore(
                        left,
                        request.placements().stream().map(Intent.Placement::host).toList(),
                        before);
    }
}
