package dev.quorate.backup.retention;

import static dev.quorate.backup.log.segment.Segments.NOON;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.Versioned;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.FaultyObjectStore;
import dev.quorate.certs.SigningKey;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Tests the names and the ends of holds. The first backup is named `first`, and held for 10 days.
class NamedHoldsTest {
    @TempDir private Path root;
    private StoredCluster stored;
    private Manifest first;

    @BeforeEach
    void store() throws Exception {
        stored = new StoredCluster(root);
        first = stored.snapshot(NOON);
        hold(first, "first", stored.key);
    }

    @AfterEach
    void close() {
        stored.close();
    }

    private static Instant day(int number) {
        return NOON.plus(Duration.ofDays(number));
    }

    private void hold(Manifest backup, String name, SigningKey key) throws Exception {
        var terms = new HoldTerms(Optional.of(name), "upgrade", Optional.of(day(10)));
        assertThat(stored.backups.holds().place(backup, terms, key)).isTrue();
    }

    private Pruner pruner(int day) {
        var policy = new RetentionPolicy(1, Duration.ofDays(3));
        return new Pruner(
                stored.backups, stored.log, stored.key, policy, InstantSource.fixed(day(day)));
    }

    private void backUpAndPruneDaily(int from, int to) throws Exception {
        for (int day = from; day <= to; day++) {
            stored.snapshot(day(day));
            pruner(day).execute(pruner(day).plan(), () -> {});
        }
    }

    private List<Manifest> backups() throws Exception {
        return stored.catalog().backups().stream().map(Backup::manifest).toList();
    }

    private Manifest find(String name) throws Exception {
        return stored.catalog().find(name).manifest();
    }

    @Test
    void nameBeginsWithALetterAndIsNotLatest() {
        assertThat(List.of("a", "pre-upgrade", "v3.6_1", "latest-good", "x".repeat(63)))
                .allMatch(HoldTerms::isName);
        assertThat(List.of("", "2026", "-a", "latest", "Latest", "a b", "a/b", "x".repeat(64)))
                .noneMatch(HoldTerms::isName);
    }

    @Test
    void nameMustMatchExactlyOneBackup() throws Exception {
        assertThat(find("first")).isEqualTo(first);
        assertThatThrownBy(() -> find("firs")).hasMessageContaining("not found");

        Manifest second = stored.snapshot(day(1));
        hold(second, "first", stored.key);

        assertThatThrownBy(() -> find("first"))
                .hasMessageContainingAll(
                        "is ambiguous", first.id().toString(), second.id().toString());
        stored.backups.holds().release(first);
        assertThat(find("first")).isEqualTo(second);
    }

    @Test
    void nameCountsOnlyUnderATrustedSignature() throws Exception {
        SigningKey other = SigningKey.create();
        hold(stored.snapshot(day(1), other), "first", other);
        hold(stored.snapshot(day(2)), "first", other);

        assertThat(find("first")).isEqualTo(first);
    }

    @Test
    void holdsExpireOnTimeAlthoughPruningLeavesAGapAfterThem() throws Exception {
        Manifest neighbor = stored.snapshot(NOON.plusSeconds(60));
        hold(neighbor, "neighbor", stored.key);

        backUpAndPruneDaily(1, 9);
        assertThat(backups()).contains(first, neighbor);

        backUpAndPruneDaily(10, 10);
        assertThat(backups()).doesNotContain(first, neighbor);
        assertThat(stored.file(first, "hold.json")).doesNotExist();
        assertThat(stored.verify().problems()).isEmpty();
    }

    @Test
    void clockThatJumpsAheadEndsNoHold() throws Exception {
        backUpAndPruneDaily(1, 6);

        backUpAndPruneDaily(400, 400);

        assertThat(backups()).contains(first);
    }

    @Test
    void damagedHoldHasNoNameAndNeverExpires() throws Exception {
        Path file = stored.file(first, "hold.json");
        StoredCluster.replace(
                file, Files.readString(file).replace("upgrade", "changed").getBytes(UTF_8));

        backUpAndPruneDaily(1, 11);

        assertThat(backups()).contains(first);
        assertThatThrownBy(() -> find("first"))
                .hasMessageContainingAll("not found", "damaged", first.id().toString());
    }

    @Test
    void holdingAgainKeepsTheNameAndRemovesTheEndEvenAfterThePlan() throws Exception {
        backUpAndPruneDaily(1, 9);
        stored.snapshot(day(10));
        PrunePlan plan = pruner(10).plan();
        assertThat(plan.expired()).contains(first);

        stored.backups.holds().hold(first, "audit", stored.key);
        pruner(10).execute(plan, () -> {});

        assertThat(stored.catalog().find("first").hold().terms())
                .contains(new HoldTerms(Optional.of("first"), "audit", Optional.empty()));
    }

    @Test
    void holdingAgainWithoutAReasonKeepsTheEarlierOne() throws Exception {
        stored.backups.holds().hold(first, "audit", stored.key);

        stored.backups.holds().hold(first, "", stored.key);

        assertThat(stored.catalog().find("first").hold().terms())
                .contains(new HoldTerms(Optional.of("first"), "audit", Optional.empty()));
    }

    @Test
    void newHoldAndSplitBrainLeaveTheTermsAsTheyAre() throws Exception {
        RetentionHold before = stored.find(first).hold();
        HoldTerms other = HoldTerms.untilReleased("other");
        var writes = new RetentionHold.SplitBrain(List.of("h1/old"), 2, 3, 1, 0, true, false);

        assertThat(stored.backups.holds().place(first, other, stored.key)).isFalse();
        stored.backups.holds().recordSplitBrain(first, writes, other, stored.key);

        assertThat(stored.find(first).hold()).isEqualTo(before);
    }

    @Test
    void holdingAgainFailsRatherThanDropTheNameOfAnUnreadHold() throws Exception {
        var unreadable =
                BackupRepository.open(
                        FaultyObjectStore.unreadable(stored.store, "hold.json", 0),
                        stored.backups.cluster());

        assertThatThrownBy(() -> unreadable.holds().hold(first, "audit", stored.key))
                .isInstanceOf(UnreadableException.class);

        assertThat(find("first")).isEqualTo(first);
    }

    @Test
    void failedHoldKeepsTheEarlierOneOfABackupWhoseDataIsMissing() throws Exception {
        Files.delete(stored.file(first, "data.zst"));

        assertThatThrownBy(() -> stored.backups.holds().hold(first, "audit", stored.key))
                .hasMessageContaining("cannot hold");

        assertThat(stored.find(first).hold().name()).contains("first");
    }

    /// `hold.json` as 0.2.0 reads and writes it.
    @Versioned(format = 1)
    public record EarlierHold(
            String id, String reason, Optional<RetentionHold.SplitBrain> splitBrain) {}

    @Test
    void holdsAreCompatibleWithTheEarlierRecord() throws Exception {
        Path file = stored.file(first, "hold.json");
        var earlier = new EarlierHold(first.id().toString(), "upgrade", Optional.empty());

        assertThat(SignedJson.read(Files.readAllBytes(file)).as(EarlierHold.class))
                .isEqualTo(earlier);

        StoredCluster.replace(file, SignedJson.write(earlier, stored.key));
        assertThat(stored.find(first).hold())
                .isEqualTo(
                        RetentionHold.of(
                                new HoldTerms(Optional.empty(), "upgrade", Optional.empty())));
    }
}
