package dev.quorate.tests.hosts.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.OperatorException;
import dev.quorate.app.wiring.Ports;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.node.LogHeader;
import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.TestServices;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.time.InstantSource;
import java.util.HashMap;
import java.util.Optional;
import java.util.Set;

/// The behavior that the planner relies on, for every [NodeHosts].
public abstract class NodeHostsContract {
    private static final LogHeader HEADER = new LogHeader(new MemberId(0xfeedL), 0xc105L);

    @RegisterExtension protected final Quorate quorate = Quorate.offlineForEachTest();

    /// Starts three members, and registers them as `prod`.
    protected abstract void start() throws Exception;

    /// Does everything with which the owner would get a stopped etcd to run again.
    protected abstract void tryToStart(String host) throws Exception;

    private interface Calls {
        void on(NodeHosts nodes, NodeHosts.Inspector inspector, HostSpec host) throws Exception;
    }

    /// Makes calls for the first host, as a new process would.
    private void inNewProcess(Calls calls) throws Exception {
        var variables = new HashMap<>(System.getenv());
        variables.putAll(quorate.environment());
        try (var cluster =
                (AdoptedCluster)
                        TestServices.system(variables, InstantSource.system())
                                .clusters()
                                .open("prod")) {
            AdoptedAccess access = cluster.spec().access();
            SshHost.Owner manager =
                    cluster.node(AdoptedAccess.host("any", "127.0.0.1", Optional.empty()))
                            .manager();
            try (NodeHosts nodes =
                    Ports.system(variables, InstantSource.system())
                            .connector()
                            .nodes()
                            .connect(manager, access)) {
                ClusterView api = cluster.observe(Cluster.PROBE_TIMEOUT);
                NodeHosts.Survey survey =
                        nodes.survey(access, api, Observer.Purpose.CHANGE, Set.of());
                calls.on(nodes, survey.inspector(), survey.hosts().getFirst());
            }
        }
    }

    private static void assertRefused(ThrowingCallable call, String cause) {
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(call)
                .withMessageContaining(cause);
    }

    @Test
    void changesDataOnlyWhileBlockedAndStartsOnlyWithALog() throws Exception {
        start();

        inNewProcess((nodes, inspector, host) -> {
            NodeFacts facts = inspector.inspect(host);
            assertThat(facts.service().activity()).isEqualTo(Activity.RUNNING);
            assertThat(facts.service().processAge()).isPresent();
            assertThat(nodes.log(host, 5)).hasSize(5);
            assertRefused(() -> nodes.quarantine(host, "test"), "after Quorate had");
            assertRefused(() -> nodes.writeLogHeader(host, HEADER), "after Quorate had");
            nodes.stop(host);
            nodes.stop(host);
            tryToStart(host.name());
        });
        inNewProcess((nodes, inspector, host) -> {
            NodeFacts facts = inspector.inspect(host);
            assertThat(facts.service().activity()).isEqualTo(Activity.BLOCKED);
            assertThat(facts.service().processAge()).isEmpty();
            assertThat(facts.storage().data()).isEqualTo(HostView.Data.PRESENT);
            assertThat(facts.storage().writable()).isTrue();
            assertThat(facts.log().writer()).isPresent();
            assertRefused(() -> nodes.writeLogHeader(host, HEADER), "is not empty");
            quorate.succeed("member", "start", host.name(), "-c", "prod");
            assertThat(quorate.run("member", "list", "-c", "prod", "-o", "json").out())
                    .contains(facts.log().writer().get().member().toString());
        });
        inNewProcess((nodes, _, host) -> {
            nodes.stop(host);
            assertThat(nodes.quarantine(host, "test").orElseThrow())
                    .containsPattern("quarantine-.*-test");
            assertThat(nodes.quarantine(host, "test")).isEmpty();
            assertRefused(() -> nodes.start(host), "has no log");
        });
        inNewProcess((nodes, inspector, host) -> {
            assertThat(inspector.inspect(host).service().activity()).isEqualTo(Activity.BLOCKED);
            assertThat(inspector.inspect(host).storage().data()).isEqualTo(HostView.Data.NONE);
            nodes.writeLogHeader(host, HEADER);
            HostFacts.Writer writer = inspector.inspect(host).log().writer().orElseThrow();
            assertThat(new LogHeader(writer.member(), writer.clusterId())).isEqualTo(HEADER);
        });
        inNewProcess((_, _, host) ->
                quorate.succeed("member", "replace", host.name(), "-c", "prod", "--yes"));

        assertThat(quorate.run("cluster", "status", "-c", "prod").out()).contains("3/3 healthy");
    }
}
