package dev.quorate.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Text;
import dev.quorate.app.ResultJson;
import dev.quorate.app.activity.ConditionPeriod;
import dev.quorate.app.status.Observation;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.cli.Shell;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

class ClusterHistoryTest {
    private static final String COMMAND = "member stop dev-1 dev-2 dev-3 -c dev " + "x".repeat(40);
    private static final String RESULT = "refused: cannot stop dev-1: quorum " + "y".repeat(40);

    @TempDir Path directory;

    @Test
    void tableFitsTheLineWidthAndWideTableIsComplete() throws IOException {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var now = Instant.now();
            var intent = new Intent.Reconcile();
            cluster.state()
                    .journal()
                    .begin(
                            Journal.id(intent, now),
                            intent,
                            Optional.empty(),
                            "a".repeat(32),
                            COMMAND,
                            1,
                            now)
                    .close(RESULT, now);
        }

        var table = shell.run("cluster", "history", "dev").out();
        var wide = shell.run("cluster", "history", "dev", "-o", "wide").out();

        assertThat(table).contains("member stop dev-1", "refused: cannot stop dev-1");
        assertThat(table.lines())
                .allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(Text.COLUMNS_MAX));
        assertThat(wide).contains(COMMAND, RESULT);
    }

    @Test
    void leadsWithTheChangeAndFoldsAwayPastWaits() throws IOException {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var now = Instant.now();
            var wait = ClusterEvent.of(now, "wait", "grace period", "daemon");
            cluster.state().append(wait);
            cluster.state().append(wait.ended(now));
            cluster.state().append(ClusterEvent.of(now, "wait", "waiting for a lock", "daemon"));
            var intent = new Intent.Repair();
            Journal.Writer repair =
                    cluster.state()
                            .journal()
                            .begin(
                                    Journal.id(intent, now),
                                    intent,
                                    Optional.empty(),
                                    "daemon",
                                    "repair",
                                    1,
                                    now);
            repair.done(new PlanStep.RemoveMember(new MemberId(3), "dev-3"), Map.of(), now);
            repair.done(new PlanStep.AddLearner("h3", "dev-4", "https://h3:2380"), Map.of(), now);
            repair.done(new PlanStep.PromoteLearner(new MemberId(4), "dev-4"), Map.of(), now);
            repair.close("done", now);
        }

        assertThat(shell.run("cluster", "history", "dev").out())
                .contains(
                        "Z  replaced dev-3 with dev-4 (repair)",
                        "Z  waiting for a lock",
                        "1 period in which the daemon only waited")
                .doesNotContain("grace period");
        assertThat(shell.run("cluster", "history", "dev", "--waits").out())
                .contains("grace period");
        assertThat(shell.run("cluster", "history", "dev", "-o", "json").out())
                .contains("grace period");
    }

    @Test
    void namesMembersAndRepeatsNeitherAStepNorAKind() throws IOException {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        var start = Instant.parse("2026-03-01T12:00:00Z");
        var id = new MemberId(0xfb4a6c01d2e3f405L);
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            StoredClusterState state = cluster.state();
            state.append(ClusterEvent.of(start, "apply", "cluster apply -c dev", "root"));
            var add = new PlanStep.AddLearner("h3", "dev-4", "https://h3:2380");
            repair(state, add, Map.of("id", id.toString()), "a voter is missing", start);
            var remove = new PlanStep.RemoveMember(id, id.toString());
            repair(state, remove, Map.of(), "it never started", start.plusSeconds(1));
            var record = new PlanStep.RecordMemberId("h1", "dev-1", id, 1);
            repair(state, record, Map.of(), "it serves", start.plusSeconds(2));
        }

        assertThat(shell.run("cluster", "history", "dev", "-o", "wide").out())
                .contains(
                        "Z  cluster apply -c dev",
                        "Z  added learner dev-4 (repair: a voter is missing)",
                        "Z  removed dev-4 (repair: it never started)",
                        "Z  repair: record the member ID of dev-1: it serves")
                .doesNotContain(id.toString());
    }

    private static void repair(
            StoredClusterState state,
            PlanStep step,
            Map<String, String> evidence,
            String reason,
            Instant at)
            throws IOException {
        var intent = new Intent.Repair();
        String command = "repair: %s: %s".formatted(step.summary(), reason);
        Journal.Writer repair =
                state.journal()
                        .begin(
                                Journal.id(intent, at),
                                intent,
                                Optional.empty(),
                                "daemon",
                                command,
                                1,
                                at);
        repair.done(step, evidence, at);
        repair.close("done", at);
    }

    @Test
    void listsIncidentsBesideTheOperationsAndNotAmongTheirItems() throws IOException {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        var start = Instant.parse("2026-03-01T12:00:00Z");
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            cluster.state().append(ClusterEvent.of(start, "pause", "paused", "root"));
            ConditionPeriod.recordEnded(
                    cluster.state(),
                    start,
                    Observation.of(
                            Condition.of(Reason.MEMBER_UNHEALTHY, "dev-3", "dev-3 is down"),
                            start.plusSeconds(32)));
            ConditionPeriod.recordEnded(
                    cluster.state(),
                    start,
                    Observation.of(
                            Condition.of(Reason.NO_FAILURE_TOLERANCE, "no tolerance"),
                            start.plusSeconds(32)));
            // Earlier releases recorded no subject.
            cluster.state()
                    .store()
                    .append(
                            cluster.state()
                                    .log("past-conditions.jsonl", ConditionPeriod.class)
                                    .key(),
                            """
                            {"reason":"QuorumLost","severity":"critical","message":"quorum lost",\
                            "from":"2026-03-01T13:00:00Z","to":"2026-03-01T13:05:00Z"}\
                            """);
        }

        assertThat(shell.run("cluster", "history", "dev").out())
                .contains("paused")
                .endsWith(
                        """

                        INCIDENT START        DURATION  SEVERITY  CAUSE
                        2026-03-01T12:00:00Z  32s       degraded  dev-3 is down
                        2026-03-01T13:00:00Z  5m        critical  quorum lost
                        """);
        var json =
                ResultJson.mapper()
                        .readTree(shell.run("cluster", "history", "dev", "-o", "json").out());
        assertThat(json.path("items").findValuesAsString("kind")).containsExactly("pause");
        assertThat(json.at("/incidents/0"))
                .isEqualTo(
                        ResultJson.mapper()
                                .readTree(
                                        """
                                        {"startedAt": "2026-03-01T12:00:00Z", "endedAt": "2026-03-01T12:00:32Z",
                                         "observedSeconds": 32, "unobserved": [],
                                         "severity": "degraded", "reason": "MemberUnhealthy", "cause": "dev-3 is down"}
                                        """));
    }
}
