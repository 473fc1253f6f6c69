package dev.quorate.backup.copy;

import com.google.common.io.ByteStreams;

import dev.quorate.ErrorCode;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.DigestingInput;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.ContentDigest;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.stream.Stream;

/// Reads, writes and counts the objects of one run of [RepositoryCopy]. The source's listings are
/// streamed, so that objects that an attacker adds there take no memory.
final class CopyPass {
    /// Several years of archive, and less than a quarter of the heap.
    private static final int TARGET_OBJECTS_MAX = 300_000;

    private static final int EXAMPLES_MAX = 3;
    private static final int EXAMPLE_LENGTH_MAX = 400;
    private static final int REMEMBERED_MAX = 1_000;

    /// Takes the place of the problem for a revoked object, which is skipped without a report.
    private static final String REVOKED = "revoked";

    /// Takes the place of the problem for unencrypted data that the target must not receive.
    private static final String UNENCRYPTED = "unencrypted";

    private static final class RevokedException extends IOException {}

    private static final class UnencryptedException extends IOException {}

    /// Ends a run that copies only uploads, if those do not show what the target needs.
    static final class ComparisonNeededException extends IOException {}

    final BackupStore source;
    final BackupStore target;
    final RepositoryLayout layout;
    final VerifyingKey trusted;
    private final RepositoryCopy.Context context;

    /// The size of each object in the target.
    private final NavigableMap<String, Long> present;

    /// The only objects of the source to consider; null if this run lists the source.
    private @Nullable List<StoredObject> uploads;

    private final List<String> examples = new ArrayList<>();
    private final Set<ObjectKey> unencrypted = new HashSet<>();
    private @Nullable Boolean admitsUnencrypted;
    private long rejected;
    private long bytes;
    private @Nullable Problem missing;
    int backups;
    int segments;
    int objects;

    @FunctionalInterface
    interface Step {
        void run(StoredObject object) throws IOException, InterruptedException;
    }

    /// A document with a trusted signature.
    record Document(SignedJson json) {
        <T extends Record> T as(Class<T> type) throws DocumentException {
            return json.as(type);
        }
    }

    CopyPass(RepositoryCopy copy, RepositoryCopy.Context context, CopyMemory memory) {
        this.present = memory.present;
        this.source = copy.source();
        this.target = copy.target();
        this.layout = new RepositoryLayout(copy.cluster());
        this.trusted = copy.trusted();
        this.context = context;
    }

    /// Makes this run consider only these objects of the source, and list neither store.
    void limitTo(List<StoredObject> objects) {
        uploads = objects;
    }

    /// Ends this run, unless it lists the source.
    void requireListings() throws ComparisonNeededException {
        if (uploads != null) {
            throw new ComparisonNeededException();
        }
    }

    private Stream<StoredObject> inSource(String folder) throws IOException {
        if (uploads == null) {
            return layout.list(source, folder);
        }
        return uploads.stream().filter(object -> object.key().text().startsWith(folder));
    }

    void listTarget() throws IOException {
        present.clear();
        try (var listed = layout.list(target, layout.cluster() + "/")) {
            listed.limit(TARGET_OBJECTS_MAX + 1L)
                    .forEach(at -> present.put(at.key().text(), at.bytes()));
        }
        if (present.size() > TARGET_OBJECTS_MAX) {
            throw ErrorCode.UNSAFE.error(
                    "the target has more than %d objects of cluster %s"
                            .formatted(TARGET_OBJECTS_MAX, layout.cluster()),
                    "Nothing was copied.",
                    Remedy.check(
                            "check who can write to the target, or shorten"
                                    + " backup.retention.window"));
        }
    }

    /// Returns whether the target has an object.
    boolean has(ObjectKey key) {
        return present.containsKey(key.text());
    }

    /// Returns the target's keys that start with a prefix.
    SortedSet<String> keys(String prefix) {
        return present.navigableKeySet().subSet(prefix, prefix + Character.MAX_VALUE);
    }

    /// Runs a step for each object in a folder of the source.
    void each(String folder, Step step) throws IOException, InterruptedException {
        try (var listed = inSource(folder)) {
            for (var object : (Iterable<StoredObject>) listed::iterator) {
                attempt(object, step);
            }
        }
    }

    /// Runs a step for one object, if the source has it.
    void one(ObjectKey key, Step step) throws IOException, InterruptedException {
        if (uploads != null && uploads.stream().noneMatch(object -> object.key().equals(key))) {
            return;
        }
        var found = source.find(key);
        if (found.isPresent()) {
            attempt(found.get(), step);
        }
    }

    /// Counts an object that fails verification, and continues with the next.
    void attempt(StoredObject object, Step step) throws IOException, InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        var known = context.rejected().get(object);
        if (REVOKED.equals(known)) {
            return;
        }
        if (UNENCRYPTED.equals(known)) {
            if (!admitsUnencrypted()) {
                unencrypted.add(object.key());
                return;
            }
        } else if (known != null) {
            reject(known);
            return;
        }
        try {
            // One side was overwritten. Only content that verifies can replace the target's.
            if (present.getOrDefault(object.key().text(), object.bytes()) != object.bytes()
                    && inTarget(object.key()).isEmpty()) {
                present.remove(object.key().text());
            }
            step.run(object);
        } catch (NoSuchFileException _) {
            // It was pruned or merged after it was listed.
        } catch (UnreadableException failure) {
            // An old object that both stores have was copied long ago.
            if (!failure.cold() || !has(object.key())) {
                reject(Text.shortened(failure.problem(), EXAMPLE_LENGTH_MAX));
            }
        } catch (UnencryptedException _) {
            unencrypted.add(object.key());
            remember(object, UNENCRYPTED);
        } catch (RevokedException _) {
            remember(object, REVOKED);
        } catch (DocumentException | SegmentException invalid) {
            if (invalid instanceof SegmentException segment
                    && segment.kind() == SegmentException.Kind.REVOKED) {
                remember(object, REVOKED);
                return;
            }
            var problem =
                    Text.shortened(
                            Text.printable(object.key() + ": " + invalid.getMessage()),
                            EXAMPLE_LENGTH_MAX);
            reject(problem);
            remember(object, problem);
        }
    }

    /// Asks the target's gate, once for each run.
    boolean admitsUnencrypted() throws IOException {
        if (admitsUnencrypted == null) {
            admitsUnencrypted = context.encryption().admitsUnencrypted();
        }
        return admitsUnencrypted;
    }

    /// Ends the current step, unless the target may receive unencrypted data.
    void requireUnencryptedAdmitted() throws IOException {
        if (!admitsUnencrypted()) {
            throw new UnencryptedException();
        }
    }

    /// Returns the objects that this run has left out because their data is not encrypted.
    Set<ObjectKey> unencrypted() {
        return Collections.unmodifiableSet(unencrypted);
    }

    private void remember(StoredObject object, String problem) {
        if (context.rejected().size() < REMEMBERED_MAX) {
            context.rejected().put(object, problem);
        }
    }

    private void reject(String problem) {
        rejected++;
        if (examples.size() < EXAMPLES_MAX && !examples.contains(problem)) {
            examples.add(problem);
        }
    }

    /// Reads a document of the source.
    Document read(ObjectKey key) throws IOException {
        return read(source, key);
    }

    private Document read(BackupStore store, ObjectKey key) throws IOException {
        SignedJson json = SignedJson.read(store, key);
        if (json.signatureStatus().isRevokedBy(trusted)) {
            throw new RevokedException();
        }
        return new Document(json.requireSigner(trusted));
    }

    /// Reads a document of the target. Returns empty if it is missing, invalid or untrusted.
    Optional<Document> inTarget(ObjectKey key) throws IOException {
        try {
            return has(key) ? Optional.of(read(target, key)) : Optional.empty();
        } catch (NoSuchFileException | DocumentException | RevokedException none) {
            return Optional.empty();
        }
    }

    /// Returns whether a signed time is later than the upload of a target's document that is in
    /// cold storage now.
    ///
    /// @throws UnreadableException the failure, if it has another cause
    boolean isNewerThanCold(Instant signed, ObjectKey key, UnreadableException failure)
            throws IOException {
        if (!failure.cold()) {
            throw failure;
        }
        return target.find(key).filter(stored -> !signed.isAfter(stored.modified())).isEmpty();
    }

    /// Checks that an object has the name that its signed content determines. Otherwise one
    /// authentic object could be copied under any number of names.
    static void requireName(boolean matches) throws DocumentException {
        if (!matches) {
            throw new DocumentException("stored under the wrong name");
        }
    }

    void write(ObjectKey key, Document document) throws IOException, InterruptedException {
        var bytes = document.json().canonical();
        var digest = ContentDigest.of(new ByteArrayInputStream(bytes));
        write(key, digest, new ByteArrayInputStream(bytes));
    }

    /// Stores content only if it has the expected digest, and reads it back.
    void write(ObjectKey key, ContentDigest expected, InputStream content)
            throws IOException, InterruptedException {
        context.before().pass();
        var in =
                new DigestingInput(
                        ByteStreams.limit(content, expected.bytes() + 1), context.listener());
        ObjectSource checked =
                out -> {
                    ByteStreams.copy(in, out);
                    if (!in.drain().equals(expected)) {
                        throw new DocumentException("the data does not match the signed checksum");
                    }
                };
        target.put(key, ObjectSource.sized(expected.bytes(), checked), PutCondition.ALWAYS);
        if (!matches(target, key, expected)) {
            // Otherwise the next run would take the object for a complete copy.
            target.delete(key);
            throw ErrorCode.UPLOAD_MISMATCH.error(
                    "the target did not return the bytes written to " + key,
                    "The source is unchanged, and the objects copied so far are kept.",
                    Remedy.check("check the target, then run the same command again"));
        }
        present.put(key.text(), expected.bytes());
        objects++;
        bytes += expected.bytes();
    }

    static boolean matches(BackupStore store, ObjectKey key, ContentDigest expected)
            throws IOException {
        try {
            return StoredInput.digest(store, key, expected.bytes()).equals(expected);
        } catch (NoSuchFileException missing) {
            return false;
        }
    }

    /// Records that the target lacks a backup or a revision that it must have.
    void lacks(String expected) {
        missing = new Problem(expected);
    }

    RepositoryCopy.Result result(boolean unexplainedStart) {
        return new RepositoryCopy.Result(
                backups,
                segments,
                objects,
                bytes,
                rejected,
                examples,
                (int)
                        unencrypted.stream()
                                .filter(key -> !key.text().endsWith("/" + RepositoryLayout.HOLD))
                                .count(),
                Optional.ofNullable(missing),
                unexplainedStart);
    }
}
