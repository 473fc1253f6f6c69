package dev.quorate.app;

import dev.quorate.NoticeListener;
import dev.quorate.Remedy;
import dev.quorate.TransferListener;
import dev.quorate.manager.apply.OperationListener;

import java.util.List;
import java.util.function.Supplier;

/// Receives progress from a service. A listener only displays; it never influences the work.
public interface ProgressListener extends NoticeListener {
    /// Ignores all progress.
    ProgressListener NONE = new ProgressListener() {};

    String RESUMABLE = "Completed steps are kept. Run the same command to resume.";

    /// A unit of work that ends when it is closed.
    interface Scope extends AutoCloseable {
        @Override
        void close();
    }

    /// Receives the byte counts of transfers until it is closed.
    interface Transfer extends TransferListener, Scope {
        @Override
        default void started(String what, long bytes) {}

        @Override
        default void transferred(long bytes) {}
    }

    /// Starts work that is announced only if it turns out to be slow.
    default Scope task(String description) {
        return () -> {};
    }

    /// Starts work that the user may interrupt and rerun.
    ///
    /// @param state one sentence on the state that an interruption leaves behind
    default Scope interruptible(String state) {
        return () -> {};
    }

    /// Like [#interruptible(String)], for work that another command than the running one resumes.
    default Scope interruptible(String state, Remedy resume) {
        return interruptible(state);
    }

    /// Starts a journaled operation, which resumes when it is rerun after an interruption.
    default Scope resumable() {
        return interruptible(RESUMABLE);
    }

    /// Like [#resumable()], for a restore.
    ///
    /// @param checkpoints returns a sentence for each file that an interruption leaves behind
    default Scope resumable(Supplier<List<String>> checkpoints) {
        return resumable();
    }

    /// Starts downloads, uploads or other work that is measured in bytes.
    default Transfer transfer() {
        return () -> {};
    }

    /// Returns a listener for the steps of one operation.
    default OperationListener steps() {
        return OperationListener.none();
    }
}
