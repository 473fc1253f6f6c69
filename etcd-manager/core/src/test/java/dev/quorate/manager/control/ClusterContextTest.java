package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.io.Sha256;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.control.Cluster.Request;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.plan.TestMemberSettings;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

class ClusterContextTest {
    /// The daemon maintains the member count that the journal records.
    @Test
    void differentVoterCountStartsNewOperation(@TempDir Path directory) throws Exception {
        var spec = spec(directory);
        var scale = request(new Intent.Reconcile());

        try (var cluster = clusters(directory).prepare(spec, "", Optional.empty());
                var lock = cluster.lock(Role.OPERATION, "scale", "ann")) {
            var context = cluster.context();
            var first = context.open(scale, spec, lock).writer().id();
            assertThat(context.open(scale, spec, lock).writer().id()).isEqualTo(first);
            context.open(scale, spec.withMembers(5), lock);

            assertThat(cluster.state().journal().operations())
                    .extracting(Operation::members, Operation::closed)
                    .containsExactly(tuple(Optional.of(3), true), tuple(Optional.of(5), false));
        }
    }

    /// Such an intent passes the preflight.
    @Test
    void onlyTheResumeAndTheRollbackContinueAnInterruptedRollout(@TempDir Path directory)
            throws Exception {
        var spec = spec(directory);
        var old = TestMemberSettings.of(spec);
        var changed = TestMemberSettings.of(spec.withFlags(Map.of("max-txn-ops", "256")));
        var other = TestMemberSettings.of(spec.withFlags(Map.of("max-txn-ops", "512")));

        try (var cluster = clusters(directory).prepare(spec, "", Optional.empty());
                var lock = cluster.lock(Role.OPERATION, "apply", "ann")) {
            var context = cluster.context();
            context.open(request(new Intent.Rollout(old, changed, false, false)), spec, lock);

            assertThat(
                            context.continuesInterrupted(
                                    new Intent.Rollout(changed, changed, false, false)))
                    .isTrue();
            assertThat(context.continuesInterrupted(new Intent.Rollout(changed, old, false, false)))
                    .isTrue();
            assertThat(
                            context.continuesInterrupted(
                                    new Intent.Rollout(changed, other, false, false)))
                    .isFalse();
        }
    }

    /// The operator who started the operation may not know who finished it.
    @Test
    void recordsWhoFinishedInterruptedOperation(@TempDir Path directory) throws Exception {
        var spec = spec(directory);
        var intent = new Intent.Reconcile();

        try (var cluster = clusters(directory).prepare(spec, "", Optional.empty());
                var lock = cluster.lock(Role.OPERATION, "scale", "ann")) {
            var context = cluster.context();
            context.open(request(intent), spec, lock);
            var goingOn = new Request(intent, "it", ClusterReconciler.USER, Duration.ofMinutes(1));
            context.open(goingOn, spec, lock).writer().close("3/3 members healthy", Instant.now());

            assertThat(cluster.state().journal().operations())
                    .extracting(Operation::user, Operation::endedBy)
                    .containsExactly(tuple("ann", ClusterReconciler.USER));
        }
    }

    /// Otherwise the daemon would resume the operation and override newer requests.
    @Test
    void opensNoOperationAfterLosingLock(@TempDir Path directory) throws Exception {
        var spec = spec(directory);

        try (var cluster = clusters(directory).prepare(spec, "", Optional.empty())) {
            var overtaken = cluster.lock(Role.OPERATION, "scale", "ann");
            overtaken.close();
            try (var _ = cluster.lock(Role.OPERATION, "scale", "bob")) {
                assertThatThrownBy(() ->
                                cluster.context()
                                        .open(request(new Intent.Reconcile()), spec, overtaken))
                        .isInstanceOfSatisfying(
                                OperatorException.class,
                                late -> assertThat(late.code()).isEqualTo(ErrorCode.LOCK_LOST));
            }

            assertThat(cluster.state().journal().operations()).isEmpty();
        }
    }

    /// A refused command may already have changed the member count in the spec.
    @Test
    void interruptedBootstrapResumesAndBlocksOtherOperations(@TempDir Path directory)
            throws Exception {
        var spec = spec(directory);
        var create = request(new Intent.Create(new Incarnation("c-1"), Placement.initial(spec)));

        try (var cluster = clusters(directory).prepare(spec, "", Optional.empty());
                var lock = cluster.lock(Role.OPERATION, "create", "ann")) {
            var context = cluster.context();
            var begun = context.open(create, spec, lock).writer().id();

            assertThatThrownBy(() -> context.requireNoBlockingOperation(new Intent.Reconcile()))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            refused -> assertThat(refused.code()).isEqualTo(ErrorCode.UNFINISHED));
            context.requireNoBlockingOperation(create.intent());
            context.requireNoBlockingOperation(new Intent.Destroy(List.of()));
            assertThat(context.open(create, spec.withMembers(5), lock).writer().id())
                    .isEqualTo(begun);
        }
    }

    @Test
    void interruptedDestroyCanBeCanceled(@TempDir Path directory) throws Exception {
        var spec = spec(directory);

        try (var cluster = clusters(directory).prepare(spec, "", Optional.empty());
                var lock = cluster.lock(Role.OPERATION, "destroy", "ann")) {
            var context = cluster.context();
            context.open(request(new Intent.Destroy(List.of())), spec, lock);
            assertThatThrownBy(() -> context.requireNoBlockingOperation(new Intent.Reconcile()))
                    .as("the cluster was never bootstrapped")
                    .isInstanceOf(OperatorException.class);

            cluster.state().write(cluster.record().in(State.DESTROYING));
            assertThatThrownBy(() ->
                            context.requireNoBlockingOperation(
                                    new Intent.Restart(List.of("h1"), false)))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            refused ->
                                    assertThat(refused.remedy().text())
                                            .contains("quorate cluster apply -c c"));
            context.open(request(new Intent.Reconcile()), spec, lock);

            assertThat(cluster.state().journal().operations())
                    .extracting(Operation::closed)
                    .containsExactly(true, false);
        }
    }

    /// The command may have been suspended and lost the lock.
    @Test
    void commandKeepsAppliedIndexesRecordedByOthers(@TempDir Path directory) throws Exception {
        var spec = spec(directory);
        var member = new MemberId(1);

        try (var cluster = clusters(directory).prepare(spec, "", Optional.empty());
                var lock = cluster.lock(Role.OPERATION, "destroy", "ann")) {
            var state = cluster.state();
            state.writeAppliedIndexes(Map.of(member, 7L));
            var context = cluster.context();
            // The manager ID is requested after the command has read the applied indexes.
            var meanwhile =
                    new ManagedContext.Subject() {
                        @Override
                        public DataDiagnosis diagnosis() {
                            return context.diagnosis();
                        }

                        @Override
                        public ManagedSpec spec() {
                            return spec;
                        }

                        @Override
                        public String managerUid() throws IOException {
                            state.writeAppliedIndexes(Map.of(member, 9L));
                            return "manager-1";
                        }
                    };
            new ManagedContext(
                            state,
                            meanwhile,
                            context.etcd(),
                            context.hosts(),
                            context.fanOut(),
                            context.certificates(),
                            context.clock())
                    .run(
                            request(new Intent.Destroy(List.of())),
                            lock,
                            _ -> binaries(directory),
                            Optional.empty(),
                            OperationListener.none());

            assertThat(state.appliedIndexes()).isEqualTo(Map.of(member, 9L));
        }
    }

    @Test
    void errorAfterAStepDoesNotClaimThatNothingWasChanged(@TempDir Path directory)
            throws Exception {
        var spec = spec(directory);
        var missing =
                ErrorCode.ETCD_NOT_FOUND.error(
                        "etcd is gone",
                        "Nothing was installed.",
                        Remedy.check("quorate etcd list"));
        try (var cluster = clusters(directory).prepare(spec, "", Optional.empty());
                var lock = cluster.lock(Role.OPERATION, "create", "ann")) {
            var create =
                    request(
                            new Intent.Create(
                                    cluster.record().incarnation(), Placement.initial(spec)));
            ClusterReconciler.Binaries none =
                    _ -> {
                        throw missing;
                    };
            assertThatThrownBy(() ->
                            cluster.context()
                                    .run(
                                            create,
                                            lock,
                                            none,
                                            Optional.empty(),
                                            OperationListener.none()))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            failed -> {
                                assertThat(failed.problem()).isEqualTo("etcd is gone");
                                assertThat(failed.unchanged())
                                        .matches(
                                                "Stopped after \\d+ steps?\\. The same command"
                                                        + " continues from there\\. Failed step:"
                                                        + " Nothing was installed\\.");
                            });
        }
    }

    private static EtcdBinaries binaries(Path directory) {
        var digest = new Sha256("0".repeat(64));
        return new EtcdBinaries(
                EtcdVersion.DEFAULT,
                directory,
                ReleaseOrigin.IMPORTED,
                "nowhere",
                Map.of(
                        EtcdBinary.ETCD,
                        digest,
                        EtcdBinary.ETCDCTL,
                        digest,
                        EtcdBinary.ETCDUTL,
                        digest));
    }

    private static Request request(Intent intent) {
        return new Request(intent, "it", "ann", Duration.ofMinutes(1));
    }

    private static ManagedSpec spec(Path directory) throws IOException {
        return new LocalClusterSpec(TestPorts.of(directory), Set.of())
                .create("c", 3, EtcdVersion.DEFAULT, directory.resolve("data"));
    }

    private static ClusterRegistry clusters(Path directory) throws IOException {
        var begun = Instant.now();
        var readings = new AtomicLong();
        InstantSource clock = () -> begun.plusMillis(readings.incrementAndGet());
        return new ClusterRegistry(
                ManagerState.open(directory.resolve("home")),
                ClusterConnector.system(clock),
                new Random(1));
    }
}
