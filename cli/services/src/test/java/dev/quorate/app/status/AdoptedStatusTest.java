package dev.quorate.app.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.app.TestState;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Health;
import dev.quorate.app.status.model.Incident;
import dev.quorate.app.status.rules.StatusRules;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.RenewalPolicy;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.observe.AdoptedObserver;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.StatefulSetSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Tests the observer and the status rules on scripted answers. Member mN runs on host hN at
/// 192.0.2.N.
class AdoptedStatusTest {
    private static final long CLUSTER_ID = 7;

    private final List<EtcdMember> members = new ArrayList<>(List.of(voter(1), voter(2), voter(3)));
    private final Set<Integer> down = new HashSet<>();
    private final Set<Integer> closedPeerPorts = new HashSet<>();
    private final Map<Integer, Long> bootstrapped = new HashMap<>();
    private long separateRevision = 1;
    private List<Integer> seeds = List.of(1, 2, 3);
    private List<Integer> hosts = List.of(1, 2, 3);
    private Optional<StatefulSetSpec> statefulSet = Optional.empty();
    private InstallationKind installation = InstallationKind.KUBEADM;
    private List<Usable> certificates = List.of();
    private Instant now = Instant.now();
    @AutoClose private Cluster cluster;

    @BeforeEach
    void register(@TempDir Path directory) throws IOException {
        var state = new TestState(directory);
        state.register("dev");
        cluster = state.services().clusters().open("dev");
    }

    @ParameterizedTest
    @ValueSource(longs = {CLUSTER_ID, 8})
    void removedNodeThatServesItsOwnClusterIsCritical(long id) throws Exception {
        assertThat(conditions()).isEmpty();
        members.removeFirst();
        bootstrapped.put(1, id);

        assertThat(reasons()).containsExactly(Reason.SEPARATE_CLUSTER, Reason.MEMBERS_MISSING);
        assertThat(Health.of(conditions())).isEqualTo(Health.CRITICAL);
        var steps =
                new ArrayList<>(
                        List.of("quorate member stop h1 -c dev", "quorate member add h1 -c dev"));
        if (id != CLUSTER_ID) {
            // The owner may have reused the node.
            steps.add("quorate cluster apply -c dev -f SPEC");
        }
        assertThat(next()).isEqualTo(steps);
    }

    @Test
    void listedMemberThatServesItsOwnClusterIsStoppedFirst() throws Exception {
        observe();
        bootstrapped.put(1, 8L);

        assertThat(next())
                .containsExactly(
                        "quorate member stop h1 -c dev", "quorate member replace m1 -c dev");
    }

    @Test
    void separateClusterAtAnAdvertisedUrlIsNoHealthyVoter() throws Exception {
        seeds = List.of(2);
        bootstrapped.put(1, CLUSTER_ID);

        assertThat(observe().quorum().healthy()).isEqualTo(2);
        assertThat(reasons()).contains(Reason.SEPARATE_CLUSTER);
    }

    @Test
    void suggestsNoChangeIfTheSeparateClusterIsAhead() throws Exception {
        observe();
        bootstrapped.put(1, 8L);
        separateRevision = 1_000;

        assertThat(reasons()).contains(Reason.SEPARATE_CLUSTER);
        assertThat(next()).isNotEmpty().noneMatch(line -> line.contains("quorate member"));
    }

    @ParameterizedTest
    @CsvSource({"7, true", "8, false"})
    void watchesARemovedNodeThatIsNotInTheSpec(long id, boolean afterADay) throws Exception {
        seeds = List.of(2);
        hosts = List.of();
        observe();
        members.removeFirst();
        down.add(1);
        assertThat(reasons()).containsExactly(Reason.MEMBERS_MISSING);

        down.clear();
        bootstrapped.put(1, id);
        assertThat(next().getFirst()).startsWith("sudo sh -c 'cd /etc/kubernetes/manifests");

        now = now.plus(Duration.ofDays(2));
        observe();
        assertThat(reasons().contains(Reason.SEPARATE_CLUSTER)).isEqualTo(afterADay);
    }

    @Test
    void twoVotersAreDegradedOnlyIfAThirdNodeIsKnown() throws Exception {
        members.removeLast();
        down.add(3);
        seeds = List.of(1, 2);
        assertThat(conditions())
                .extracting(Condition::message)
                .containsExactly(
                        "the cluster has 2 voters on 3 known nodes, so any failure loses quorum");

        hosts = List.of();
        assertThat(conditions()).isEmpty();

        seeds = List.of(1, 2, 3);
        assertThat(Health.of(conditions())).isEqualTo(Health.DEGRADED);
    }

    @Test
    void deadMemberBlocksAJoinAndIsRemovedOnlyAfterItIsOff() throws Exception {
        observe();
        down.add(3);

        assertThat(Incident.of(conditions(), Optional.empty()))
                .extracting(Incident::summary)
                .containsExactly(
                        "m3 is unreachable; the next failure loses quorum; m3 would block kubeadm"
                                + " join");
        assertThat(String.join("\n", next()))
                .containsSubsequence(
                        "member logs m3",
                        "member start m3",
                        "member replace m3",
                        "power it off",
                        "member remove m3");
    }

    @Test
    void suggestsNoMemberCommandWithoutQuorum() throws Exception {
        observe();
        down.addAll(List.of(2, 3));

        assertThat(next())
                .containsExactly(
                        "start any node that is only off, and check the status again",
                        "quorate dr recover-quorum -c dev");
    }

    @ParameterizedTest
    @EnumSource(names = {"STATEFULSET", "K3S", "RKE2"})
    void ownersThatManageMembershipKeepTheRunbook(InstallationKind owner) throws Exception {
        installation = owner;
        observe();
        down.add(3);
        addUnstartedLearner();

        assertThat(next()).containsExactly("quorate dr runbook -c dev");
    }

    @Test
    void daemonLeadsToTheStatusCommandForThePodsOfAStatefulSet() throws Exception {
        installation = InstallationKind.STATEFULSET;
        statefulSet =
                Optional.of(
                        new StatefulSetSpec(
                                "db",
                                "etcd",
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty()));
        observe();

        down.add(3);
        assertThat(next()).containsExactly("quorate cluster status -c dev");

        down.add(2);
        assertThat(next()).containsExactly("quorate cluster status -c dev");
    }

    @Test
    void unstartedLearnerIsRemovedAfterItIsStopped() throws Exception {
        addUnstartedLearner();

        assertThat(reasons()).containsExactly(Reason.MEMBER_UNHEALTHY, Reason.JOIN_BLOCKED);
        assertThat(next())
                .containsExactly(
                        "unless node 192.0.2.4 is joining right now, make sure that etcd is stopped"
                                + " there",
                        "quorate member remove %s -c dev".formatted(new MemberId(4)));
    }

    @Test
    void restoredVoterThatHasNotStartedShowsItsLogBeforeAnyRemoval() throws Exception {
        members.set(2, new EtcdMember(new MemberId(3), "", voter(3).peerUrls(), List.of(), false));
        down.add(3);
        closedPeerPorts.add(3);

        assertThat(next().getFirst()).startsWith("quorate member logs ");
    }

    @Test
    void learnerOfARunningOperationIsLeftAlone() throws Exception {
        addUnstartedLearner();

        try (var _ = cluster.state().locks().take(LockManager.Role.OPERATION, "member add", "me")) {
            assertThat(next()).containsExactly("quorate ops list");
        }
    }

    @Test
    void runningLearnerIsReportedOnlyForKubeadm() throws Exception {
        members.add(
                new EtcdMember(
                        new MemberId(4), "m4", voter(4).peerUrls(), voter(4).clientUrls(), true));

        assertThat(reasons()).containsExactly(Reason.JOIN_BLOCKED);
        assertThat(next()).containsExactly("quorate member promote m4 -c dev");
        installation = InstallationKind.DEBIAN;
        assertThat(conditions()).isEmpty();
    }

    @Test
    void peerUrlShowsThatAMemberIsDeadButNeverThatItIsHealthy() throws Exception {
        advertiseLoopback();
        assertThat(observe().members())
                .extracting(MemberView::healthy)
                .containsExactly(true, false, false);
        assertThat(observe().quorum().faultTolerance()).isZero();
        assertThat(reasons()).containsExactly(Reason.MEMBER_UNREACHABLE);

        down.add(3);
        assertThat(observe().members())
                .extracting(MemberView::state)
                .containsExactly(
                        MemberView.State.HEALTHY,
                        MemberView.State.UNKNOWN,
                        MemberView.State.UNRESPONSIVE);
        assertThat(Health.of(conditions())).isEqualTo(Health.DEGRADED);
    }

    @Test
    void firewallBeforeThePeerPortsIsNoFailure() throws Exception {
        advertiseLoopback();

        closedPeerPorts.addAll(List.of(2, 3));
        assertThat(reasons()).containsExactly(Reason.MEMBER_UNREACHABLE);
        closedPeerPorts.add(1);
        members.set(1, voter(2));
        assertThat(reasons()).containsExactly(Reason.MEMBER_UNREACHABLE);
    }

    @ParameterizedTest
    @CsvSource({
        "KUBEADM, PEER, 2, CERTIFICATE_EXPIRING, kubeadm certs renew etcd-peer",
        "KUBEADM, SERVER, -2, CERTIFICATE_INVALID, kubeadm certs renew etcd-server",
        "K3S, PEER, 2, CERTIFICATE_EXPIRING, k3s certificate rotate",
        "RKE2, PEER, 2, CERTIFICATE_EXPIRING, systemctl start rke2-server",
        "KUBESPRAY, PEER, 2, CERTIFICATE_EXPIRING, force_etcd_cert_refresh",
        "DEBIAN, PEER, 2, CERTIFICATE_EXPIRING, the tool that issued it"
    })
    void namesTheOwnersRenewalCommand(
            InstallationKind owner, Kind kind, int days, Reason reason, String command)
            throws Exception {
        installation = owner;
        Duration left = Duration.ofDays(days);
        certificates =
                List.of(
                        new Usable(
                                kind,
                                "m2",
                                "1",
                                "CN=ca",
                                Instant.EPOCH,
                                now.plus(left),
                                List.of(),
                                left,
                                RenewalPolicy.Verdict.DUE));

        assertThat(reasons()).containsExactly(reason);
        assertThat(next()).singleElement().asString().contains(command);
    }

    private void addUnstartedLearner() {
        members.add(new EtcdMember(new MemberId(4), "", voter(4).peerUrls(), List.of(), true));
    }

    private void advertiseLoopback() {
        seeds = List.of(1);
        members.replaceAll(old ->
                new EtcdMember(
                        old.id(),
                        old.name(),
                        old.peerUrls(),
                        List.of("http://127.0.0.1:2379"),
                        false));
    }

    private static EtcdMember voter(int node) {
        String url = "http://192.0.2." + node;
        return new EtcdMember(
                new MemberId(node),
                "m" + node,
                List.of(url + ":2380"),
                List.of(url + ":2379"),
                false);
    }

    private List<URI> endpoints() {
        return seeds.stream().map(node -> URI.create(voter(node).clientUrls().getFirst())).toList();
    }

    private ClusterView observe() throws Exception {
        var observer =
                new AdoptedObserver(
                        new Probes(new ScriptedEtcd(), Duration.ZERO),
                        endpoints(),
                        () -> now,
                        FanOut.threads(1));
        KnownMembers known = cluster.state().knownMembers().ifFrom(endpoints());
        ClusterView view = observer.observe(known, Duration.ofSeconds(1));
        cluster.state().write(observer.update(known, view));
        return view;
    }

    @Test
    void unfinishedRestoreHidesTheArchiversErrorAboutTheOldMembers() throws Exception {
        ArchiverHeartbeat.writeFailure(cluster.state(), "no member is reachable", now);
        ClusterRecord active = cluster.record();
        var request = new ClusterRecord.Request(ClusterRecord.Request.Kind.RESTORE, "latest");
        var previous = new ClusterRecord.Previous(active.incarnation(), Optional.empty());
        cluster.state()
                .write(
                        active.restoring(
                                new Incarnation("next"),
                                "",
                                new ClusterRecord.InPlace(
                                        now,
                                        request,
                                        "restore run -c dev --latest --in-place",
                                        List.of(),
                                        40,
                                        1040,
                                        previous,
                                        Optional.empty())));

        assertThat(allConditions())
                .filteredOn(each -> each.reason() == Condition.Reason.ARCHIVE_FAILING)
                .extracting(Condition::message)
                .containsExactly("archiving is suspended until the restore has finished");
    }

    private List<Condition> conditions() throws Exception {
        return allConditions().stream()
                .filter(each -> each.type() != Condition.Type.PROTECTION)
                .toList();
    }

    private List<Condition> allConditions() throws Exception {
        var access =
                new AdoptedAccess(
                        endpoints(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        installation,
                        hosts.stream()
                                .map(node ->
                                        AdoptedAccess.host(
                                                "h" + node, "192.0.2." + node, Optional.empty()))
                                .toList());
        var spec =
                new AdoptedSpec(
                        "dev",
                        access.withStatefulSet(statefulSet),
                        cluster.spec().policies(),
                        ClusterSpec.ReplacementSettings.OFF);
        var probe = new LiveStatus.Probe(observe(), certificates, ClusterFacts.Checks.NONE);
        var backups = FactReader.backups(cluster.state(), spec, true, () -> now);
        return StatusRules.conditions(
                FactReader.inDaemon(cluster.state(), now, probe, backups, Optional.empty()));
    }

    private List<Reason> reasons() throws Exception {
        return conditions().stream().map(Condition::reason).toList();
    }

    /// Returns the steps in the order of `cluster status`, without comments.
    private List<String> next() throws Exception {
        return Incident.of(conditions(), Optional.empty()).stream()
                .flatMap(each -> each.next().stream())
                .collect(Remedy.inOrder())
                .lines()
                .stream()
                .map(line -> line.replaceFirst("  #.*", ""))
                .toList();
    }

    private final class ScriptedEtcd implements Etcd {
        private static int node(Endpoint endpoint) {
            return Integer.parseInt(endpoint.address().replace("192.0.2.", ""));
        }

        @Override
        public EndpointProbe probe(Endpoint endpoint, Duration deadline) {
            int node = node(endpoint);
            if (down.contains(node)) {
                return EndpointProbe.unanswered(
                        "connection refused", EtcdException.Kind.UNREACHABLE);
            }
            boolean alone = bootstrapped.containsKey(node);
            boolean learner = node == 4;
            var status =
                    new EndpointProbe.Status(
                            bootstrapped.getOrDefault(node, CLUSTER_ID),
                            new MemberId(node),
                            down.contains(2)
                                    ? Optional.empty()
                                    : Optional.of(new MemberId(alone ? node : 2)),
                            learner,
                            2,
                            100,
                            100,
                            alone ? separateRevision : 100,
                            "3.6.18",
                            "",
                            0,
                            0,
                            List.of());
            return new EndpointProbe(
                    Optional.of(status), !learner && down.size() < 2, true, List.of(), "");
        }

        @Override
        public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline) {
            int node = node(endpoint);
            return new MemberList(
                    bootstrapped.getOrDefault(node, CLUSTER_ID),
                    new MemberId(node),
                    2,
                    barrier,
                    bootstrapped.containsKey(node) ? List.of(voter(node)) : members);
        }

        @Override
        public void pingPeer(URI peerUrl, Duration deadline) throws EtcdException {
            int node = node(Endpoint.of(peerUrl));
            if (down.contains(node) || closedPeerPorts.contains(node)) {
                throw new EtcdException(EtcdException.Kind.UNREACHABLE, "connection refused");
            }
        }

        @Override
        public ChangeOutcome change(Endpoint endpoint, MembershipChange change, Duration deadline) {
            throw new UnsupportedOperationException();
        }

        @Override
        public MemberHash hash(Endpoint endpoint, long revision, Duration deadline) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long snapshot(Endpoint endpoint, OutputStream sink, Duration idleDeadline) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void maintain(Endpoint endpoint, Maintenance request, Duration deadline) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close() {}
    }
}
