package dev.quorate.backup.catalog;

import com.fasterxml.jackson.annotation.JsonGetter;
import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.Versioned;
import dev.quorate.backup.format.WriterId;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Describes one backup. The manifest is uploaded last, and a backup without one does not exist.
///
/// Database statistics are read from the stored snapshot file, not from etcd's responses.
///
/// @param cluster the cluster name, which is also its folder in the store
/// @param clusterUid the UID that Quorate assigned to the cluster
/// @param clusterId etcd's cluster ID
/// @param etcdVersion the version of the source member
/// @param storageVersion the storage version of the file; empty before etcd 3.6
/// @param compactRevision the revision of the last compaction; -1 if never compacted
/// @param keys the number of live keys
/// @param hashKv the HashKV at `revision` and `compactRevision`, unsigned as etcdctl prints it
/// @param raw the digest of the file as etcd streams it, including the 32-byte trailer
/// @param stored the digest of `data.zst`, or of `data.zst.age` if encrypted
/// @param encryption the encryption settings; empty if the backup is not encrypted
/// @param toolVersion the Quorate version that took the backup
/// @param takenAt when the snapshot was requested; it contains all writes acknowledged earlier
/// @param verifiedAt when the `checksum` and `structure` checks passed, before publication
/// @param suspicions signs of data loss in the cluster; a suspect backup never displaces another in
///   retention
/// @param fencingToken of the manager that took the backup; empty until that manager has published
///   its settings, and while they are unconfirmed
@Versioned(
        format = 1,
        positive = {"revision", "raw.bytes", "stored.bytes"})
public record Manifest(
        String cluster,
        String clusterUid,
        LineageId lineage,
        ClusterId clusterId,
        String etcdVersion,
        String storageVersion,
        Source source,
        long revision,
        long compactRevision,
        long keys,
        long hashKv,
        ContentDigest raw,
        ContentDigest stored,
        Optional<Encryption> encryption,
        Auth auth,
        String toolVersion,
        Instant takenAt,
        Instant verifiedAt,
        List<Suspicion> suspicions,
        Keyspace keyspace,
        Optional<FencingToken> fencingToken) {

    public Manifest {
        suspicions = List.copyOf(suspicions);
    }

    /// The member that provided the snapshot.
    ///
    /// @param barrierRevision the member's revision after a linearizable read just before the
    ///   snapshot
    /// @param archivedRevision the revision that the archive had reached; empty unless the archiver
    ///   was streaming
    public record Source(
            String name, MemberId member, long barrierRevision, Optional<Long> archivedRevision) {
        public Source(String name, MemberId member, long barrierRevision) {
            this(name, member, barrierRevision, Optional.empty());
        }

        /// Returns the source of the file that an in-place restore has installed on the members.
        public static Source restored(long revision) {
            return new Source("in-place restore", MemberId.NONE, revision);
        }

        public Source withArchive(long revision) {
            return new Source(name, member, barrierRevision, Optional.of(revision));
        }

        public Source withoutArchive() {
            return new Source(name, member, barrierRevision, Optional.empty());
        }
    }

    /// Identifies the content of a snapshot.
    ///
    /// @param digest the keyspace digest at the snapshot's revision
    /// @param disputed whether other members or the earlier backups contradict the snapshot, which
    ///   then neither confirms nor refutes the archive
    /// @param samples by revision; absent from imported files and the backups of 0.1.0
    /// @param keysWithoutLease the keys that are not meant to expire; absent from the backups of
    ///   0.1.0
    public record Keyspace(
            PublishedDigest digest,
            boolean disputed,
            WriterId writer,
            Optional<List<Sample>> samples,
            Optional<Long> keysWithoutLease) {
        public Keyspace(PublishedDigest digest, boolean disputed, WriterId writer) {
            this(digest, disputed, writer, Optional.empty(), Optional.empty());
        }
    }

    /// The first put that a snapshot has at or after the revision `from`.
    ///
    /// @param sub the position of the put among the changes of its revision
    /// @param digest of its `KeyValue`
    public record Sample(long from, long revision, long sub, PublishedDigest digest) {
        /// Returns a sample with a plain digest in the form for an encrypted backup, in which it
        /// cannot confirm a guess of the value.
        public Sample keyedWith(DigestKey key) {
            return new Sample(
                    from, revision, sub, key.keyed(revision, digest.plainValue().orElseThrow()));
        }
    }

    /// @param revision etcd's auth revision, which changes with users and roles
    public record Auth(boolean enabled, long revision) {}

    /// The encryption settings of a backup.
    ///
    /// @param recipients the age recipients, in spec order
    /// @param keyCheck the backup ID and the keyspace digest, encrypted for the same recipients, in
    ///   base64; see [KeyCheckValue]
    public record Encryption(List<String> recipients, String keyCheck) {
        public Encryption {
            recipients = List.copyOf(recipients);
        }
    }

    @JsonProperty
    public BackupId id() {
        return new BackupId(takenAt, revision);
    }

    public long storedBytes() {
        return stored.bytes();
    }

    /// Returns whether the snapshot was suspect when it was taken. For a listed backup, ask
    /// [Backup#suspect], because an operator may have accepted it since.
    public boolean suspect() {
        return !suspicions.isEmpty();
    }

    /// Returns the snapshot's suspicion [Suspicion.Cause#HISTORY_LOST], if it has that.
    public Optional<Suspicion> loss() {
        return suspicions.stream()
                .filter(each -> each.cause() == Suspicion.Cause.HISTORY_LOST)
                .findFirst();
    }

    public boolean lostHistory() {
        return loss().isPresent();
    }

    /// Returns whether the snapshot's data may have replaced the history on purpose.
    public boolean undecided() {
        return loss().flatMap(Suspicion::undecided).orElse(false);
    }

    /// Returns the command that ends all suspicions, or no step if there is none.
    public Remedy acceptLoss() {
        if (!suspect() || suspicions.stream().anyMatch(Suspicion::disputes)) {
            return Remedy.NONE;
        }
        if (lostHistory()) {
            return Subcommand.BACKUP_ACCEPT_LOSS
                    .on(cluster)
                    .comment("only if the earlier data is not needed");
        }
        return Subcommand.BACKUP_ACCEPT_LOSS
                .on(cluster)
                .with("--backup", id())
                .comment("only if the keys were deleted on purpose");
    }

    @JsonProperty
    String kind() {
        return "snapshot";
    }

    @JsonProperty
    String compression() {
        return "zstd";
    }

    @JsonGetter("encryption")
    Optional<Map<String, Object>> storedEncryption() {
        return encryption.map(age ->
                Map.of("format", "age", "recipients", age.recipients, "keyCheck", age.keyCheck));
    }
}
