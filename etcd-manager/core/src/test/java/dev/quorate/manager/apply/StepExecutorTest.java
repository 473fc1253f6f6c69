package dev.quorate.manager.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterPki;
import dev.quorate.io.Sha256;
import dev.quorate.manager.apply.StepOutcome.Applied;
import dev.quorate.manager.apply.StepOutcome.Failed;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.EtcdException.Kind;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.Host.LaunchSpec;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.host.local.LocalHost;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.ForeignCluster;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.RemediationState.Maintenance;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.HostPath;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.LockManager;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

class StepExecutorTest {
    private static final Duration LIFE = Duration.ofDays(1);
    private static final MemberRecordTemplate OWNER =
            new MemberRecordTemplate("manager-1", "c", "uid-1");

    private static final long CLUSTER = 0xc1;
    private static final MemberId FIRST = new MemberId(1);
    private static final MemberId SECOND = new MemberId(2);

    @TempDir private Path directory;
    private ManagedSpec spec;
    private ClusterPki pki;

    @BeforeEach
    void specify() throws Exception {
        spec =
                new LocalClusterSpec(TestPorts.of(directory), Set.of())
                        .create("c", 3, EtcdVersion.DEFAULT, directory.resolve("data"));
        pki =
                ClusterPki.create(
                        directory.resolve("pki"),
                        "c",
                        new ClusterPki.Validity(LIFE, LIFE),
                        Instant.now());
    }

    private StepExecutor executor() {
        return executor(hosts());
    }

    private StepExecutor executor(Host hosts) {
        return new StepExecutor(
                spec,
                OWNER,
                new MembershipChanger(new Removing(Duration.ZERO)),
                hosts,
                MemberCertificates.from(pki),
                (_, _) -> binaries(),
                Optional.empty(),
                InstantSource.system());
    }

    private LocalHost hosts() {
        return new LocalHost(directory.resolve("home"), InstantSource.system());
    }

    /// The process was suspended after its last observation and lost the lock. A member that it
    /// started now would never be stopped.
    @Test
    void changesNoMemberAfterLosingLock() throws Exception {
        var host = spec.hosts().getFirst();
        var permit =
                OWNER.record(
                        "c-1",
                        new Incarnation("run-1"),
                        Optional.empty(),
                        Optional.empty(),
                        MemberRecord.State.PERMITTED,
                        Instant.EPOCH);
        hosts().writeRecord(host, permit);
        var data = Files.createDirectories(host.localDataDir().resolve("member/wal"));
        var view = new ClusterView(Instant.now(), Optional.empty(), List.of());

        for (var step :
                List.<PlanStep>of(
                        new StartMember(host.name(), "c-1", new StartMode.Resume()),
                        new RecordMemberId(host.name(), "c-1", FIRST, CLUSTER),
                        new StopMember(host.name(), "c-1"),
                        new QuarantineData(host.name(), "c-1", "removed"))) {
            assertThatThrownBy(() ->
                            executor()
                                    .execute(
                                            step,
                                            view,
                                            () -> {
                                                throw LockManager.lockLost();
                                            }))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            problem -> assertThat(problem.code()).isEqualTo(ErrorCode.LOCK_LOST));
        }
        assertThat(data).exists();
        assertThat(hosts().inspect(host).memberRecord()).contains(permit);
    }

    @Test
    void neitherStartsNorRelabelsTheDataOfAnotherMember() throws Exception {
        var host = spec.hosts().getFirst();
        var other =
                OWNER.record(
                        "c-4",
                        new Incarnation("run-1"),
                        Optional.empty(),
                        Optional.empty(),
                        MemberRecord.State.PERMITTED,
                        Instant.EPOCH);
        hosts().writeRecord(host, other);

        for (var step :
                List.<PlanStep>of(
                        new StartMember(host.name(), "c-1", new StartMode.Resume()),
                        new RecordMemberId(host.name(), "c-1", FIRST, CLUSTER))) {
            assertThat(executor().execute(step, view("c-1"), () -> {}))
                    .isInstanceOf(Failed.class)
                    .asString()
                    .contains("does not name c-1");
        }

        assertThat(hosts().inspect(host).memberRecord()).contains(other);
    }

    /// Another member was started on the host in the meantime.
    @Test
    void doesNotStopProcessStartedAfterObservation() throws Exception {
        var stop = new StopMember(spec.hosts().getFirst().name(), "c-1");
        var known = new Running(Instant.EPOCH, new AtomicInteger());
        var another = new Running(Instant.EPOCH.plusSeconds(9), new AtomicInteger());

        assertThat(executor(known).execute(stop, view("c-1"), () -> {}))
                .isInstanceOf(Applied.class);
        assertThat(executor(another).execute(stop, view("c-1"), () -> {}))
                .isInstanceOf(Failed.class);

        assertThat(known.stops()).hasValue(1);
        assertThat(another.stops()).hasValue(0);
    }

    /// No quarantine step follows if the member record was lost with the disk. The name may have
    /// been reused outside Quorate on another host.
    @Test
    void deletesCertificatesOfRemovedMemberUnlessNameIsReused() throws Exception {
        var removals =
                List.<PlanStep>of(
                        new RemoveMember(SECOND, "c-2"),
                        new QuarantineData(spec.hosts().get(1).name(), "c-2", "removed"));
        for (var removal : removals) {
            for (var other : List.of("c-2", "c-1")) {
                certify();

                assertThat(executor().execute(removal, view(other), () -> {}))
                        .isInstanceOf(Applied.class);

                assertThat(pki.member("c-2").server().exists()).isEqualTo(other.equals("c-2"));
            }
        }
    }

    @Test
    void doesNotChangeClusterThatRespondsSlowerThanElectionTimeout() throws Exception {
        var slow = new MembershipChanger(new Removing(Duration.ofSeconds(4)));

        assertThat(slow.change("c", new RemoveMember(SECOND, "c-2"), view("c-1"), () -> {}))
                .isInstanceOf(Failed.class);
    }

    @Test
    void foreignEtcdOnVotersPortDoesNotBlockNewMember() throws Exception {
        var added = new MemberId(3);
        var changer = new MembershipChanger(new Removing(Duration.ZERO));
        var seen = view("c-1");
        var foreign =
                seen.hosts().stream().map(at -> at.withProbe(new ForeignCluster(0xbad, CLUSTER)));

        assertThat(changer.unawareOf(added, seen).map(Problem::text))
                .contains(new Problem("c-1").text());
        assertThat(
                        changer.unawareOf(
                                added,
                                new ClusterView(seen.at(), seen.membership(), foreign.toList())))
                .isEmpty();
    }

    private void certify() throws IOException {
        pki.issueMember("c-2", List.of(AlternativeName.parse("localhost")), LIFE, Instant.now());
    }

    @Test
    void keepsCertificatesWhenLockIsLostDuringQuarantine() throws Exception {
        certify();
        var checks = new AtomicInteger();

        executor()
                .execute(
                        new QuarantineData(spec.hosts().get(1).name(), "c-2", "removed"),
                        view("c-1"),
                        () -> {
                            if (checks.incrementAndGet() > 1) {
                                throw LockManager.lockLost();
                            }
                        });

        assertThat(pki.member("c-2").server().exists()).isTrue();
    }

    /// @param first the name of the healthy member; the other member's host is empty
    private ClusterView view(String first) {
        var dataOwner =
                new DataOwner(
                        true,
                        "us",
                        new Incarnation("run-1"),
                        first,
                        Optional.of(FIRST),
                        Stage.JOINED);
        var answer =
                new Answered(
                        FIRST,
                        CLUSTER,
                        Optional.of(FIRST),
                        false,
                        7,
                        9,
                        9,
                        5,
                        "3.6.18",
                        "",
                        0,
                        0,
                        true,
                        true,
                        List.of(),
                        List.of());
        var serving =
                new HostView(
                        spec.hosts().get(0),
                        true,
                        Optional.of(dataOwner),
                        Optional.of(Instant.EPOCH),
                        Data.PRESENT,
                        Optional.empty(),
                        answer);
        var empty =
                new HostView(
                        spec.hosts().get(1),
                        true,
                        Optional.empty(),
                        Optional.empty(),
                        Data.NONE,
                        Optional.empty(),
                        new NoResponse("nothing runs"));
        var members = List.of(member(FIRST, first, serving), member(SECOND, "c-2", empty));
        return new ClusterView(
                Instant.now(),
                Optional.of(new Membership(CLUSTER, 7, true, members)),
                List.of(serving, empty));
    }

    private static Member member(MemberId id, String name, HostView at) {
        return new Member(id, name, List.of(at.spec().peerUrl()), List.of(), false);
    }

    /// Simulates two voters, one of which can be removed.
    ///
    /// @param answering the duration of a linearizable read
    private record Removing(Duration answering) implements Etcd {
        @Override
        public void maintain(Endpoint endpoint, Maintenance request, Duration deadline) {
            throw new UnsupportedOperationException();
        }

        @Override
        public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
                throws EtcdException {
            if (barrier && deadline.compareTo(answering) < 0) {
                throw new EtcdException(Kind.DEADLINE, "deadline exceeded");
            }
            return new MemberList(
                    CLUSTER,
                    FIRST,
                    7,
                    barrier,
                    Stream.of(FIRST, SECOND)
                            .map(id -> new EtcdMember(id, "", List.of(), List.of(), false))
                            .toList());
        }

        @Override
        public ChangeOutcome change(Endpoint endpoint, MembershipChange change, Duration deadline) {
            return new ChangeOutcome.Done(SECOND);
        }

        @Override
        public EndpointProbe probe(Endpoint endpoint, Duration deadline) {
            throw new UnsupportedOperationException();
        }

        @Override
        public MemberHash hash(Endpoint endpoint, long revision, Duration deadline) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long snapshot(Endpoint endpoint, OutputStream sink, Duration idleDeadline) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close() {}
    }

    /// A host with a running member.
    private record Running(Instant since, AtomicInteger stops) implements Host {
        @Override
        public HostFacts inspect(HostSpec host) {
            return new HostFacts(
                    new RecordReading.Absent(),
                    new HostFacts.MemberProcess.Running(1, since, List.of()),
                    HostFacts.Data.PRESENT,
                    0,
                    List.of(),
                    MemberFailure.NONE);
        }

        @Override
        public void stop(HostSpec host, Duration timeout) {
            stops.incrementAndGet();
        }

        @Override
        public void writeRecord(HostSpec host, MemberRecord dataOwner) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void start(HostSpec host, LaunchSpec order) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Optional<HostPath> quarantine(HostSpec host, String reason) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void installData(HostSpec host, Path preparedMember) {
            throw new UnsupportedOperationException();
        }
    }

    private EtcdBinaries binaries() {
        return new EtcdBinaries(
                EtcdVersion.DEFAULT,
                directory,
                ReleaseOrigin.IMPORTED,
                "nowhere",
                Arrays.stream(EtcdBinary.values())
                        .collect(
                                Collectors.toMap(
                                        Function.identity(), _ -> Sha256.parse("0".repeat(64)))));
    }
}
