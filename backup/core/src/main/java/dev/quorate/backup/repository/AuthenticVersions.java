package dev.quorate.backup.repository;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;

import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PastStore;
import dev.quorate.backup.store.PastStore.Version;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreCapabilities;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.ContentDigest;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// Shows the past of a store without the versions that another writer has put over Quorate's.
///
/// The time of a version does not show when it appeared. AWS gives a multipart upload the time at
/// which it began, and MinIO lets a writer choose the time. So if a version fails its signature or
/// checksum, the earlier versions of its name are tried. If all fail, the newest is shown, and the
/// reader reports it. An object with only one version is not checked here.
final class AuthenticVersions implements BackupStore {
    private static final int CACHED_CHOICES = 100_000;

    private final PastStore past;
    private final Set<String> signers = ConcurrentHashMap.newKeySet();
    private final Cache<ObjectKey, Version> chosen =
            CacheBuilder.newBuilder().maximumSize(CACHED_CHOICES).build();

    AuthenticVersions(PastStore past) {
        this.past = past;
    }

    /// Tells a store that shows the past whose signatures count. Until then, any valid one does,
    /// because the key itself may have to be found in the store.
    static void expect(BackupStore store, Collection<String> fingerprints) {
        if (store instanceof FencedStore fenced) {
            expect(fenced.unfenced(), fingerprints);
        } else if (store instanceof AuthenticVersions versions
                && versions.signers.addAll(fingerprints)) {
            versions.chosen.invalidateAll();
        }
    }

    static void expect(BackupStore store, VerifyingKey trusted) {
        expect(store, trusted.andPredecessors().stream().map(VerifyingKey::fingerprint).toList());
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        return past.list(folder)
                .map(newest -> {
                    try {
                        return describe(newest);
                    } catch (IOException failed) {
                        throw new UncheckedIOException(failed);
                    }
                });
    }

    @Override
    public List<String> folders() throws IOException {
        return past.folders();
    }

    @Override
    public Optional<StoredObject> find(ObjectKey key) throws IOException {
        Optional<StoredObject> newest = past.find(key);
        return newest.isEmpty() ? newest : Optional.of(describe(newest.get()));
    }

    @Override
    public InputStream open(ObjectKey key, long offset) throws IOException {
        return viewOf(key).open(key, offset);
    }

    @Override
    public DatedBytes readDated(ObjectKey key, long offset, int length) throws IOException {
        return viewOf(key).readDated(key, offset, length);
    }

    /// Returns an entry with the size that [#open] gives, without downloading a snapshot.
    private StoredObject describe(StoredObject newest) throws IOException {
        if (!past.wasReplaced(newest.key())) {
            return newest;
        }
        Optional<ContentDigest> digest = checkOf(newest.key()).signedDigest(this);
        if (digest.isEmpty()) {
            return choose(newest).object();
        }
        return withSize(newest.key(), digest.get()).stream()
                .map(Version::object)
                .findFirst()
                .orElse(newest);
    }

    private BackupStore viewOf(ObjectKey key) throws IOException {
        if (!past.wasReplaced(key)) {
            return past;
        }
        return choose(past.find(key).orElseThrow()).view();
    }

    /// After a rotation, an untrusted key has signed the current settings and the escrow. The
    /// reader must see those and refuse them, instead of taking outdated ones for current.
    private VersionCheck checkOf(ObjectKey key) throws IOException {
        var check = new VersionCheck(key, signers);
        if (signers.isEmpty() || !check.mayBeUpdated()) {
            return check;
        }
        var accepted = new HashSet<>(signers);
        accepted.addAll(new Successions(past, check.layout()).claimants(signers));
        return new VersionCheck(key, accepted);
    }

    private Version choose(StoredObject newest) throws IOException {
        ObjectKey key = newest.key();
        Version choice = chosen.getIfPresent(key);
        if (choice == null) {
            var shown = new Version(newest, past);
            VersionCheck check = checkOf(key);
            choice = (check.isSigned() ? bySignature(check, shown) : byDigest(check)).orElse(shown);
            chosen.put(key, choice);
        }
        return choice;
    }

    private Optional<Version> bySignature(VersionCheck check, Version newest) throws IOException {
        // An unreadable version may be Quorate's own update, which no older one may replace.
        boolean skipUnreadable = !check.mayBeUpdated();
        // This saves listing the thousands of versions that some documents have.
        try {
            if (check.hasSignature(newest)) {
                return Optional.of(newest);
            }
        } catch (UnreadableException _) {
            // The search below decides.
        }
        return first(past.versions(check.key()), check::hasSignature, skipUnreadable);
    }

    private Optional<Version> byDigest(VersionCheck check) throws IOException {
        Optional<ContentDigest> digest = check.signedDigest(this);
        if (digest.isEmpty()) {
            return Optional.empty();
        }
        List<Version> candidates = withSize(check.key(), digest.get());
        if (candidates.size() < 2) {
            // The reader compares the digest, so one download is enough.
            return candidates.stream().findFirst();
        }
        Optional<Version> found =
                first(candidates, version -> hasDigest(version, digest.get()), true);
        return found.or(() -> Optional.of(candidates.getFirst()));
    }

    private List<Version> withSize(ObjectKey key, ContentDigest digest) throws IOException {
        return past.versions(key).stream()
                .filter(version -> version.object().bytes() == digest.bytes())
                .toList();
    }

    private static boolean hasDigest(Version version, ContentDigest digest) throws IOException {
        try {
            return StoredInput.digest(version.view(), version.object().key(), digest.bytes())
                    .equals(digest);
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    private interface Test {
        boolean passes(Version version) throws IOException;
    }

    /// Returns the first version that passes. If there is none, it returns one that the store does
    /// not return, so that a backup in cold storage is not reported as corrupt.
    private static Optional<Version> first(
            List<Version> versions, Test test, boolean skipUnreadable) throws IOException {
        Optional<Version> unreadable = Optional.empty();
        for (Version version : versions) {
            try {
                if (test.passes(version)) {
                    return Optional.of(version);
                }
            } catch (UnreadableException _) {
                unreadable = Optional.of(version);
                if (!skipUnreadable) {
                    break;
                }
            }
        }
        return unreadable;
    }

    @Override
    public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        return past.put(key, source, condition);
    }

    @Override
    public void delete(ObjectKey key) throws IOException {
        past.delete(key);
    }

    @Override
    public StoreCapabilities capabilities() {
        return past.capabilities();
    }

    @Override
    public StoreProtection protection() throws IOException {
        return past.protection();
    }

    @Override
    public void close() {
        past.close();
    }
}
