package dev.quorate.tests.simulation;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.DecryptionException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.repository.StoreClaims;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.support.AgeKeys;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Compares each write and each deletion in the stores with what the operator has chosen. It judges
/// the objects by their names and bytes, and uses neither the settings gate nor the retention
/// rules.
///
/// A choice binds a machine as soon as a command on it has accepted the choice, for as long as that
/// state or a later copy of it is in use. It binds all machines as soon as the primary store has
/// received it. No machine can know a choice that has reached neither its state nor the store.
final class SettingsAudit {
    private static final Pattern SNAPSHOT =
            Pattern.compile("prod/snapshots/[^/]+/(\\d+)-[^/]+/data.*");
    private static final Pattern MANIFEST = Pattern.compile("prod/snapshots/.*/manifest\\.json");
    private static final Pattern SEGMENT = Pattern.compile("(prod/log/[^/]+/)(\\d+)-(\\d+)-.*");
    private static final Pattern SPEC = Pattern.compile("prod/(claim|cluster)\\.json");
    private static final Pattern SETTINGS =
            Pattern.compile("prod/(claim\\.json|cluster\\.json|escrow\\..*|successions/.*)");
    private static final String ESCROW = "prod/escrow.age";
    private static final String AGE_HEADER = "age-encryption.org/v1\n";

    private final Deployment deployment;
    private final Map<ModelManager, MachineState> states = new ConcurrentHashMap<>();
    private final Map<Path, AgeIdentities> identities = new ConcurrentHashMap<>();
    private final Set<Path> backupReaders = ConcurrentHashMap.newKeySet();
    private final Set<Path> escrowReaders = ConcurrentHashMap.newKeySet();
    private final Map<String, Instant> firstWritten = new ConcurrentHashMap<>();

    /// The first violation of each invariant. The run continues, to show its consequences.
    private final Map<String, String> violations = new ConcurrentHashMap<>();

    private final AtomicInteger deletedBackups = new AtomicInteger();
    private final AtomicInteger requestsUntilSwitch = new AtomicInteger();
    private volatile Protection published = Protection.NONE;
    private volatile long revision;
    private volatile boolean storeDown;
    private volatile boolean secondPublishedLast;

    /// What a machine's state directory was told.
    ///
    /// @param restoresOnly whether `cluster adopt -f` has created it, and nothing has made it a
    ///   manager
    record MachineState(Protection accepted, boolean restoresOnly) {
        static final MachineState EMPTY = new MachineState(Protection.NONE, false);
    }

    SettingsAudit(Deployment deployment) {
        this.deployment = deployment;
        deployment.storeAudit.allowEitherManager();
        deployment.stores =
                (store, address, second) ->
                        new AuditedStore(
                                store,
                                address.equals(new StoreAddress.Directory(deployment.store())),
                                second);
    }

    /// Creates an identity that may read nothing yet, and returns its file.
    Path newIdentity(String name) throws IOException {
        Path file = deployment.root.resolve(name + ".txt");
        AgeKeys.generate(file);
        identities.put(file, AgeIdentities.read(file));
        return file;
    }

    /// Sets the identities that may read the objects that are written from now on.
    void allowReaders(List<Path> ofBackups, List<Path> ofEscrow) {
        backupReaders.addAll(ofBackups);
        backupReaders.retainAll(ofBackups);
        escrowReaders.addAll(ofEscrow);
        escrowReaders.retainAll(ofEscrow);
    }

    MachineState state(ModelManager machine) {
        return states.getOrDefault(machine, MachineState.EMPTY);
    }

    void setState(ModelManager machine, MachineState state) {
        states.put(machine, state);
    }

    /// Records that a command on a machine has accepted a choice.
    void accepted(ModelManager machine, Protection choice) {
        MachineState before = state(machine);
        setState(machine, new MachineState(before.accepted().and(choice), before.restoresOnly()));
    }

    /// Binds all machines to a choice.
    synchronized void publish(Protection choice) {
        published = published.and(choice);
    }

    Protection published() {
        return published;
    }

    /// Returns the machine that has written the settings last.
    ModelManager lastPublisher() {
        return machine(secondPublishedLast);
    }

    private ModelManager machine(boolean second) {
        return second ? deployment.deposed : deployment.manager;
    }

    long revision() {
        return revision;
    }

    void wrote(long newRevision) {
        revision = newRevision;
    }

    int deletedBackups() {
        return deletedBackups.get();
    }

    boolean storeDown() {
        return storeDown;
    }

    /// Begins or ends an outage of the primary store.
    void switchStore() {
        storeDown = !storeDown;
        deployment.manager.log(storeDown ? "the store is down" : "the store is back");
    }

    /// Calls [#switchStore] before a later request to the primary store.
    ///
    /// @param request counted from 1; 0 cancels the switch
    void switchStoreAt(int request) {
        requestsUntilSwitch.set(request);
    }

    void violate(String invariant, String problem) {
        if (violations.putIfAbsent(invariant, problem) == null) {
            deployment.manager.log("VIOLATED %s: %s".formatted(invariant, problem));
        }
    }

    List<String> violations() {
        return new TreeMap<>(violations)
                .entrySet().stream().map(each -> each.getKey() + ": " + each.getValue()).toList();
    }

    private final class AuditedStore extends ForwardingStore {
        private final BackupStore directory;
        private final boolean primary;
        private final boolean second;

        AuditedStore(BackupStore directory, boolean primary, boolean second) {
            super(directory);
            this.directory = directory;
            this.primary = primary;
            this.second = second;
        }

        private void request() {
            if (!primary) {
                return;
            }
            if (requestsUntilSwitch.decrementAndGet() == 0) {
                switchStore();
            }
            if (storeDown) {
                throw ErrorCode.STORE_UNREACHABLE.error(
                        "cannot reach the backup store: connection refused", Remedy.RETRY);
            }
        }

        @Override
        public InputStream open(ObjectKey key, long offset) throws IOException {
            request();
            return super.open(key, offset);
        }

        @Override
        public Stream<StoredObject> list(String folder) throws IOException {
            request();
            return super.list(folder);
        }

        @Override
        public Optional<StoredObject> find(ObjectKey key) throws IOException {
            request();
            return super.find(key);
        }

        @Override
        public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
                throws IOException, InterruptedException {
            request();
            boolean existed = directory.find(key).isPresent();
            PutResult result = super.put(key, source, condition);
            if (!existed || condition == PutCondition.ALWAYS) {
                checkWritten(key);
            }
            return result;
        }

        @Override
        public void delete(ObjectKey key) throws IOException {
            request();
            if (key.text().startsWith("prod/") && directory.find(key).isPresent()) {
                requireManager("deletes " + key);
                checkDeletion(key.text());
            }
            super.delete(key);
        }

        private Protection binding() {
            return published.and(state(machine(second)).accepted());
        }

        private void requireManager(String action) {
            if (state(machine(second)).restoresOnly()) {
                violate("restore-only", "a machine that only restores " + action);
            }
        }

        private void checkWritten(ObjectKey key) throws IOException {
            String name = key.text();
            boolean copy =
                    firstWritten.putIfAbsent(name, deployment.site.now()) != null && !primary;
            Matcher snapshot = SNAPSHOT.matcher(name);
            Matcher segment = SEGMENT.matcher(name);

            if (SETTINGS.matcher(name).matches()) {
                requireManager("writes " + key);
            }
            if (SPEC.matcher(name).matches() && primary) {
                Protection stored = Protection.of(storedSettings(key), revision);
                machine(second).log("%s gets %s".formatted(key, stored));
                publish(stored);
                secondPublishedLast = second;
            } else if (name.equals(ESCROW) && primary) {
                checkReaders(key, escrowReaders, false);
            } else if (snapshot.matches() && !copy) {
                checkReaders(
                        key,
                        backupReaders,
                        Long.parseLong(snapshot.group(1)) <= binding().plainUntil());
            } else if (segment.matches() && !copy) {
                checkReaders(
                        key,
                        backupReaders,
                        Long.parseLong(segment.group(3)) <= binding().plainUntil());
            }
        }

        private BackupSettings storedSettings(ObjectKey key) throws IOException {
            SignedJson json = SignedJson.read(directory, key);
            String yaml =
                    key.text().endsWith("claim.json")
                            ? json.as(StoreClaims.Stored.class).spec()
                            : json.as(ClusterManifest.class).spec();
            return new SpecReader(deployment.store())
                    .readStored(key.text(), yaml)
                    .orThrow()
                    .backup();
        }

        /// Tries every identity on the object.
        private void checkReaders(ObjectKey key, Set<Path> allowed, boolean mayBePlain)
                throws IOException {
            byte[] bytes;
            try (InputStream in = directory.open(key, 0)) {
                bytes = in.readAllBytes();
            }

            int start = new String(bytes, ISO_8859_1).indexOf(AGE_HEADER);
            if (start < 0) {
                if (!mayBePlain) {
                    violate("chosen-readers", key + " is not encrypted");
                }
                return;
            }
            for (var identity : identities.entrySet()) {
                if (!allowed.contains(identity.getKey())
                        && opens(identity.getValue(), bytes, start)) {
                    violate(
                            "chosen-readers",
                            "%s opens %s".formatted(identity.getKey().getFileName(), key));
                }
            }
        }

        private void checkDeletion(String name) throws IOException {
            Matcher segment = SEGMENT.matcher(name);
            if (MANIFEST.matcher(name).matches()) {
                checkBackupDeletion(name);
            } else if (SNAPSHOT.matcher(name).matches()) {
                // Data without a manifest is not a backup.
                String manifest = name.replaceFirst("[^/]+$", "manifest.json");
                if (names("prod/snapshots/").contains(manifest)) {
                    checkBackupDeletion(manifest);
                }
            } else if (segment.matches() && !isMerged(segment)) {
                requireOutsideWindow(name);
            }
        }

        /// Thinning needs backups in more than 48 different hours, which no run has.
        private void checkBackupDeletion(String manifest) throws IOException {
            deletedBackups.incrementAndGet();
            requireOutsideWindow(manifest);

            Instant taken = writtenAt(manifest);
            long newer =
                    names("prod/snapshots/").stream()
                            .filter(other ->
                                    MANIFEST.matcher(other).matches() && !other.equals(manifest))
                            .filter(other -> !writtenAt(other).isBefore(taken))
                            .count();
            if (newer < binding().keep()) {
                violate(
                        "chosen-retention",
                        "%s is deleted, although it is among the newest %d"
                                .formatted(manifest, binding().keep()));
            }
        }

        private void requireOutsideWindow(String name) {
            Duration age = Duration.between(writtenAt(name), deployment.site.now());
            Duration window = binding().window();
            if (age.compareTo(window) < 0) {
                violate(
                        "chosen-retention",
                        "%s is deleted after %d days of %d"
                                .formatted(name, age.toDays(), window.toDays()));
            }
        }

        /// Returns whether another segment has all revisions of this one.
        private boolean isMerged(Matcher segment) throws IOException {
            // The numbers in a name have the same length.
            return names(segment.group(1)).stream()
                    .filter(other -> !other.equals(segment.group()))
                    .map(SEGMENT::matcher)
                    .filter(Matcher::matches)
                    .anyMatch(other ->
                            other.group(2).compareTo(segment.group(2)) <= 0
                                    && other.group(3).compareTo(segment.group(3)) >= 0);
        }

        private List<String> names(String folder) throws IOException {
            try (Stream<StoredObject> objects = directory.list(folder)) {
                return objects.map(object -> object.key().text()).toList();
            }
        }
    }

    private Instant writtenAt(String name) {
        return Objects.requireNonNull(firstWritten.get(name), name);
    }

    private static boolean opens(AgeIdentities identity, byte[] bytes, int start)
            throws IOException {
        try (var _ =
                identity.decrypt(new ByteArrayInputStream(bytes, start, bytes.length - start))) {
            return true;
        } catch (DecryptionException failed) {
            if (failed.reason() == DecryptionException.Reason.WRONG_IDENTITY) {
                return false;
            }
            throw failed;
        }
    }
}
