package dev.quorate.manager.state;

import dev.quorate.OperatorException;
import dev.quorate.Problem;

import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Stores the state that all managers of a cluster share: specs, records, journals, locks and keys.
///
/// A key is a relative path, such as `clusters/prod/record.json`. Its prefixes act as directories.
/// Reads see this process's own writes, and all writes that preceded a lock that it has taken.
public interface StateStore extends AutoCloseable {
    /// The trade between safety and availability that a write makes.
    enum Durability {
        /// Durable when the method returns.
        SYNC,
        /// As [#SYNC] in files. A shared store sends the write in the background instead, so that
        /// the caller continues while the store is unavailable.
        DEFERRED,
        /// As [#DEFERRED], and may also be lost in a power failure.
        NONE
    }

    /// Changes local files.
    interface FileChange {
        void run() throws IOException;
    }

    /// Returns the highest epoch of any past operation, or 0. Called only if a lock has no epoch.
    interface EpochSource {
        long highestEpoch() throws IOException;
    }

    /// Returns whether managers on other machines can use this store.
    boolean shared();

    /// Returns the client URLs of the etcd cluster that holds the store, if any.
    default List<URI> endpoints() {
        return List.of();
    }

    /// Describes where a key is stored, for messages. The empty key is the whole store.
    String location(String key);

    Optional<byte[]> read(String key) throws IOException;

    /// Replaces a value atomically.
    void write(String key, byte[] value, Durability durability) throws IOException;

    /// Appends a line durably. A crash can leave part of a line, which the next append terminates.
    void append(String key, String line) throws IOException;

    /// Deletes a value or a directory, if it exists.
    void delete(String key) throws IOException;

    /// Returns the sorted names in a directory; empty if it does not exist.
    List<String> list(String directory) throws IOException;

    /// Returns a stamp that changes with the value.
    StateStamp stamp(String key) throws IOException;

    default boolean exists(String key) throws IOException {
        return stamp(key).bytes() >= 0;
    }

    /// Renames a value, replacing the target, or a directory, whose target must not exist. The
    /// source remains complete until the target is.
    void move(String from, String to) throws IOException;

    /// Returns the path on this machine of a file or a directory tree that is read by path, such as
    /// private keys. It may not exist. A shared store encrypts these files, and updates the local
    /// copy first.
    Path files(String key);

    /// Changes the files below [#files], and stores the result. Calls may be nested.
    void changeFiles(String key, FileChange change) throws IOException;

    /// Returns the locks that are kept in a directory.
    LockManager locks(String directory, EpochSource past) throws IOException;

    /// Waits for a lock that is held for a few writes, and takes it.
    Closeable mutex(String key) throws IOException;

    /// @throws OperatorException if this process must not write here
    void requireWritable() throws IOException;

    /// Serves all further reads from a copy in memory that follows the store, for a process that
    /// polls. Reads then continue while a shared store is unavailable.
    default void cache() throws IOException {}

    /// Returns why the store is unavailable now, if it is. Does not block.
    default Optional<Problem> problem() {
        return Optional.empty();
    }

    @Override
    void close();
}
