package dev.quorate.tests.local.inspection;

import dev.quorate.tests.support.CommandRun;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The cluster and the manager of a [RevertStory]: real ones, or the model's.
public interface RevertSite {
    String CLUSTER = "prod";

    /// @param lease 0 for none
    record Value(String text, long lease) {}

    /// A change as etcd reports it.
    ///
    /// @param value empty for a deletion
    record Write(long revision, String key, Optional<Value> value) {}

    /// What happens to one run of a revert.
    enum Mishap {
        NONE,
        WRITE_AT_PROMPT,
        WRITES_BETWEEN_TRANSACTIONS,
        LOST_REQUEST,
        LOST_RESPONSE,
        SIGKILL,
        SIGINT
    }

    /// Another client's write.
    interface Writer {
        void write() throws Exception;

        default void writeUnchecked() {
            try {
                write();
            } catch (Exception failed) {
                throw new IllegalStateException(failed);
            }
        }
    }

    /// Returns the mishaps that this site can cause in a revert of any size.
    List<Mishap> mishaps();

    /// Returns whether a daemon archives the changes.
    boolean hasDaemon();

    /// Returns the value of `--max-txn-ops`.
    int operationsMax();

    /// Returns the options that every reader of the backups needs.
    List<String> access();

    /// Runs a command, and confirms its prompt.
    CommandRun run(List<String> command, Mishap mishap, Writer other) throws Exception;

    Instant now();

    /// Lets time pass, if that is free.
    void pass(int seconds);

    long revision() throws Exception;

    /// @param values empty for a key to delete
    void commit(Map<String, Optional<String>> values) throws Exception;

    void putWithLease(String key, String value, long lease) throws Exception;

    void deletePrefix(String prefix) throws Exception;

    long grantLease() throws Exception;

    void revokeLease(long lease) throws Exception;

    /// Waits until the daemon has stored a revision.
    void awaitArchived(long revision) throws Exception;

    void compact(long revision) throws Exception;

    /// Returns the changes below `/` since the last call.
    List<Write> newWrites() throws Exception;

    /// Reads the keys below `/`.
    Map<String, Value> keys() throws Exception;
}
