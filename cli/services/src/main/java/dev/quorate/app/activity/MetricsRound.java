package dev.quorate.app.activity;

import dev.quorate.app.activity.SlowdownDetector.Subject;
import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.app.status.model.Slowdown.Figure;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberMetrics;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The metrics of all members at one time.
///
/// @param problems why the other members have no page
record MetricsRound(
        ClusterView view, Map<MemberId, MemberMetrics> pages, Map<MemberId, String> problems) {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    static MetricsRound read(Etcd etcd, ClusterView view) throws IOException, InterruptedException {
        var round = new MetricsRound(view, new ConcurrentHashMap<>(), new ConcurrentHashMap<>());
        FanOut.onAll(view.members(), member -> round.readMember(etcd, member));
        return round;
    }

    private void readMember(Etcd etcd, MemberView member) {
        MemberId id = member.member().id();
        // A member whose disk is too slow for a probe still serves its metrics.
        if (member.answered().isEmpty()
                && (member.state() != MemberView.State.UNRESPONSIVE
                        || (member.host().isEmpty() && member.external().isEmpty()))) {
            problems.put(id, "the member does not respond");
            return;
        }
        try {
            MemberMetrics page = etcd.metrics(member.endpoint(), TIMEOUT);
            if (page.isFrom(id)) {
                pages.put(id, page);
            } else {
                problems.put(id, member.endpoint() + " does not serve the metrics of this member");
            }
        } catch (EtcdException failed) {
            problems.put(id, String.valueOf(failed.getMessage()));
        }
    }

    /// Returns the member's name, or its ID if another member has the same name.
    String name(MemberView member) {
        String name = label(member);
        long namesakes = view.members().stream().filter(each -> label(each).equals(name)).count();
        return namesakes > 1 ? member.member().id().toString() : name;
    }

    /// A learner has no name in the member list until it has caught up, but its host has the name.
    private static String label(MemberView member) {
        String name = member.member().name();
        if (name.isEmpty()) {
            name = member.host().flatMap(HostView::dataOwner).map(DataOwner::member).orElse("");
        }
        return Membership.label(name, member.member().id().toString());
    }

    Set<String> names() {
        return view.members().stream().map(this::name).collect(Collectors.toSet());
    }

    Optional<Long> quotaBytes() {
        return pages.values().stream()
                .flatMap(page -> page.quotaBytes().stream())
                .min(Comparator.naturalOrder());
    }

    /// Returns the figures of the members that have run since an earlier round, by name.
    Map<String, MemberFigures> figuresSince(MetricsRound earlier) {
        Map<List<String>, Double> links = links(earlier);
        var figures = new HashMap<String, MemberFigures>();
        increases(earlier)
                .forEach((member, increase) -> {
                    List<Double> trips =
                            links.entrySet().stream()
                                    .filter(link -> link.getKey().contains(member))
                                    .map(Map.Entry::getValue)
                                    .toList();
                    figures.put(
                            member,
                            new MemberFigures(
                                    increase.syncSeconds(),
                                    increase.commitSeconds(),
                                    trips.stream().min(Double::compare),
                                    trips.stream().max(Double::compare),
                                    increase.leaderChanges(),
                                    increase.failedProposals()));
                });
        return figures;
    }

    /// Returns the values that are compared with thresholds.
    Map<Subject, Double> valuesSince(MetricsRound earlier) {
        var values = new LinkedHashMap<Subject, Double>();
        var elections = new ArrayList<Double>();
        increases(earlier)
                .forEach((member, increase) -> {
                    List<String> own = List.of(member);
                    increase.syncSeconds()
                            .ifPresent(value -> values.put(new Subject(Figure.SYNC, own), value));
                    increase.commitSeconds()
                            .ifPresent(value -> values.put(new Subject(Figure.COMMIT, own), value));
                    // Without quorum all proposals fail, which has its own condition.
                    if (view.quorum().held()) {
                        increase.failedProposals()
                                .ifPresent(value ->
                                        values.put(
                                                new Subject(Figure.FAILED_PROPOSALS, own), value));
                    }
                    increase.leaderChanges().ifPresent(elections::add);
                });
        links(earlier)
                .forEach((ends, value) -> values.put(new Subject(Figure.ROUND_TRIP, ends), value));
        // A member that stops or restarts explains an election. One that loses and finds the same
        // leader counts a change that the others have not seen.
        if (!elections.isEmpty() && elections.size() == earlier.pages.size()) {
            values.put(new Subject(Figure.ELECTIONS, List.of()), MemberFigures.median(elections));
        }
        return values;
    }

    private Map<String, MemberMetrics.Increase> increases(MetricsRound earlier) {
        var increases = new TreeMap<String, MemberMetrics.Increase>();
        for (MemberView member : view.members()) {
            MemberMetrics page = pages.get(member.member().id());
            MemberMetrics before = earlier.pages.get(member.member().id());
            if (page != null && before != null) {
                page.since(before).ifPresent(increase -> increases.put(name(member), increase));
            }
        }
        return increases;
    }

    /// Returns the round trip of each link by its sorted ends. The slower end counts, because a
    /// proxy or a firewall may delay the connections of only one.
    private Map<List<String>, Double> links(MetricsRound earlier) {
        var links = new LinkedHashMap<List<String>, Double>();
        increases(earlier)
                .forEach((member, increase) ->
                        roundTrips(increase)
                                .forEach((peer, value) ->
                                        links.merge(
                                                Stream.of(member, peer).sorted().toList(),
                                                value,
                                                Math::max)));
        return links;
    }

    /// Returns the round trip to each peer. Peers that are down are skipped, because etcd keeps
    /// recording their last round trip.
    private Map<String, Double> roundTrips(MemberMetrics.Increase increase) {
        var trips = new TreeMap<String, Double>();
        for (MemberView peer : view.members()) {
            boolean neverReachable = view.adopted() && peer.state() == MemberView.State.UNKNOWN;
            if (peer.answered().isPresent() || neverReachable) {
                increase.roundTripSeconds(peer.member().id())
                        .ifPresent(seconds -> trips.put(name(peer), seconds));
            }
        }
        return trips;
    }
}
