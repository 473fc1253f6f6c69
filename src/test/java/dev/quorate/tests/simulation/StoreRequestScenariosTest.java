package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreRequests;
import dev.quorate.backup.store.StoreRequests.Counter;
import dev.quorate.backup.store.StoreRequests.Kind;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Checks what a daemon that has been running for a while asks of its stores, and what it still
/// notices.
@Tag("simulation")
class StoreRequestScenariosTest {
    /// Until then, the daemon checks more often.
    private static final int SETTLED_SECONDS = 600;

    private static TimedDaemon settledDaemon(Story story, JobType... jobs) {
        story.deployment.application.close();
        var daemon = new TimedDaemon(story.deployment, flush -> flush, jobs);
        story.deployment.pass(SETTLED_SECONDS);
        return daemon;
    }

    private static long requests(Path store, Kind kind) {
        var counter = new Counter(new StoreAddress.Directory(store).toString(), kind);
        return StoreRequests.totals().getOrDefault(counter, 0L);
    }

    private static StoredClusterState state(Story story) throws IOException {
        return ManagerState.open(story.deployment.home()).clusterDirectory(Deployment.CLUSTER);
    }

    private static List<Path> objects(Path store, String folder) throws IOException {
        try (var files = Files.walk(store.resolve("prod").resolve(folder))) {
            return files.filter(Files::isRegularFile).map(store::relativize).sorted().toList();
        }
    }

    private static void archiveOneWrite(Story story) {
        story.deployment.application.writeWherePossible();
        story.deployment.pass(8);
    }

    private static Path addSecondary(Story story) throws Exception {
        Path secondary = Files.createDirectory(story.deployment.root.resolve("secondary"));
        String yaml =
                story.run("cluster spec")
                        .out()
                        .replace(
                                "  backup:\n",
                                "  backup:\n    secondary: {store: 'file://%s'}\n"
                                        .formatted(secondary));
        Path file = Files.writeString(story.deployment.root.resolve("second.yaml"), yaml);
        story.run("cluster apply -f " + file).expect(0);
        return secondary;
    }

    @Test
    void idleDaemonKeepsItsStoreOpenAndChecksTheNewestBackupEachProbe() throws IOException {
        Story.play(story -> {
            var opened = new AtomicInteger();
            story.deployment.stores =
                    (store, _, _) -> {
                        opened.incrementAndGet();
                        return store;
                    };
            Path store = story.deployment.store();
            var _ = settledDaemon(story);
            long listings = requests(store, Kind.LIST);
            long lookups = requests(store, Kind.HEAD);
            long reads = requests(store, Kind.GET);

            story.deployment.pass(600);

            assertThat(opened).hasValue(1);
            assertThat(requests(store, Kind.LIST) - listings).isBetween(6L, 9L);
            assertThat(requests(store, Kind.HEAD) - lookups).isBetween(20L, 24L);
            assertThat(requests(store, Kind.GET) - reads).isBetween(6L, 9L);

            var _ = addSecondary(story);
            opened.set(0);
            story.deployment.pass(35);

            assertThat(opened).as("both stores, after a change of the spec").hasValueGreaterThan(1);
        });
    }

    @Test
    void noticesAnOutageAndALostNewestBackupAtTheNextProbe() throws IOException {
        Story.play(story -> {
            Path store = story.deployment.store();
            TimedDaemon daemon = settledDaemon(story);

            try (var _ = story.deployment.unmountStore()) {
                story.deployment.pass(35);
                assertThat(daemon.probed.orElseThrow().reachable()).isFalse();
            }
            story.deployment.pass(35);
            assertThat(daemon.probed.orElseThrow().reachable()).isTrue();

            String newest =
                    StoreInventory.read(state(story)).orElseThrow().newest().orElseThrow().key();
            Files.delete(store.resolve(newest));
            story.deployment.pass(40);

            assertThat(StoreInventory.read(state(story)).orElseThrow().loss()).isPresent();
        });
    }

    /// Azure's version-level immutability refuses every deletion.
    @Test
    void reportsStoresThatRefuseToDeleteMergedSegments() throws IOException {
        Story.play(story -> {
            var immutable = new AtomicBoolean(true);
            story.deployment.stores =
                    (store, _, _) ->
                            new ForwardingStore(store) {
                                @Override
                                public void delete(ObjectKey key) throws IOException {
                                    if (immutable.get() && key.toString().contains("/log/")) {
                                        throw ErrorCode.STORE_DENIED.error(
                                                "a policy protects it", Remedy.RETRY);
                                    }
                                    super.delete(key);
                                }
                            };
            Path secondary = addSecondary(story);
            var _ = settledDaemon(story);
            for (int write = 0; write < 130; write++) {
                archiveOneWrite(story);
            }
            story.deployment.pass(3 * 3600);

            assertThat(story.run("cluster status -o json").out())
                    .contains(
                            "CleanupRefused",
                            story.deployment.store() + ": a policy protects it",
                            secondary + ": a policy protects it");

            immutable.set(false);
            story.deployment.pass(90);
            assertThat(story.run("cluster status -o json").out())
                    .doesNotContain(secondary + ": a policy protects it");
            story.deployment.pass(3600);
            assertThat(story.run("cluster status -o json").out()).doesNotContain("CleanupRefused");
        });
    }

    @Test
    void findsTheHoleOfASegmentThatNoScanHasSeen() throws IOException {
        Story.play(story -> {
            Path store = story.deployment.store();
            var _ = settledDaemon(story, JobType.SNAPSHOT);
            archiveOneWrite(story);
            archiveOneWrite(story);

            Files.delete(store.resolve(objects(store, "log").get(1)));
            // Otherwise the next snapshot would have those revisions too.
            story.deployment.application.compact();
            story.deployment.pass(3600);

            assertThat(RepositorySummary.read(state(story)).orElseThrow().window().gaps())
                    .isNotEmpty();
        });
    }

    @Test
    void findsAMissingSegmentWithinTheHourAndCommandsFindItAtOnce() throws IOException {
        Story.play(story -> {
            Path store = story.deployment.store();
            var _ = settledDaemon(story);
            archiveOneWrite(story);
            archiveOneWrite(story);
            story.deployment.pass(3600);

            Files.delete(store.resolve(objects(store, "log").get(1)));

            assertThat(story.run("backup verify --all" + story.day.identity()).exitCode())
                    .isEqualTo(13);
            story.deployment.pass(3600);
            assertThat(StoreInventory.read(state(story)).orElseThrow().loss()).isPresent();
        });
    }

    /// Takes the cluster over with a copy of the state, which the running daemon does not see.
    private static void takeOverElsewhere(Story story, Path copy) throws Exception {
        story.deployment.storeAudit.allowEitherManager();
        Files.move(copy, story.deployment.deposed.stateRoot());
        story.deployment.deposed.run(List.of("cluster", "take-over", "-c", "prod")).expect(0);
    }

    @Test
    void idleDaemonFindsAnotherManagerWithinFiveMinutes() throws IOException {
        Story.play(story -> {
            Path copy = story.deployment.root.resolve("copy");
            story.deployment.manager.copyState(copy);
            var _ = settledDaemon(story);
            takeOverElsewhere(story, copy);

            story.deployment.pass(300);

            assertThat(new ClaimState(state(story)).conflict()).isPresent();
        });
    }

    @Test
    void keptStoreChecksTheClaimBeforeEachWriteAndDeletion() throws IOException {
        Story.play(story -> {
            Path claim = story.deployment.store().resolve("prod/claim.json");
            var calls = new ArrayList<String>();
            story.deployment.stores = (store, _, _) -> recording(store, calls);
            story.deployment.manager.runInProcess((_, services) -> {
                try (var scope = services.forDaemon().repositories().openConfigured("prod")) {
                    var key = new ObjectKey("prod/object");
                    for (int round = 0; round < 2; round++) {
                        calls.clear();
                        scope.store()
                                .put(key, ObjectSource.of(new byte[1]), PutCondition.IF_ABSENT);
                        scope.store().delete(key);
                    }
                }
            });

            assertThat(claim).exists();
            assertThat(calls)
                    .containsExactly("prod/claim.json", "put", "prod/claim.json", "delete");
        });
    }

    private static BackupStore recording(BackupStore store, List<String> calls) {
        return new ForwardingStore(store) {
            @Override
            public InputStream open(ObjectKey key, long offset) throws IOException {
                calls.add(key.text());
                return super.open(key, offset);
            }

            @Override
            public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
                    throws IOException, InterruptedException {
                calls.add("put");
                return super.put(key, source, condition);
            }

            @Override
            public void delete(ObjectKey key) throws IOException {
                calls.add("delete");
                super.delete(key);
            }
        };
    }

    @Test
    void copiesOwnUploadsWithoutListingAndThoseOfACommandAtOnce() throws IOException {
        Story.play(story -> {
            Path primary = story.deployment.store();
            Path secondary = addSecondary(story);
            var _ = settledDaemon(story);
            long listings = requests(secondary, Kind.LIST);
            long reads = requests(secondary, Kind.GET);

            story.deployment.pass(60);
            assertThat(requests(secondary, Kind.GET)).isEqualTo(reads);

            archiveOneWrite(story);
            story.deployment.pass(16);
            assertThat(objects(secondary, "log")).isEqualTo(objects(primary, "log"));
            assertThat(requests(secondary, Kind.LIST)).isEqualTo(listings);

            String id = LatestBackup.read(state(story)).orElseThrow().id();
            story.run("backup hold " + id).expect(0);
            story.deployment.pass(16);
            assertThat(objects(secondary, "snapshots")).anyMatch(key -> key.endsWith("hold.json"));
        });
    }

    @Test
    void comparesBothStoresAfterAFailureBeforePruningAndEveryHour() throws IOException {
        Story.play(story -> {
            Path secondary = addSecondary(story);
            var _ = settledDaemon(story, JobType.RETENTION);
            Path segment = secondary.resolve(objects(secondary, "log").getFirst());

            Files.delete(segment);
            Path offline = Files.move(secondary, story.deployment.root.resolve("offline"));
            story.deployment.pass(16);
            Files.move(offline, secondary);
            story.deployment.pass(16);
            assertThat(segment).as("after a failure").exists();

            Files.delete(segment);
            story.deployment.pass(60);
            assertThat(segment).doesNotExist();
            story.run("backup schedule run retention").expect(0);
            story.deployment.pass(16);
            assertThat(segment).as("before pruning").exists();

            story.deployment.pass(60);
            Files.delete(segment);
            story.deployment.pass(3600);
            assertThat(segment).as("within the hour").exists();
        });
    }
}
