package dev.quorate.backup.catalog;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.Sha256;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Defines the object keys of one cluster's repository.
///
/// @param cluster the cluster name, which is its folder in the store
public record RepositoryLayout(String cluster) {
    public static final String MANIFEST = "manifest.json";
    static final String DATA = "data.zst";
    static final String ENCRYPTED_DATA = "data.zst.age";
    public static final String HOLD = "hold.json";
    public static final String ACCEPTANCE = "acceptance.json";

    private static final String LINEAGE = LineageId.PATTERN;
    private static final String TIME = "\\d{8}T\\d{6}\\.\\d{3}Z";
    private static final String REVISION = "\\d{20}";
    private static final String BACKUP = LINEAGE + "/" + REVISION + "-" + TIME;
    private static final String DIGEST = "[0-9a-f]{64}";

    /// The form of each name below the cluster's folder, except those of segments.
    private static final Pattern NAMES =
            Pattern.compile(
                    String.join(
                            "|",
                            "(cluster|claim|escrow)\\.json|escrow\\.age|index",
                            "control-plane/[^/]+/" + TIME + "\\.json",
                            "successions/" + DIGEST + "\\.json",
                            "endorsements/" + DIGEST + "-\\d+\\.json",
                            "(lineages|pruned)/" + LINEAGE + "\\.json",
                            "prunes/" + TIME + "-[0-9a-f]{8}\\.json",
                            "lineages/choice-\\d{6,}\\.json",
                            "snapshots/" + BACKUP + "/(manifest|hold)\\.json",
                            "snapshots/" + BACKUP + "/data\\.zst(\\.age)?",
                            "verifications/" + BACKUP + "/(acceptance|[a-z]+-" + TIME + ")\\.json",
                            "verifications/" + LINEAGE + "/drills/" + TIME + "\\.json",
                            "matches/" + LINEAGE + "/" + REVISION + "-[0-9a-z]+\\.json",
                            "auth/" + LINEAGE + "/" + REVISION + "-" + TIME + "\\.json",
                            "gaps/" + LINEAGE + "/" + REVISION + "-" + REVISION + "\\.json"));

    /// Lists the objects in a folder of the repository. A file whose name Quorate never writes,
    /// such as `Thumbs.db` or an editor's copy, is left out: it is neither data nor damage.
    public Stream<StoredObject> list(BackupStore store, String folder) throws IOException {
        return store.list(folder).filter(object -> hasOwnName(object.key()));
    }

    /// Lists the segments of a lineage that begin at a revision or later.
    public Stream<StoredObject> listSegmentsFrom(BackupStore store, LineageId lineage, long first)
            throws IOException {
        return store.listAfter(log(lineage), beforeSegments(lineage, first))
                .filter(object -> hasOwnName(object.key()));
    }

    /// Returns a key that sorts just before the segments that begin at a revision.
    private ObjectKey beforeSegments(LineageId lineage, long first) {
        return key("log/%s/%020d".formatted(lineage, first));
    }

    private boolean hasOwnName(ObjectKey key) {
        if (key.text().startsWith(log())) {
            return parseSegmentKey(key, log()).isPresent();
        }
        return NAMES.matcher(key.text().substring(cluster.length() + 1)).matches();
    }

    public ObjectKey clusterManifest() {
        return key("cluster.json");
    }

    /// Returns the key of the [RecordIndex].
    public ObjectKey index() {
        return key("index");
    }

    public ObjectKey claim() {
        return key("claim.json");
    }

    /// Returns whether an object has settings or announces deletions, so that only the current
    /// manager may even create it.
    public boolean speaksForManager(ObjectKey object) {
        return List.of(claim(), escrow(), escrowSequence()).contains(object)
                || object.text().startsWith(cluster + "/pruned/");
    }

    /// Returns whether an object has a cluster's spec, or belongs to one that does.
    public boolean hasSettings(ObjectKey object) {
        return List.of(clusterManifest(), claim(), escrow(), escrowSequence()).contains(object);
    }

    public ObjectKey escrow() {
        return key("escrow.age");
    }

    public ObjectKey escrowSequence() {
        return key("escrow.json");
    }

    public String controlPlaneFiles() {
        return cluster + "/control-plane/";
    }

    public ObjectKey controlPlaneFiles(String node, Instant savedAt) {
        return key("control-plane/%s/%s.json".formatted(node, BackupId.stamp(savedAt)));
    }

    public String successions() {
        return cluster + "/successions/";
    }

    /// Returns the key of the record that replaces a signing key.
    public ObjectKey succession(VerifyingKey replaced) {
        var digest = Sha256.newDigest().digest(replaced.encoded());
        return new ObjectKey(successions() + HexFormat.of().formatHex(digest) + ".json");
    }

    public String endorsements() {
        return cluster + "/endorsements/";
    }

    /// Returns the key of one part of the list of the objects that a signing key endorses.
    public ObjectKey endorsement(VerifyingKey signer, int part) {
        return new ObjectKey(
                "%s%s-%d.json".formatted(endorsements(), Sha256.ofBytes(signer.encoded()), part));
    }

    public ObjectKey lineage(LineageId lineage) {
        return key("lineages/%s.json".formatted(lineage));
    }

    public ObjectKey choice(BranchChoice choice) {
        return key("lineages/choice-%06d.json".formatted(choice.sequence()));
    }

    /// Returns whether a key under [#lineages] is that of a [BranchChoice].
    public boolean isChoice(ObjectKey key) {
        return key.text().startsWith(lineages() + "choice-");
    }

    public String lineages() {
        return cluster + "/lineages/";
    }

    /// Returns the key of the record of the backups that retention has deleted from a lineage.
    public ObjectKey pruned(LineageId lineage) {
        return key("pruned/%s.json".formatted(lineage));
    }

    public String summaries() {
        return cluster + "/prunes/";
    }

    /// The hash separates the prunes of two stores at the same time.
    public ObjectKey summary(PruneSummary summary) {
        byte[] content =
                (summary.store() + "\n" + summary.backups()).getBytes(StandardCharsets.UTF_8);
        String hash = Sha256.ofBytes(content).toString().substring(0, 8);
        return key("prunes/%s-%s.json".formatted(BackupId.stamp(summary.at()), hash));
    }

    public String snapshots() {
        return cluster + "/snapshots/";
    }

    public String verifications() {
        return cluster + "/verifications/";
    }

    public String verifications(LineageId lineage, BackupId id) {
        return "%s%s/%s/".formatted(verifications(), lineage, id.folder());
    }

    public ObjectKey manifest(LineageId lineage, BackupId id) {
        return part(lineage, id, MANIFEST);
    }

    public ObjectKey data(Manifest manifest) {
        return data(manifest.lineage(), manifest.id(), manifest.encryption().isPresent());
    }

    public ObjectKey data(LineageId lineage, BackupId id, boolean encrypted) {
        return part(lineage, id, encrypted ? ENCRYPTED_DATA : DATA);
    }

    public ObjectKey part(LineageId lineage, BackupId id, String name) {
        return key("snapshots/%s/%s/%s".formatted(lineage, id.folder(), name));
    }

    public ObjectKey verification(VerificationRecord verification) {

        return new ObjectKey(
                "%s%s-%s.json"
                        .formatted(
                                verifications(verification.lineage(), verification.id()),
                                verification.level().text(),
                                BackupId.stamp(verification.at())));
    }

    public ObjectKey acceptance(Suspicion.Acceptance acceptance) {
        return new ObjectKey(verifications(acceptance.lineage(), acceptance.id()) + ACCEPTANCE);
    }

    /// Returns the key of a drill record, which is stored alongside the verification records.
    public ObjectKey drill(DrillRecord drill) {
        return key(
                "verifications/%s/drills/%s.json"
                        .formatted(drill.lineage(), BackupId.stamp(drill.at())));
    }

    /// Returns the sortable time part of a key under [#verifications], or empty if the key is not a
    /// drill record.
    public Optional<String> drillTime(ObjectKey key) {
        var parts = key.text().substring(verifications().length()).split("/", -1);
        return parts.length == 3 && LineageId.valid(parts[0]) && parts[1].equals("drills")
                ? Optional.of(parts[2])
                : Optional.empty();
    }

    /// Returns the prefix of the segments of all lineages.
    public String log() {
        return cluster + "/log/";
    }

    public String log(LineageId lineage) {
        return log() + lineage + "/";
    }

    public ObjectKey segment(LineageId lineage, SegmentName name) {
        return key("log/%s/%s".formatted(lineage, name));
    }

    public String matches() {
        return cluster + "/matches/";
    }

    public ObjectKey match(ArchiveMatch match) {
        return key(
                "matches/%s/%020d-%s.json"
                        .formatted(match.lineage(), match.revision(), match.writer()));
    }

    public String authChanges() {
        return cluster + "/auth/";
    }

    public ObjectKey authChange(AuthChange change) {
        return key(
                "auth/%s/%020d-%s.json"
                        .formatted(
                                change.lineage(),
                                change.revision(),
                                BackupId.stamp(change.seenAt())));
    }

    public String gaps() {
        return cluster + "/gaps/";
    }

    public ObjectKey gap(Gap gap) {
        return key("gaps/%s/%020d-%020d.json".formatted(gap.lineage(), gap.first(), gap.last()));
    }

    /// Parses a key under [#log]. Returns empty if the key is not a segment.
    public static Optional<SegmentLocation> parseSegmentKey(ObjectKey key, String folder) {
        var parts = key.text().substring(folder.length()).split("/", -1);
        if (parts.length != 2 || !LineageId.valid(parts[0])) {
            return Optional.empty();
        }
        return SegmentName.parse(parts[1])
                .map(name -> new SegmentLocation(new LineageId(parts[0]), name));
    }

    public record SegmentLocation(LineageId lineage, SegmentName name) {}

    private ObjectKey key(String path) {
        return new ObjectKey(cluster + "/" + path);
    }

    /// The location of an object in a backup's folder.
    ///
    /// @param name the object name within the folder
    public record BackupObject(LineageId lineage, BackupId id, String name) {}

    /// Parses a key under [#snapshots] or [#verifications]. Returns empty if the key is not in a
    /// backup's folder.
    public static Optional<BackupObject> parseBackupKey(ObjectKey key, String folder) {
        var parts = key.text().substring(folder.length()).split("/", -1);
        if (parts.length != 3 || !LineageId.valid(parts[0])) {
            return Optional.empty();
        }
        return BackupId.ofFolder(parts[1])
                .map(id -> new BackupObject(new LineageId(parts[0]), id, parts[2]));
    }
}
