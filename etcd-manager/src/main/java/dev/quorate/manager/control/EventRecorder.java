package dev.quorate.manager.control;

import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.manager.state.file.EventLog;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Says what a watch decides, in the log and in the history: once when it begins and once when it
/// ends, however often it is decided alike in between, however often the daemon is restarted, and
/// whatever it does to the cluster meanwhile.
final class EventRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(EventRecorder.class);
    private static final String DAEMON = "daemon";

    /// A member that serves by turns, as on a slow disk, would fill the history with waits for it:
    /// when one follows the last within so much time, it is over after [#CALM] without another.
    /// Beside a refusal it is over with its turn, and those that follow are not said.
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

    /// What stands whatever is done next. While that cannot be told, what was told last stands.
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

    /// Waits for what may come in a moment, and be gone in the next.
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

    /// What was said last is read anew each time: a daemon that was frozen may have written its own
    /// after another had taken over.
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
            // One that was damaged meanwhile does not tell what is over now.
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

    /// As it was said first, where it was said.
    private static ReconcileStatus first(List<ReconcileStatus> known, ReconcileStatus note) {
        return known.stream()
                .filter(note::says)
                .findFirst()
                .map(said -> said.over(note.since()) ? note.since(said.since()) : said)
                .orElse(note);
    }

    private static List<ReconcileStatus> without(
            List<ReconcileStatus> notes, Stream<ReconcileStatus> others) {
        var said = others.toList();
        return notes.stream().filter(note -> said.stream().noneMatch(note::says)).toList();
    }

    private void end(ReconcileStatus note, Instant now) throws IOException {
        if (entered(note)) {
            log(note, "over: ");
            home.enter(entry(note).ended(now));
        }
    }

    private static boolean entered(ReconcileStatus note) {
        return note.kind().equals("waiting") || refusal(note);
    }

    private static EventLog.Entry entry(ReconcileStatus note) {
        return refusal(note)
                ? EventLog.Entry.refusal(
                        note.since(), note.code(), note.text(), note.remedy(), DAEMON)
                : EventLog.Entry.of(note.since(), "wait", note.text(), DAEMON);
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
