package dev.quorate.manager.control;

import dev.quorate.Remedy;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.ReconcileStatus;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Writes the daemon's decisions to the log and the event log. Each decision is recorded once when
/// it begins and once when it ends, regardless of repetitions, daemon restarts and steps in
/// between.
final class EventRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(EventRecorder.class);
    private static final String DAEMON = "daemon";

    /// Suppresses flapping, such as a member on a slow disk. If a wait recurs within this time, it
    /// ends only after [#CALM] without another. While a refusal is in effect, the wait ends
    /// immediately and later waits are not recorded.
    private static final Duration FLAP_WINDOW = Duration.ofMinutes(1);

    private static final Duration CALM = Duration.ofSeconds(10);

    private final ClusterState state;
    private final ReconcileListener listener;
    private @Nullable ReconcileStatus settled;
    private @Nullable Instant settledSince;
    private @Nullable Instant flappingAt;
    private Optional<List<ReconcileStatus>> outstanding = Optional.empty();

    private EventRecorder(ClusterState state, ReconcileListener listener) {
        this.state = state;
        this.listener = listener;
    }

    static EventRecorder of(ClusterState state, ReconcileListener listener) throws IOException {
        state.reconcileStatus().ifPresent(listener::decided);
        return new EventRecorder(state, listener);
    }

    /// Sets the outstanding refusals and waits. They remain in effect until the next call.
    void outstanding(List<Decision> decisions, Instant now) {
        outstanding =
                Optional.of(
                        decisions.stream()
                                .flatMap(each -> toOutstanding(each, now).stream())
                                .distinct()
                                .toList());
    }

    private static Optional<ReconcileStatus> toOutstanding(Decision decision, Instant now) {
        return switch (decision) {
            case Refuse(var code, var hazard, var remedy, var _) ->
                    Optional.of(
                            status(
                                    ReconcileStatus.Kind.REFUSED,
                                    code.name(),
                                    hazard,
                                    remedy,
                                    now,
                                    Optional.empty()));
            case Wait wait when wait.idle() -> Optional.of(status(wait, now));
            case Wait _, Proceed _, Converged _ -> Optional.empty();
        };
    }

    void healthy(String text, Instant now) throws IOException {
        settle(status(ReconcileStatus.Kind.HEALTHY, "", text, Remedy.NONE, now, Optional.empty()));
    }

    private void settle(ReconcileStatus status) throws IOException {
        var before = settled;
        var now = status.since();
        settledSince = settledSince == null ? now : settledSince;
        settled = status;
        var calm = before == null || !before.sameDecision(status) || !within(CALM, flappingAt, now);
        flappingAt = calm ? null : flappingAt;
        if (calm || refusal(status)) {
            publish(status);
        }
    }

    private static boolean refusal(ReconcileStatus status) {
        return status.kind() == ReconcileStatus.Kind.REFUSED;
    }

    private static boolean within(Duration time, @Nullable Instant before, Instant now) {
        return before != null && Duration.between(before, now).abs().compareTo(time) < 0;
    }

    void acting(String text, Instant now) throws IOException {
        publish(status(ReconcileStatus.Kind.ACTING, "", text, Remedy.NONE, now, Optional.empty()));
    }

    void waiting(String text, Instant now, Optional<Instant> until) throws IOException {
        publish(status(ReconcileStatus.Kind.WAITING, "", text, Remedy.NONE, now, until));
    }

    void idle(Wait wait, Instant now) throws IOException {
        publish(status(wait, now));
    }

    private static ReconcileStatus status(Wait wait, Instant now) {
        ReconcileStatus waiting =
                status(
                        ReconcileStatus.Kind.WAITING,
                        "",
                        wait.reason(),
                        Remedy.NONE,
                        now,
                        Optional.of(wait.deadline()));
        return wait.action().map(waiting::before).orElse(waiting);
    }

    /// Records a wait for a condition that may be short-lived or flapping.
    void awaiting(String text, Instant now, Instant until) throws IOException {
        var flapping = flappingAt != null;
        if (flapping || within(FLAP_WINDOW, settledSince, now)) {
            flappingAt = now;
        }
        settledSince = null;
        if (!flapping || !refusalInEffect(now)) {
            waiting(text, now, Optional.of(until));
        }
    }

    private boolean refusalInEffect(Instant now) throws IOException {
        var last = settled;
        return last != null
                && refusal(last)
                && within(FLAP_WINDOW, last.since(), now)
                && state.reconcileStatus().filter(last::sameDecision).isPresent();
    }

    void refused(String code, String text, Remedy remedy, Instant now) throws IOException {
        settle(status(ReconcileStatus.Kind.REFUSED, code, text, remedy, now, Optional.empty()));
    }

    private static ReconcileStatus status(
            ReconcileStatus.Kind kind,
            String code,
            String text,
            Remedy remedy,
            Instant now,
            Optional<Instant> until) {
        return ReconcileStatus.of(kind, code, text, remedy, now, until);
    }

    /// Records a decision. The previous status is read from disk each time, because a frozen daemon
    /// may have overwritten it after another took over.
    private void publish(ReconcileStatus decided) throws IOException {
        var now = decided.since();
        var before = state.reconcileStatus();
        var known = before.stream().flatMap(ReconcileStatus::all).toList();
        var others =
                outstanding.or(() -> before.map(ReconcileStatus::outstanding)).orElse(List.of());
        var status =
                first(known, decided)
                        .with(
                                others.stream()
                                        .filter(other -> !other.expired(now))
                                        .map(other -> first(known, other).with(List.of()))
                                        .toList());
        if (before.filter(status::equals).isPresent()) {
            return;
        }
        if (before.isEmpty()) {
            // The status file is missing or corrupt, so end all open events.
            for (var toOutstanding : state.ongoingEvents()) {
                state.append(toOutstanding.ended(now));
            }
        }
        for (var over : without(known, status.all())) {
            end(over, now);
        }
        state.write(status);
        listener.decided(status);
        for (var begun : without(status.all().toList(), known.stream())) {
            log(begun, "");
            if (isEvent(begun)) {
                state.append(entry(begun));
            }
        }
    }

    /// Returns the earlier report of the same status, if any, to keep its start time.
    private static ReconcileStatus first(List<ReconcileStatus> known, ReconcileStatus status) {
        return known.stream()
                .filter(status::sameDecision)
                .findFirst()
                .map(reported ->
                        reported.expired(status.since())
                                ? status.since(reported.since())
                                : reported)
                .orElse(status);
    }

    private static List<ReconcileStatus> without(
            List<ReconcileStatus> events, Stream<ReconcileStatus> others) {
        var reported = others.toList();
        return events.stream()
                .filter(status -> reported.stream().noneMatch(status::sameDecision))
                .toList();
    }

    private void end(ReconcileStatus status, Instant now) throws IOException {
        if (isEvent(status)) {
            log(status, "ended: ");
            state.append(entry(status).ended(now));
        }
    }

    private static boolean isEvent(ReconcileStatus status) {
        return status.kind() == ReconcileStatus.Kind.WAITING || refusal(status);
    }

    private static ClusterEvent entry(ReconcileStatus status) {
        return refusal(status)
                ? ClusterEvent.refusal(
                        status.since(), status.code(), status.text(), status.remedy(), DAEMON)
                : ClusterEvent.of(status.since(), "wait", status.text(), DAEMON);
    }

    private void log(ReconcileStatus status, String prefix) {
        var event =
                (refusal(status) && prefix.isEmpty() ? LOG.atWarn() : LOG.atInfo())
                        .addKeyValue("cluster", state.name())
                        .addKeyValue("decision", status.kind().text());
        if (!status.code().isEmpty()) {
            event = event.addKeyValue("reason", status.code());
        }
        if (!status.remedy().isEmpty() && prefix.isEmpty()) {
            event = event.addKeyValue("next", status.remedy());
        }
        event.log(prefix + status.text());
    }
}
