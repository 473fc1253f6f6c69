package dev.quorate.manager.control;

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
    private static final Duration RELAPSE = Duration.ofMinutes(1);

    private static final Duration CALM = Duration.ofSeconds(10);

    private final ClusterState home;
    private final ReconcileListener listener;
    private @Nullable ReconcileStatus settled;
    private @Nullable Instant settledSince;
    private @Nullable Instant restlessAt;
    private Optional<List<ReconcileStatus>> standing = Optional.empty();

    private EventRecorder(ClusterState home, ReconcileListener listener) {
        this.home = home;
        this.listener = listener;
    }

    static EventRecorder of(ClusterState home, ReconcileListener listener) throws IOException {
        home.watchNote().ifPresent(listener::decided);
        return new EventRecorder(home, listener);
    }

    /// Sets the outstanding refusals and waits. They remain in effect until the next call.
    void standing(List<Decision> decisions, Instant now) {
        standing =
                Optional.of(
                        decisions.stream()
                                .flatMap(each -> lasting(each, now).stream())
                                .distinct()
                                .toList());
    }

    private static Optional<ReconcileStatus> lasting(Decision decision, Instant now) {
        return switch (decision) {
            case Refuse(var code, var hazard, var remedy, var _) ->
                    Optional.of(
                            note("refused", code.name(), hazard, remedy, now, Optional.empty()));
            case Wait(var reason, var deadline, var idle) when idle ->
                    Optional.of(note("waiting", "", reason, "", now, Optional.of(deadline)));
            case Wait _, Proceed _, Converged _ -> Optional.empty();
        };
    }

    void healthy(String text, Instant now) throws IOException {
        settle(note("healthy", "", text, "", now, Optional.empty()));
    }

    private void settle(ReconcileStatus note) throws IOException {
        var before = settled;
        var now = note.since();
        settledSince = settledSince == null ? now : settledSince;
        settled = note;
        var calm = before == null || !before.says(note) || !within(CALM, restlessAt, now);
        restlessAt = calm ? null : restlessAt;
        if (calm || refusal(note)) {
            say(note);
        }
    }

    private static boolean refusal(ReconcileStatus note) {
        return note.kind().equals("refused");
    }

    private static boolean within(Duration time, @Nullable Instant before, Instant now) {
        return before != null && Duration.between(before, now).abs().compareTo(time) < 0;
    }

    void acting(String text, Instant now) throws IOException {
        say(note("acting", "", text, "", now, Optional.empty()));
    }

    void waiting(String text, Instant now, Optional<Instant> until) throws IOException {
        say(note("waiting", "", text, "", now, until));
    }

    /// Records a wait for a condition that may be short-lived or flapping.
    void awaiting(String text, Instant now, Instant until) throws IOException {
        var restless = restlessAt != null;
        if (restless || within(RELAPSE, settledSince, now)) {
            restlessAt = now;
        }
        settledSince = null;
        if (!restless || !refusalStands(now)) {
            waiting(text, now, Optional.of(until));
        }
    }

    private boolean refusalStands(Instant now) throws IOException {
        var last = settled;
        return last != null
                && refusal(last)
                && within(RELAPSE, last.since(), now)
                && home.watchNote().filter(last::says).isPresent();
    }

    void refused(String code, String text, String remedy, Instant now) throws IOException {
        settle(note("refused", code, text, remedy, now, Optional.empty()));
    }

    private static ReconcileStatus note(
            String kind,
            String code,
            String text,
            String remedy,
            Instant now,
            Optional<Instant> until) {
        return ReconcileStatus.of(kind, code, text, remedy, now, until);
    }

    /// Records a decision. The previous status is read from disk each time, because a frozen daemon
    /// may have overwritten it after another took over.
    private void say(ReconcileStatus decided) throws IOException {
        var now = decided.since();
        var before = home.watchNote();
        var known = before.stream().flatMap(ReconcileStatus::all).toList();
        var others = standing.or(() -> before.map(ReconcileStatus::standing)).orElse(List.of());
        var note =
                first(known, decided)
                        .with(
                                others.stream()
                                        .filter(other -> !other.over(now))
                                        .map(other -> first(known, other).with(List.of()))
                                        .toList());
        if (before.filter(note::equals).isPresent()) {
            return;
        }
        if (before.isEmpty()) {
            // The status file is missing or corrupt, so end all open events.
            for (var lasting : home.lasting()) {
                home.enter(lasting.ended(now));
            }
        }
        for (var over : without(known, note.all())) {
            end(over, now);
        }
        home.write(note);
        listener.decided(note);
        for (var begun : without(note.all().toList(), known.stream())) {
            log(begun, "");
            if (entered(begun)) {
                home.enter(entry(begun));
            }
        }
    }

    /// Returns the earlier report of the same status, if any, to keep its start time.
    private static ReconcileStatus first(List<ReconcileStatus> known, ReconcileStatus note) {
        return known.stream()
                .filter(note::says)
                .findFirst()
                .map(reported ->
                        reported.over(note.since()) ? note.since(reported.since()) : reported)
                .orElse(note);
    }

    private static List<ReconcileStatus> without(
            List<ReconcileStatus> notes, Stream<ReconcileStatus> others) {
        var reported = others.toList();
        return notes.stream().filter(note -> reported.stream().noneMatch(note::says)).toList();
    }

    private void end(ReconcileStatus note, Instant now) throws IOException {
        if (entered(note)) {
            log(note, "ended: ");
            home.enter(entry(note).ended(now));
        }
    }

    private static boolean entered(ReconcileStatus note) {
        return note.kind().equals("waiting") || refusal(note);
    }

    private static ClusterEvent entry(ReconcileStatus note) {
        return refusal(note)
                ? ClusterEvent.refusal(
                        note.since(), note.code(), note.text(), note.remedy(), DAEMON)
                : ClusterEvent.of(note.since(), "wait", note.text(), DAEMON);
    }

    private void log(ReconcileStatus note, String prefix) {
        var event =
                (refusal(note) && prefix.isEmpty() ? LOG.atWarn() : LOG.atInfo())
                        .addKeyValue("cluster", home.name())
                        .addKeyValue("decision", note.kind());
        if (!note.code().isEmpty()) {
            event = event.addKeyValue("code", note.code());
        }
        if (!note.remedy().isEmpty() && prefix.isEmpty()) {
            event = event.addKeyValue("next", note.remedy());
        }
        event.log(prefix + note.text());
    }
}
