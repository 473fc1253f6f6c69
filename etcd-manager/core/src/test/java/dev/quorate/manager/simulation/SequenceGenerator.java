package dev.quorate.manager.simulation;

import dev.quorate.manager.simulation.ClusterAction.Mode;
import dev.quorate.manager.simulation.Recording.Step;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/// Generates a plausible random sequence of actions by running them in the model.
///
/// Sequences whose outcome is a race in etcd are avoided:
///
/// - A member gets requests only after it has served since its start. Until then, 3.4 never answers
///   and later versions do not answer for five seconds (`--wait-cluster-ready-timeout`).
/// - Changes that depend on five seconds of connectivity are requested right after a start or after
///   [ClusterAction.Wait], never in between.
/// - A stopped member is not promoted. Whether it is close enough to the leader depends on how many
///   internal entries etcd has written.
/// - A stopped leader is not wiped. It transfers leadership, and whether it can rejoin without its
///   data depends on whether it acknowledged an entry of the next leader.
/// - A sole initial member does not bootstrap again while others run. It would lead a second
///   cluster with the same IDs, and message order would decide the outcome.
/// - A sequence is discarded if a wiped member receives conflicting entries. Raft then panics or
///   stops serving, depending on message order.
final class SequenceGenerator {
    private static final int MOVES = 8;

    private final SplittableRandom random;
    private final ModelCluster bench;
    private final int initialMembers;
    private final List<Step> steps = new ArrayList<>();
    private final List<Integer> ready = new ArrayList<>();
    private final List<Integer> handedOver = new ArrayList<>();
    private ObservedState state;
    private boolean young;
    private boolean justStarted;

    private SequenceGenerator(
            SplittableRandom random, String version, int initialMembers, int places) {
        this.random = random;
        this.initialMembers = initialMembers;
        this.bench = new ModelCluster(version, initialMembers, places);
        this.state = bench.observe();
    }

    /// Returns the sequence for a seed with the model's results, or empty if the outcome in etcd is
    /// nondeterministic.
    static Optional<Recording> of(String version, long seed) {
        var random = new SplittableRandom(seed);
        var initialMembers = List.of(1, 1, 2, 3, 3, 3, 3, 3, 3, 5).get(random.nextInt(10));
        var places = initialMembers + 1 + random.nextInt(2);
        var draw = new SequenceGenerator(random, version, initialMembers, places);
        draw.make(new ClusterAction.Bootstrap());
        while (draw.steps.size() < MOVES && !draw.bench.nondeterministic()) {
            draw.next();
        }
        return draw.bench.nondeterministic()
                ? Optional.empty()
                : Optional.of(new Recording(version, seed, initialMembers, places, draw.steps));
    }

    private void next() {
        var move = draw();
        if (move.isPresent()) {
            if (asksForHealth(move.get()) && young && (!justStarted || random.nextInt(4) > 0)) {
                make(new ClusterAction.Wait());
            }
            make(move.get());
        }
    }

    private boolean asksForHealth(ClusterAction move) {
        return (move instanceof ClusterAction.Add || move instanceof ClusterAction.Remove)
                && bench.voters() > 1;
    }

    private void make(ClusterAction move) {
        if (move instanceof ClusterAction.Stop(var place) && leads(place) && bench.voters() > 1) {
            handedOver.add(place);
        }
        var reply = bench.perform(move);
        steps.add(new Step(move, reply, bench.settle("")));
        state = bench.observe();
        handedOver.removeAll(state.running());
        ready.retainAll(state.running());
        state.running().stream()
                .filter(this::serves)
                .filter(at -> !ready.contains(at))
                .forEach(ready::add);
        if (move instanceof ClusterAction.Start || move instanceof ClusterAction.Bootstrap) {
            justStarted = !young;
            young = true;
        } else {
            justStarted = false;
            young &= !(move instanceof ClusterAction.Wait);
        }
    }

    private boolean serves(int place) {
        return state.serving().contains(place)
                || (bench.isLearner(place)
                        && !bench.unstarted(place)
                        && !state.serving().isEmpty());
    }

    private boolean leads(int place) {
        return state.members().stream().anyMatch(seat -> seat.slot() == place && seat.leads());
    }

    private boolean runs(int place) {
        return state.running().contains(place);
    }

    private Optional<ClusterAction> draw() {
        return switch (random.nextInt(23)) {
            case 0, 1, 2 -> asking(fresh(), (at, place) -> new ClusterAction.Add(at, place, true));
            case 3, 4 -> asking(fresh(), (at, place) -> new ClusterAction.Add(at, place, false));
            case 5, 6 ->
                    asking(mostly(bench::isLearner, this::promotable), ClusterAction.Promote::new);
            case 7, 8, 9 -> asking(mostly(bench::listed, _ -> true), ClusterAction.Remove::new);
            case 10 -> asking(this::runs, ClusterAction.TransferLeadership::new);
            case 11 -> place(ready::contains).map(ClusterAction.Put::new);
            case 12, 13 -> place(this::runs).map(ClusterAction.Kill::new);
            case 14 -> place(this::runs).map(ClusterAction.Stop::new);
            case 15, 16 -> place(this::losable).map(ClusterAction.Wipe::new);
            case 17 ->
                    place(place -> !bench.listed(place) && !bench.hasData(place))
                            .map(place -> new ClusterAction.Start(place, Mode.EXISTING));
            default ->
                    place(this::startable)
                            .map(place -> new ClusterAction.Start(place, mode(place)));
        };
    }

    private boolean losable(int place) {
        return !runs(place) && bench.hasData(place) && !handedOver.contains(place);
    }

    private IntPredicate fresh() {
        return mostly(place -> !bench.listed(place), _ -> true);
    }

    /// Prefers sensible targets, so that only a few requests are rejected as invalid.
    private IntPredicate mostly(IntPredicate sensible, IntPredicate possible) {
        return random.nextInt(5) > 0
                ? place -> sensible.test(place) && possible.test(place)
                : possible;
    }

    private boolean promotable(int place) {
        return runs(place)
                || !bench.listed(place)
                || (bench.unstarted(place) && !bench.hasData(place));
    }

    private boolean startable(int place) {
        return !runs(place)
                && (bench.listed(place)
                        || (bench.hasData(place) && !state.exited().containsKey(place)));
    }

    private Mode mode(int place) {
        if (bench.hasData(place)) {
            return Mode.AGAIN;
        }
        if (mayFound(place) && random.nextInt(3) == 0) {
            return Mode.NEW;
        }
        return state.members().size() > 1 && random.nextInt(6) == 0 ? Mode.SHORT : Mode.EXISTING;
    }

    private boolean mayFound(int place) {
        return place < initialMembers
                && (initialMembers > 1 || (state.running().isEmpty() && bench.voters() <= 1));
    }

    private interface Request {
        ClusterAction of(int through, int place);
    }

    private Optional<ClusterAction> asking(IntPredicate whom, Request request) {
        var through = place(ready::contains);
        var place = place(whom);
        return through.isPresent() && place.isPresent()
                ? Optional.of(request.of(through.get(), place.get()))
                : Optional.empty();
    }

    private Optional<Integer> place(IntPredicate fits) {
        var all = IntStream.range(0, bench.places()).filter(fits).boxed().toList();
        return all.isEmpty() ? Optional.empty() : Optional.of(all.get(random.nextInt(all.size())));
    }
}
