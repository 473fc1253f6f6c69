package dev.quorate.app.restore;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.state.JournalEntry.Type;
import dev.quorate.restore.keys.KeyDiff;
import dev.quorate.restore.keys.KeyRestorer.Outcome;
import dev.quorate.restore.keys.OnConflict;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Locale;

/// Keeps in a cluster's history that keys were brought back into it.
///
/// @param source the cluster that they were kept of
/// @param revision and lineage as of which
/// @param typed how the backups are reached and opened, to be typed again; begins with a space
public record KeyRestoreEvent(
        String source,
        KeyScope keys,
        long revision,
        LineageId lineage,
        OnConflict policy,
        String typed,
        String person,
        InstantSource clock) {
    /// Nobody else is kept off meanwhile, so there is no turn to count.
    private static final long NO_EPOCH = 0;

    /// What writes.
    public interface Work {
        Outcome write() throws IOException, InterruptedException, EtcdException;
    }

    /// The intent is kept before, and what came of it after.
    public Outcome keep(Cluster cluster, KeyDiff survey, Work work)
            throws IOException, InterruptedException, EtcdException {
        var journal =
                cluster.state()
                        .journal()
                        .beginUnplanned(
                                "keys", person, command(cluster.name()), NO_EPOCH, clock.instant());
        journal.unplanned(
                Type.INTENT,
                "write %d keys".formatted(survey.writes(policy)),
                "as at revision %d of lineage %s".formatted(revision, lineage),
                clock.instant());
        try {
            var outcome = work.write();
            journal.unplanned(
                    Type.DONE,
                    "write %d keys".formatted(outcome.written()),
                    "%d were there already, %d left as they are, %d changed by somebody else"
                            .formatted(outcome.same(), outcome.skipped(), outcome.changed()),
                    clock.instant());
            journal.close("done", clock.instant());
            return outcome;
        } catch (InterruptedException interrupted) {
            journal.close("interrupted", clock.instant());
            throw interrupted;
        } catch (IOException | EtcdException | RuntimeException failed) {
            journal.close("failed: " + failed.getMessage(), clock.instant());
            throw failed;
        }
    }

    /// Closes what was killed of the same return, now that it was gone on with. A person may have
    /// said meanwhile what becomes of conflicts.
    public void closeKilled(Cluster cluster) throws IOException {
        var records = cluster.state().journal();
        for (var earlier : records.operations()) {
            if (!earlier.closed()
                    && earlier.command().startsWith(same(cluster.name()))
                    && cluster.state().writable()) {
                records.resume(earlier, NO_EPOCH)
                        .close("superseded by: " + command(cluster.name()), clock.instant());
            }
        }
    }

    /// What to type to go on: `now-1h` would be another moment by then.
    public String again(String into) {
        return "quorate " + command(into);
    }

    private String command(String into) {
        return same(into) + policy.name().toLowerCase(Locale.ROOT) + typed;
    }

    /// What the command begins with, whatever becomes of conflicts. The lineage is in it, since
    /// another history may have the same revision by the time that it is typed again.
    private String same(String into) {
        return "restore keys -c %s %s --to-revision %s@%d --into %s --on-conflict "
                .formatted(source, keys.option(), lineage, revision, into);
    }
}
