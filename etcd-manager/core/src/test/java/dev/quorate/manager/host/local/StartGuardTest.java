package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.GuardRefusal;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.Host.LaunchSpec;
import dev.quorate.manager.host.InitialCheck;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.MemberRecord.State;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class StartGuardTest {
    @TempDir Path scratch;
    FakeMember member;

    @BeforeEach
    void prepare() throws IOException {
        member = new FakeMember(scratch);
    }

    @AfterEach
    void stop() throws IOException {
        member.close();
    }

    @Test
    void startsPermittedMemberWithoutDataAndConsumesPermit() throws Exception {
        member.permitAndStart();

        assertThat(member.running().commandLine())
                .startsWith(member.binary.toString())
                .endsWith("--data-dir=" + member.paths.dataDir());
        assertThat(member.local.inspect(member.host).memberRecord())
                .contains(FakeMember.memberRecord(State.STARTED));
        assertThat(permissions(member.paths.dataDir())).isEqualTo("rwx------");
        assertThat(permissions(member.paths.log())).isEqualTo("rw-------");
        assertThat(permissions(member.paths.lock())).isEqualTo("rw-------");
        assertThat(permissions(member.paths.memberRecord())).isEqualTo("rw-------");
    }

    @Test
    void refusesSecondStartOnUsedPermit() throws Exception {
        var permitted = FakeMember.memberRecord(State.PERMITTED);
        member.local.writeRecord(member.host, permitted);
        member.local.start(member.host, member.launchSpec(permitted, "exit 0"));
        assertThat(Deadline.after(FakeMember.TIMEOUT).await(() -> !member.isRunning())).isTrue();
        assertThat(member.paths.member()).doesNotExist();

        assertRefused(member.launchSpec(State.PERMITTED), GuardRefusal.DATA_LOST);
    }

    @ParameterizedTest
    @EnumSource(names = {"STARTED", "JOINED"})
    void refusesMemberWhoseDataIsLost(State state) throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(state));
        Files.createDirectories(member.paths.dataDir());

        var refused = assertRefused(member.launchSpec(state), GuardRefusal.DATA_LOST);

        assertThat(refused.failure()).isEqualTo(Failure.REFUSED);
        assertThat(refused.getMessage()).contains("prod-h1", member.paths.dataDir().toString());
        assertThat(refused.remedy().text()).contains("quorate member replace prod-h1 -c prod");
        assertThat(member.paths.member()).doesNotExist();
    }

    @Test
    void refusesMemberWhoseVolumeIsMissing() throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.JOINED));

        assertRefused(member.launchSpec(State.JOINED), GuardRefusal.DATA_LOST);

        assertThat(member.paths.dataDir()).doesNotExist();
    }

    @Test
    void treatsDirectoryWithoutWalSegmentAsLost() throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.JOINED));
        Files.createDirectories(member.paths.member().resolve("wal"));
        Files.writeString(member.paths.member().resolve("wal/0.tmp"), "");

        assertRefused(member.launchSpec(State.JOINED), GuardRefusal.DATA_LOST);
    }

    @ParameterizedTest
    @EnumSource(names = {"STARTED", "JOINED", "PLACED"})
    void startsOnExistingData(State state) throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(state));
        member.writeData();

        member.local.start(member.host, member.launchSpec(state));

        assertThat(member.isRunning()).isTrue();
        assertThat(member.local.inspect(member.host).memberRecord().map(MemberRecord::state))
                .contains(state == State.PLACED ? State.STARTED : state);
    }

    @ParameterizedTest
    @CsvSource({"PLACED, true", "STARTED, false", "JOINED, false"})
    void skipsTheInitialCheckOnlyAtTheFirstStartOnRestoredData(State state, boolean skipped)
            throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(state));
        member.writeData();
        var usual =
                member.launchSpec(
                        FakeMember.memberRecord(state), "shift $(($# - 1)); " + FakeMember.SERVE);
        var arguments = new ArrayList<>(usual.arguments());
        arguments.add(InitialCheck.skippedOnce(usual.version()));

        member.local.start(
                member.host,
                new Host.LaunchSpec(
                        usual.version(),
                        usual.binary(),
                        usual.binarySha256(),
                        arguments,
                        usual.memberRecord()));

        assertThat(member.running().commandLine())
                .filteredOn(argument -> argument.contains("InitialCorruptCheck"))
                .isEqualTo(
                        skipped ? List.of("--feature-gates=InitialCorruptCheck=false") : List.of());
    }

    @Test
    void refusesFirstStartOnExistingData() throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.PERMITTED));
        member.writeData();

        assertRefused(member.launchSpec(State.PERMITTED), GuardRefusal.DATA_PRESENT);

        assertRecordIs(State.PERMITTED);
    }

    @Test
    void refusesRestoredMemberBeforeDataIsInstalled() throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.PLACED));
        Files.createDirectories(member.paths.dataDir());

        assertRefused(member.launchSpec(State.PLACED), GuardRefusal.DATA_NOT_PLACED);

        assertRecordIs(State.PLACED);
    }

    @Test
    void refusesWithoutRecord() throws Exception {
        member.writeData();

        assertRefused(member.launchSpec(State.JOINED), GuardRefusal.RECORD_MISSING);
    }

    @Test
    void refusesRecordThatDiffersInAnyField() throws Exception {
        member.writeData();
        var ours = FakeMember.memberRecord(State.JOINED);
        for (var others :
                List.of(
                        with(
                                "manager-2",
                                "uid-1",
                                new Incarnation("c1-7f3a"),
                                "prod-h1",
                                FakeMember.ID),
                        with(
                                "manager-1",
                                "uid-2",
                                new Incarnation("c1-7f3a"),
                                "prod-h1",
                                FakeMember.ID),
                        with(
                                "manager-1",
                                "uid-1",
                                new Incarnation("c1-7f3b"),
                                "prod-h1",
                                FakeMember.ID),
                        with(
                                "manager-1",
                                "uid-1",
                                new Incarnation("c1-7f3a"),
                                "prod-h2",
                                FakeMember.ID),
                        with(
                                "manager-1",
                                "uid-1",
                                new Incarnation("c1-7f3a"),
                                "prod-h1",
                                new MemberId(7)))) {
            MemberRecordFile.write(member.paths.memberRecord(), others);

            assertRefused(member.launchSpec(ours, FakeMember.SERVE), GuardRefusal.RECORD_MISMATCH);
        }
    }

    @Test
    void doesNotTreatDotInNameAsWildcard() throws Exception {
        member.writeData();
        member.local.writeRecord(
                member.host,
                with("manager-1", "uid-1", new Incarnation("c1-7f3a"), "prodxh1", FakeMember.ID));

        var order =
                member.launchSpec(
                        with(
                                "manager-1",
                                "uid-1",
                                new Incarnation("c1-7f3a"),
                                "prod.h1",
                                FakeMember.ID),
                        FakeMember.SERVE);

        assertRefused(order, GuardRefusal.RECORD_MISMATCH);
    }

    @Test
    void refusesUnreadableRecord() throws Exception {
        member.writeData();
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.JOINED));
        var good = Files.readString(member.paths.memberRecord());
        for (var bad :
                List.of(
                        good.replace("\"format\": 1", "\"format\": 2"),
                        good.replace("JOINED", "LEFT"),
                        good.replace("  \"state\": \"JOINED\",\n", ""),
                        good.replace("  \"writtenAt\"", "  \"state\": \"PERMITTED\",\n  \"x\""))) {
            Files.writeString(member.paths.memberRecord(), bad);

            assertRefused(member.launchSpec(State.JOINED), GuardRefusal.RECORD_UNREADABLE);
        }
    }

    @Test
    void refusesBinaryWithWrongDigest() throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.PERMITTED));
        var order = member.launchSpec(State.PERMITTED);
        Files.writeString(member.binary, "another");

        var refused = assertRefused(order, GuardRefusal.DIGEST_MISMATCH);

        assertThat(refused.getMessage())
                .contains(order.binarySha256(), FakeMember.sha256(member.binary));
        assertRecordIs(State.PERMITTED);
    }

    @Test
    void keepsPermitWhenBinaryCannotRun() throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.PERMITTED));
        Files.write(member.binary, new byte[] {0x7f, 'E', 'L', 'F', 0, 0, 0});

        assertRefused(member.launchSpec(State.PERMITTED), GuardRefusal.BINARY_UNUSABLE);
        Files.setPosixFilePermissions(member.binary, PosixFilePermissions.fromString("rw-------"));
        assertRefused(member.launchSpec(State.PERMITTED), GuardRefusal.BINARY_UNUSABLE);
        var order = member.launchSpec(State.PERMITTED);
        Files.delete(member.binary);
        assertRefused(order, GuardRefusal.BINARY_UNUSABLE);

        assertRecordIs(State.PERMITTED);
    }

    @Test
    void refusesSecondEtcdOnSameDirectory() throws Exception {
        member.permitAndStart();
        var first = member.running().pid();
        var guard = new StartGuard(member.stateDirectory.resolve("guard"), new ProcessTable());

        var refused =
                catchThrowableOfType(
                        OperatorException.class,
                        () -> guard.start(member.paths, member.launchSpec(State.STARTED)));

        assertThat(refused.code()).isEqualTo(ErrorCode.ALREADY_RUNNING);
        assertThat(member.running().pid()).isEqualTo(first);
    }

    @Test
    void releasesLockWhenProcessIsKilled() throws Exception {
        member.permitAndStart();
        var first = member.running().pid();
        ProcessHandle.of(first).orElseThrow().destroyForcibly();
        assertThat(Deadline.after(FakeMember.TIMEOUT).await(() -> !member.isRunning())).isTrue();

        member.local.start(member.host, member.launchSpec(State.STARTED));

        assertThat(member.running().pid()).isNotEqualTo(first);
    }

    @Test
    void startsOneProcessForConcurrentRequests() throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.PERMITTED));
        var order = member.launchSpec(State.PERMITTED);
        var failures = new ArrayList<Throwable>();
        var threads = new ArrayList<Thread>();
        for (var asker = 0; asker < 6; asker++) {
            threads.add(
                    Thread.startVirtualThread(() -> {
                        try {
                            member.local.start(member.host, order);
                        } catch (IOException | InterruptedException | OperatorException e) {
                            synchronized (failures) {
                                failures.add(e);
                            }
                        }
                    }));
        }
        for (var thread : threads) {
            thread.join();
        }

        assertThat(failures).isEmpty();
        assertThat(etcdsOnTheDirectory()).isEqualTo(1);
    }

    @Test
    void doesNotPassManagerEnvironmentToEtcd() throws Exception {
        member.permitAndStart();

        var environment =
                Files.readString(Path.of("/proc/" + member.running().pid() + "/environ"))
                        .split("\0", 0);

        assertThat(environment).containsExactly("PATH=" + System.getenv("PATH"));
    }

    @Test
    void passesUnsupportedArchVariable() {
        var ours = Map.of("PATH", "/bin", "ETCD_NAME", "x", "ETCD_UNSUPPORTED_ARCH", "arm64");

        assertThat(StartGuard.environment(ours))
                .isEqualTo(Map.of("PATH", "/bin", "LC_ALL", "C", "ETCD_UNSUPPORTED_ARCH", "arm64"));
    }

    @Test
    void detachesEtcdFromTerminalWorkingDirectoryAndPipes() throws Exception {
        member.permitAndStart();
        var process = Path.of("/proc/" + member.running().pid());

        assertThat(process.resolve("cwd").toRealPath()).isEqualTo(Path.of("/"));
        assertThat(Files.readString(member.paths.dataDir().resolveSibling("data dir.stdin")))
                .isEqualToIgnoringNewLines("/dev/null");
        assertThat(process.resolve("fd/1").toRealPath()).isEqualTo(member.paths.log());
        assertThat(process.resolve("fd/2").toRealPath()).isEqualTo(member.paths.log());
        assertThat(process.resolve("fd/9").toRealPath()).isEqualTo(member.paths.lock());
        var fields =
                Files.readString(process.resolve("stat")).replaceFirst(".*\\) ", "").split(" ", -1);
        assertThat(fields[3]).as("session").isEqualTo(member.running().pid() + "");
    }

    @Test
    void treatsImmediateExitAsStartedAndReportsLog() throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.PERMITTED));

        member.local.start(
                member.host,
                member.launchSpec(
                        FakeMember.memberRecord(State.PERMITTED), "echo no such flag; exit 2"));

        assertThat(Deadline.after(FakeMember.TIMEOUT).await(() -> !member.isRunning())).isTrue();
        assertThat(
                        Deadline.after(FakeMember.TIMEOUT)
                                .await(() ->
                                        member.local
                                                .inspect(member.host)
                                                .logTail()
                                                .contains("no such flag")))
                .isTrue();
    }

    private OperatorException assertRefused(LaunchSpec order, GuardRefusal reason)
            throws IOException {
        var refused =
                catchThrowableOfType(
                        OperatorException.class, () -> member.local.start(member.host, order));
        assertThat(refused).as("a refusal with %s", reason).isNotNull();
        assertThat(refused.code()).isEqualTo(reason.code());
        assertThat(refused.getMessage()).contains(reason + ": ");
        assertThat(member.isRunning()).isFalse();
        return refused;
    }

    private void assertRecordIs(State state) throws IOException {
        assertThat(member.local.inspect(member.host).memberRecord())
                .contains(FakeMember.memberRecord(state));
    }

    private long etcdsOnTheDirectory() {
        var processes = new ProcessTable();
        return ProcessHandle.allProcesses()
                .flatMap(handle -> processes.read(handle.pid()).stream())
                .filter(entry -> entry.program().equals(member.binary.toString()))
                .count();
    }

    private static MemberRecord with(
            String manager, String cluster, Incarnation incarnation, String name, MemberId id) {
        return new MemberRecord(
                manager,
                "prod",
                cluster,
                incarnation,
                name,
                Optional.of(id),
                Optional.of(0x1234L),
                State.JOINED,
                FakeMember.NOW);
    }

    private static String permissions(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    @Test
    void reportsGuardAsEtcdProcess() {
        var guard =
                new ProcessTable.Entry(
                        7,
                        40,
                        List.of(
                                "sh",
                                "/home/guard/start-guard-0123456789abcdef.sh",
                                "m1.json",
                                "/data/m1",
                                "m1.pid",
                                "m1.lock",
                                "manager",
                                "cluster",
                                "incarnation",
                                "m1",
                                "-",
                                "/bin/etcd",
                                "sha256",
                                "--name=m1",
                                "--data-dir=/data/m1"));

        assertThat(StartGuard.asEtcdProcess(guard))
                .isEqualTo(
                        new ProcessTable.Entry(
                                7, 40, List.of("/bin/etcd", "--name=m1", "--data-dir=/data/m1")));
    }
}
