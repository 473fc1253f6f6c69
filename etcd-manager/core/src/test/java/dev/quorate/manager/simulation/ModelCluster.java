package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.host.MemberFailure.Cause;
import dev.quorate.manager.simulation.ClusterAction.Mode;
import dev.quorate.manager.simulation.Entry.Change;
import dev.quorate.manager.simulation.ObservedState.ListedMember;
import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Implements [TestCluster] with the etcd model.
public final class ModelCluster implements TestCluster {
    private static final long FOREIGN = 0x4711;

    /// Long enough for an election. Twice this is less than the five seconds of
    /// [ClusterAction.Wait].
    private static final Duration SETTLE_TIME = Duration.ofMillis(2_900);

    private static final Duration WAIT_TIME = Duration.ofMillis(6_500);

    private final World world;
    private final int initialMembers;
    private final Map<Integer, Long> lastIds = new HashMap<>();
    private int puts;

    /// @param initialMembers the number of initial members
    /// @param places the number of member slots
    public ModelCluster(String version, int initialMembers, int places) {
        this(new ReconfigurationRules(EtcdVersion.parse(version)), version, initialMembers, places);
    }

    ModelCluster(ReconfigurationRules rules, String version, int initialMembers, int places) {
        var spec =
                Scenario.spec(
                        version,
                        initialMembers,
                        places - initialMembers,
                        new ReplacementSettings(false, Duration.ZERO, Duration.ZERO, 0));
        var scenario =
                new Scenario(
                        1,
                        spec,
                        true,
                        0,
                        20_000,
                        1,
                        Duration.ofDays(1),
                        false,
                        Duration.ZERO,
                        List.of());
        this.initialMembers = initialMembers;
        this.world = new World(scenario, false, rules);
        world.invariants().disable();
    }

    private Machine at(int place) {
        return world.machines().get(place);
    }

    @Override
    public String perform(ClusterAction move) {
        world.raft().settle();
        return switch (move) {
            case ClusterAction.Bootstrap() -> bootstrap();
            case ClusterAction.Add(var through, var place, var learner) ->
                    add(through, place, learner);
            case ClusterAction.Promote(var through, var place) ->
                    change(through, new MembershipChange.Promote(idAt(place)));
            case ClusterAction.Remove(var through, var place) ->
                    change(through, new MembershipChange.Remove(idAt(place)));
            case ClusterAction.TransferLeadership(var through, var place) ->
                    change(through, new MembershipChange.MoveLeader(idAt(place)));
            case ClusterAction.Put(var through) -> put(through);
            case ClusterAction.Kill(var place) -> end(place);
            case ClusterAction.Stop(var place) -> end(place);
            case ClusterAction.Wipe(var place) -> wipe(place);
            case ClusterAction.Start(var place, var mode) -> start(place, mode);
            case ClusterAction.Wait() -> pass(WAIT_TIME);
        };
    }

    private String bootstrap() {
        world.startHeartbeats();
        for (var place = 0; place < initialMembers; place++) {
            start(place, Mode.NEW);
        }
        return "";
    }

    private String end(int place) {
        at(place).kill();
        return "";
    }

    private String wipe(int place) {
        at(place).wipe(false);
        return "";
    }

    private String pass(Duration time) {
        world.timeline().runUntil(world.now() + time.toNanos());
        world.raft().settle();
        return "";
    }

    private Optional<Member> process(int place) {
        return at(place).process().filter(Member::responds);
    }

    private String put(int through) {
        var asked = process(through);
        if (asked.isPresent() && isLearner(through)) {
            return EtcdRejection.ASKED_A_LEARNER.message();
        }
        return asked.isPresent() && world.raft().propose(asked.get(), new Change.Write(puts++, 1))
                ? DONE
                : NO_ANSWER;
    }

    private String add(int through, int place, boolean learner) {
        var url = at(place).spec().peerUrl();
        var change = new MembershipChange.AddLearner(url);
        if (learner || isLearner(through)) {
            return change(through, change);
        }
        var request = new MembershipRequest(world, "bench", at(through), change);
        return process(through)
                .map(asked -> reply(request.add(asked, url, false)))
                .orElse(NO_ANSWER);
    }

    private String change(int through, MembershipChange change) {
        return reply(new MembershipRequest(world, "bench", at(through), change).handle());
    }

    private static String reply(ChangeOutcome outcome) {
        return switch (outcome) {
            case ChangeOutcome.Done _ -> DONE;
            case ChangeOutcome.Refused(var _, var words) -> words;
            case ChangeOutcome.Unknown(var words) ->
                    words.equals(EtcdRejection.NOT_A_LEARNER.message()) ? words : NO_ANSWER;
        };
    }

    /// Returns the ID of the current or most recent member in a slot.
    private MemberId idAt(int place) {
        peer(place).ifPresent(peer -> lastIds.put(place, peer.id()));
        return new MemberId(lastIds.getOrDefault(place, FOREIGN));
    }

    private String start(int place, Mode mode) {
        var flags = new ArrayList<String>();
        flags.add("--name=" + ClusterAction.name(place));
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
        EtcdStartup.of(world, at(place), flags).run();
        return "";
    }

    /// Builds the initial cluster list for a joining member.
    private List<Integer> given(int place, boolean shortened) {
        var given = new ArrayList<Integer>();
        for (var other = 0; other < places(); other++) {
            if (other == place || listed(other)) {
                given.add(other);
            }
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
                .map(place -> ClusterAction.name(place) + "=" + at(place).spec().peerUrl())
                .collect(Collectors.joining(","));
    }

    @Override
    public String settle(String expected) {
        pass(SETTLE_TIME);
        for (var place = 0; place < places(); place++) {
            idAt(place);
        }
        return observe().describe();
    }

    ObservedState observe() {
        var seats = new ArrayList<ListedMember>();
        for (var place = 0; place < places(); place++) {
            var listed = peer(place);
            if (listed.isPresent()) {
                var leads = process(place).filter(Member::leads).isPresent();
                seats.add(
                        new ListedMember(
                                place, leads, listed.get().learner(), listed.get().started()));
            }
        }
        var serving = places(at -> at.process().filter(world.raft()::serves).isPresent());
        var revision =
                serving.stream()
                        .findFirst()
                        .flatMap(this::process)
                        .map(member -> member.data().revision())
                        .orElse(0L);
        return new ObservedState(
                seats, places(at -> at.process().isPresent()), ended(), serving, revision);
    }

    private Map<Integer, Cause> ended() {
        var ended = new HashMap<Integer, Cause>();
        for (var machine : world.machines()) {
            var cause = machine.facts().failure().cause();
            if (cause != Cause.NONE) {
                ended.put(machine.index(), cause);
            }
        }
        return ended;
    }

    private Set<Integer> places(Predicate<Machine> which) {
        return world.machines().stream()
                .filter(which)
                .map(Machine::index)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private Optional<Peer> peer(int place) {
        return world.config().at(at(place).spec().peerUrl());
    }

    boolean listed(int place) {
        return peer(place).isPresent();
    }

    boolean isLearner(int place) {
        return peer(place).filter(Peer::learner).isPresent();
    }

    /// Checks whether the member in a slot has never run.
    boolean unstarted(int place) {
        return peer(place).filter(peer -> !peer.started()).isPresent();
    }

    int voters() {
        return world.config().voters().size();
    }

    boolean hasData(int place) {
        return at(place).data().isPresent();
    }

    int places() {
        return world.machines().size();
    }

    /// Checks whether Raft may panic or stop serving here, depending on message order.
    boolean nondeterministic() {
        return world.machines().stream()
                .anyMatch(at -> at.process().filter(member -> !member.responds()).isPresent());
    }
}
