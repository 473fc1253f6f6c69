package dev.quorate.tests.hosts.ssh;

import static dev.quorate.manager.host.local.FakeMember.memberRecord;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterPki;
import dev.quorate.io.Sha256;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostContract;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.HostFacts.Data;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.host.MemberFailure.Cause;
import dev.quorate.manager.host.MemberRecord.State;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.host.ssh.SshException;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.simulation.FixedClaimant;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.LockManager;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.hosts.TestHost;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/// The host contract over SSH, and the behavior that only servers have. The member is a real etcd
/// without peers.
class SshHostIT extends HostContract {
    private static final String MEMBER = "prod-h1";
    private static final String DATA = "/var/lib/etcd/prod";
    private static final String UNIT = Fleet.unit("prod");

    @TempDir private Path directory;
    private Fleet fleet;
    private TestHost server;
    private ClusterPki pki;
    private SshHost ssh;

    /// The lock of a process that has lost it as soon as there is a higher epoch.
    private record Epoch(long epoch) implements Host.Fence {
        @Override
        public void raiseAbove(long seen) {
            throw LockManager.lockLost();
        }
    }

    @BeforeEach
    void prepare() throws Exception {
        fleet = Fleet.shared().reset();
        server = fleet.host(1);
        pki =
                ClusterPki.create(
                        directory.resolve("pki"),
                        "prod",
                        new ClusterPki.Validity(Duration.ofDays(30), Duration.ofDays(1)),
                        Instant.now());
        issueCertificates();
        ssh = new SshHost(manager(1));
    }

    private SshHost.Owner manager(long claim) {
        return new SshHost.Owner(
                directory,
                "prod",
                "uid-1",
                pki::member,
                FixedClaimant.withClaim(claim),
                InstantSource.system());
    }

    @Test
    void rejectsEveryChangeFromAnOlderClaimWhateverItsEpoch() throws Exception {
        startNewMember();
        try (var successor = new SshHost(manager(2))) {
            successor.claim(host());
        }

        assertRefused(
                ErrorCode.MANAGER_REPLACED, () -> ssh.fenced(new Epoch(99)).stop(host(), TIMEOUT));
        assertRefused(ErrorCode.MANAGER_REPLACED, () -> ssh.discardStaged(host()));
        assertRefused(ErrorCode.MANAGER_REPLACED, () -> ssh.claim(host()));
        assertThat(facts().process()).isInstanceOf(MemberProcess.Running.class);
        assertThat(facts().token().orElseThrow().claim().machine()).isEqualTo("ops-2");
    }

    @Test
    void adoptedNodeRejectsChangesButNotReadsOnceItIsClaimed() throws Exception {
        var first = new AdoptedNode(host(), manager(0), Optional.of("etcd.service"));
        first.claim();
        assertThat(first.token()).isEmpty();

        new AdoptedNode(host(), manager(1), Optional.of("etcd")).claim();

        assertRefused(
                ErrorCode.MANAGER_REPLACED,
                () -> first.call("stop etcd", "stop_etcd", "etcd.service"));
        assertThat(first.token().orElseThrow().claim().machine()).isEqualTo("ops-1");
        assertThat(first.read("/etc/passwd")).contains("root");
    }

    @AfterEach
    void close() {
        if (ssh != null) {
            ssh.close();
        }
    }

    @Override
    protected Host hosts() {
        return ssh;
    }

    @Override
    protected HostSpec host() {
        return fleet.hostSpec(1, "prod");
    }

    @Override
    protected Host.LaunchSpec launch(State state) throws IOException {
        return launch(state, "--name=" + MEMBER);
    }

    private static Host.LaunchSpec launch(State state, String flag) throws IOException {
        var etcd = EtcdTestBinaries.of(Fleet.VERSION).etcd();
        return new Host.LaunchSpec(
                EtcdVersion.parse(Fleet.VERSION),
                etcd,
                Sha256.of(etcd).hex(),
                List.of(flag),
                memberRecord(state));
    }

    @Override
    protected void deleteData() {
        server.succeed("rm -r " + DATA + "/member");
    }

    @Test
    void passesArgumentsAndPayloadUnchanged() throws Exception {
        var arguments =
                List.of(
                        "",
                        " a  b ",
                        "$(touch /srv/x)`touch /srv/x`;&|*",
                        "'\"\\n\\c\\",
                        "two\nlines\n",
                        "-n",
                        "%s é");
        var result =
                new SshConnection(host(), directory)
                        .run(
                                "printf '<%s>' \"$@\"; cat; id -un >&2; exit 7",
                                arguments,
                                in -> in.write("payload".getBytes(StandardCharsets.UTF_8)),
                                TIMEOUT);

        assertThat(result)
                .isEqualTo(
                        new SshConnection.Result(
                                7, "<" + String.join("><", arguments) + ">payload", "root\n"));
        assertThat(server.succeed("ls /srv")).isEmpty();
    }

    @Test
    void silentHostCostsOneTimeoutAndIsNoticedWhenItReturns() throws Exception {
        var other = fleet.hostSpec(2, "prod");
        var _ = facts();
        assertThat(ssh.reaches(other, host(), TIMEOUT)).as("a closed port").isTrue();
        server.disconnect();

        assertThatThrownBy(() -> ssh.inspect(host(), Duration.ofSeconds(1)))
                .isInstanceOf(ConnectException.class)
                .hasMessageStartingWith("SSH to " + server.address());
        var begun = System.nanoTime();
        assertThatThrownBy(() -> ssh.inspect(host(), Duration.ofSeconds(1)))
                .isInstanceOf(ConnectException.class);
        assertThat(Duration.ofNanos(System.nanoTime() - begun)).isLessThan(Duration.ofSeconds(1));
        assertThat(ssh.reaches(other, host(), Duration.ofSeconds(8))).isFalse();

        server.connect();
        awaitFacts(_ -> true);
    }

    @Test
    void missedShortDeadlineDoesNotFailCallerWithLongerOne() throws Exception {
        assertThatThrownBy(() -> ssh.inspect(host(), Duration.ofMillis(1)))
                .isInstanceOf(IOException.class);
        assertThat(facts().data()).isEqualTo(Data.NONE);
    }

    @Test
    void hostWithoutSudoIsNotSilent() throws Exception {
        server.succeed("rm /etc/sudoers.d/ops");
        assertSshFails(ErrorCode.SSH_SUDO_FAILED, "sudo: a password is required");
    }

    @Test
    void namesRequirettyInsteadOfAPassword() {
        server.succeed("echo 'Defaults:ops requiretty' >>/etc/sudoers.d/ops");

        assertThatThrownBy(this::facts)
                .hasMessageContaining("must have a tty")
                .isInstanceOfSatisfying(
                        SshException.class,
                        failed ->
                                assertThat(failed.error().remedy().text())
                                        .contains("!requiretty")
                                        .doesNotContain("password"));
    }

    @Test
    void hostWithoutSshdIsNotSilent() {
        server.succeed("systemctl stop ssh; pkill -x sshd || true");
        assertSshFails(ErrorCode.SSH_REFUSED, "connection refused");
    }

    @Test
    void hangingInspectionIsUnknownAndNotSilent() throws Exception {
        var record = "/var/lib/quorate-etcd/prod/guard/member.json";
        var _ = facts();
        server.succeed("mkdir -p $(dirname %1$s); mkfifo %1$s".formatted(record));
        // The script's dd does not wait for a FIFO. This one does, like any read of a hung disk.
        server.succeed(
                "printf '#!/bin/sh\\nexec head -c 5000 %s\\n' >/root/dd; chmod +x /root/dd; mount --bind /root/dd /usr/bin/dd"
                        .formatted(record));

        assertThat(ssh.inspect(host(), Duration.ofSeconds(3))).isEmpty();
        assertThat(ssh.inspect(host(), Duration.ofSeconds(3))).isEmpty();
        assertThat(server.succeed("pgrep -cf '^head -c 5000'"))
                .as("blocked inspections")
                .isIn("1", "2");
        server.succeed("umount -l /usr/bin/dd; exec 3<>%1$s; rm %1$s".formatted(record));
        awaitFacts(_ -> true);
    }

    @Test
    void rejectsChangesFromAnOlderEpoch() throws Exception {
        startNewMember();
        ssh.fenced(new Epoch(7)).writeRecord(host(), memberRecord(State.JOINED));

        assertRefused(ErrorCode.LOCK_LOST, () -> ssh.fenced(new Epoch(6)).stop(host(), TIMEOUT));
        assertThat(facts().process()).isInstanceOf(MemberProcess.Running.class);
        assertThat(facts().unit().orElseThrow().epoch()).isEqualTo(7);
    }

    @Test
    void continuesAboveAnInheritedEpochButNotAboveALaterManager() throws Exception {
        startNewMember();
        ssh.fenced(new Epoch(7)).writeRecord(host(), memberRecord(State.JOINED));
        var epoch = new AtomicLong(1);
        var restored =
                ssh.fenced(
                        new Host.Fence() {
                            @Override
                            public long epoch() {
                                return epoch.get();
                            }

                            @Override
                            public void raiseAbove(long seen) {
                                epoch.set(seen + 1);
                            }
                        });

        restored.writeRecord(host(), memberRecord(State.JOINED));
        assertThat(epoch).hasValue(8);

        ssh.fenced(new Epoch(20)).writeRecord(host(), memberRecord(State.JOINED));
        assertThat(facts().unit().orElseThrow().epoch()).isEqualTo(20);
        assertRefused(ErrorCode.LOCK_LOST, () -> restored.stop(host(), TIMEOUT));
        assertThat(facts().process()).isInstanceOf(MemberProcess.Running.class);
    }

    @Test
    void doesNotRepeatADeniedLogin() {
        server.succeed("rm /etc/sudoers.d/ops");
        assertSshFails(ErrorCode.SSH_SUDO_FAILED, "sudo");
        server.succeed("echo 'ops ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/ops");

        assertSshFails(ErrorCode.SSH_SUDO_FAILED, "sudo");
    }

    /// Each check of a directory for links starts `stat`, which was most of an inspection's cost.
    @Test
    void inspectsAHealthyMemberWithoutCheckingEachDirectory() throws Exception {
        startNewMember();
        awaitFacts(facts -> facts.writer().isPresent());
        server.succeed(
                """
                printf '%s\\n' '#!/bin/sh' 'echo >>/srv/calls; exec /usr/bin/stat "$@"' >/usr/local/bin/stat
                chmod +x /usr/local/bin/stat
                """);
        try {
            assertThat(facts().writer()).isPresent();
            assertThat(server.succeed("wc -l </srv/calls")).isEqualTo("3");
        } finally {
            server.succeed("rm /usr/local/bin/stat");
        }
    }

    @Test
    void inspectsFilesThatOnlyRootCanReadButNotThroughALink() throws Exception {
        startNewMember();
        awaitFacts(facts -> facts.writer().isPresent());
        ssh.stop(host(), TIMEOUT);

        server.succeed("chown -R root: %s/member /var/lib/quorate-etcd/prod/guard".formatted(DATA));
        assertThat(facts().writer()).isPresent();
        assertThat(facts().memberRecord()).isPresent();

        server.succeed("mv %1$s/member /srv/; ln -s /srv/member %1$s/member".formatted(DATA));
        assertThat(facts().writer()).isEmpty();
    }

    @Test
    void acceptsTheErrorTextOfUutils() throws Exception {
        server.succeed(
"""
printf '%s\\n' '#!/bin/bash' 'set -o pipefail; /usr/bin/stat "$@" 2>&1 | sed "s/or directory$/& (os error 2)/"' >/usr/local/bin/stat
chmod +x /usr/local/bin/stat
""");
        try {
            assertThat(facts().data()).isEqualTo(Data.NONE);
        } finally {
            server.succeed("rm /usr/local/bin/stat");
        }
    }

    @Test
    void uploadThatOutlivesItsEpochHasNoEffect() throws Exception {
        var upload = pausedUpload(preparedData());
        ssh.fenced(new Epoch(2)).stop(host(), TIMEOUT);
        server.succeed("kill -CONT $(pgrep -x tar)");

        assertThatThrownBy(upload::get)
                .cause()
                .hasMessageContaining("another manager has taken over");
        assertThat(server.succeed("ls -A " + DATA)).isEmpty();
    }

    @Test
    void uploadCanBeRepeatedAfterTheLinkWasCut() throws Exception {
        var prepared = preparedData();
        var digest = Sha256.of(prepared.resolve("wal/0.wal")).hex();
        var upload = pausedUpload(prepared);
        server.disconnect();
        server.succeed("kill -CONT $(pgrep -x tar)");

        assertThatThrownBy(upload::get)
                .cause()
                .isInstanceOfSatisfying(
                        SshException.class,
                        lost ->
                                assertThat(lost.error().unchanged())
                                        .contains("may have taken effect"));
        server.connect();
        assertThat(awaitFacts(_ -> true).data()).isEqualTo(Data.NONE);
        ssh.installData(host(), prepared);
        ssh.installData(host(), prepared);
        assertThat(server.succeed("ls -A " + DATA)).isEqualTo("member");
        assertThat(server.succeed("sha256sum " + DATA + "/member/wal/0.wal")).startsWith(digest);
    }

    @Test
    void rejectsBinaryThatDoesNotMatchItsDigest() throws Exception {
        var good = launch(State.PERMITTED);
        var bad =
                new Host.LaunchSpec(
                        good.version(),
                        good.binary(),
                        "0".repeat(64),
                        good.arguments(),
                        good.memberRecord());

        assertRefused(ErrorCode.UPLOAD_MISMATCH, () -> ssh.start(host(), bad));
        assertThat(server.succeed("ls -A /opt/quorate/etcd/*/000000000000")).isEmpty();
    }

    @Test
    void systemdRestartsCrashedMember() throws Exception {
        startNewMember();
        var before = facts();
        assertThat(before.writer()).isPresent();
        server.succeed("systemctl kill -s KILL " + UNIT);

        var after =
                awaitFacts(now -> {
                    assertThat(now.process()).isInstanceOf(MemberProcess.Running.class);
                    return now.unit().orElseThrow().restarts() == 1;
                });
        assertThat(after.process()).isNotEqualTo(before.process());
    }

    @Test
    void quarantinesMemberThatSystemdKeepsRestarting() throws Exception {
        startNewMember();
        ssh.stop(host(), TIMEOUT);
        ssh.start(host(), launch(State.STARTED, "--no-such-flag"));

        var path = ssh.quarantine(host(), "removed").orElseThrow();
        assertThat(server.run("systemctl cat " + UNIT).exitCode()).isNotZero();
        assertThat(facts().process()).isEqualTo(new MemberProcess.None());
        assertThat(ssh.listQuarantined(host())).map(QuarantinedData::path).containsExactly(path);
    }

    @Test
    void followsNoLinkThatTheEtcdAccountHasPlanted() throws Exception {
        startNewMember();
        ssh.stop(host(), TIMEOUT);
        var planted = DATA + "/quarantine-20260101T000000Z-planted";
        server.succeed(
                """
                mkdir -m 0700 /srv/private; echo secret >/srv/private/key
                runuser -u quorate-etcd -- sh -ec 'mkdir %1$s; ln -s /srv/private/key %1$s/.quorate-prod.new'\
                """
                        .formatted(planted));

        assertThat(ssh.quarantine(host(), "removed").orElseThrow().text()).isNotEqualTo(planted);

        server.succeed(
                "mkdir /srv/private/member; runuser -u quorate-etcd -- ln -s /srv/private %s/.staged-prod"
                        .formatted(DATA));
        assertThatThrownBy(() -> ssh.installData(host(), directory.resolve("staged")))
                .hasMessageContaining(".staged-prod is a symbolic link");
        assertThat(server.succeed("stat -c %U /srv/private/member; cat /srv/private/key"))
                .isEqualTo("root\nsecret");
    }

    @Test
    void finishesInterruptedQuarantineInTheSameDirectory() throws Exception {
        startNewMember();
        ssh.stop(host(), TIMEOUT);
        var first = DATA + "/quarantine-20260101T000000Z-first";
        server.succeed(
                "mkdir %1$s; cp /var/lib/quorate-etcd/prod/guard/member.json %1$s/quorate.json; mv %2$s/member %1$s"
                        .formatted(first, DATA));

        assertThat(ssh.quarantine(host(), "second").orElseThrow().text()).isEqualTo(first);
        assertRefused(ErrorCode.NOT_FOUND, () -> ssh.purgeQuarantined(host(), ".."));
        ssh.purgeQuarantined(host(), ssh.listQuarantined(host()).getFirst().name());
        assertThat(server.succeed("ls -A " + DATA)).isEmpty();
    }

    /// Debian's package `etcd-server` sets this mode.
    @Test
    void directoryThatTheMemberCannotEnterIsNotLostData() throws Exception {
        startNewMember();
        ssh.stop(host(), TIMEOUT);
        server.succeed("chmod 700 /var/lib/etcd");
        try {
            server.run("systemctl start quorate-etcd-prod");

            Awaitility.await()
                    .atMost(TIMEOUT)
                    .untilAsserted(() ->
                            assertThat(server.succeed("journalctl -u quorate-etcd-prod -n 20"))
                                    .contains("the member's user cannot enter /var/lib/etcd"));
        } finally {
            server.succeed("chmod 755 /var/lib/etcd");
        }
    }

    @Test
    void reportsManualEditsAndUndoesThemAtTheNextStart() throws Exception {
        startNewMember();
        assertThat(facts().unit().orElseThrow().drift()).isEmpty();
        server.succeed(
                """
                cd /etc/systemd/system; echo '# mine' >>%1$s; echo --debug >>/etc/quorate-etcd/prod/arguments
                mkdir %1$s.d; printf '[Service]\\nNice=5\\n' >%1$s.d/override.conf; systemctl disable %1$s
                """
                        .formatted(UNIT));

        assertThat(facts().unit().orElseThrow().drift())
                .containsExactly(
                        "/etc/systemd/system/%s was edited".formatted(UNIT),
                        "/etc/quorate-etcd/prod/arguments was edited",
                        "the drop-in /etc/systemd/system/%s.d/override.conf was added"
                                .formatted(UNIT),
                        UNIT + " is disabled, so the member does not start at boot");
        ssh.start(host(), launch(State.STARTED));
        assertThat(facts().unit().orElseThrow().drift()).isEmpty();
    }

    @Test
    void etcdStartedByHandCountsAsRunning() throws Exception {
        startNewMember();
        ssh.stop(host(), TIMEOUT);
        server.succeed(
                "cd /var/lib/etcd; ETCD_DATA_DIR=prod setsid -f /opt/quorate/etcd/%s/*/etcd >/dev/null 2>&1"
                        .formatted(Fleet.VERSION));

        awaitFacts(now -> now.process() instanceof MemberProcess.Running);
        assertRefused(ErrorCode.DATA_IN_USE, () -> ssh.quarantine(host(), "removed"));
        ssh.stop(host(), TIMEOUT);
        assertThat(facts().process()).isEqualTo(new MemberProcess.None());
    }

    @Test
    void leavesForeignFilesAlone() {
        server.succeed("mkdir -p %1$s; touch %1$s/theirs".formatted(DATA));

        assertRefused(
                ErrorCode.HOST_OCCUPIED,
                () -> ssh.writeRecord(host(), memberRecord(State.PERMITTED)));
        assertThat(server.succeed("stat -c %%U %1$s %1$s/theirs".formatted(DATA)))
                .isEqualTo("root\nroot");
    }

    @Test
    void guardRefusesAtBootWhileTheVolumeIsNotMounted() throws Exception {
        mountVolume("300m");
        startNewMember();
        ssh.writeRecord(host(), memberRecord(State.JOINED));
        server.kill();
        server.start();

        var refused = awaitFacts(now -> now.failure().cause() == Cause.REFUSED);
        assertThat(refused.failure().evidence()).contains("DATA_LOST");
        assertThat(refused.otherVolume()).contains("is now on device");
        assertThat(refused.unit().orElseThrow().restarts()).isZero();
        assertThat(server.succeed("ls -A " + DATA)).isEmpty();
    }

    @Test
    void waitsAtBootForAnAddressThatAppearsLate() throws Exception {
        startNewMember();
        ssh.stop(host(), TIMEOUT);
        ssh.start(
                host(),
                launch(
                        State.STARTED,
                        "--listen-client-http-urls=http://%s:2381".formatted(server.address())));
        server.succeed(
                "systemctl stop %s; rm /run/%1$s.started; ip address del %s/24 dev eth0; systemctl start %1$s"
                        .formatted(UNIT, server.address()));
        try {
            Awaitility.await()
                    .atMost(TIMEOUT)
                    .until(() -> server.run("pgrep -x sleep -u quorate-etcd").exitCode() == 0);
        } finally {
            server.succeed("ip address add %s/24 dev eth0".formatted(server.address()));
        }

        Awaitility.await()
                .atMost(TIMEOUT)
                .until(() ->
                        server.run("curl -sf http://%s:2381/health".formatted(server.address()))
                                        .exitCode()
                                == 0);
        assertThat(server.succeed("systemctl show -p NRestarts --value " + UNIT)).isEqualTo("0");
    }

    @Test
    void reportsFullDiskOnceSystemdHasGivenUp() throws Exception {
        mountVolume("1m");
        ssh.writeRecord(host(), memberRecord(State.PERMITTED));
        server.run("cat /dev/zero >%s/quarantine-filler".formatted(DATA));
        ssh.start(host(), launch(State.PERMITTED));

        var failed = awaitFacts(now -> now.process() instanceof MemberProcess.None);
        assertThat(failed.freeBytes()).isZero();
        assertThat(failed.readOnly()).isTrue();
        assertThat(ssh.log(host(), 1000))
                .anyMatch(line -> line.contains("no space left on device"));
        assertRefused(ErrorCode.HOST_NOT_WRITABLE, () -> ssh.quarantine(host(), "full"));
        assertThat(facts().memberRecord()).isPresent();
    }

    @Test
    void replacesCertificatesOnlyForTheRecordedMember() throws Exception {
        startNewMember();
        var read =
                "cat /etc/quorate-etcd/prod/server/current/"
                        + pki.member(MEMBER).server().certificateFile().getFileName();
        var before = server.succeed(read);
        issueCertificates();

        ssh.installCertificates(host(), "prod-other", pki.member(MEMBER));
        assertThat(server.succeed(read)).isEqualTo(before);
        ssh.installCertificates(host(), MEMBER, pki.member(MEMBER));
        assertThat(server.succeed(read))
                .isNotEqualTo(before)
                .isEqualTo(Files.readString(pki.member(MEMBER).server().certificateFile()).strip());
        assertThat(server.succeed("grep -rl 'PRIVATE KEY' /etc/quorate-etcd").lines()).hasSize(2);
    }

    private void issueCertificates() throws IOException {
        pki.issueMember(
                MEMBER,
                List.of(AlternativeName.parse("localhost")),
                Duration.ofDays(1),
                Instant.now());
    }

    private void mountVolume(String size) {
        server.succeed(
                "mkdir -p %1$s; mount -t tmpfs -o size=%2$s volume %1$s".formatted(DATA, size));
    }

    private HostFacts awaitFacts(Predicate<HostFacts> condition) {
        return Awaitility.await()
                .atMost(TIMEOUT)
                .pollInSameThread()
                .ignoreExceptionsMatching(error -> !(error instanceof AssertionError))
                .until(this::facts, condition);
    }

    private void assertSshFails(ErrorCode code, String message) {
        assertThatThrownBy(this::facts)
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        SshException.class,
                        failed -> assertThat(failed.error().code()).isEqualTo(code));
    }

    /// Returns data that is too large for the buffers between the two machines.
    private Path preparedData() throws IOException {
        var content = new byte[48 << 20];
        new Random(1).nextBytes(content);
        Files.write(
                Files.createDirectories(directory.resolve("member/wal")).resolve("0.wal"), content);
        return directory.resolve("member");
    }

    /// Starts an upload under epoch 1, and suspends the program that receives it.
    private Future<Boolean> pausedUpload(Path prepared) {
        var upload =
                new FutureTask<>(() -> {
                    ssh.fenced(new Epoch(1)).installData(host(), prepared);
                    return true;
                });
        Thread.ofPlatform().start(upload);
        server.succeed(
                "timeout 60 sh -c 'until pid=$(pgrep -x tar); do sleep 0.01; done; kill -STOP"
                        + " $pid'");
        return upload;
    }
}
