package dev.quorate.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.EndpointView;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.plan.AdoptedRefusals;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.nodes.systemd.SystemdNode;
import dev.quorate.restore.adopted.EtcdNode;
import dev.quorate.restore.adopted.RestartTiming;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.Member;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// Tests the refusals that follow from what the nodes have reported. No node is contacted.
class NodesTest {
    private static final String HOSTS =
            """
              hosts:
                - {name: h1, address: 192.0.2.1, ssh: {host: 127.0.0.1, port: 1}}
                - {name: h2, address: 192.0.2.2, ssh: {host: 127.0.0.2, port: 1}}
                - {name: h3, address: 192.0.2.3, ssh: {host: 127.0.0.3, port: 1}}
            """;
    private static final String ENDPOINT = "http://127.0.0.1:1";
    private static final OperatorException SILENT =
            ErrorCode.HOST_UNREACHABLE.error("h3 is silent", Remedy.RETRY);
    private static final ClusterView NO_MEMBER_LIST =
            new ClusterView(Instant.EPOCH, Optional.empty(), List.of());

    @TempDir private Path root;
    private AdoptedCluster cluster;

    /// A node that is not a systemd unit, and whose state is known without asking it.
    private record KnownNode(AdoptedNode shell, Member member, boolean blocked)
            implements EtcdNode {
        @Override
        public List<String> clientUrls() {
            return List.of();
        }

        @Override
        public Optional<String> peerCertificate() {
            return Optional.empty();
        }

        @Override
        public List<String> tlsFiles() {
            return List.of();
        }

        @Override
        public String etcd() {
            return "etcd";
        }

        @Override
        public void startEtcd(String initialCluster) {
            throw new AssertionError("unexpected start");
        }

        @Override
        public Optional<Problem> startApi(Deadline deadline) {
            return Optional.of(new Problem("connection refused"));
        }

        @Override
        public Remedy logCommand(String component) {
            return Remedy.NONE;
        }
    }

    @BeforeEach
    void adoptThreeHosts() throws IOException {
        cluster = adopt("prod", ", installation: systemd", HOSTS);
    }

    @AfterEach
    void closeTheCluster() {
        cluster.close();
    }

    private AdoptedCluster adopt(String name, String installation, String hosts)
            throws IOException {
        String yaml =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: %s}
                spec:
                  external: {endpoints: ["%s"]%s}
                %s
                """
                        .formatted(name, ENDPOINT, installation, hosts);
        return new ClusterRegistry(
                        ManagerState.open(root.resolve(name)),
                        ClusterConnector.system(InstantSource.system()),
                        new Random(1))
                .adopt(
                        (AdoptedSpec)
                                new SpecReader(root.resolve("store"))
                                        .readStored("spec", yaml)
                                        .orThrow(),
                        Map.of(),
                        Optional.empty(),
                        Optional.empty(),
                        SettingsConfirmation.NONE);
    }

    private static String peerUrl(int host) {
        return "https://192.0.2.%d:2380".formatted(host);
    }

    private static EtcdNode.Member settings(String name, String peerUrl, String... initialCluster) {
        return new EtcdNode.Member(
                name,
                peerUrl,
                List.of(initialCluster),
                Optional.empty(),
                EtcdVersion.DEFAULT,
                RestartTiming.DEFAULT);
    }

    private AdoptedNode shell(int host) throws IOException {
        return cluster.node(cluster.spec().access().hosts().get(host - 1));
    }

    private EtcdNode node(int host) throws IOException {
        return node(host, settings("etcd" + host, peerUrl(host)));
    }

    private EtcdNode node(int host, EtcdNode.Member settings) throws IOException {
        return new KnownNode(shell(host), settings, false);
    }

    private EtcdNode unit(int host, EtcdNode.Member settings) throws IOException {
        return new SystemdNode(
                shell(host),
                settings,
                "etcd.service",
                List.of(),
                Optional.empty(),
                List.of(),
                true);
    }

    private Nodes nodes(Map<String, OperatorException> lost, EtcdNode... usable)
            throws IOException {
        return new Nodes(
                cluster,
                cluster.spec().access().hosts(),
                List.of(usable),
                new TreeMap<>(lost),
                Optional.empty());
    }

    private Nodes nodes(EtcdNode... usable) throws IOException {
        return nodes(Map.of(), usable);
    }

    private static Membership.Member member(int host, String peerUrl, boolean learner) {
        return new Membership.Member(
                new MemberId(host), "etcd" + host, List.of(peerUrl), List.of(), learner);
    }

    private static Membership.Member voter(int host) {
        return member(host, peerUrl(host), false);
    }

    /// Returns the view of a cluster with the voters on the first hosts.
    private static ClusterView voters(int count) {
        return view(IntStream.rangeClosed(1, count).mapToObj(NodesTest::voter).toList());
    }

    private static ClusterView view(List<Membership.Member> members) {
        return new ClusterView(
                Instant.EPOCH, Optional.of(new Membership(7, 2, true, members)), List.of());
    }

    private static ClusterView withResponseFrom(int host, ClusterView view) {
        var status =
                new ProbeResult.Answered(
                        new MemberId(host),
                        7,
                        Optional.empty(),
                        false,
                        2,
                        9,
                        9,
                        5,
                        "3.6.16",
                        "",
                        4096,
                        4096,
                        false,
                        true,
                        List.of(),
                        List.of());
        return new ClusterView(
                view.at(),
                view.membership(),
                List.of(),
                view.members(),
                List.of(new EndpointView(URI.create(ENDPOINT), status)));
    }

    private static Matches match(
            Nodes nodes, ClusterView view, Map<EtcdNode, HostFacts.Writer> writers)
            throws IOException {
        return Matches.of(nodes.memberList(view), nodes.usable(), writers);
    }

    private static List<String> omitted(Nodes nodes, ClusterView view) throws Exception {
        return nodes.requireMembers(
                view, match(nodes, view, Map.of()), /* skipUnreachable= */ false);
    }

    private static List<String> omittedWithOverride(Nodes nodes, ClusterView view)
            throws Exception {
        return nodes.requireMembers(
                view, match(nodes, view, Map.of()), /* skipUnreachable= */ true);
    }

    private static void expectOnlyAnOverrideOmits(
            Nodes nodes, ClusterView view, String problem, String name) throws Exception {
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> omitted(nodes, view))
                .withMessageContaining(problem)
                .satisfies(refusal ->
                        assertThat(refusal.remedy().text())
                                .contains(
                                        "if these are lost for good: " + name,
                                        "--override unreachable-hosts"));
        assertThat(omittedWithOverride(nodes, view)).containsExactly(name);
    }

    @Test
    void refusesAnInstallationThatQuorateCannotStop() throws IOException {
        try (AdoptedCluster unknown = adopt("other", "", "")) {
            OperatorException expected =
                    new AdoptedRefusals("other", unknown.spec().access())
                            .lacks(Capability.REPLACE_DATA);

            assertThatThrownBy(() -> Nodes.read(unknown)).hasMessage(expected.getMessage());
        }
    }

    @Test
    void refusesASpecWithoutHosts() throws IOException {
        try (AdoptedCluster bare = adopt("other", ", installation: systemd", "")) {
            assertThatThrownBy(() -> Nodes.read(bare))
                    .hasMessageContaining("the spec lists no hosts");
        }
    }

    @Test
    void toleratesSilentAndEmptyNodesOnlyNextToAUsableOne() throws IOException {
        OperatorException empty = ErrorCode.NODE_EMPTY.error("h2 has no unit", Remedy.RETRY);
        Map<String, OperatorException> lost = Map.of("h2", empty, "h3", SILENT);

        assertThatCode(nodes(lost, node(1))::requireUsable).doesNotThrowAnyException();
        assertThatThrownBy(nodes(lost)::requireUsable).isSameAs(empty);
    }

    @Test
    void refusesANodeThatRespondsButCannotBeUsed() throws IOException {
        OperatorException unsupported =
                ErrorCode.UNIT_UNSUPPORTED.error("h3 runs a container", Remedy.RETRY);

        assertThatThrownBy(nodes(Map.of("h3", unsupported), node(1), node(2))::requireUsable)
                .isSameAs(unsupported);
    }

    @Test
    void offersToRemoveANodeThatDeniesTheLogin() throws IOException {
        OperatorException denied =
                ErrorCode.HOST_COMMAND_FAILED
                        .error("permission denied", Remedy.RETRY)
                        .as(Failure.HOST_ACCESS);

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(nodes(Map.of("h3", denied), node(1), node(2))::requireUsable)
                .satisfies(refusal ->
                        assertThat(refusal.remedy().text()).contains("remove it from `hosts`"));
    }

    @Test
    void acceptsTheNodesOfAllVotersWithoutThatOfALearner() throws Exception {
        ClusterView view = view(List.of(voter(1), voter(2), member(3, peerUrl(3), true)));

        assertThat(omitted(nodes(node(1), node(2)), view)).isEmpty();
    }

    @Test
    void refusesANodeThatIsNoMemberEvenWithTheOverride() {
        assertThatThrownBy(() -> omittedWithOverride(nodes(node(1), node(2), node(3)), voters(2)))
                .hasMessageContaining("etcd on node h3 (%s) is not a known member", peerUrl(3));
    }

    @Test
    void acceptsANodeThatARepairHasRemoved() throws Exception {
        var removed = new KnownNode(shell(3), node(3).member(), /* blocked= */ true);

        assertThat(omitted(nodes(node(1), node(2), removed), voters(2))).isEmpty();
    }

    @Test
    void acceptsANodeThatHadJoinedTheFirstOneBeforeItBootstrappedAlone() throws Exception {
        EtcdNode joined = node(2, settings("etcd2", peerUrl(2), "etcd1=" + peerUrl(1)));

        assertThat(omitted(nodes(node(1), joined), voters(1))).isEmpty();
    }

    @Test
    void refusesAUnitWithAnotherAddressThanItsMember() throws IOException {
        EtcdNode moved = unit(1, settings("etcd1", peerUrl(9)));
        Matches matches = match(nodes(moved), voters(1), Map.of(moved, dataOf(1, 7)));

        assertThatThrownBy(() -> nodes(moved).requireMembers(voters(1), matches, true))
                .hasMessageContaining("is %s, but its member has %s", peerUrl(9), peerUrl(1));
    }

    @Test
    void findsAUnitsMemberByItsDataAndKeepsItsPeerUrl() throws Exception {
        EtcdNode unit = unit(1, settings("etcd1", "https://h1.example.com:2380"));
        Nodes nodes = nodes(unit);

        Matches matches = match(nodes, voters(1), Map.of(unit, dataOf(1, 7)));

        assertThat(nodes.requireMembers(voters(1), matches, false)).isEmpty();
        assertThat(matches.withoutMember()).isEmpty();
        assertThat(matches.restoredUrl(unit)).isEqualTo(peerUrl(1));
        assertThat(matches.notes())
                .singleElement()
                .asString()
                .contains("keeps the peer URL " + peerUrl(1));
    }

    @Test
    void findsTheMemberOfAnEmptyUnitByItsInitialClusterAndKeepsTheOwnersToken() throws Exception {
        String listed = "https://h1.example.com:2380";
        EtcdNode unit =
                unit(
                        1,
                        new EtcdNode.Member(
                                "etcd1",
                                peerUrl(1),
                                List.of("etcd1=" + listed),
                                Optional.of("owner"),
                                EtcdVersion.DEFAULT,
                                RestartTiming.DEFAULT));
        var nodes =
                new Nodes(
                        cluster,
                        List.of(unit.shell().host()),
                        List.of(unit),
                        new TreeMap<>(),
                        Optional.empty());
        String id = MemberId.ofBootstrap(listed, "owner").toString();
        remember(
                List.of(
                        new KnownMembers.Member(
                                id, "etcd1", List.of(listed), Optional.empty(), Optional.empty())),
                List.of());

        Matches matches = match(nodes, NO_MEMBER_LIST, Map.of());

        assertThat(omitted(nodes, NO_MEMBER_LIST)).isEmpty();
        assertThat(matches.restoredUrl(unit)).isEqualTo(listed);
        assertThat(nodes.ownersClusterToken(List.of(unit), matches)).contains("owner");
    }

    @Test
    void doesNotTakeAnEmptyNodeForTheMemberAtItsFormerAddress() throws Exception {
        EtcdNode moved = unit(1, settings("etcd1", peerUrl(9), "etcd1=" + peerUrl(1)));

        expectOnlyAnOverrideOmits(nodes(moved), voters(1), "runs member etcd1", "etcd1");
    }

    @Test
    void refusesDataOfAnotherClusterAndACopyOfAnotherNodesData() throws Exception {
        EtcdNode other = node(2, settings("etcd2", peerUrl(9)));
        Nodes nodes = nodes(node(1), other);

        for (HostFacts.Writer data : List.of(dataOf(2, 8), dataOf(1, 7))) {
            Matches matches = match(nodes, voters(2), Map.of(other, data));

            assertThatThrownBy(() -> nodes.requireMembers(voters(2), matches, true))
                    .hasMessageContaining("etcd on node h2 (%s) is not a known member", peerUrl(9));
        }
    }

    @Test
    void identifiesAMemberWithTheDefaultPeerUrlByItsName() throws Exception {
        ClusterView view = view(List.of(member(1, "http://localhost:2380", false)));

        assertThat(omitted(nodes(unit(1, node(1).member())), view)).isEmpty();
    }

    @Test
    void refusesTwoHostsWithOneMemberNameOrPeerUrl() throws IOException {
        Nodes oneName = nodes(node(1), node(2, settings("etcd1", peerUrl(2))));
        Nodes oneUrl = nodes(node(1), node(2, settings("etcd2", peerUrl(1))));

        for (Nodes nodes : List.of(oneName, oneUrl)) {
            assertThatThrownBy(() -> omittedWithOverride(nodes, voters(2)))
                    .hasMessageContaining("the same etcd member name or peer URL");
        }
    }

    @Test
    void omitsASilentNodeOnlyWithTheOverride() throws Exception {
        expectOnlyAnOverrideOmits(
                nodes(Map.of("h3", SILENT), node(1), node(2)), voters(3), "h3 is silent", "h3");
    }

    @Test
    void omitsAVoterWithoutAHostOnlyWithTheOverride() throws Exception {
        expectOnlyAnOverrideOmits(
                nodes(node(1), node(2), node(3)),
                voters(4),
                "no host in the spec runs member etcd4",
                "etcd4");
    }

    @Test
    void neverOmitsAVoterThatResponds() {
        assertThatThrownBy(() ->
                        omittedWithOverride(
                                nodes(Map.of("h3", SILENT), node(1), node(2)),
                                withResponseFrom(3, voters(3))))
                .hasMessageContaining("h3 is silent; etcd still responds there");
    }

    @Test
    void refusesAVoterThatRespondsAndHasNoHost() {
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        omitted(nodes(node(1), node(2), node(3)), withResponseFrom(4, voters(4))))
                .withMessageContaining("no host in the spec runs member etcd4")
                .extracting(OperatorException::failure)
                .isEqualTo(Failure.REFUSED);
    }

    @Test
    void namesASilentHostThatMayRunAVoterUnderAnotherAddress() {
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        omitted(
                                nodes(Map.of("h3", SILENT), node(1), node(2)),
                                withResponseFrom(4, view(List.of(voter(1), voter(2), voter(4))))))
                .withMessageContainingAll("member etcd4", "cannot inspect: h3")
                .extracting(OperatorException::failure)
                .isEqualTo(Failure.REFUSED);
    }

    @Test
    void omitsAVanishedMemberOnlyWithTheOverride() throws Exception {
        String vanished = "https://192.0.2.9:2379";
        remember(
                List.of(),
                List.of(
                        new KnownMembers.Former(
                                vanished, Instant.parse("2999-01-01T00:00:00Z"), false)));

        expectOnlyAnOverrideOmits(
                nodes(node(1)), voters(1), "vanished from the member list", vanished);
    }

    @Test
    void doesNotMissAMemberThatRespondsAtTheSameEndpointWithAnotherId() throws Exception {
        String endpoint = "https://etcd.example.com:2379";
        remember(
                List.of(
                        new KnownMembers.Member(
                                new MemberId(1).toString(),
                                "etcd1",
                                List.of(peerUrl(1)),
                                Optional.of(endpoint),
                                Optional.empty())),
                List.of(
                        new KnownMembers.Former(
                                endpoint, Instant.parse("2999-01-01T00:00:00Z"), false)));

        assertThat(omitted(nodes(node(1)), voters(1))).isEmpty();
    }

    @Test
    void findsALoopbackEndpointOnlyOnTheHostThatIsThisMachine() throws IOException {
        String loopback = "https://127.0.0.1:2379";
        assertThat(nodes().hostAt(loopback)).isEmpty();

        cluster.close();
        cluster =
                adopt(
                        "single",
                        ", installation: kubeadm",
                        "  hosts: [{name: cp1, address: 192.0.2.1, local: true}]");

        assertThat(nodes().hostAt(loopback)).contains("cp1");
    }

    @Test
    void findsAnOmittedVoterInTheLastKnownMembersWhileEtcdIsDown() throws Exception {
        remember(List.of(known(1), known(4)), List.of());

        expectOnlyAnOverrideOmits(nodes(node(1)), NO_MEMBER_LIST, "runs member etcd4", "etcd4");
    }

    @Test
    void findsAnOmittedVoterInTheSettingsIfNoMemberListWasEverSeen() throws Exception {
        EtcdNode first =
                node(
                        1,
                        settings(
                                "etcd1", peerUrl(1), "etcd1=" + peerUrl(1), "etcd4=" + peerUrl(4)));

        expectOnlyAnOverrideOmits(nodes(first), NO_MEMBER_LIST, "runs member etcd4", "etcd4");
    }

    @Test
    void refusesAMemberWithSeveralPeerUrls() {
        assertThatThrownBy(() -> settings("etcd1", peerUrl(1) + "," + peerUrl(2)))
                .hasMessage("has more than one peer URL");
    }

    @Test
    void doesNotFinishANodeWhoseApiServerIsNotReady() {
        assertThatThrownBy(() -> NodeDriver.finish(node(1), Deadline.after(Duration.ZERO)))
                .hasMessageContaining("node h1 did not become ready in time: connection refused");
    }

    private static HostFacts.Writer dataOf(int member, long clusterId) {
        return new HostFacts.Writer(new MemberId(member), clusterId);
    }

    private static KnownMembers.Member known(int host) {
        return new KnownMembers.Member(
                new MemberId(host).toString(),
                "etcd" + host,
                List.of(peerUrl(host)),
                Optional.empty(),
                Optional.empty());
    }

    private void remember(List<KnownMembers.Member> members, List<KnownMembers.Former> former)
            throws IOException {
        cluster.state()
                .write(
                        new KnownMembers(
                                KnownMembers.NONE.format(),
                                List.of(ENDPOINT),
                                7,
                                members,
                                former,
                                List.of(),
                                Optional.empty()));
    }
}
