package dev.quorate.restore.plan;

import static dev.quorate.restore.plan.TestRepository.LINEAGE;
import static dev.quorate.restore.plan.TestRepository.received;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.backup.catalog.AuthChange;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.history.LiveRevision;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests which users and roles a target gets, and what the plan says about them.
class RestoredUsersTest {
    @TempDir private Path root;
    private TestRepository stored;

    @BeforeEach
    void open() throws Exception {
        stored = new TestRepository(root);
        stored.users(3);
    }

    @AfterEach
    void close() {
        stored.close();
    }

    private RestorePoint point(RestoreTarget target) throws Exception {
        RestorePointResolver resolver = stored.resolver(Optional.empty());
        return resolver.requireUsers(resolver.resolve(target)).orThrow();
    }

    private Optional<String> loss(long revision) throws Exception {
        return point(new RestoreTarget.Revision(revision)).users().loss();
    }

    private RestorePointResolver resolver(RestorableCatalog catalog) {
        return new RestorePointResolver(
                catalog,
                stored.search(catalog.log()),
                (_, _) -> List.of(),
                _ -> OptionalLong.empty(),
                Optional.empty(),
                InstantSource.system());
    }

    @Test
    void timeUsesTheSnapshotBeforeItAlthoughALaterOneHasTheSameRevision() throws Exception {
        Backup before = stored.base(10);
        stored.users(5);
        Backup after = stored.base(stored.manifest(LINEAGE, 10, -1, received(30)));

        assertThat(point(new RestoreTarget.Time(received(20), "")).chain().base())
                .isEqualTo(before);
        assertThat(point(new RestoreTarget.Latest()).chain().base()).isEqualTo(after);
    }

    /// Otherwise revoked users would regain access.
    @Test
    void prefersLatestAuthRevisionToHigherVerificationLevel() throws Exception {
        Backup verified = stored.verifiedBase(10);
        stored.users(4);
        Backup newer = stored.base(20);
        stored.segment(11, 30);

        assertThat(point(new RestoreTarget.Revision(30)).chain().base()).isEqualTo(newer);
        assertThat(point(new RestoreTarget.Revision(15)).chain().base()).isEqualTo(verified);
    }

    /// `auth enable` does not raise the auth revision.
    @Test
    void prefersTheSnapshotAfterAuthenticationWasEnabled() throws Exception {
        stored.usersWithoutAuthentication(3);
        stored.verifiedBase(10);
        stored.users(3);
        Backup enabled = stored.base(stored.manifest(LINEAGE, 10, -1, received(30)));

        assertThat(point(new RestoreTarget.Latest()).chain().base()).isEqualTo(enabled);
    }

    @Test
    void archiveShowsWhetherTheUsersAreOlderThanTheTarget() throws Exception {
        stored.base(10);
        stored.segment(11, 20);
        stored.users(4);
        stored.segment(21, 30);

        assertThat(loss(12).orElseThrow())
                .as("the first segment may repeat an old poll")
                .contains("may be older");
        assertThat(loss(30).orElseThrow()).startsWith("users and roles are older than the target");
    }

    @Test
    void nextSnapshotShowsThatAuthenticationMayHaveBeenEnabled() throws Exception {
        stored.usersWithoutAuthentication(1);
        stored.base(10);
        stored.segment(11, 20);
        stored.users(4);
        stored.base(20);

        assertThat(loss(15).orElseThrow())
                .contains("may be older", "authentication is off in the restored data");
        assertThat(loss(20)).isEmpty();
    }

    @Test
    void recordShowsAChangeThatNoSegmentOrSnapshotHas() throws Exception {
        stored.base(10);
        var before = new AuthChange.Before(new Manifest.Auth(true, 3), received(20));
        stored.log()
                .record(
                        new AuthChange(
                                LINEAGE,
                                "0a0b0c0d",
                                new Manifest.Auth(true, 4),
                                10,
                                received(23),
                                Optional.of(before)),
                        stored.key);
        RestorePointResolver resolver =
                stored.resolver(Optional.of(new LiveRevision(10, true, received(30))));

        RestorePoint earlier = resolver.resolve(new RestoreTarget.Time(received(19), "")).orThrow();
        RestorePoint between = resolver.resolve(new RestoreTarget.Time(received(21), "")).orThrow();

        assertThat(earlier.users().loss()).isEmpty();
        assertThat(between.users().loss().orElseThrow()).contains("may be older");
        assertThat(point(new RestoreTarget.Latest()).users().loss().orElseThrow())
                .contains("are older");
    }

    /// Stores a damaged record of a change that was seen at revision 10.
    private void damagedRecord(Instant seenAt) throws Exception {
        var change =
                new AuthChange(
                        LINEAGE,
                        "0a0b0c0d",
                        new Manifest.Auth(true, 4),
                        10,
                        seenAt,
                        Optional.empty());
        Path file =
                root.resolve("store")
                        .resolve(new RepositoryLayout("dev").authChange(change).text());
        Files.createDirectories(file.getParent());
        Files.writeString(file, "{");
    }

    @Test
    void damagedRecordCountsAsAChange() throws Exception {
        stored.base(10);
        damagedRecord(received(23));

        assertThat(point(new RestoreTarget.Latest()).users().loss().orElseThrow())
                .contains("may be older", "is unusable", "/auth/");
    }

    @Test
    void damagedRecordDoesNotConcernASnapshotThatHasItsChange() throws Exception {
        stored.base(10);
        damagedRecord(received(23));
        stored.users(4);
        stored.base(stored.manifest(LINEAGE, 10, -1, received(30)));

        assertThat(point(new RestoreTarget.Latest()).users().loss()).isEmpty();
    }

    @Test
    void refusesUsersFromAfterTheTargetUnlessAMismatchIsAllowed() throws Exception {
        stored.base(10);
        stored.base(20);
        stored.users(4);
        stored.base(30);
        var target = new RestoreTarget.Revision(25);
        RestorableCatalog catalog = stored.restorableCatalog();
        RestorePointResolver strict = resolver(catalog);
        RestorePointResolver allowing =
                resolver(catalog.withLog(catalog.log().withMismatchAllowed(true)));

        var refusal = (Resolution.Unreachable) strict.requireUsers(strict.resolve(target));
        RestorePoint allowed = allowing.requireUsers(allowing.resolve(target)).orThrow();

        assertThat(refusal.code()).isEqualTo(ErrorCode.USERS_UNKNOWN);
        assertThat(allowed.users().loss().orElseThrow()).contains("may be newer");
        assertThat(loss(15)).as("both snapshots around it have the same users").isEmpty();
    }

    /// etcd before 3.5 does not report the auth revision, so authentication may have been enabled
    /// since.
    @Test
    void saysThatChangesAreUnknown() throws Exception {
        stored.base(10);
        stored.segment(11, 20);
        assertThat(point(new RestoreTarget.Latest()).users().notes())
                .noneMatch(text -> text.contains("is unknown"));

        stored.usersUntold();
        stored.segment(21, 30);

        assertThat(point(new RestoreTarget.Latest()).users().notes())
                .anyMatch(text -> text.contains("is unknown"));
    }
}
