package dev.quorate.tests.local.model;

import static org.awaitility.Awaitility.await;

import dev.quorate.manager.simulation.ClusterAction;
import dev.quorate.manager.simulation.ClusterAction.Mode;
import dev.quorate.manager.simulation.TestCluster;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.local.model.Gateway.Answer;
import dev.quorate.tests.support.EtcdTestBinaries;

import org.awaitility.core.ConditionTimeoutException;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// A [TestCluster] that runs real etcd processes on the loopback address.
final class EtcdTestbed implements TestCluster, AutoCloseable {
    private static final Duration ANSWER_DEADLINE = Duration.ofMillis(2_500);
    private static final Duration REST_DEADLINE = Duration.ofSeconds(15);

    /// etcd's `HealthInterval` plus the time that two running members may need to connect.
    private static final Duration CALM = Duration.ofMillis(5_700);

    /// Connections younger than this have not reached `HealthInterval`.
    private static final Duration YOUNG = Duration.ofMillis(4_700);

    /// How long a state with a running but unavailable member must last, because that member may be
    /// about to exit.
    private static final Duration STABLE_TIME = Duration.ofMillis(400);

    /// etcd gives a member one second to respond after it has removed itself.
    private static final Duration SELF_REMOVAL_TIMEOUT = Duration.ofSeconds(2);

    /// An ID that no member has.
    private static final String FOREIGN = "18193";

    private final HttpClient http;
    private final List<MemberSlot> places;
    private final Map<Integer, String> lastIds = new HashMap<>();
    private final Map<Integer, Long> addedAtSecond = new HashMap<>();
    private final int initialMembers;
    private final Thread atExit = new Thread(this::killAll);
    private List<Integer> listed;
    private int voters;
    private boolean young;
    private long startedAt;
    private long restedAt;
    private String term = "";
    private String leader = "";

    private EtcdTestbed(HttpClient http, List<MemberSlot> places, int initialMembers) {
        this.http = http;
        this.places = places;
        this.initialMembers = initialMembers;
        this.listed = IntStream.range(0, initialMembers).boxed().toList();
    }

    /// Creates a bench.
    ///
    /// @param directory an empty directory, which the caller deletes
    /// @param initialMembers the number of initial members
    /// @param count the number of member slots
    static EtcdTestbed of(
            EtcdTestBinaries programs,
            HttpClient http,
            Path directory,
            int initialMembers,
            int count) {
        // A joining member contacts its peers in URL order.
        var ports = IntStream.range(0, 2 * count).map(_ -> TestPorts.free()).sorted().toArray();
        var places = new ArrayList<MemberSlot>();
        for (var place = 0; place < count; place++) {
            var name = ClusterAction.name(place);
            places.add(
                    new MemberSlot(programs, name, directory, ports[count + place], ports[place]));
        }
        var bench = new EtcdTestbed(http, places, initialMembers);
        Runtime.getRuntime().addShutdownHook(bench.atExit);
        return bench;
    }

    @Override
    public String perform(ClusterAction move) throws Exception {
        return switch (move) {
            case ClusterAction.Bootstrap() -> bootstrap();
            case ClusterAction.Add(var through, var place, var learner) ->
                    add(through, place, learner);
            case ClusterAction.Promote(var through, var place) ->
                    request(through, "cluster/member/promote", id("ID", place));
            case ClusterAction.Remove(var through, var place) -> remove(through, place);
            case ClusterAction.TransferLeadership(var through, var place) ->
                    request(through, "maintenance/transfer-leadership", id("targetID", place));
            case ClusterAction.Put(var through) ->
                    request(through, "kv/put", "{\"key\":\"a2V5\",\"value\":\"dmFsdWU=\"}");
            case ClusterAction.Kill(var place) -> {
                places.get(place).kill();
                yield "";
            }
            case ClusterAction.Stop(var place) -> {
                places.get(place).stop();
                yield "";
            }
            case ClusterAction.Wipe(var place) -> {
                places.get(place).wipe();
                yield "";
            }
            case ClusterAction.Start(var place, var mode) -> start(place, mode);
            case ClusterAction.Wait() -> calm();
        };
    }

    private String bootstrap() throws IOException {
        for (var place = 0; place < initialMembers; place++) {
            start(place, Mode.NEW);
        }
        return "";
    }

    private String calm() {
        if (young) {
            await().atMost(CALM.plus(REST_DEADLINE))
                    .pollInSameThread()
                    .until(() -> System.nanoTime() - restedAt > CALM.toNanos());
        }
        young = false;
        return "";
    }

    /// Adds a member. The ID derives from the URL and the current second, so a second addition
    /// within the same second would be refused for an unrelated reason.
    private String add(int through, int place, boolean learner)
            throws InconclusiveException, InterruptedException {
        await().atMost(ANSWER_DEADLINE)
                .pollInSameThread()
                .until(() -> second() > addedAtSecond.getOrDefault(place, 0L));
        var reply =
                request(
                        through,
                        "cluster/member/add",
                        "{\"peerURLs\":[\"%s\"],\"isLearner\":%s}"
                                .formatted(places.get(place).peerUrl(), learner));
        addedAtSecond.put(place, second());
        requireYoungConnections();
        return reply;
    }

    /// Removes a member. A member that removes itself may exit before it responds.
    private String remove(int through, int place)
            throws InconclusiveException, InterruptedException {
        var reply = request(through, "cluster/member/remove", id("ID", place));
        requireYoungConnections();
        return through == place
                        && reply.equals(NO_ANSWER)
                        && places.get(place).endsWithin(SELF_REMOVAL_TIMEOUT)
                ? DONE
                : reply;
    }

    private static long second() {
        return System.currentTimeMillis() / 1_000;
    }

    private void requireYoungConnections() throws InconclusiveException {
        if (young && voters > 1 && System.nanoTime() - startedAt > YOUNG.toNanos()) {
            throw new InconclusiveException("request sent too long after a member started");
        }
    }

    private String id(String field, int place) {
        return "{\"%s\":\"%s\"}".formatted(field, lastIds.getOrDefault(place, FOREIGN));
    }

    private Gateway gateway(int place) {
        return new Gateway(http, places.get(place).clientPort());
    }

    private String request(int through, String path, String json) throws InterruptedException {
        return switch (gateway(through).call(path, json, ANSWER_DEADLINE)) {
            case Answer.Done(var body) -> {
                if (body.has("members")) {
                    remember(body.path("members"));
                }
                yield DONE;
            }
            case Answer.Refused(var words) -> words;
            case Answer.NoResponse() -> NO_ANSWER;
        };
    }

    private void remember(JsonNode members) {
        var now = new ArrayList<Integer>();
        voters = 0;
        for (var member : members) {
            var place = MemberSlot.of(places, member);
            now.add(place);
            lastIds.put(place, member.path("ID").asString());
            voters += member.path("isLearner").asBoolean(false) ? 0 : 1;
        }
        listed = now.stream().sorted().toList();
    }

    private String start(int place, Mode mode) throws IOException {
        var flags = new ArrayList<String>();
        if (mode == Mode.NEW) {
            flags.add("--initial-cluster-state=new");
            flags.add("--initial-cluster-token=token");
            flags.add(
                    "--initial-cluster="
                            + list(IntStream.range(0, initialMembers).boxed().toList()));
        } else {
            flags.add("--initial-cluster-state=existing");
            flags.add("--initial-cluster=" + list(given(place, mode == Mode.SHORT)));
        }
        startedAt = System.nanoTime();
        young = true;
        places.get(place).start(flags);
        return "";
    }

    private List<Integer> given(int place, boolean shortened) {
        var given = new ArrayList<>(listed);
        if (!given.contains(place)) {
            given.add(place);
            given.sort(null);
        }
        if (shortened && given.getLast() == place) {
            given.removeFirst();
        } else if (shortened) {
            given.removeLast();
        }
        return given;
    }

    private String list(List<Integer> given) {
        return given.stream()
                .map(place -> ClusterAction.name(place) + "=" + places.get(place).peerUrl())
                .collect(Collectors.joining(","));
    }

    @Override
    public String settle(String expected) throws Exception {
        var coming = new StatePoller(expected);
        try {
            await().atMost(REST_DEADLINE)
                    .pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(50))
                    .until(coming::arrived);
        } catch (ConditionTimeoutException e) {
            return coming.seen.description();
        }
        restedAt = System.nanoTime();
        noteTerm(coming.seen, expected);
        return coming.seen.description();
    }

    /// Rejects sequences with a spontaneous election. It resets the leader's replication progress,
    /// on which later steps depend.
    private void noteTerm(ObservedCluster seen, String expected) throws InconclusiveException {
        var leads = leaderIn(expected);
        if (!leads.isEmpty() && leads.equals(leader) && !seen.term().equals(term)) {
            throw new InconclusiveException("unexpected election in term " + term);
        }
        leader = leads;
        term = seen.term();
    }

    private static String leaderIn(String look) {
        var star = look.indexOf('*');
        return star < 0 ? "" : look.substring(look.lastIndexOf(' ', star) + 1, star);
    }

    /// Polls for an expected state.
    private final class StatePoller {
        private final String expected;
        private ObservedCluster seen = ObservedCluster.NOTHING;
        private long equalSince;

        StatePoller(String expected) {
            this.expected = expected;
        }

        boolean arrived() throws InterruptedException {
            seen = ObservedCluster.of(places, http);
            if (!seen.members().isMissingNode()) {
                remember(seen.members());
            }
            var now = System.nanoTime();
            if (!seen.description().equals(expected) || !seen.caughtUp()) {
                equalSince = 0;
                alignLeader();
                return false;
            }
            equalSince = equalSince == 0 ? now : equalSince;
            return seen.allServe() || now - equalSince > STABLE_TIME.toNanos();
        }

        private void alignLeader() throws InterruptedException {
            var wanted = leaderIn(expected);
            var leads = leaderIn(seen.description());
            if (!wanted.isEmpty()
                    && !leads.isEmpty()
                    && !wanted.equals(leads)
                    && seen.description().replace("*", "").equals(expected.replace("*", ""))) {
                gateway(ClusterAction.place(leads))
                        .call(
                                "maintenance/transfer-leadership",
                                id("targetID", ClusterAction.place(wanted)),
                                ANSWER_DEADLINE);
            }
        }
    }

    private void killAll() {
        places.forEach(MemberSlot::kill);
    }

    @Override
    public void close() {
        killAll();
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException e) {
            // The JVM is already shutting down.
            killAll();
        }
    }
}
