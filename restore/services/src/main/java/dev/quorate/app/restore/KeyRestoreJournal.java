package dev.quorate.app.restore;

import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.UnlockedOperation;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.JournalEntry.Type;
import dev.quorate.restore.keys.KeyWriter.Outcome;
import dev.quorate.restore.keys.OnConflict;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;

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

    /// Performs the writes.
    public interface Work {
        Outcome write() throws IOException, InterruptedException;
    }

    /// Journals the intent, performs the writes, and journals the outcome.
    public Outcome record(Cluster cluster, long writes, Caller caller, Work work)
            throws IOException, InterruptedException {
        return operation(cluster)
                .run(
                        "keys",
                        caller,
                        journal -> {
                            journal.unplanned(
                                    Type.INTENT,
                                    "write %s".formatted(Text.count(writes, "key")),
                                    "from revision %d of lineage %s".formatted(revision, lineage),
                                    clock.instant());
                            var outcome = work.write();
                            journal.unplanned(
                                    Type.DONE,
                                    "write %s".formatted(Text.count(outcome.written(), "key")),
                                    "%d skipped, %d changed by another client"
                                            .formatted(outcome.skipped(), outcome.changed()),
                                    clock.instant());
                            return outcome;
                        });
    }

    /// Closes the entries of killed runs of the same restore, whatever their conflict policy.
    public void closeKilled(Cluster cluster) throws IOException {
        operation(cluster).closeKilled();
    }

    private UnlockedOperation operation(Cluster cluster) {
        return new UnlockedOperation(
                cluster, commandPrefix(cluster.name()), command(cluster.name()), clock);
    }

    /// Returns a command that resumes the restore. It names the revision, because `now-1h` would
    /// mean another point in time later.
    public Remedy resumeCommand(String into) {
        return Remedy.rerun(command(into));
    }

    private String command(String into) {
        return commandPrefix(into) + policy.text() + ShellText.arguments(accessArguments);
    }

    /// Returns the command up to the conflict policy. It includes the lineage, because another
    /// lineage may reach the same revision later.
    private String commandPrefix(String into) {
        return "restore keys -c %s %s --to-revision %s@%d --into %s --on-conflict "
                .formatted(
                        source,
                        ShellText.arguments(keys.option()).strip(),
                        lineage,
                        revision,
                        into);
    }
}
