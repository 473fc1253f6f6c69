package dev.quorate.app.restore;

import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.state.JournalEntry.Type;
import dev.quorate.restore.keys.KeyDiff;
import dev.quorate.restore.keys.KeyRestorer.Outcome;
import dev.quorate.restore.keys.OnConflict;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;

/// Records a key restore in the journal of the target cluster.
///
/// @param source the cluster whose backups the keys come from
/// @param accessArguments the store, identity and trust options needed to repeat the command
public record KeyRestoreJournal(
        String source,
        KeyScope keys,
        long revision,
        LineageId lineage,
        OnConflict policy,
        List<String> accessArguments,
        InstantSource clock) {
    /// A key restore takes no lock, so it has no lock epoch.
    private static final long NO_EPOCH = 0;

    /// Performs the writes.
    public interface Work {
        Outcome write() throws IOException, InterruptedException, EtcdException;
    }

    /// Journals the intent, performs the writes, and journals the outcome.
    public Outcome record(Cluster cluster, KeyDiff diff, Caller caller, Work work)
            throws IOException, InterruptedException, EtcdException {
        var journal =
                cluster.state()
                        .journal()
                        .beginUnplanned(
                                "keys",
                                caller.user(),
                                command(cluster.name()),
                                NO_EPOCH,
                                clock.instant());
        journal.unplanned(
                Type.INTENT,
                "write %s".formatted(Text.count(diff.writes(policy), "key")),
                "from revision %d of lineage %s".formatted(revision, lineage),
                clock.instant());
        try {
            var outcome = work.write();
            journal.unplanned(
                    Type.DONE,
                    "write %s".formatted(Text.count(outcome.written(), "key")),
                    "%d unchanged, %d skipped, %d changed by another client"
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

    /// Closes the entries of killed runs of the same restore, whatever their conflict policy.
    public void closeKilled(Cluster cluster) throws IOException {
        var records = cluster.state().journal();
        for (var earlier : records.operations()) {
            if (!earlier.closed()
                    && earlier.command().startsWith(commandPrefix(cluster.name()))
                    && cluster.state().writable()) {
                records.resume(earlier, NO_EPOCH)
                        .close("superseded by: " + command(cluster.name()), clock.instant());
            }
        }
    }

    /// Returns a command that resumes the restore. It names the revision, because `now-1h` would
    /// mean another point in time later.
    public String resumeCommand(String into) {
        return "quorate " + command(into);
    }

    private String command(String into) {
        return commandPrefix(into)
                + policy.name().toLowerCase(Locale.ROOT)
                + ShellText.arguments(accessArguments);
    }

    /// Returns the command up to the conflict policy. It includes the lineage, because another
    /// lineage may reach the same revision later.
    private String commandPrefix(String into) {
        return "restore keys -c %s %s --to-revision %s@%d --into %s --on-conflict "
                .formatted(source, keys.option(), lineage, revision, into);
    }
}
