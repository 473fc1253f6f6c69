package dev.quorate.backup.catalog;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.store.ObjectKey;

import java.util.Optional;

/// Where the objects of one cluster lie in a store.
///
/// @param cluster the name of the cluster, its folder
public record RepositoryLayout(String cluster) {
    static final String MANIFEST = "manifest.json";
    static final String DATA = "data.zst";
    static final String SEALED_DATA = "data.zst.age";
    public static final String HOLD = "hold.json";

    public ObjectKey card() {
        return key("cluster.json");
    }

    public ObjectKey escrow() {
        return key("escrow.age");
    }

    public ObjectKey lineage(LineageId lineage) {
        return key("lineages/%s.json".formatted(lineage));
    }

    String lineages() {
        return cluster + "/lineages/";
    }

    public String snapshots() {
        return cluster + "/snapshots/";
    }

    public String proofs() {
        return cluster + "/proofs/";
    }

    public String proofs(LineageId lineage, BackupId id) {
        return "%s%s/%s/".formatted(proofs(), lineage, id.folder());
    }

    public ObjectKey manifest(LineageId lineage, BackupId id) {
        return part(lineage, id, MANIFEST);
    }

    public ObjectKey data(Manifest manifest) {
        return data(manifest.lineage(), manifest.id(), manifest.seal().isPresent());
    }

    public ObjectKey data(LineageId lineage, BackupId id, boolean sealed) {
        return part(lineage, id, sealed ? SEALED_DATA : DATA);
    }

    public ObjectKey part(LineageId lineage, BackupId id, String name) {
        return key("snapshots/%s/%s/%s".formatted(lineage, id.folder(), name));
    }

    public ObjectKey proof(VerificationRecord proof) {
        return proof(proof, proof.level().text());
    }

    /// Before levels stood in the names, all began alike.
    boolean isPlaceOf(VerificationRecord proof, ObjectKey key) {
        return key.equals(proof(proof)) || key.equals(proof(proof, "verified"));
    }

    private ObjectKey proof(VerificationRecord proof, String beginning) {
        return new ObjectKey(
                "%s%s-%s.json"
                        .formatted(
                                proofs(proof.lineage(), proof.id()),
                                beginning,
                                BackupId.stamp(proof.at())));
    }

    /// Beside the proofs of single backups.
    ObjectKey drill(DrillRecord drill) {
        return key(
                "proofs/%s/drills/%s.json".formatted(drill.lineage(), BackupId.stamp(drill.at())));
    }

    /// When the drill of a key below [#proofs] took place, in a form that sorts; empty when it is
    /// not one of a drill.
    Optional<String> drillTime(ObjectKey key) {
        var parts = key.text().substring(proofs().length()).split("/", -1);
        return parts.length == 3 && LineageId.valid(parts[0]) && parts[1].equals("drills")
                ? Optional.of(parts[2])
                : Optional.empty();
    }

    /// The folder of all segments of all lineages.
    public String log() {
        return cluster + "/log/";
    }

    public String log(LineageId lineage) {
        return log() + lineage + "/";
    }

    public ObjectKey segment(LineageId lineage, SegmentName name) {
        return key("log/%s/%s".formatted(lineage, name));
    }

    public String gaps() {
        return cluster + "/gaps/";
    }

    public ObjectKey gap(Gap gap) {
        return key("gaps/%s/%020d-%020d.json".formatted(gap.lineage(), gap.first(), gap.last()));
    }

    /// Where a segment lies, as a listing below [#log] shows it; empty when it is none.
    public static Optional<SegmentPlace> segmentPlace(ObjectKey key, String folder) {
        var parts = key.text().substring(folder.length()).split("/", -1);
        if (parts.length != 2 || !LineageId.valid(parts[0])) {
            return Optional.empty();
        }
        return SegmentName.parse(parts[1])
                .map(name -> new SegmentPlace(new LineageId(parts[0]), name));
    }

    public record SegmentPlace(LineageId lineage, SegmentName name) {}

    private ObjectKey key(String path) {
        return new ObjectKey(cluster + "/" + path);
    }

    /// A place within the folder of one backup.
    ///
    /// @param name what follows the folder
    public record Place(LineageId lineage, BackupId id, String name) {}

    /// Reads a key below [#snapshots] or [#proofs]; empty when it is in no backup's folder.
    public static Optional<Place> place(ObjectKey key, String folder) {
        var parts = key.text().substring(folder.length()).split("/", -1);
        if (parts.length != 3 || !LineageId.valid(parts[0])) {
            return Optional.empty();
        }
        return BackupId.ofFolder(parts[1])
                .map(id -> new Place(new LineageId(parts[0]), id, parts[2]));
    }
}
