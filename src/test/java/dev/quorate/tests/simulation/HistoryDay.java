package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.manager.simulation.Keyspace;
import dev.quorate.manager.simulation.ModelOwner;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.regex.Pattern;

/// Replaces an adopted cluster with fresh installations of any age, ID and content. The operator
/// has only the recovery kit as it was saved on the first day, and runs what the guides and Quorate
/// print.
///
/// | Invariant | Meaning |
/// |---|---|
/// | `saved-kit` | The first day's kit adopts and restores. |
/// | `real-data` | `--latest` is the real cluster's last archived state. Or it refuses, and its first command restores that state. |
/// | `one-latest-point` | Status names the point that `--latest` restores. |
/// | `quiet` | The real cluster is never suspect, and `--latest` does not refuse it. |
final class HistoryDay {
    /// Above the IDs of the story's own writes.
    private static final int FIRST_WRITE = 1000;

    private static final int ARCHIVE_SECONDS_MAX = 120;
    private static final Pattern COMMAND =
            Pattern.compile("(?m)^(?:next:|Next:|Or:)? *(?:or )?quorate (.*?)(?:  #.*)?$");

    /// What replaces the cluster.
    ///
    /// @param sameId whether it has the ID of the real cluster
    /// @param replayed the number of the real cluster's first writes that a playbook makes again
    /// @param further the number of other writes that follow
    record Reinstallation(boolean sameId, int replayed, int further, boolean compacted) {}

    private final AdoptedStory story;
    private final SplittableRandom random;
    private final Path savedKit;
    private int nextWrite = FIRST_WRITE;

    /// The last archived state of the real cluster.
    private Keyspace archived;

    private String realToken = ModelOwner.DEFAULT_TOKEN;
    private String runningToken = ModelOwner.DEFAULT_TOKEN;

    /// The revision of the real cluster's last snapshot.
    private long snapshotRevision;

    /// Whether the running cluster is not the real one.
    private boolean replaced;

    /// Creates the kit, and takes the first backup.
    HistoryDay(AdoptedStory story, long seed) throws Exception {
        this.story = story;
        random = new SplittableRandom(seed);
        story.stopWriting();
        Path kit = story.deployment.root.resolve("prod.kit");
        story.run("cluster apply --yes --recovery-kit " + kit).expect(0);
        savedKit = Files.move(kit, story.deployment.root.resolve("saved.kit"));
        archived = running();
        backUp();
    }

    void takeRandomSteps(int disasters) throws Exception {
        for (int disaster = 0; disaster < disasters; disaster++) {
            for (int steps = random.nextInt(4); steps > 0; steps--) {
                takeOrdinaryStep();
            }
            if (random.nextInt(3) > 0) {
                stopDaemon();
            }
            boolean losesManager = random.nextBoolean();
            replaceCluster(randomInstallation(), losesManager);
            // The next disaster may come before the operator has acted.
            switch (random.nextInt(4)) {
                case 0 -> checkLatest();
                case 1 -> keepPresentData();
                default -> restoreEarlierData();
            }
        }
        restoreEarlierData();
    }

    private void takeOrdinaryStep() throws Exception {
        switch (random.nextInt(5)) {
            case 0 -> startDaemon();
            case 1 -> loseManager();
            case 2 -> backUp();
            default -> stopDaemonAtRandom();
        }
        write(1 + random.nextInt(12));
        if (random.nextBoolean()) {
            compact();
        }
    }

    private void stopDaemonAtRandom() {
        if (random.nextBoolean()) {
            stopDaemon();
        }
    }

    private Reinstallation randomInstallation() {
        int writes = archived.writes().size();
        int replayed =
                switch (random.nextInt(3)) {
                    case 0 -> random.nextInt(2);
                    case 1 -> archived.writes().headMap(snapshotRevision, true).size();
                    default -> random.nextInt(writes + 1);
                };
        // Prefer what is hard to notice: the old ID, a higher revision and a compaction.
        int further = usually() ? writes + random.nextInt(writes + 1) : random.nextInt(3);
        return new Reinstallation(usually(), replayed, further, usually());
    }

    private boolean usually() {
        return random.nextInt(3) > 0;
    }

    void write(int writes) throws IOException {
        for (int i = 0; i < writes; i++) {
            put(nextWrite++);
        }
        awaitArchive();
    }

    private void put(int write) {
        assertThat(story.site.write(1, write)).isPresent();
    }

    private void compact() {
        story.site.compact(1);
    }

    private Keyspace running() {
        story.deployment.pass(1);
        return story.site.served(1).keys();
    }

    void backUp() throws Exception {
        CommandRun run = story.run("backup now -o json");
        assertThat(run.exitCode()).as("backups continue").isIn(0, 3);
        noteStored();
    }

    void startDaemon() throws IOException {
        if (story.manager.daemon().isEmpty()) {
            story.manager.startDaemon();
            story.manager.daemon().orElseThrow().archiveAdopted();
            awaitArchive();
        }
    }

    void stopDaemon() {
        story.manager.killDaemon();
    }

    private void awaitArchive() throws IOException {
        if (story.manager.daemon().isEmpty()) {
            return;
        }
        long revision = running().revision();
        var since = story.site.now();
        for (int second = 0; second < ARCHIVE_SECONDS_MAX; second++) {
            Optional<ArchiverHeartbeat> beat = ArchiverHeartbeat.read(state());
            if (beat.filter(last -> last.archivedRevision() == revision)
                    .flatMap(ArchiverHeartbeat::currentAsOf)
                    .filter(since::isBefore)
                    .isPresent()) {
                noteStored();
                return;
            }
            story.deployment.pass(1);
        }
        throw new AssertionError("the archive does not reach revision " + revision);
    }

    private StoredClusterState state() throws IOException {
        return ManagerState.open(story.deployment.home()).clusterDirectory(Deployment.CLUSTER);
    }

    /// Notes that the store has all data of the running cluster.
    private void noteStored() throws IOException {
        if (replaced) {
            return;
        }
        archived = running();
        LatestBackup last = LatestBackup.read(state()).orElseThrow();
        assertThat(last.suspect()).as("quiet: backup %s is suspect", last.id()).isFalse();
        snapshotRevision = last.revision();
    }

    /// Adopts the running cluster on a new machine, as the guide for a fresh installation says.
    void loseManager() throws Exception {
        stopDaemon();
        Directories.delete(story.deployment.home());
        CommandRun adopted = story.run("cluster adopt --recovery-kit " + copyOfKit());
        assertThat(adopted.exitCode()).as("saved-kit: %s", adopted.err()).isIn(0, 3);
        noteStored();
    }

    /// Quorate may rewrite the file that it is given, but not the one in the password manager.
    private Path copyOfKit() throws IOException {
        return Files.copy(
                savedKit, savedKit.resolveSibling("copy.kit"), StandardCopyOption.REPLACE_EXISTING);
    }

    /// Lets the owner install another cluster, and Quorate store its data.
    void replaceCluster(Reinstallation installation, boolean losesManager) throws Exception {
        story.manager.log("the cluster is replaced: " + installation);
        if (losesManager) {
            stopDaemon();
        }
        runningToken = installation.sameId() ? realToken : "token-" + nextWrite++;
        story.owner.reinstall(runningToken);
        archived.writes().values().stream().limit(installation.replayed()).forEach(this::put);
        for (int i = 0; i < installation.further(); i++) {
            put(nextWrite++);
        }
        if (installation.compacted()) {
            compact();
        }
        replaced = true;
        boolean mayGoUnnoticed = installation.sameId() && !hasComparableDifference(running());

        if (losesManager) {
            loseManager();
        } else if (story.manager.daemon().isEmpty()) {
            backUp();
        }
        awaitArchive();
        if (mayGoUnnoticed && !LatestBackup.read(state()).orElseThrow().suspect()) {
            takeRunningClusterForReal();
        }
        checkLatest();
    }

    /// The documented exception is data that has all puts of the last snapshot, and either has the
    /// later archived ones too, or has compacted their revisions.
    private boolean hasComparableDifference(Keyspace other) {
        long compared =
                other.compactRevision() > archived.revision() - 1
                        ? snapshotRevision
                        : archived.revision();
        return other.revision() < archived.revision()
                || !other.writes()
                        .headMap(compared, true)
                        .equals(archived.writes().headMap(compared, true));
    }

    private void takeRunningClusterForReal() throws IOException {
        replaced = false;
        realToken = runningToken;
        noteStored();
    }

    /// Restores `--latest` on a machine without a state, and on the manager.
    ///
    /// @return whether it has refused
    boolean checkLatest() throws Exception {
        Directories.delete(story.deployment.deposed.stateRoot());
        boolean refused = checkLatest(story.deployment.deposed);
        assertThat(checkLatest(story.manager)).as("both machines agree").isEqualTo(refused);

        String status = story.run("backup status").out();
        if (refused) {
            assertThat(status)
                    .as("one-latest-point")
                    .doesNotContain("latest restorable point", "(latest)");
        } else {
            assertThat(status)
                    .as("one-latest-point")
                    .containsPattern(
                            "latest restorable point is revision %d\\b"
                                    .formatted(archived.revision()));
        }
        return refused;
    }

    private boolean checkLatest(ModelManager machine) throws Exception {
        CommandRun run =
                runAdvice(
                        machine,
                        "restore run -c prod --latest --to-file prod.db --recovery-kit FILE");
        boolean refused = run.exitCode() != 0;
        if (refused) {
            assertThat(run.err()).as("saved-kit").contains("cannot tell which point is the latest");
            assertThat(replaced).as("quiet: --latest refuses").isTrue();
            runAdvice(machine, advice(run).getFirst()).expect(0);
        }
        assertThat(restored().writes()).as("real-data").isEqualTo(archived.writes());
        return refused;
    }

    /// Restores the file that status says to, as the runbook describes.
    void restoreEarlierData() throws Exception {
        if (!replaced) {
            return;
        }
        runAdvice(story.manager, statusAdvice("restore run")).expect(0);
        Keyspace keys = restored();
        assertThat(keys.writes()).as("real-data").isEqualTo(archived.writes());
        stopDaemon();
        story.owner.restore(runningToken, keys);
        takeRunningClusterAfter("backup now -c prod");
    }

    void keepPresentData() throws Exception {
        if (replaced) {
            takeRunningClusterAfter(statusAdvice("backup accept-loss"));
        }
    }

    private void takeRunningClusterAfter(String command) throws Exception {
        assertThat(runAdvice(story.manager, command).exitCode()).isIn(0, 3);
        takeRunningClusterForReal();
        checkLatest();
    }

    private String statusAdvice(String command) throws Exception {
        CommandRun status = story.run("cluster status");
        return advice(status).stream()
                .filter(printed -> printed.startsWith(command))
                .findFirst()
                .orElseThrow(() -> new AssertionError("status does not suggest " + command));
    }

    private static List<String> advice(CommandRun run) {
        return COMMAND.matcher(run.err()).results().map(line -> line.group(1)).toList();
    }

    /// Runs a printed command with the saved kit, and with a place for the restored file.
    private CommandRun runAdvice(ModelManager machine, String command) throws Exception {
        Files.deleteIfExists(file());
        var words = new ArrayList<String>();
        for (String word : command.split(" ")) {
            switch (word) {
                case "FILE" -> words.add(copyOfKit().toString());
                case "prod.db" -> words.add(file().toString());
                default -> words.add(word);
            }
        }
        return machine.run(words);
    }

    private Path file() {
        return story.deployment.root.resolve("prod.db");
    }

    private Keyspace restored() throws IOException {
        return MemberFiles.read(file());
    }

    /// Returns the number of writes that the real cluster has archived.
    int archivedWrites() {
        return archived.writes().size();
    }
}
