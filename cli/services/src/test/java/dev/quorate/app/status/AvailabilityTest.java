package dev.quorate.app.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.TestState;
import dev.quorate.app.status.model.Condition;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests how status describes members that do not answer for the cluster.
class AvailabilityTest {
    @Test
    void memberFromBeforeAnUnfinishedRestoreIsNotCalledUnreachable(@TempDir Path directory)
            throws Exception {
        var state = new TestState(directory);
        state.register("dev");
        try (var cluster = state.services().clusters().open("dev")) {
            var owner =
                    new DataOwner(
                            true,
                            "dev",
                            new Incarnation("old"),
                            "dev-1",
                            Optional.empty(),
                            DataOwner.Stage.JOINED);
            var host =
                    new HostView(
                                    cluster.spec().hosts().getFirst(),
                                    true,
                                    Optional.of(owner),
                                    Optional.of(Instant.EPOCH),
                                    HostView.Data.PRESENT,
                                    Optional.empty(),
                                    new ProbeResult.NoResponse(""))
                            .afterRestoreBegins();
            var view = new ClusterView(Instant.now(), Optional.empty(), List.of(host));

            assertThat(
                            TestState.conditions(
                                    cluster,
                                    cluster.spec(),
                                    view,
                                    Condition.Type.AVAILABILITY,
                                    Condition.Type.REDUNDANCY))
                    .extracting(Condition::message)
                    .containsExactly(
                            "no restored member is responding",
                            "dev-1 is still running with the data from before the restore, and may"
                                    + " accept writes that the restore discards");
        }
    }

    /// @param startedAfter the seconds from the beginning of an operation to the start of etcd
    @ParameterizedTest
    @CsvSource({
        "  ,   5, dev-1 has exited",
        " 1,   5, dev-1 is starting again after its process exited",
        " 1, 120, dev-1 is unreachable",
        "-30,  5, dev-1 is unreachable"
    })
    void localMemberThatHasExitedIsNotCalledUnreachable(
            @Nullable Integer startedAfter,
            int probedAfter,
            String message,
            @TempDir Path directory)
            throws Exception {
        var state = new TestState(directory);
        state.register("dev");
        try (var cluster = state.services().clusters().open("dev");
                var _ = cluster.state().locks().take(Role.OPERATION, "repair", "daemon")) {
            Instant begun = cluster.state().locks().holder(Role.OPERATION).orElseThrow().since();
            var owner =
                    new DataOwner(
                            true,
                            "dev",
                            new Incarnation("first"),
                            "dev-1",
                            Optional.empty(),
                            DataOwner.Stage.JOINED);
            var host =
                    new HostView(
                            cluster.spec().hosts().getFirst(),
                            true,
                            Optional.of(owner),
                            Optional.ofNullable(startedAfter).map(begun::plusSeconds),
                            HostView.Data.PRESENT,
                            Optional.empty(),
                            new ProbeResult.NoResponse("connection refused"));
            var view =
                    new ClusterView(
                            begun.plusSeconds(probedAfter), Optional.empty(), List.of(host));

            assertThat(
                            TestState.conditions(
                                    cluster, cluster.spec(), view, Condition.Type.REDUNDANCY))
                    .extracting(Condition::message)
                    .containsExactly(message);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "PERMITTED, has not been started",
        "PLACED, has not been started",
        "JOINED, has lost its data"
    })
    void onlyAMemberThatHadDataHasLostIt(
            DataOwner.Stage stage, String message, @TempDir Path directory) throws Exception {
        var state = new TestState(directory);
        state.register("dev");
        try (var cluster = state.services().clusters().open("dev")) {
            var host =
                    new HostView(
                            cluster.spec().hosts().getFirst(),
                            true,
                            Optional.of(
                                    new DataOwner(
                                            true,
                                            "dev",
                                            new Incarnation("new"),
                                            "dev-1",
                                            Optional.empty(),
                                            stage)),
                            Optional.empty(),
                            HostView.Data.NONE,
                            Optional.empty(),
                            new ProbeResult.NoResponse(""));
            var view = new ClusterView(Instant.now(), Optional.empty(), List.of(host));

            assertThat(
                            TestState.conditions(
                                    cluster,
                                    cluster.spec(),
                                    view,
                                    Condition.Type.AVAILABILITY,
                                    Condition.Type.REDUNDANCY))
                    .extracting(Condition::message)
                    .contains("dev-1 " + message);
        }
    }
}
