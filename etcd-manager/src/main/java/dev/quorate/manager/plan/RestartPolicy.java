package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.RemediationState;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Starts members that ended, unasked: at once, then after ever longer pauses, then hardly at all,
/// and after a few hours a few times a day. A member that ends each time for the same reason is
/// shown with it, not fought over; one whose disk was full is started once there is space.
record RestartPolicy(PlanContext situation) {
    private static final int STARTS_MAX = 6;
    private static final Duration WINDOW = Duration.ofHours(1);
    private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
    private static final Duration PAUSE_MAX = Duration.ofMinutes(5);

    /// One that ends again so soon was started in vain.
    private static final Duration SOON = Duration.ofMinutes(10);

    private static final int VAIN_MAX = 12;
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration SELDOM = Duration.ofHours(6);

    /// With so much space, one that ended for want of it may stay up: etcd takes 64 MB at once for
    /// the next part of its log (`server/storage/wal/wal.go`, SegmentSizeBytes).
    private static final long ROOM = 64L << 20;

    private static final Duration PAUSE_WITH_ROOM = Duration.ofSeconds(30);

    /// The start that is due, if there is one.
    Optional<Decision> next() {
        return ended().stream()
                .filter(this::mayTouch)
                .filter(at -> !exhausted(at) && !situation.now().isBefore(dueAt(at)))
                .findFirst()
                .map(at ->
                        situation
                                .gate()
                                .pass(
                                        new StartMember(
                                                at.host().name(),
                                                PlanContext.memberOf(at),
                                                new StartMode.Resume()),
                                        "its process ended and its data is intact"));
    }

    /// What is to be said of members that ended and are not started now.
    List<Decision> concerns() {
        var concerns = new ArrayList<Decision>();
        for (var at : situation.view().hosts()) {
            var carries =
                    at.identity().map(DataOwner::ours).orElse(false)
                            || situation.memberAt(at).isPresent();
            if (carries
                    && !serves(at)
                    && !situation.abandoned(at)
                    && (at.running() || !situation.livesElsewhere(at))) {
                suspension(at).ifPresent(concerns::add);
            }
        }
        for (var at : ended()) {
            if (mayTouch(at)) {
                concerns.add(exhausted(at) ? crashLoop(at) : pausing(at));
            }
        }
        return concerns;
    }

    /// Whether no person has told to leave the member of this host alone.
    boolean mayTouch(HostView at) {
        return suspension(at).isEmpty();
    }

    /// Why the member of this host is left alone. A person means the member: the specification may
    /// call its host otherwise by now.
    Optional<Decision> suspension(HostView at) {
        var vigil = situation.history().vigil();
        var order =
                vigil.orders().maintenance().entrySet().stream()
                        .filter(each -> each.getValue().holds(situation.now()))
                        .filter(each ->
                                hostOf(each.getValue().member())
                                        .orElse(each.getKey())
                                        .equals(at.host().name()))
                        .map(Map.Entry::getValue)
                        .findFirst();
        if (order.isPresent()) {
            return Optional.of(
                    new Wait(
                            "%s is in maintenance by %s until %s"
                                    .formatted(
                                            order.get().member(),
                                            order.get().person(),
                                            order.get().until()),
                            order.get().until(),
                            true));
        }
        return vigil.stopped().contains(named(at)) && !at.running()
                ? Optional.of(stopped(at))
                : Optional.empty();
    }

    private Optional<String> hostOf(String member) {
        return situation.view().hosts().stream()
                .filter(at -> named(at).equals(member))
                .map(at -> at.host().name())
                .findFirst();
    }

    /// The member of a host, also of one that is out of reach.
    private String named(HostView at) {
        return at.identity()
                .map(DataOwner::member)
                .or(() -> situation.memberAt(at).map(seen -> seen.member().name()))
                .orElse("");
    }

    /// What has been lost since cannot be started any more.
    private Refuse stopped(HostView at) {
        var seen = situation.memberAt(at);
        var member = seen.map(known -> known.member().label()).orElse(PlanContext.memberOf(at));
        var start = "quorate member start %s -c %s".formatted(member, situation.spec().name());
        var replace = "quorate member replace %s -c %s".formatted(member, situation.spec().name());
        var what = member + " was stopped by a command";
        if (!at.reachable()) {
            return new Refuse(
                    ErrorCode.STOPPED,
                    what + ", and its host is out of reach",
                    "%s; if its host is lost: %s".formatted(start, replace));
        }
        return seen.filter(known -> !known.mayServeAgain()).isPresent()
                ? new Refuse(
                        ErrorCode.STOPPED, what + ", and its data has been lost since", replace)
                : new Refuse(ErrorCode.STOPPED, what, start);
    }

    private static boolean serves(HostView at) {
        return at.answered().filter(said -> said.linearizable() || said.learner()).isPresent();
    }

    /// Learners are another rule's: one that does not stay up is taken back.
    private List<HostView> ended() {
        var quorum = situation.view().quorum().held();
        return situation.view().hosts().stream()
                .filter(situation::startable)
                .filter(ReconcilePlanner::joinedOrStarted)
                .filter(at ->
                        !quorum
                                || situation
                                        .memberAt(at)
                                        .filter(seen -> seen.member().learner())
                                        .isEmpty())
                .toList();
    }

    private List<Instant> starts(HostView at) {
        return situation.history().vigil().restarts().getOrDefault(at.host().name(), List.of());
    }

    private long recent(HostView at) {
        return RemediationState.within(starts(at), WINDOW, situation.now());
    }

    private boolean exhausted(HostView at) {
        var patience = hasRoomAgain(at) ? 2L : 1L;
        return recent(at) >= STARTS_MAX * patience
                || (inVain(at) >= VAIN_MAX * patience
                        && situation.now().isBefore(starts(at).getLast().plus(SELDOM)));
    }

    /// How many starts of the last day were followed by another at once.
    private long inVain(HostView at) {
        var starts = starts(at);
        return IntStream.range(1, starts.size())
                .filter(i -> starts.get(i - 1).isAfter(situation.now().minus(DAY)))
                .filter(i -> starts.get(i).isBefore(starts.get(i - 1).plus(SOON)))
                .count();
    }

    private static boolean hasRoomAgain(HostView at) {
        return at.signs().freeBytes().orElse(0) >= ROOM;
    }

    private Instant dueAt(HostView at) {
        var recent = recent(at);
        if (recent == 0) {
            return situation.now();
        }
        var pause = FIRST_PAUSE.multipliedBy(1L << (recent - 1));
        var longest = hasRoomAgain(at) ? PAUSE_WITH_ROOM : PAUSE_MAX;
        return starts(at).getLast().plus(pause.compareTo(longest) > 0 ? longest : pause);
    }

    private Wait pausing(HostView at) {
        return new Wait(
                "%s ended again%s; it is started after a pause that doubles each time"
                        .formatted(PlanContext.memberOf(at), because(at)),
                dueAt(at),
                true);
    }

    private Refuse crashLoop(HostView at) {
        var member = PlanContext.memberOf(at);
        var name = situation.spec().name();
        var why = because(at);
        return new Refuse(
                ErrorCode.CRASH_LOOP,
                "%s was started again and again and ended each time%s"
                        .formatted(
                                member,
                                why.isEmpty()
                                        ? "; its log names no cause, as after kill -9 or for want"
                                                + " of memory: see dmesg"
                                        : why),
                space(at).isPresent()
                        ? ("make space, and it is started; what was set aside takes some: quorate"
                               + " member quarantine list -c %2$s; or now: quorate member start"
                               + " %1$s -c %2$s")
                                .formatted(member, name)
                        : ("read its log: quorate member logs %1$s -c %2$s; when the cause is gone:"
                                        + " quorate member start %1$s -c %2$s")
                                .formatted(member, name));
    }

    private static String because(HostView at) {
        var why =
                Stream.of(
                                at.trouble().map(HostView.Trouble::text),
                                space(at),
                                at.stranger().map(ProbeResult.ForeignCluster::told))
                        .flatMap(Optional::stream)
                        .collect(Collectors.joining("; "));
        return why.isEmpty() ? "" : ": " + why;
    }

    /// What is missing; in powers of two, since what is said must not change with every look.
    private static Optional<String> space(HostView at) {
        var free = at.signs().freeBytes();
        if (free.isEmpty() || hasRoomAgain(at)) {
            return Optional.empty();
        }
        var mebibytes = Math.max(1, 2 * Long.highestOneBit(free.getAsLong() >> 20));
        return Optional.of(
                "less than %d MiB are free in %s".formatted(mebibytes, at.host().dataDir()));
    }
}
