package dev.quorate.app.kit;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.RemedyRenderer;
import dev.quorate.SafetyCheck;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.KitUpdate;
import dev.quorate.backup.repository.Stores;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/// The only writer of recovery kits. It replaces a file only if that is a kit with the same
/// identities, and has no other text. A kit that comes through a pipe is only read.
final class KitFile implements KitUpdate {
    private final Clusters clusters;
    private final KitReader reader;
    private final NewKitCheck newKit;
    private final InstantSource clock;
    private final Path file;
    private final boolean pipe;
    private final String cluster;
    private final RecoveryKit.Keys keys;

    /// The file's content when the command began.
    private final Optional<RecoveryKit> earlier;

    /// Whether the earlier kit has a signing key that this state lacks.
    private final boolean foreign;

    private final Purpose purpose;

    /// The kit that recovers the cluster as the command leaves it.
    private Optional<RecoveryKit> written = Optional.empty();

    /// Whether the file was left as it is, because it is current.
    private boolean kept;

    /// Why a kit from a pipe no longer recovers the cluster.
    private Optional<String> outdatedPipe = Optional.empty();

    /// The file with the earlier kit's instructions, if they may have had a note.
    private Optional<Path> savedInstructions = Optional.empty();

    /// Why a command was given the kit.
    enum Purpose {
        /// To write it.
        WRITE,
        /// To adopt a cluster and keep its signing key. A current kit is only read, because it may
        /// be the operator's saved copy.
        ADOPT
    }

    /// @param ownKeys the signing keys with which an existing kit is one of this cluster
    KitFile(
            Clusters clusters,
            KitReader reader,
            InstantSource clock,
            NewKitCheck newKit,
            List<VerifyingKey> ownKeys,
            Purpose purpose)
            throws IOException {
        this.clusters = clusters;
        this.reader = reader;
        this.clock = clock;
        this.newKit = newKit;
        this.file = newKit.request().file();
        this.pipe = RecoveryKit.isPipe(file);
        this.cluster = newKit.cluster();
        this.purpose = purpose;
        Optional<KitParser.Found> found = existing();
        this.earlier = found.map(KitParser.Found::kit);
        this.keys = earlier.map(RecoveryKit::keys).orElseGet(RecoveryKit.Keys::generate);
        List<String> own = ownKeys.stream().map(VerifyingKey::fingerprint).toList();
        this.foreign =
                earlier.filter(kit -> kit.isComplete() && !own.contains(kit.fingerprint()))
                        .isPresent();

        if (isNew()) {
            newKit.requireNoKitInState();
        }
        if (!isOnlyRead()) {
            found.ifPresent(this::requireNoOtherText);
        }
        if (!pipe) {
            requireUsableDirectory();
        } else if (earlier.filter(RecoveryKit::isComplete).isEmpty()) {
            requireFile();
        }
    }

    private void requireUsableDirectory() throws IOException {
        if (!Files.isDirectory(directory())) {
            throw unwritable("the directory %s does not exist".formatted(directory()));
        }
        if (!isOnlyRead() && !Files.isWritable(directory())) {
            throw unwritable("permission denied in " + directory());
        }
        requireOutside(clusters.stateRoot(), "the state directory");
    }

    /// Refuses a pipe, for a command that is certain to change the kit.
    void requireFile() {
        if (pipe) {
            throw ErrorCode.USAGE.error(
                    "cannot update the recovery kit %s: it is a pipe".formatted(file),
                    Remedy.check("save the kit in a file, and pass the name of that file"));
        }
    }

    /// Returns whether nothing is encrypted for the keys yet. An interrupted command may have left
    /// them in the file.
    private boolean isNew() {
        return earlier.filter(RecoveryKit::isComplete).isEmpty() && !newKit.isInUse(keys);
    }

    private Optional<KitParser.Found> existing() {
        Optional<KitParser.Found> found = RecoveryKit.find(file);
        if (found.isEmpty() && Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw occupied("it is not a recovery kit");
        }
        if (found.isPresent() && !found.get().kit().cluster().equals(cluster)) {
            throw occupied(
                    "it is the recovery kit of cluster \"%s\""
                            .formatted(found.get().kit().cluster()));
        }
        return found;
    }

    /// Another file name is no remedy here, because a new kit would have new keys.
    private void requireNoOtherText(KitParser.Found found) {
        if (found.hasOtherText()) {
            throw ErrorCode.FILE_EXISTS.error(
                    "cannot update the recovery kit %s: the file also has other text, which would be lost"
                            .formatted(file),
                    "The file is unchanged.",
                    Remedy.check(
                            "copy the lines from \"# kit-format:\" to the last secret key into a"
                                    + " new file, without any note, and pass that file to"
                                    + " --recovery-kit"));
        }
    }

    /// Returns whether the command needs no write access, unless it outdates the kit.
    private boolean isOnlyRead() {
        return pipe
                || (purpose == Purpose.ADOPT
                        && earlier.filter(RecoveryKit::isComplete).isPresent());
    }

    /// Returns whether the earlier kit recovers the next backup of the cluster in this state.
    boolean isCurrent() throws IOException {
        return earlier.isPresent()
                && reader.hasKeyOf(earlier.get())
                && reader.whyOutdated(earlier.get()).isEmpty();
    }

    boolean exists() {
        return earlier.isPresent();
    }

    @Override
    public void requireOwn() {
        if (foreign) {
            throw ofAnotherCluster();
        }
    }

    private OperatorException ofAnotherCluster() {
        RecoveryKit kit = earlier.orElseThrow();
        return occupied(
                "it is the recovery kit of another cluster named \"%s\", or of a later manager, with the signing key %s and the store %s"
                        .formatted(cluster, kit.fingerprint(), kit.store()));
    }

    private OperatorException occupied(String cause) {
        return ErrorCode.FILE_EXISTS.error(
                "cannot write the recovery kit to %s: %s".formatted(file, cause),
                "The file is unchanged.",
                Remedy.check("keep that file, and pass another name to --recovery-kit"));
    }

    private OperatorException unwritable(String cause) {
        return ErrorCode.USAGE.error(
                "cannot write the recovery kit to %s: %s".formatted(file, cause),
                Remedy.check("pass another path to --recovery-kit"));
    }

    /// A kit there would be copied or lost together with what it protects.
    private void requireOutside(Path place, String name) throws IOException {
        if (Files.exists(place) && directory().toRealPath().startsWith(place.toRealPath())) {
            throw unwritable("it would be inside " + name);
        }
    }

    /// Returns the file behind any link, so that a link's target does not stay outdated.
    private Path target() throws IOException {
        return Files.exists(file) ? file.toRealPath() : file.toAbsolutePath();
    }

    private Path directory() throws IOException {
        return Objects.requireNonNull(target().getParent());
    }

    @Override
    @SuppressWarnings("unchecked") // Both methods keep the kind of a spec.
    public <S extends ClusterSpec> S protect(S spec) {
        List<String> recipients =
                Stream.concat(
                                spec.backup().recipients().stream(),
                                Stream.of(keys.backupRecipient()))
                        .distinct()
                        .toList();
        return (S) spec.withRecipients(recipients).withEscrow(List.of(keys.escrowRecipient()));
    }

    @Override
    public boolean isGiven() {
        return true;
    }

    /// Returns the kit if this state lacks its signing key.
    Optional<RecoveryKit> ofAnotherManager() {
        return foreign ? earlier : Optional.empty();
    }

    @Override
    public void check(ClusterSpec desired, NoticeListener notices) throws IOException {
        check(storeOf(desired), notices);
    }

    /// See [KitUpdate#check].
    void check(StoreAddress store, NoticeListener notices) throws IOException {
        if (isNew()) {
            newKit.require(store, notices);
        }
        if (!pipe && store.directory().isPresent()) {
            requireOutside(store.directory().get(), "the backup store");
        }
    }

    private StoreAddress storeOf(ClusterSpec spec) throws IOException {
        return Stores.complete(clusters.managerState().storeOf(spec));
    }

    @Override
    public <T> T around(ClusterSpec desired, NoticeListener notices, Change<T> change)
            throws IOException, InterruptedException {
        StoreAddress store = storeOf(desired);
        // The command has shown the warnings before its prompt.
        check(store, ProgressListener.NONE);
        if (!isOnlyRead()) {
            // An earlier kit is written too, so that a read-only file stops the command now.
            write(earlier.isPresent() ? earlier.get() : kit("", store), desired);
        }
        T result;
        try {
            result = change.run();
        } catch (IOException | InterruptedException | RuntimeException failed) {
            completeAfter(failed);
            report(notices);
            throw failed;
        }
        complete();
        return result;
    }

    private void completeAfter(Exception failed) {
        // An interrupted thread cannot write to a file channel.
        boolean interrupted = Thread.interrupted();
        try {
            complete();
        } catch (IOException | RuntimeException unwritten) {
            failed.addSuppressed(unwritten);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void complete() throws IOException {
        ManagerState manager = clusters.managerState();
        Optional<StoredClusterState> state = manager.cluster(cluster);
        if (state.isEmpty() || state.get().record().state() == ClusterRecord.State.DESTROYED) {
            return;
        }
        ClusterSpec spec = manager.spec(state.get());
        VerifyingKey key = state.get().openPki().signer().verifyingKey();
        if (!protect(spec).equals(spec) || (foreign && !reader.hasKeyOf(earlier.orElseThrow()))) {
            return;
        }
        kept = isOnlyRead() && isCurrent();
        if (kept) {
            KitRecord.file(state.get()).write(KitRecord.of(earlier.orElseThrow()));
            return;
        }
        if (pipe) {
            outdatedPipe = reader.whyOutdated(earlier.orElseThrow());
            return;
        }
        RecoveryKit kit = kit(key.fingerprint(), storeOf(spec));
        try {
            write(kit, spec);
        } catch (OperatorException unwritten) {
            throw unwritten
                    .withUnchanged(
                            "The cluster's settings are stored, but the kit was not updated.")
                    .withRemedy(
                            RecoveryKits.issue(cluster, file.toString())
                                    .comment(
                                            unwritten.code() == ErrorCode.FILE_EXISTS
                                                    ? "once the file has only this kit"
                                                    : "once the file is writable"));
        }
        KitRecord.file(state.get()).write(KitRecord.of(kit));
        if (written.isEmpty() && isNew() && newKit.isOverridden()) {
            recordOverride(state.get());
        }
        written = Optional.of(kit);
    }

    private void recordOverride(StoredClusterState state) throws IOException {
        RecoveryKits.Request request = newKit.request();
        String text =
                "wrote a recovery kit with new keys (override %s: %s)"
                        .formatted(SafetyCheck.LOST_KIT, request.lost().orElseThrow());
        state.append(ClusterEvent.of(clock.instant(), "recovery-kit", text, request.user()));
    }

    private RecoveryKit kit(String fingerprint, StoreAddress store) throws IOException {
        return new RecoveryKit(cluster, fingerprint, store, KitRecord.readCa(store), keys);
    }

    /// Writes the kit of a cluster that has no state on this machine.
    RecoveryKit writeForPod(VerifyingKey key, StoreAddress store) throws IOException {
        RecoveryKit kit = kit(key.fingerprint(), store);
        write(KitText.ofPod(kit, fileName()));
        written = Optional.of(kit);
        return kit;
    }

    private String fileName() {
        return Objects.requireNonNull(file.getFileName()).toString();
    }

    private void write(RecoveryKit kit, ClusterSpec spec) throws IOException {
        write(KitText.of(kit, spec, fileName()));
    }

    private void write(String text) throws IOException {
        // The file may have changed during a prompt.
        Optional<KitParser.Found> present = existing();
        if (present.isPresent() && !present.get().kit().keys().equals(keys)) {
            throw occupied("another command has written a kit there");
        }
        present.ifPresent(this::requireNoOtherText);
        byte[] content = text.getBytes(StandardCharsets.UTF_8);
        try {
            if (present.isPresent()) {
                if (present.get().mayLoseNoteTo(text)) {
                    saveInstructions(present.get().instructions());
                }
                DurableFiles.replace(target(), content);
            } else {
                create(file, content);
            }
        } catch (IOException failed) {
            throw unwritable(ErrorText.of(failed));
        }
    }

    /// Leaves out the keys, so that no second kit stays on this machine.
    private void saveInstructions(String instructions) throws IOException {
        Path saved = directory().resolve(fileName() + ".old-instructions");
        for (int number = 2; Files.exists(saved, LinkOption.NOFOLLOW_LINKS); number++) {
            saved = directory().resolve(fileName() + ".old-instructions." + number);
        }
        create(saved, instructions.getBytes(StandardCharsets.UTF_8));
        savedInstructions = Optional.of(saved);
    }

    /// Creates a file whole or not at all, and fails if it exists.
    private void create(Path created, byte[] content) throws IOException {
        Path partial = directory().resolve("." + UUID.randomUUID() + ".partial");
        try {
            DurableFiles.replace(partial, content);
            Files.move(partial, created);
            DurableFiles.syncParent(created);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    @Override
    public void announce(List<String> earlierRecipients, NoticeListener notices) {
        notices.note(
                "Kit        %s (%s)"
                        .formatted(file, exists() ? "existing; keeps its keys" : "new"));
        // With the override, the check names the backups.
        if (!earlierRecipients.isEmpty()
                && !earlierRecipients.contains(keys.backupRecipient())
                && !(isNew() && newKit.isOverridden())) {
            notices.warning(
                    "%s has new keys, and cannot open the existing backups; keep the earlier kit or identity too"
                            .formatted(file));
        }
    }

    @Override
    public void report(NoticeListener notices) {
        if (outdatedPipe.isPresent()) {
            notices.warning(
                    "the recovery kit is outdated, and cannot be updated through a pipe: "
                            + outdatedPipe.get());
            notices.next(RecoveryKits.refresh(cluster));
        }
        if (kept && !pipe) {
            notices.note(
                    "Recovery kit %s is unchanged. It gives full control of the cluster: move it off this machine."
                            .formatted(file));
        }
        if (savedInstructions.isPresent()) {
            notices.note(
                    "The kit's earlier instructions are saved in %s. Delete that file unless it has your own notes."
                            .formatted(savedInstructions.get()));
        }
        if (written.isEmpty()) {
            return;
        }
        RecoveryKit kit = written.get();
        notices.note(
                "Recovery kit %s %s. It gives full control of the cluster: move it off this machine."
                        .formatted(file, exists() ? "updated" : "written"));
        if (earlier.filter(old -> old.isComplete() && !old.lines().equals(kit.lines()))
                .isPresent()) {
            notices.note("Earlier copies of the kit are outdated. Replace them with this file.");
        }
        if (kit.store()
                .directory()
                .filter(path -> path.startsWith(clusters.stateRoot()))
                .isPresent()) {
            notices.warning(
                    "the kit recovers nothing if this machine is lost, because the backups are in"
                            + " its state directory");
        }
    }

    @Override
    public void reportNewRecipients(ClusterSpec given, NoticeListener notices) {
        ClusterSpec stored = protect(given);
        if (written.isEmpty() || stored.equals(given)) {
            return;
        }
        notices.note("If you keep the spec in a file, add these lines under spec.backup:");
        notices.report(
                NoticeListener.Kind.DETAIL,
                "encryption: {recipients: [%s]}"
                        .formatted(String.join(", ", stored.backup().recipients())));
        notices.report(
                NoticeListener.Kind.DETAIL,
                "escrow: {recipients: [%s]}"
                        .formatted(String.join(", ", stored.backup().escrow())));
    }

    @Override
    public List<String> arguments() {
        return pipe ? RemedyRenderer.UNKNOWN_KIT : List.of("--recovery-kit", file.toString());
    }
}
