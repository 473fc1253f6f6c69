package dev.quorate.restore.plan;

import dev.quorate.Text;
import dev.quorate.backup.catalog.AuthChange;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Manifest.Auth;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.UnusableRecords.UserChange;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Compares the users and roles of a chain's snapshot with those of the target.
///
/// Snapshots, segments and [AuthChange] records have etcd's auth revision, so a change lies between
/// two such sightings. The snapshot's users are those of the target if they were seen on both sides
/// of it. An unusable record counts as a change at the time in its name.
///
/// A revision lasts until the next one, and has the users of its last moment. That makes the last
/// revision the same target as `--latest`, and the one before a deletion the same as
/// `--before-delete`.
record UserEvidence(
        RestorableCatalog catalog, LogSearch log, RestoreTarget target, RestoreChain chain) {
    /// Orders the states of one lineage. Enabling authentication keeps the auth revision, and
    /// disabling it raises the revision (`server/auth/store.go`).
    static final Comparator<Auth> ORDER =
            Comparator.comparingLong(Auth::revision).thenComparing(Auth::enabled);

    /// The users and roles of the cluster at some moment between two times.
    ///
    /// @param revision the cluster's revision at that moment, or a later one
    private record Sighting(Auth auth, long revision, Instant notBefore, Instant notAfter) {
        static Sighting at(Instant time, Auth auth, long revision) {
            return new Sighting(auth, revision, time, time);
        }
    }

    RestoredUsers compare() throws IOException {
        if (target instanceof RestoreTarget.Snapshot || target instanceof RestoreTarget.File) {
            return new RestoredUsers(Optional.empty(), false, notes());
        }
        List<Sighting> sightings = sightings();
        if (chain.startsAfter(target.time())) {
            Optional<String> newer = newerThanTarget(sightings);
            return new RestoredUsers(newer, newer.isPresent(), notes());
        }
        Optional<String> older = olderThanTarget(sightings);
        if (older.isEmpty()) {
            older = olderByUnusableRecord(sightings);
        }
        return new RestoredUsers(older, false, notes());
    }

    private Manifest base() {
        return chain.base().manifest();
    }

    private List<Sighting> sightings() {
        var sightings = new ArrayList<Sighting>();
        for (Manifest snapshot : snapshots()) {
            sightings.add(Sighting.at(snapshot.takenAt(), snapshot.auth(), snapshot.revision()));
        }
        for (Entry entry : catalog.segments(chain.lineage())) {
            var seen = entry.segment().auth();
            Instant at = entry.segment().notAfter();
            if (seen.revision() >= 0) {
                var auth = new Auth(seen.enabled(), seen.revision());
                // A segment repeats the last poll, which is minutes old during a slow snapshot.
                sightings.add(new Sighting(auth, entry.last(), Instant.MIN, at));
            }
        }
        for (AuthChange change : catalog.log().authChanges()) {
            if (change.lineage().equals(chain.lineage())) {
                sightings.add(Sighting.at(change.seenAt(), change.auth(), change.revision()));
                change.before()
                        .ifPresent(before ->
                                sightings.add(
                                        Sighting.at(
                                                before.at(), before.auth(), change.revision())));
            }
        }
        return sightings;
    }

    /// Includes corrupt snapshots, because their manifests are signed.
    private List<Manifest> snapshots() {
        return catalog.backups().backups().stream()
                .filter(backup -> backup.lineage().equals(chain.lineage()))
                .filter(Backup::trusted)
                .map(Backup::manifest)
                .toList();
    }

    private Optional<String> newerThanTarget(List<Sighting> sightings) {
        boolean neverChanged = base().auth().revision() <= 1 && !base().auth().enabled();
        boolean seenBefore =
                sightings.stream()
                        .filter(seen -> seen.auth().equals(base().auth()))
                        .anyMatch(this::isBeforeTarget);
        if (neverChanged || seenBefore) {
            return Optional.empty();
        }
        return Optional.of(
                "users and roles may be newer than the target: the first backup that reaches it has those of %s"
                        .formatted(Text.time(base().takenAt())));
    }

    private boolean isBeforeTarget(Sighting seen) {
        return seen.revision() <= chain.revision() && !seen.notAfter().isAfter(target.time());
    }

    private Optional<String> olderThanTarget(List<Sighting> sightings) throws IOException {
        Optional<Sighting> changed =
                sightings.stream()
                        .filter(seen -> ORDER.compare(seen.auth(), base().auth()) > 0)
                        .min(Comparator.comparing(Sighting::notAfter));
        if (changed.isEmpty()) {
            return Optional.empty();
        }
        if (unchangedUntil(endOfTarget(), sightings)) {
            return Optional.empty();
        }
        boolean certain = isBeforeTarget(changed.get());
        String loss =
                "users and roles %s older than the target: they are restored as of %s, and had changed by %s"
                        .formatted(
                                certain ? "are" : "may be",
                                Text.time(base().takenAt()),
                                Text.time(changed.get().notAfter()));
        if (!base().auth().enabled() && sightings.stream().anyMatch(this::isEnabledLater)) {
            loss += "; authentication is off in the restored data";
        }
        return Optional.of(loss);
    }

    private Optional<String> olderByUnusableRecord(List<Sighting> sightings) throws IOException {
        Optional<UserChange> change =
                catalog.log().unusableRecords().userChanges().stream()
                        .filter(record -> record.lineage().equals(chain.lineage()))
                        .filter(record -> record.revision() >= base().revision())
                        .filter(record -> !unchangedUntil(record.seenAt(), sightings))
                        .min(Comparator.comparing(UserChange::seenAt));
        if (change.isEmpty() || unchangedUntil(endOfTarget(), sightings)) {
            return Optional.empty();
        }
        return Optional.of(
                "users and roles may be older than the target: they are restored as of %s, and the record of a change by %s is unusable (%s)"
                        .formatted(
                                Text.time(base().takenAt()),
                                Text.time(change.get().seenAt()),
                                change.get().key()));
    }

    /// Returns whether the cluster still had the snapshot's users at a time.
    private boolean unchangedUntil(Instant time, List<Sighting> sightings) {
        return sightings.stream()
                .filter(seen -> seen.auth().equals(base().auth()))
                .anyMatch(seen -> !seen.notBefore().isBefore(time));
    }

    private boolean isEnabledLater(Sighting seen) {
        return seen.auth().enabled() && ORDER.compare(seen.auth(), base().auth()) > 0;
    }

    /// Returns the target's time, or else a time by which its revision had ended.
    private Instant endOfTarget() throws IOException {
        if (target instanceof RestoreTarget.Time) {
            return target.time();
        }
        Instant bySnapshot =
                snapshots().stream()
                        .filter(snapshot -> snapshot.revision() > chain.revision())
                        .map(Manifest::takenAt)
                        .min(Comparator.naturalOrder())
                        .orElse(Instant.MAX);
        if (catalog.following(chain.lineage(), chain.revision()).isEmpty()) {
            return bySnapshot;
        }
        return log.revisionTime(chain.lineage(), chain.revision() + 1)
                .map(RevisionTime::notAfter)
                .filter(bySnapshot::isAfter)
                .orElse(bySnapshot);
    }

    private List<String> notes() {
        var notes = new ArrayList<String>();
        if (base().auth().enabled()) {
            notes.add(
                    "Authentication is enabled. Users and passwords are restored from the"
                            + " snapshot.");
        }
        // etcd 3.4 does not report its auth revision.
        if (!chain.segments().isEmpty()
                && chain.segments().getLast().segment().auth().revision() < 0) {
            notes.add(
                    "Users, roles and the authentication setting are restored from the snapshot. It"
                            + " is unknown whether they changed later.");
        }
        return notes;
    }
}
