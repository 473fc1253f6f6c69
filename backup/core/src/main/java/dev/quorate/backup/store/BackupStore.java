package dev.quorate.backup.store;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Stores backup objects by key. Each write is atomic.
///
/// Implementations are thread-safe. A problem with the store itself (unreachable, access denied,
/// full, misconfigured) is thrown as a [dev.quorate.OperatorException] with a remedy. All calls
/// block, and they finish within the timeouts in [StoreSettings].
public interface BackupStore extends AutoCloseable {
    /// Stores the output of the source, using bounded memory. The object becomes visible only when
    /// it is complete. If the source throws, the key keeps its previous state.
    ///
    /// @throws IOException if the source throws it
    PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException;

    /// Reads an object from `offset` (0 to its size) to its end, resuming after a lost connection.
    /// The caller closes the stream.
    ///
    /// @throws java.nio.file.NoSuchFileException if the object does not exist
    InputStream open(ObjectKey key, long offset) throws IOException;

    /// Reads at most `length` bytes from `offset`, which is 0 or less than the object's size. The
    /// bytes and their time come from one open file or one response, so a writer who swaps the
    /// object cannot give them the time of another version.
    ///
    /// @throws java.nio.file.NoSuchFileException if the object does not exist
    DatedBytes readDated(ObjectKey key, long offset, int length) throws IOException;

    /// Lists the objects under `folder` in key order, using bounded memory. Names that are not
    /// valid keys are skipped. The caller closes the stream.
    ///
    /// @param folder empty, or a key followed by a slash, so that `prod/` does not match
    ///   `prod-two/`
    Stream<StoredObject> list(String folder) throws IOException;

    /// Lists with a given page size, if the store has pages. A few objects then show whether a long
    /// listing works.
    default Stream<StoredObject> list(String folder, int pageKeys) throws IOException {
        return list(folder);
    }

    /// Lists the objects under `folder` whose keys sort after `start`, which need not exist. A
    /// store that cannot begin a listing there reads and drops the earlier ones.
    default Stream<StoredObject> listAfter(String folder, ObjectKey start) throws IOException {
        return list(folder).filter(object -> object.key().compareTo(start) > 0);
    }

    /// Lists the names of the top-level folders.
    default List<String> folders() throws IOException {
        try (var objects = list("")) {
            return objects.map(object -> object.key().text().split("/", 2))
                    .filter(parts -> parts.length == 2)
                    .map(parts -> parts[0])
                    .distinct()
                    .toList();
        }
    }

    /// Looks up one object. Returns empty only if it is known to be absent, and throws if that is
    /// uncertain.
    Optional<StoredObject> find(ObjectKey key) throws IOException;

    /// Deletes an object. A missing object is not an error.
    void delete(ObjectKey key) throws IOException;

    /// Returns the capabilities detected during earlier writes, without contacting the store.
    StoreCapabilities capabilities();

    /// Returns a lower bound on how far the local clock was ahead of the store's at first contact
    /// or at the last [#find]; negative if it was behind. Empty before first contact, and if the
    /// store uses the local clock.
    default Optional<Duration> clockAhead() {
        return Optional.empty();
    }

    /// Asks the store what it keeps of objects that are deleted or overwritten.
    default StoreProtection protection() throws IOException {
        return StoreProtection.NONE;
    }

    @Override
    void close();
}
