package dev.quorate.web.pages;

import static dev.quorate.web.pages.SampleRecords.FRAME;
import static dev.quorate.web.pages.SampleRecords.NOW;
import static dev.quorate.web.pages.SampleRecords.chart;
import static dev.quorate.web.pages.SampleRecords.cluster;
import static dev.quorate.web.pages.SampleRecords.condition;
import static dev.quorate.web.pages.SampleRecords.writes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.TestState;
import dev.quorate.app.activity.BackupDay;
import dev.quorate.app.activity.BackupTimeline;
import dev.quorate.app.activity.ConditionPeriod;
import dev.quorate.app.activity.KeyUsage;
import dev.quorate.app.activity.MemberSeries;
import dev.quorate.app.activity.MinuteFile;
import dev.quorate.app.activity.RestoreAdvice;
import dev.quorate.app.backup.BackupContents;
import dev.quorate.app.status.Observation;
import dev.quorate.app.status.model.ClusterSummary;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.daemon.metrics.Metrics;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.web.Response;
import dev.quorate.web.TestRequests;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

class PagesTest {
    private static final String MARKUP = "/<script>alert(\"x\")</script>";

    @TempDir private Path stateRoot;

    @Test
    void overviewListsProblemsFirst() {
        var rows =
                Stream.of(
                                cluster("a", 3),
                                cluster(
                                        "b",
                                        3,
                                        condition(
                                                Reason.DRILL_FAILED, "the last drill failed", "")),
                                cluster(
                                        "c",
                                        2,
                                        condition(Reason.MEMBER_UNHEALTHY, "c-3 is down", "")),
                                cluster("d", 1, condition(Reason.QUORUM_LOST, "quorum lost", "")))
                        .map(entry -> OverviewRow.of(entry, List.of(), NOW))
                        .sorted(OverviewRow.PROBLEMS_FIRST)
                        .toList();

        assertThat(text(render("overview", Map.of("frame", FRAME, "rows", rows))))
                .containsSubsequence(
                        "d CRITICAL 1/3",
                        "quorum lost",
                        "c DEGRADED 2/3",
                        "c-3 is down",
                        "b WARNING 3/3",
                        "the last drill failed",
                        "a HEALTHY 3/3");
    }

    @ParameterizedTest
    @CsvSource({
        "STORE_UNREACHABLE, only if the backup store returns",
        "BACKUPS_MISSING, 'uncertain, because backups are missing'"
    })
    void overviewShowsTheProvisoInsteadOfTheWindow(Reason reason, String proviso) {
        var row = OverviewRow.of(cluster("a", 3, condition(reason, "fault", "")), List.of(), NOW);

        assertThat(text(render("overview", Map.of("frame", FRAME, "rows", List.of(row)))))
                .contains("uncertain " + proviso)
                .doesNotContain("until 3s ago");
    }

    @Test
    void oldProbeIsNeverShownAsHealthy() {
        var row = OverviewRow.of(cluster("a", 3), List.of(), NOW.plusSeconds(297));

        assertThat(text(render("overview", Map.of("frame", FRAME, "rows", List.of(row)))))
                .contains("a STALE", "the last probe was 5m ago")
                .doesNotContain("HEALTHY");
    }

    @Test
    void backupResultsDifferInShape() {
        var date = LocalDate.of(2026, 3, 1);
        var days =
                Stream.of(
                        new BackupDay(date, 2, 0, 0),
                        new BackupDay(date, 2, 0, 1),
                        new BackupDay(date, 0, 0, 1),
                        new BackupDay(date, 0, 0, 0));

        assertThat(days.map(day -> Mark.of(day).shape))
                .containsExactly("day-ok", "day-mixed", "day-failed", "day-empty");
    }

    @Test
    void unreachableClusterShowsUnknownValuesAndTheRemedy() {
        var entry =
                cluster(
                        "prod",
                        0,
                        condition(
                                Reason.UNREACHABLE,
                                "no member responds " + MARKUP,
                                "quorate member logs prod-1 -c prod"));

        var html =
                render(
                        "cluster",
                        Map.of(
                                "frame",
                                FRAME,
                                "entry",
                                entry,
                                "chart",
                                chart(60, 1, _ -> Optional.empty()),
                                "history",
                                List.of(),
                                "incidents",
                                List.of(),
                                "events",
                                List.of(),
                                "members",
                                new MemberChart(chart(60, 1, _ -> Optional.empty()), List.of())));

        assertThat(text(html))
                .contains(
                        "prod UNKNOWN",
                        "Quorum unknown",
                        "Database unknown",
                        "no space left on device")
                .doesNotContain("follower");
        assertThat(html)
                .contains("<code>quorate member logs prod-1 -c prod</code>")
                .doesNotContain("<script>");
    }

    @Test
    void keyNamesAreEscaped() {
        var size = new KeyUsage.Size(1, 2048, 0);
        var largest = new BackupContents.LargeKey(MARKUP, "", 2048, 1, 1, Optional.empty());
        var usage =
                new KeyUsage(
                        Optional.empty(),
                        Optional.of(
                                new KeyUsage.Snapshot(
                                        "b1", NOW, 1, 4096, size, 2048, List.of(largest))),
                        false,
                        Optional.empty(),
                        List.of(
                                new KeyUsage.Prefix(
                                        MARKUP + "\u202e", Optional.of(size), Optional.empty())),
                        List.of());
        var plan =
                new RestoreAdvice(
                        Optional.empty(),
                        Optional.of(new Problem(MARKUP)),
                        List.of(),
                        List.of(
                                new RestoreAdvice.Command(
                                        "Restore",
                                        Remedy.shell("quorate restore keys --prefix " + MARKUP))),
                        List.of(MARKUP));

        var keys =
                render("keys", Map.of("frame", FRAME, "entry", cluster("prod", 3), "usage", usage));

        assertThat(List.of(keys, render("plan", Map.of("plan", plan, "now", NOW))))
                .allSatisfy(html ->
                        assertThat(html)
                                .contains("&lt;script&gt;")
                                .doesNotContain("<script>", "\u202e"));
        assertThat(text(keys)).contains("1 2 KiB 0 B unknown unknown unknown");
    }

    @Test
    void keysPageSeparatesTheRunningDatabaseFromAnOlderEmptySnapshot() {
        var entry = cluster("prod", 3);
        var nothing = new KeyUsage.Size(0, 0, 0);
        var snapshot =
                new KeyUsage.Snapshot(
                        "b1", NOW.minusSeconds(2460), 1, 20_480, nothing, 20_480, List.of());
        var filled =
                new KeyUsage.Prefix(
                        "/app/", Optional.of(nothing), Optional.of(new KeyUsage.Rate(9, 0, 9)));
        var usage =
                new KeyUsage(
                        KeyUsage.Database.of(entry),
                        Optional.of(snapshot),
                        false,
                        Optional.of(NOW),
                        List.of(filled),
                        List.of());

        assertThat(text(render("keys", Map.of("frame", FRAME, "entry", entry, "usage", usage))))
                .containsSubsequence(
                        "Running database",
                        "1.2 GiB",
                        "In use 900 MiB",
                        "Free pages 300 MiB",
                        "Snapshot of 2026-03-01 11:19:00 UTC 41m ago · revision 1 · b1",
                        "Size 20 KiB",
                        "Keys and values 0 B 0 keys",
                        "Old versions 0 B",
                        "Overhead 20 KiB",
                        "The cluster is now at revision 4811940",
                        "quorate backup now -c prod",
                        "/app/ not in the snapshot");
    }

    @Test
    void databaseSizeIsUnknownIfNoMemberResponds() {
        assertThat(KeyUsage.Database.of(cluster("prod", 0))).isEmpty();
    }

    @Test
    void legendHasExactlyTheMarksThatAreDrawn() {
        Chart onlyDeletes = chart(3, 1, i -> i == 0 ? Optional.empty() : writes(0, 5));
        Chart onlyPuts = chart(3, 1, _ -> writes(5, 0));

        assertThat(Legend.of(List.of(onlyDeletes.puts(), onlyDeletes.deletes())).marks())
                .isEqualTo(Map.of(Mark.DELETES, "deletes", Mark.NO_DATA, "not observed"));
        assertThat(Legend.of(List.of(onlyPuts.puts(), onlyPuts.deletes())).marks())
                .isEqualTo(Map.of(Mark.SOLID, "puts"));
    }

    @Test
    void planExplainsHowTheTimeWasResolved() {
        var point =
                new RestoreAdvice.Point(
                        new LineageId("00000000000000c1-a"),
                        7,
                        Optional.empty(),
                        "b1",
                        1,
                        Duration.ZERO,
                        false,
                        "none",
                        List.of("Noon resolves to revision 7."));
        var plan =
                new RestoreAdvice(
                        Optional.of(point), Optional.empty(), List.of(), List.of(), List.of());

        assertThat(render("plan", Map.of("plan", plan, "now", NOW)))
                .contains("Noon resolves to revision 7.");
    }

    @Test
    void unobservedMinutesAreNotDrawnAsZero() {
        var lane = chart(3, 1, i -> i == 0 ? Optional.empty() : writes(i == 1 ? 0 : 150, 0)).puts();

        assertThat(lane.scale()).containsExactly("200", "100", "0");
        assertThat(lane.boxes())
                .extracting(Lane.Box::style)
                .containsExactly("unknown muted", "area accent", "area accent");
        assertThat(lane.boxes()).extracting(Lane.Box::level).containsExactly(1.0, 0.0, 0.75);
    }

    @ParameterizedTest
    @CsvSource({"deletes, 1200, 12", "puts, 900, 7"})
    void spikeKeepsItsMinuteAndStaysInTheChartAtEveryZoom(String name, long count, int minutesAgo)
            throws Exception {
        new TestState(stateRoot).register("dev");
        MinuteFile.of(ManagerState.open(stateRoot).clusterDirectory("dev"))
                .add(List.of(busyMinute(12, 1, 1200), busyMinute(7, 900, 1)));
        Instant minute = NOW.minusSeconds(60L * minutesAgo);
        String selection = "&at=%s&spike=%s".formatted(minute, name);
        String label = Text.number(count) + " at " + TimeRange.minute(minute);
        String url = link(get("/clusters/dev/recovery?range=14d"), label);

        for (int zoom = 0; zoom < 8; zoom++) {
            String html = get(url);
            assertThat(url).endsWith(selection);
            assertThat(link(html, label)).endsWith(selection);
            assertThat(html).contains("name=\"since\" value=\"" + TimeRange.second(minute));
            assertThat(html)
                    .contains(
                            "class=\"cursor\"",
                            "<title>"
                                    + TimeRange.minute(minute)
                                    + ": "
                                    + Text.number(count)
                                    + " per minute");
            assertThat(text(html))
                    .contains("Undo the %s at %s UTC".formatted(name, TimeRange.minute(minute)));
            url = "/clusters/dev/recovery" + link(html, "Zoom in");
        }
    }

    private static MinuteFile.Minute busyMinute(int minutesAgo, long puts, long deletes) {
        long number = NOW.getEpochSecond() / 60 - minutesAgo;
        return new MinuteFile.Minute(number, true, puts, deletes, 0, Optional.empty(), 0, 0, 0, 0);
    }

    /// Returns the address of the link with a text, as a browser would request it.
    private static String link(String html, String text) {
        Matcher link =
                Pattern.compile("<a href=\"([^\"#]*)[^>]*>" + Pattern.quote(text)).matcher(html);
        assertThat(link.find()).as("a link " + text).isTrue();
        return link.group(1).replace("&amp;", "&");
    }

    private String get(String url) throws Exception {
        Pages now = pages();
        return body(
                new Pages(now.live(), now.activity(), InstantSource.fixed(NOW))
                        .handle(TestRequests.of(url)));
    }

    @Test
    void corruptSnapshotIsNotHiddenByItsNeighbors() {
        var snapshots =
                Stream.of("hashkv", "corrupt", "restored")
                        .map(level ->
                                new RepositorySummary.Snapshot(
                                        level,
                                        new LineageId("00000000000000c1-a"),
                                        1,
                                        NOW.minusSeconds(600),
                                        level,
                                        false,
                                        1))
                        .toList();
        var gap =
                new BackupTimeline.MissingPeriod(
                        new RevisionRange(new LineageId("00000000000000c1-aa"), 5, 9),
                        NOW.minusSeconds(900),
                        NOW.minusSeconds(600),
                        List.of("compacted"),
                        false);
        var timeline =
                new BackupTimeline(
                        Optional.of(NOW), snapshots, List.of(), List.of(gap), List.of(), List.of());

        var html =
                render(
                        "recovery",
                        Map.of(
                                "frame",
                                FRAME,
                                "entry",
                                cluster("prod", 3),
                                "chart",
                                chart(60, 1, _ -> writes(1, 0)),
                                "timeline",
                                timeline,
                                "events",
                                List.of(),
                                "field",
                                TimeField.EMPTY,
                                "selection",
                                ""));

        assertThat(text(html))
                .contains(
                        "Snapshot corrupt: corrupt (and 2 more; zoom in)",
                        "Revisions 5 to 9 cannot be restored: compacted",
                        "quorate dr drill -c prod");
    }

    @Test
    void recoveryWindowIncludesTheLineageBeforeARestore() {
        var window =
                new RecoveryWindow(
                        List.of(
                                range("00000000000000c1-aa", 50, 20),
                                range("00000000000000c2-bb", 15, 0)),
                        List.of(),
                        Optional.empty());
        var entry = cluster("prod", 3, window);
        var timeline = BackupTimeline.of(entry.status().orElseThrow().protection(), List.of());

        var html =
                render(
                        "recovery",
                        Map.of(
                                "frame",
                                FRAME,
                                "entry",
                                entry,
                                "chart",
                                chart(60, 1, _ -> writes(1, 0)),
                                "timeline",
                                timeline,
                                "events",
                                List.of(),
                                "field",
                                TimeField.EMPTY,
                                "selection",
                                ""));

        assertThat(text(html))
                .contains(
                        "Recovery window 50m",
                        "1 interruption",
                        "00000000000000c1-aa",
                        "00000000000000c2-bb");
    }

    private static RecoveryWindow.Range range(
            String lineage, int fromMinutesAgo, int toMinutesAgo) {
        var end = NOW.minus(Duration.ofMinutes(toMinutesAgo));
        return new RecoveryWindow.Range(
                new RevisionRange(new LineageId(lineage), 1, 4_811_940),
                List.of(1L),
                NOW.minus(Duration.ofMinutes(fromMinutesAgo)),
                end,
                end,
                true,
                true);
    }

    @Test
    void zoomCentersOnTheSelectionAndNeverEndsInTheFuture() {
        var range = TimeRange.of(TestRequests.of("/?range=1d"), NOW, Optional.empty());

        assertThat(range.links(NOW, Optional.of(NOW.minus(Duration.ofHours(8))), "&at=x"))
                .extracting(Frame.Link::url)
                .contains(
                        "?from=2026-03-01T01:00:00Z&to=2026-03-01T07:00:00Z&at=x",
                        "?from=2026-02-25T12:01:00Z&to=2026-03-01T12:01:00Z&at=x");
    }

    @Test
    void defaultRangeBeginsWithTheDataAndKeepsDoingSoAfterARefresh() {
        Instant first = NOW.minusSeconds(3600);
        TimeRange opened = TimeRange.of(TestRequests.of("/"), NOW, Optional.of(first));
        TimeRange refreshed =
                TimeRange.of(
                        TestRequests.of("/?" + opened.query()),
                        NOW.plusSeconds(600),
                        Optional.of(first));

        assertThat(List.of(opened.from(), refreshed.from())).containsOnly(first);
        assertThat(TimeRange.of(TestRequests.of("/"), NOW, Optional.of(NOW)).length())
                .hasMinutes(5);
    }

    @Test
    void memberLineHasAGapWhereNothingWasMeasured() {
        Optional<Double> none = Optional.empty();
        var slow =
                new MemberSeries.Interval(
                        NOW, new MemberFigures(Optional.of(0.18), none, none, none, none, none));
        var series =
                new MemberSeries(
                        "prod-2",
                        List.of(
                                slow,
                                slow,
                                new MemberSeries.Interval(NOW, MemberFigures.UNKNOWN),
                                slow));

        Lane sync =
                new MemberChart(chart(4, 1, _ -> writes(1, 0)), List.of(series)).lanes().getFirst();

        assertThat(sync.scale()).containsExactly("200ms", "100ms", "0");
        assertThat(sync.lines())
                .extracting(Lane.Line::path)
                .containsExactly("M0 50.0H100", "M0.0 10.0H25.0V10.0H50.0M75.0 10.0H100.0");
        assertThat(Legend.of(List.of(sync, sync)).lines())
                .extracting(Lane.Line::meaning)
                .containsExactly("threshold", "prod-2");
        assertThat(sync.targets().get(2).tooltip()).endsWith("prod-2 unknown");
    }

    @Test
    void incidentsAreMarkedForAsLongAsTheyLasted() {
        var past =
                new ConditionPeriod(
                        "QuorumLost",
                        Condition.Severity.CRITICAL,
                        Optional.empty(),
                        "quorum lost",
                        NOW.minusSeconds(1800),
                        Optional.of(NOW.minusSeconds(900)),
                        List.of());
        var ongoing =
                new ConditionPeriod(
                        "DiskSlow",
                        Condition.Severity.WARNING,
                        Optional.empty(),
                        "slow",
                        NOW.minusSeconds(9000),
                        Optional.empty(),
                        List.of());

        Lane lane =
                chart(60, 1, _ -> writes(1, 0))
                        .events(List.of(past, ongoing), List.of(), NOW)
                        .getFirst();

        assertThat(lane.targets())
                .containsExactly(
                        new Lane.Target("0.0%", "100.0%", "Mar 1 09:30 to now: slow", null),
                        new Lane.Target(
                                "50.0%", "25.0%", "Mar 1 11:30 to Mar 1 11:45: quorum lost", null));
    }

    @Test
    void emptyOverviewShowsHowToAddAClusterAndLoadsOnlyServedAssets() throws Exception {
        var pages = pages();
        var html = body(pages.handle(TestRequests.of("/")));

        assertThat(html).contains("quorate cluster adopt -c prod --discover");
        var assets =
                Pattern.compile("<(?:script src|link [^>]*href)=\"([^\"]+)")
                        .matcher(html)
                        .results()
                        .map(match -> match.group(1))
                        .toList();
        assertThat(Assets.routes()).hasSize(5).containsOnlyKeys(assets);
        for (var asset : Assets.routes().entrySet()) {
            assertThat(asset.getValue().handle(TestRequests.of(asset.getKey())).body())
                    .isNotEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "/recovery", "/keys"})
    void clusterWithoutAProbeHasEveryPage(String page) throws Exception {
        new TestState(stateRoot).register("dev");

        var response = pages().handle(TestRequests.of("/clusters/dev" + page));

        assertThat(response.status()).isEqualTo(200);
        assertThat(text(body(response)))
                .contains("dev UNKNOWN", "The status is unknown", "quorate cluster status -c dev");
        // The content security policy would block these.
        assertThat(body(response)).doesNotContain("style=", "<style", "onclick");
    }

    @Test
    void clusterPageListsEachIncidentOnceAndTheNewestFirst() throws Exception {
        new TestState(stateRoot).register("dev");
        var state = ManagerState.open(stateRoot).clusterDirectory("dev");
        ConditionPeriod.recordEnded(
                state,
                NOW.minusSeconds(90),
                Observation.of(Condition.of(Reason.MEMBER_UNHEALTHY, "dev-3 is down"), NOW));
        ConditionPeriod.recordEnded(
                state,
                NOW.minusSeconds(90),
                Observation.of(
                        Condition.of(Reason.NO_FAILURE_TOLERANCE, "the next failure loses quorum"),
                        NOW));
        ConditionPeriod.recordEnded(
                state,
                NOW,
                Observation.of(Condition.of(Reason.DISK_SLOW, MARKUP), NOW.plusSeconds(600)));

        String html = body(pages().handle(TestRequests.of("/clusters/dev")));

        assertThat(text(html))
                .containsSubsequence(
                        "Cause 2026-03-01 12:00:00 10m warning /&lt;script&gt;",
                        "2026-03-01 11:58:30 1m30s degraded dev-3 is down History");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-03-01 11:30",
                " 2026-03-01 11:30:00 UTC ",
                "2026-03-01T11:30:00Z",
                "2026-03-01 12:30+01:00",
                "2026-03-01 12:30 Europe/Berlin",
                "now-30m"
            })
    void typedTimeSelectsAPlanThatARefreshDoesNotMove(String typed) throws Exception {
        Response response = submitTime(typed);

        assertThat(response.status()).isEqualTo(200);
        assertThat(text(body(response))).contains("Restore plan for 2026-03-01 11:30:00 UTC");
        assertThat(body(response))
                .contains(
                        "hx-get=\"/clusters/dev/plan?at=2026-03-01T11:30:00Z\"",
                        "hx-get=\"/clusters/dev/recovery?range=1h&amp;at=2026-03-01T11:30:00Z\"",
                        "name=\"range\" value=\"1h\"");
    }

    @ParameterizedTest
    @CsvSource({
        "noon, is not a valid time: use 2026-01-02T03:04:05Z",
        "<script>, is not a valid time",
        "2026-02-30 10:00, is not a valid time",
        "2026-03-01 11:30 Mars, unknown time zone",
        "-999999999-01-01T00:00:00Z, is out of range"
    })
    void invalidTimeStaysInTheFieldWithItsProblem(String typed, String problem) throws Exception {
        Response response = submitTime(typed);

        assertThat(response.status()).isEqualTo(400);
        assertThat(text(body(response))).containsSubsequence("Time (UTC)", "Error:", problem);
        assertThat(body(response))
                .contains("name=\"time\" value=\"" + typed.replace("<", "&lt;"))
                .doesNotContain("/plan?", "<script>");
    }

    @ParameterizedTest
    @CsvSource({
        "now, 2026-03-01T12:00:00Z",
        "2026-03-01 12:30 +01:00, 2026-03-01T11:30:00Z",
        "2026-03-01 12:30+0100, 2026-03-01T11:30:00Z",
        "2026-03-01 11:30 utc, 2026-03-01T11:30:00Z",
        "2026-03-01 12:30, 2026-03-01T12:30:00Z",
        "11:30, 2026-03-01T11:30:00Z"
    })
    void takesTimesAsPeopleTypeThem(String typed, String meant) throws Exception {
        assertThat(body(submitTime(typed))).contains("/plan?at=" + meant);
    }

    @Test
    void typedRangeSelectsARevertThatARefreshDoesNotMoveAndKeepsThePrefixAsText() throws Exception {
        new TestState(stateRoot).register("dev");
        String prefix = URLEncoder.encode("/a&at=x#\"" + MARKUP, StandardCharsets.UTF_8);

        String html =
                get(
                        "/clusters/dev/recovery?range=1h&since=now-30m&until=2026-03-01+11:31&prefix="
                                + prefix);

        String query = "since=2026-03-01T11:30:00Z&until=2026-03-01T11:31:00Z&prefix=" + prefix;
        assertThat(text(html))
                .contains("Revert the changes from 2026-03-01 11:30:00 to 2026-03-01 11:31:00 UTC");
        assertThat(html.replace("&amp;", "&"))
                .contains(
                        "hx-get=\"/clusters/dev/plan?" + query + "\"",
                        "hx-get=\"/clusters/dev/recovery?range=1h&" + query + "\"")
                .doesNotContain("<script>");
        assertThat(link(html, "Zoom in"))
                .isEqualTo("?from=2026-03-01T11:22:00Z&to=2026-03-01T11:37:00Z&" + query);
    }

    @ParameterizedTest
    @CsvSource({
        "recovery?since=noon&until=now&prefix=/a/, is not a valid time",
        "recovery?since=now-5m&until=&prefix=/a/, is not a valid time",
        "recovery?since=now-5m&until=2026-03-01+12:30&prefix=/a/, is in the future",
        "recovery?since=now-5m&until=now-1m&prefix=, the prefix is missing",
        "recovery?at=2026-03-01T11:30:00Z&spike=reads, expected deletes or puts",
        "plan?since=now-1m&until=now-5m&prefix=/a/, must be before until",
        "plan?since=now-5m&until=now-1m&prefix=/a%5Cq, invalid escape"
    })
    void invalidRangeGetsItsProblemAndNoCommand(String page, String problem) throws Exception {
        new TestState(stateRoot).register("dev");

        String html = get("/clusters/dev/" + page);

        assertThat(text(html)).containsSubsequence("Error:", problem);
        assertThat(html).doesNotContain("/plan?", "quorate revert");
    }

    private Response submitTime(String typed) throws Exception {
        new TestState(stateRoot).register("dev");
        Pages now = pages();
        return new Pages(now.live(), now.activity(), InstantSource.fixed(NOW))
                .handle(
                        TestRequests.of(
                                "/clusters/dev/recovery?range=1h&time="
                                        + URLEncoder.encode(typed, StandardCharsets.UTF_8)));
    }

    @Test
    void badAddressesGetAnErrorPage() throws Exception {
        new TestState(stateRoot).register("dev");
        var pages = pages();

        Map.of(
                        "/clusters/other",
                        404,
                        "/clusters/dev/other",
                        404,
                        "/assets/Pages.class",
                        404,
                        "/clusters/dev?range=2h",
                        400,
                        "/clusters/dev/recovery?at=noon",
                        400,
                        "/clusters/dev?from=%2B1000000000-01-01T00:00:00Z",
                        400)
                .forEach((url, status) ->
                        assertThat(TestRequests.of(url))
                                .as(url)
                                .satisfies(request -> {
                                    var response = pages.handle(request);
                                    assertThat(response.status()).isEqualTo(status);
                                    assertThat(body(response))
                                            .contains("Error:")
                                            .doesNotContain("hx-get");
                                }));
    }

    @ParameterizedTest
    @CsvSource({"ACTIVE, UNKNOWN", "RESTORING, RESTORING", "BOOTSTRAPPING, BOOTSTRAPPING"})
    void clusterListShowsTheLifecycleStateUnlessActive(ClusterRecord.State state, String shown)
            throws Exception {
        new TestState(stateRoot).register("dev");
        var services = new TestState(stateRoot).services();
        var files = services.clusters().managerState().cluster("dev").orElseThrow();
        files.write(files.record().in(state));

        assertThat(services.liveStatus(new Metrics("1", services.clock())).summaries())
                .extracting(ClusterSummary::status)
                .containsExactly(shown);
    }

    private Pages pages() {
        var services = new TestState(stateRoot).services();
        return new Pages(
                services.liveStatus(new Metrics("1", services.clock())),
                services.activity(AgeIdentities.NONE),
                services.clock());
    }

    private static String render(String template, Map<String, Object> parameters) {
        return body(Pages.render(200, template, parameters));
    }

    private static String text(String html) {
        return html.replaceAll("<[^>]*>", " ").replaceAll("\\s+", " ");
    }

    private static String body(Response response) {
        return new String(response.body(), StandardCharsets.UTF_8);
    }
}
