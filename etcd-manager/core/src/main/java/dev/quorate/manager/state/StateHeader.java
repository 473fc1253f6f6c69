package dev.quorate.manager.state;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;

import java.io.IOException;
import java.util.Optional;

/// The header of a state store: its format, its managers, and whether it has moved.
///
/// @param managerUid identifies the store's managers to hosts
/// @param movedTo the URL to which `state migrate` has moved the state
/// @param arrivingFrom the URL from which an unfinished `state migrate` copies the state
public record StateHeader(
        int format, String managerUid, Optional<String> movedTo, Optional<String> arrivingFrom) {
    /// The format of the whole store that this version writes.
    public static final int FORMAT = 1;

    public static final String KEY = "instance.json";

    public static final String FILE_SCHEME = "file://";

    public StateHeader(int format, String managerUid) {
        this(format, managerUid, Optional.empty(), Optional.empty());
    }

    public StateHeader movedTo(String url) {
        return new StateHeader(format, managerUid, Optional.of(url), Optional.empty());
    }

    public StateHeader arrivingFrom(Optional<String> url) {
        return new StateHeader(format, managerUid, Optional.empty(), url);
    }

    /// Returns whether commands may use the store.
    public boolean current() {
        return movedTo.isEmpty() && arrivingFrom.isEmpty();
    }

    /// @throws OperatorException if the state has left the store, or has not arrived completely
    public void requireCurrent(StateStore store) {
        if (movedTo.isPresent()) {
            throw ErrorCode.STATE_MOVED.error(
                    "the state in %s was moved to %s".formatted(store.location(""), movedTo.get()),
                    select(movedTo.get()));
        }
        if (arrivingFrom.isPresent()) {
            var here = store.shared() ? store.location("") : FILE_SCHEME + store.location("");
            throw ErrorCode.UNFINISHED.error(
                    "the move of the state from %s to %s has not finished"
                            .formatted(arrivingFrom.get(), here),
                    select(arrivingFrom.get()).then(Subcommand.STATE_MIGRATE.with("--to", here)));
        }
    }

    /// Returns the shell command after which Quorate uses the state at a URL.
    public static Remedy select(String url) {
        return url.startsWith(FILE_SCHEME)
                ? Remedy.shell(
                        "export QUORATE_STATE= QUORATE_HOME="
                                + quoted(url.substring(FILE_SCHEME.length())))
                : Remedy.shell("export QUORATE_STATE=" + quoted(url));
    }

    private static String quoted(String word) {
        return word.matches("[\\w./:,-]+") ? word : ShellText.singleQuoted(word);
    }

    /// Refuses to write to state that was moved, or to the state of a newer version, which could
    /// not read the result.
    public static void requireWritable(StateStore store) throws IOException {
        var header = new StateRecord<>(store, KEY, StateHeader.class).readEssential();
        header.filter(found -> found.movedTo().isPresent())
                .ifPresent(moved -> moved.requireCurrent(store));
        header.ifPresent(found -> found.requireSupported(store));
    }

    /// Refuses a newer format, which this version could misreport or damage.
    public void requireSupported(StateStore store) {
        if (format > FORMAT) {
            throw ErrorCode.STATE_TOO_NEW.error(
                    "cannot use the state in %s: it was written by a newer Quorate version (format %d; this version supports up to %d)"
                            .formatted(store.location(""), format, FORMAT),
                    Remedy.check(
                            "use the newer Quorate version, or set QUORATE_HOME to another"
                                    + " directory"));
        }
    }
}
