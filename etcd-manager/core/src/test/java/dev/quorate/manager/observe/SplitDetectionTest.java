package dev.quorate.manager.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.host.local.LocalHost;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;

/// Uses three members with the same cluster ID that all serve linearizable reads.
class SplitDetectionTest {
    private static final List<Long> ALL = List.of(1L, 2L, 3L);

    @TempDir Path directory;
    private ClusterSpec spec;

    @BeforeEach
    void specify() throws Exception {
        spec =
                new LocalClusterSpec(TestPorts.of(directory), Set.of())
                        .create("c", 3, EtcdVersion.DEFAULT, directory.resolve("data"));
    }

    @Test
    void detectsSplitAfterForceNewCluster() throws Exception {
        for (var forced : ALL) {
            var others = ALL.stream().filter(id -> !id.equals(forced)).toList();
            var etcd = new ScriptedEtcd();
            etcd.say(forced, forced, List.of(forced));
            others.forEach(other -> etcd.say(other, others.getFirst(), ALL));

            assertThat(membership(etcd).split())
                    .contains(name(forced) + " lists the members c-" + forced)
                    .contains(name(others.getFirst()) + " lists the members c-1, c-2, c-3");
        }
    }

    @Test
    void electionOrConcurrentMembershipChangeIsNotSplit() throws Exception {
        var elected = new ScriptedEtcd();
        elected.say(1, 1, ALL);
        elected.say(2, 2, ALL);
        elected.say(3, 2, ALL);
        assertThat(membership(elected).split()).isEmpty();

        var two = List.of(1L, 2L);
        var changed = new ScriptedEtcd();
        changed.say(1, 1, ALL);
        changed.say(1, 1, two);
        changed.say(2, 2, two);
        changed.say(3, 2, two);
        assertThat(membership(changed).split()).isEmpty();
    }

    private Membership membership(Etcd etcd) throws InterruptedException {
        var hosts = new LocalHost(directory.resolve("home"), InstantSource.system());
        return new Observer(
                        new Probes(etcd, Duration.ZERO),
                        hosts,
                        InstantSource.system(),
                        FanOut.threads(3),
                        (_, _) -> List.of(),
                        () -> Optional.of(1L),
                        UnaryOperator.identity())
                .observe(
                        spec,
                        new ExpectedOwner("manager-1", "uid-1", new Incarnation("c-1")),
                        Duration.ofSeconds(10))
                .membership()
                .orElseThrow();
    }

    private String name(long id) {
        return spec.hosts().get((int) id - 1).name();
    }

    private final class ScriptedEtcd implements Etcd {
        private final Map<Long, Long> leaders = new HashMap<>();
        private final Map<Long, Queue<List<Long>>> lists = new HashMap<>();

        /// @param responses the successive responses; the last one repeats
        void say(long member, long leader, List<Long> responses) {
            leaders.put(member, leader);
            lists.computeIfAbsent(member, _ -> new ArrayDeque<>()).add(responses);
        }

        private long at(Endpoint endpoint) {
            return LongStream.rangeClosed(1, 3)
                    .filter(id ->
                            Observer.endpoint(spec.hosts().get((int) id - 1)).equals(endpoint))
                    .findFirst()
                    .orElseThrow();
        }

        @Override
        public void maintain(Endpoint endpoint, Maintenance request, Duration deadline) {
            throw new UnsupportedOperationException();
        }

        @Override
        public EndpointProbe probe(Endpoint endpoint, Duration deadline) {
            var id = at(endpoint);
            return new EndpointProbe(
                    Optional.of(
                            new EndpointProbe.Status(
                                    1,
                                    new MemberId(id),
                                    Optional.ofNullable(leaders.get(id)).map(MemberId::new),
                                    false,
                                    7,
                                    9,
                                    9,
                                    5,
                                    "3.6.18",
                                    "",
                                    0,
                                    0,
                                    List.of())),
                    true,
                    true,
                    List.of(),
                    "");
        }

        @Override
        public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline) {
            var id = at(endpoint);
            var responses = Objects.requireNonNull(lists.get(id));
            var ids = responses.size() > 1 ? responses.remove() : responses.element();
            return new MemberList(
                    1,
                    new MemberId(id),
                    7,
                    barrier,
                    ids.stream()
                            .map(each ->
                                    new EtcdMember(
                                            new MemberId(each),
                                            "c-" + each,
                                            List.of(spec.hosts().get((int) (each - 1)).peerUrl()),
                                            List.of(),
                                            false))
                            .toList());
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
        public void close() {}
    }
}
