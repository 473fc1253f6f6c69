package dev.quorate.app.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.manager.control.RegisteredCluster;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Request;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

class InPlaceErrorsTest {
    private static final String RESTORE = "restore run -c prod --latest --in-place";

    private static ClusterRecord active;

    @BeforeAll
    static void registerCluster(@TempDir Path directory) throws IOException {
        try (var cluster =
                RegisteredCluster.create(
                        directory.resolve("home"), "prod", InstantSource.system())) {
            active = cluster.record();
        }
    }

    @Test
    void warnsOfAMismatchAndOffersTheUndoFirst() {
        var error = InPlaceErrors.unverified(mismatch(), restoring().withMismatch("differs"));

        assertThat(error.problem()).isEqualTo(mismatch().problem());
        assertThat(error.unchanged()).contains("serve unverified data", "Do not let clients use");
        assertThat(error.remedy().text())
                .startsWith("quorate restore undo -c prod")
                .doesNotContain(RESTORE, "destroy");
    }

    @Test
    void offersAnotherPointIfAnUndoDoesNotMatch() {
        var error =
                InPlaceErrors.unverified(
                        mismatch(),
                        running(Request.UNDO, "restore undo -c prod").withMismatch("differs"));

        assertThat(error.remedy().text()).contains("--to-revision").doesNotContain("restore undo");
    }

    @Test
    void warnsAndKeepsTheFixIfTheMembersCouldNotBeCompared() {
        var denied = AccessDenied.of("prod", "permission denied", "Not verified.");

        var error = InPlaceErrors.unverified(denied, restoring());

        assertThat(error.unchanged()).contains("serve unverified data");
        assertThat(error.remedy().text())
                .containsSubsequence("certs renew", RESTORE, "restore undo");
    }

    @Test
    void offersToResumeAfterAMemberDidNotStart() {
        var failed =
                ErrorCode.STEP_FAILED.error(
                        "prod-1 exited",
                        Subcommand.MEMBER_LOGS
                                .on("prod")
                                .with("prod-1")
                                .then(Subcommand.CLUSTER_DESTROY.on("prod")));

        var error = InPlaceErrors.unfinished(failed, restoring());

        assertThat(error.unchanged()).contains("may be stopped");
        assertThat(error.remedy().text())
                .containsSubsequence("member logs", RESTORE, "restore undo")
                .doesNotContain("destroy");
    }

    private static OperatorException mismatch() {
        return ErrorCode.VERIFICATION_FAILED.error(
                "found 1 key, expected 2", Subcommand.CLUSTER_DESTROY.on("prod"));
    }

    private static ClusterRecord restoring() {
        return running(new Request(Request.Kind.RESTORE, "latest"), RESTORE);
    }

    private static ClusterRecord running(Request request, String command) {
        var previous = new ClusterRecord.Previous(active.incarnation(), Optional.empty());
        return active.restoring(
                new Incarnation("next"),
                "",
                new ClusterRecord.InPlace(
                        Instant.EPOCH,
                        request,
                        command,
                        List.of(),
                        40,
                        1040,
                        previous,
                        Optional.empty()));
    }
}
