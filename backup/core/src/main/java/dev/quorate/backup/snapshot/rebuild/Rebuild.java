package dev.quorate.backup.snapshot.rebuild;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.bolt.PageLayout;
import dev.quorate.backup.snapshot.mvcc.EntryVisitor;
import dev.quorate.backup.snapshot.mvcc.EventSource;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.backup.snapshot.mvcc.TombstoneRule;

import java.io.IOException;
import java.nio.file.Path;

/// An immutable plan for building a snapshot from a base snapshot and later events. The result is
/// the store at any revision that they cover, with the same HashKV as the original cluster.
///
/// The base's history is preserved unless [#compactedAt] or [#bumpedBy] is used. A compaction that
/// was in progress in the base is always completed.
///
/// @param base must stay open until the file is written
/// @param events the events after the base; read only if the revision is above the base's
/// @param revision the revision to rebuild; 0 for the base's
/// @param compactRevision the revision to compact at; 0 for no compaction
/// @param tombstoneRule the rule of the etcd version that will serve the file
/// @param bumpRevisions the amount to add to the final revision; 0 for no bump
/// @param leaseTtls for leases that the base lacks, or records with a different TTL
/// @param defaultTtlSeconds for leases that `leaseTtls` does not know either
/// @param alarmsDropped whether to omit alarms; a NOSPACE alarm would keep blocking writes
/// @param pageBytes a power of two from 1024 to 65536; 0 for the base's page size
public record Rebuild(
        SnapshotFile base,
        EventSource events,
        long revision,
        long compactRevision,
        TombstoneRule tombstoneRule,
        long bumpRevisions,
        LeaseTtls leaseTtls,
        long defaultTtlSeconds,
        boolean alarmsDropped,
        int pageBytes) {

    private static final long DEFAULT_TTL_SECONDS = 3600;

    public Rebuild {
        require(revision >= 0, "revision", revision);
        require(compactRevision >= 0, "compact revision", compactRevision);
        require(bumpRevisions >= 0, "bump", bumpRevisions);
        require(defaultTtlSeconds > 0, "TTL", defaultTtlSeconds);
        require(
                pageBytes == 0
                        || (Integer.bitCount(pageBytes) == 1
                                && pageBytes >= PageLayout.PAGE_BYTES_MIN
                                && pageBytes <= PageLayout.PAGE_BYTES_MAX),
                "page size",
                pageBytes);
    }

    /// Returns a plan that copies the base unchanged.
    public static Rebuild from(SnapshotFile base) {
        return new Rebuild(
                base,
                EventSource.NONE,
                0,
                0,
                TombstoneRule.KEPT,
                0,
                LeaseTtls.UNKNOWN,
                DEFAULT_TTL_SECONDS,
                false,
                0);
    }

    public Rebuild events(EventSource source) {
        return new Rebuild(
                base,
                source,
                revision,
                compactRevision,
                tombstoneRule,
                bumpRevisions,
                leaseTtls,
                defaultTtlSeconds,
                alarmsDropped,
                pageBytes);
    }

    /// Sets the revision to rebuild, which may be below or above the base's.
    public Rebuild upTo(long wanted) {
        return new Rebuild(
                base,
                events,
                wanted,
                compactRevision,
                tombstoneRule,
                bumpRevisions,
                leaseTtls,
                defaultTtlSeconds,
                alarmsDropped,
                pageBytes);
    }

    /// Compacts at a revision as etcd would, which makes the file smaller and its first start much
    /// faster.
    ///
    /// @param at between the base's compact revision and the target revision
    public Rebuild compactedAt(long at) {
        return new Rebuild(
                base,
                events,
                revision,
                at,
                tombstoneRule,
                bumpRevisions,
                leaseTtls,
                defaultTtlSeconds,
                alarmsDropped,
                pageBytes);
    }

    /// Sets the compaction rule of the etcd version that will serve the file. The default is the
    /// newer rule.
    public Rebuild tombstones(TombstoneRule rule) {
        return new Rebuild(
                base,
                events,
                revision,
                compactRevision,
                rule,
                bumpRevisions,
                leaseTtls,
                defaultTtlSeconds,
                alarmsDropped,
                pageBytes);
    }

    /// Increases the revision and marks all earlier ones as compacted, so that no client sees a
    /// revision twice. This matches `etcdutl snapshot restore --bump-revision --mark-compacted`,
    /// with the compaction already done.
    public Rebuild bumpedBy(long revisions) {
        return new Rebuild(
                base,
                events,
                revision,
                compactRevision,
                tombstoneRule,
                revisions,
                leaseTtls,
                defaultTtlSeconds,
                alarmsDropped,
                pageBytes);
    }

    /// Adds a record for each lease that has keys but no record, so that its keys expire. Also
    /// restores leases that are known to have existed without keys.
    public Rebuild leases(LeaseTtls known, long defaultSeconds) {
        return new Rebuild(
                base,
                events,
                revision,
                compactRevision,
                tombstoneRule,
                bumpRevisions,
                known,
                defaultSeconds,
                alarmsDropped,
                pageBytes);
    }

    public Rebuild withoutAlarms() {
        return new Rebuild(
                base,
                events,
                revision,
                compactRevision,
                tombstoneRule,
                bumpRevisions,
                leaseTtls,
                defaultTtlSeconds,
                true,
                pageBytes);
    }

    public Rebuild pageBytes(int bytes) {
        return new Rebuild(
                base,
                events,
                revision,
                compactRevision,
                tombstoneRule,
                bumpRevisions,
                leaseTtls,
                defaultTtlSeconds,
                alarmsDropped,
                bytes);
    }

    /// Computes HashKV from the base and the events without writing a file. Comparing it with a
    /// hash recorded from the cluster verifies them.
    ///
    /// @param at at most the target revision; 0 for the target revision
    /// @param compact the compact revision in the member's response; -1 or 0 if it was never
    ///   compacted
    /// @throws RebuildException if the events end too early or have a gap
    public HashKv hashKv(long at, long compact) throws IOException, InterruptedException {
        return new RebuildInput(this).hashKv(at, compact);
    }

    /// Visits every change from a revision to the target revision, in order. Up to the base's
    /// compact revision, only the entries that survived compaction exist.
    public void forEachEntry(long from, EntryVisitor visitor)
            throws IOException, InterruptedException {
        new RebuildInput(this).forEachEntry(from, visitor);
    }

    /// Visits every key that exists at the target revision, in mod revision order.
    public void forEachLive(EntryVisitor visitor) throws IOException, InterruptedException {
        live(KeyFilter.ALL).forEach(visitor);
    }

    /// Finds the selected keys that exist at the target revision, without reading a value.
    public LiveEntries live(KeyFilter filter) throws IOException, InterruptedException {
        return LiveEntries.find(new RebuildInput(this), filter);
    }

    /// Writes the file under a temporary name, verifies it and renames it. A failed or interrupted
    /// attempt leaves no file.
    ///
    /// @param target must not exist, and its directory must exist
    /// @throws RebuildException if the base and events cannot produce the requested revision
    /// @throws SnapshotException if the base cannot be read
    public RebuildResult writeTo(Path target) throws IOException, InterruptedException {
        return writeTo(target, Trailer.APPENDED, _ -> {});
    }

    /// Writes the file, and does the work of [#forEachLive], if possible in the same pass.
    public RebuildResult writeTo(Path target, Trailer trailer, EntryVisitor live)
            throws IOException, InterruptedException {
        return new RebuildInput(this).writeTo(target, trailer, live);
    }

    private static void require(boolean condition, String what, long value) {
        if (!condition) {
            throw new IllegalArgumentException("invalid %s: %d".formatted(what, value));
        }
    }
}
