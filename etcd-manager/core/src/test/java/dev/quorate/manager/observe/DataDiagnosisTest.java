package dev.quorate.manager.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.local.LocalHost;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.observe.data.DataCheck.Finding;
import dev.quorate.manager.observe.data.DataCheck.Scope;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/// Tests when a member's files are read, and for how long the result counts.
class DataDiagnosisTest {
    private static final ExitCause PANIC = new ExitCause(false, false, "unknown: panic");
    private static final FanOut INLINE =
            new FanOut() {
                @Override
                public <A, B> List<B> map(List<A> all, Function<A, B> question) {
                    return all.stream().map(question).toList();
                }
            };

    @TempDir private Path directory;
    private HostSpec host;
    private DataDiagnosis diagnosis;
    private final AtomicInteger reads = new AtomicInteger();
    private Optional<Finding> finding = Optional.of(new Finding(Scope.LOG, "the log is damaged"));
    private Optional<ExitCause> exit = Optional.of(PANIC);
    private Optional<Instant> runningSince = Optional.empty();
    private Action duringCopy = () -> {};
    private Optional<NodeView> node = Optional.empty();
    private long nanos;

    private interface Action {
        void run() throws IOException;
    }

    @BeforeEach
    void writeFiles() throws IOException {
        host = new HostSpec("h1", "127.0.0.1", "", true, 2379, 2380, directory.resolve("data"));
        Files.createDirectories(directory.resolve("data/member/snap"));
        Files.createDirectories(directory.resolve("data/member/wal"));
        Files.createDirectories(directory.resolve("prod/records"));
        rewrite("snap/db");
        rewrite("wal/0-0.wal");
        diagnosis = diagnosis(INLINE);
    }

    @Test
    void anotherProcessUsesTheResultUntilTheDamagedFileChanges() throws IOException {
        examine();
        diagnosis = diagnosis(INLINE);
        rewrite("snap/db");
        examine();
        assertThat(corrupt()).isTrue();
        assertThat(reads).hasValue(1);

        rewrite("wal/0-0.wal");
        assertThat(corrupt()).isFalse();
    }

    @Test
    void readsUnchangedIntactFilesOnce() {
        finding = Optional.empty();

        examineForAnHour();

        assertThat(corrupt()).isFalse();
        assertThat(reads).hasValue(1);
    }

    @Test
    void unreadableFilesAreNotCorruptAndAreRetriedWithBackoff() {
        duringCopy =
                () -> {
                    throw new IOException("Input/output error");
                };

        examineForAnHour();

        assertThat(corrupt()).isFalse();
        assertThat(reads).hasValue(10);
    }

    @Test
    void discardsTheResultIfTheFileChangedDuringTheCopy() {
        runningSince = Optional.of(Instant.EPOCH);
        duringCopy = () -> rewrite("wal/0-0.wal");

        examine();

        assertThat(reads).hasValue(1);
        assertThat(corrupt()).isFalse();
    }

    @Test
    void resultOutlastsFailedRestartsByAnOwnerUntilTheNextResult() throws IOException {
        runningSince = Optional.of(Instant.EPOCH);
        duringCopy = () -> rewrite("snap/db");
        examine();
        rewrite("wal/0-0.wal");
        assertThat(corrupt()).isTrue();

        duringCopy = () -> {};
        finding = Optional.empty();
        examineForAnHour();
        assertThat(corrupt()).isFalse();
    }

    @Test
    void skipsAMemberThatEtcdCouldNotRepair() {
        exit = Optional.of(ExitCause.ofFullDisk("disk full"));
        examine();
        exit = Optional.of(new ExitCause(false, true, "port taken"));
        examine();

        assertThat(reads).hasValue(0);
    }

    @Test
    void neitherMarksNorExaminesAMemberThatIsStarting() throws IOException {
        examine();
        runningSince = Optional.of(Instant.EPOCH);
        exit = Optional.empty();
        assertThat(corrupt()).isFalse();

        rewrite("wal/0-0.wal");
        diagnosis(INLINE).examineNow(view(), List.of("h1", "h1"));
        assertThat(reads).hasValue(1);
    }

    @Test
    void examinesAMemberWithoutALoggedErrorOnlyInACrashLoop() {
        exit = Optional.empty();
        diagnosis.examineInBackground(
                view(), Map.of("h1", Collections.nCopies(3, Instant.EPOCH.minusSeconds(3600))));
        assertThat(reads).hasValue(0);

        diagnosis.examineInBackground(view(), Map.of("h1", Collections.nCopies(3, Instant.EPOCH)));
        assertThat(corrupt()).isTrue();
    }

    @Test
    void slowCopyDoesNotBlockAndEndsOnClose() throws InterruptedException {
        var copying = new CountDownLatch(1);
        var interrupted = new CountDownLatch(1);
        duringCopy =
                () -> {
                    copying.countDown();
                    try {
                        new CountDownLatch(1).await();
                    } catch (InterruptedException _) {
                        interrupted.countDown();
                        throw new InterruptedIOException();
                    }
                };
        diagnosis = diagnosis(FanOut.threads(1));

        examineForAnHour();
        assertThat(copying.await(1, TimeUnit.MINUTES)).isTrue();
        diagnosis.close();

        assertThat(interrupted.await(1, TimeUnit.MINUTES)).isTrue();
        assertThat(reads).hasValue(1);
    }

    @Test
    void doesNotJudgeTheFilesOfAnUnknownVersion() {
        node = nodeWith(new EtcdVersion(3, 99, 0));
        examine();
        assertThat(reads).hasValue(0);
        assertThat(corrupt()).isFalse();

        node = nodeWith(EtcdVersion.DEFAULT);
        examine();
        assertThat(corrupt()).isTrue();
    }

    private static Optional<NodeView> nodeWith(EtcdVersion version) {
        return Optional.of(
                new NodeView(
                        "m1",
                        "http://127.0.0.1:2380",
                        Optional.of(
                                new NodeView.Setup(version, "/var/lib/etcd", false, false, true)),
                        NodeView.Activity.FAILED,
                        NodeView.Contents.NONE,
                        new NodeView.Obstacles(
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                false,
                                false,
                                true),
                        Optional.empty()));
    }

    private DataDiagnosis diagnosis(FanOut fanOut) {
        DataDiagnosis.DataReader reader =
                (_, _, _) -> {
                    reads.incrementAndGet();
                    duringCopy.run();
                    return finding;
                };
        return new DataDiagnosis(
                new DataDiagnosis.OnHosts(new LocalHost(directory, InstantSource.system())),
                reader,
                new StoredClusterState(directory.resolve("prod")),
                fanOut,
                () -> nanos);
    }

    /// Gives the file a new inode, because change times are coarse.
    private void rewrite(String file) throws IOException {
        Files.move(
                Files.writeString(directory.resolve("new"), "data"),
                directory.resolve("data/member").resolve(file),
                StandardCopyOption.REPLACE_EXISTING);
    }

    private ClusterView view() {
        var diagnostics =
                new HostView.Diagnostics(
                        OptionalLong.empty(),
                        "",
                        List.of(),
                        OptionalLong.empty(),
                        false,
                        0,
                        Optional.empty(),
                        List.of(),
                        DataFiles.list(directory.resolve("data/member")),
                        node);
        var seen =
                new HostView(
                        host,
                        true,
                        Optional.empty(),
                        runningSince,
                        HostView.Data.PRESENT,
                        exit,
                        new ProbeResult.NoResponse("refused"),
                        diagnostics);
        return new ClusterView(Instant.EPOCH, Optional.empty(), List.of(diagnosis.mark(seen)));
    }

    private void examine() {
        diagnosis.examineInBackground(view(), Map.of());
    }

    private void examineForAnHour() {
        for (int seconds = 0; seconds < 3600; seconds += 5) {
            nanos += Duration.ofSeconds(5).toNanos();
            examine();
        }
    }

    private boolean corrupt() {
        return view().hosts().getFirst().exitCause().filter(ExitCause::corrupt).isPresent();
    }
}
