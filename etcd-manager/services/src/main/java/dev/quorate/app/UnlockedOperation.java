package dev.quorate.app;

import dev.quorate.OperatorException;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;

import java.io.IOException;
import java.time.InstantSource;

/// Records an operation that takes no lock in a cluster's history.
///
/// @param target identifies what is written, whatever the other options
///
/// @param command the arguments that repeat the operation
public record UnlockedOperation(
        Cluster cluster, String target, String command, InstantSource clock) {
    private static final long NO_EPOCH = 0;

    /// Performs the operation and journals its steps.
    public interface Work<T, E extends Exception> {
        T run(Journal.Writer journal) throws IOException, InterruptedException, E;
    }

    /// @param kind one word, such as `keys`
    public <T, E extends Exception> T run(String kind, Caller caller, Work<T, E> work)
            throws IOException, InterruptedException, E {
        var journal =
                cluster.state()
                        .journal()
                        .beginUnplanned(
                                kind, target, caller.user(), command, NO_EPOCH, clock.instant());
        try {
            var outcome = work.run(journal);
            journal.close("done", clock.instant());
            return outcome;
        } catch (Exception failed) {
            journal.endWith(failed, clock.instant());
            if (failed instanceof OperatorException error
                    && journal.written().stream()
                            .anyMatch(entry -> entry.type() == JournalEntry.Type.INTENT)) {
                throw error.after(
                        "Some changes may have been made: see 'quorate ops show %s'."
                                .formatted(journal.id()));
            }
            throw failed;
        }
    }

    /// Closes the entries of killed runs with the same target.
    public void closeKilled() throws IOException {
        var records = cluster.state().journal();
        for (var earlier : records.operations()) {
            if (!earlier.closed()
                    && earlier.target().equals(target)
                    && cluster.state().writable()) {
                records.resume(earlier, NO_EPOCH).supersede(command, clock.instant());
            }
        }
    }
}
