package dev.quorate.web.pages;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Errors;
import dev.quorate.app.activity.ActivityService;
import dev.quorate.app.activity.BackupDay;
import dev.quorate.app.activity.BackupTimeline;
import dev.quorate.app.activity.HistoryReport;
import dev.quorate.app.activity.RequestBudget.ExceededException;
import dev.quorate.app.cluster.HistoryItem;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.web.Handler;
import dev.quorate.web.Request;
import dev.quorate.web.Response;
import dev.quorate.web.pages.Frame.Link;

import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import gg.jte.output.StringOutput;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Serves the dashboard. Pages read only local files. A restore plan reads the backup store, so the
/// browser loads it separately and only once.
public record Pages(
        LiveStatus live,
        ActivityService activity,
        InstantSource clock,
        SlowResultCache<List<OverviewRow>> overviewRows)
        implements Handler {
    private static final TemplateEngine TEMPLATES =
            TemplateEngine.createPrecompiled(
                    null,
                    ContentType.Html,
                    Pages.class.getClassLoader(),
                    Pages.class.getPackageName());

    public Pages(LiveStatus live, ActivityService activity, InstantSource clock) {

        this(live, activity, clock, new SlowResultCache<>(clock));
    }

    @Override
    public Response handle(Request request) throws IOException, InterruptedException {
        var path = request.segments();
        try {
            if (path.isEmpty()) {
                return overview();
            } else if (path.size() >= 2 && path.getFirst().equals("clusters")) {
                var name = path.get(1);
                return switch (String.join("/", path.subList(2, path.size()))) {
                    case "" -> cluster(live.cluster(name), request);
                    case "recovery" -> recovery(live.cluster(name), request);
                    case "plan" -> plan(name, request);
                    case "keys" -> keys(live.cluster(name));
                    default -> notFound();
                };
            }
            return notFound();
        } catch (OperatorException | IOException | UncheckedIOException e) {
            return errorPage(Errors.toOperatorException(e));
        }
    }

    @Override
    public boolean readsStore(Request request) {
        var path = request.segments();
        return path.size() == 3 && path.getFirst().equals("clusters") && path.get(2).equals("plan");
    }

    @Override
    public Response refuse(Request request, ExceededException exceeded) throws IOException {
        var path = request.segments();
        if (readsStore(request)) {
            Optional<PlanSubject> subject = PlanSubject.of(request, now());
            if (subject.isEmpty()) {
                return notFound();
            }
            String name = path.get(1);
            return planProblem(
                    exceeded.error(activity.withKey(name, subject.get().command(name, now()))));
        }
        boolean ofCluster = path.size() >= 2 && path.getFirst().equals("clusters");
        OperatorException error =
                exceeded.error(
                        ofCluster
                                ? Subcommand.CLUSTER_STATUS.on(path.get(1))
                                : Subcommand.CLUSTER_LIST.run());
        return errorPage(error);
    }

    private List<OverviewRow> readOverviewRows() throws IOException, InterruptedException {
        var rows = new ArrayList<OverviewRow>();
        for (var entry : live.all()) {
            rows.add(OverviewRow.of(entry, backupDays(entry.name()), now()));
        }
        rows.sort(OverviewRow.PROBLEMS_FIRST);
        return rows;
    }

    private Response overview() throws IOException, InterruptedException {
        // Each row takes milliseconds to read. Reused rows still show the true age of their probes.
        var rows = overviewRows.get(this::readOverviewRows);
        var oldest =
                rows.stream()
                        .flatMap(row -> row.entry().probedAt().stream())
                        .min(Comparator.naturalOrder());
        var frame =
                new Frame("Clusters", "/", List.of(new Link("Overview", "/", true)), oldest, now());
        return render(200, "overview", Map.of("frame", frame, "rows", rows));
    }

    private List<BackupDay> backupDays(String name) {
        try {
            return activity.backupDays(name);
        } catch (OperatorException | IOException | UncheckedIOException unreadable) {
            // The cluster's row reports the error, and the other clusters must stay visible.
            return List.of();
        }
    }

    private Response cluster(LiveStatus.Entry entry, Request request) throws IOException {
        Chart chart = chart(entry, Optional.empty(), request);
        HistoryReport report = activity.history(entry.name());
        List<HistoryItem> history = report.items().reversed();
        var members = new MemberChart(chart, activity.members(entry.name(), chart.series()));
        Frame frame = frame(entry, "Cluster", "?" + chart.range().query());
        return render(
                200,
                "cluster",
                Map.of(
                        "frame",
                        frame,
                        "entry",
                        entry,
                        "chart",
                        chart,
                        "members",
                        members,
                        "events",
                        events(entry, chart, history),
                        "history",
                        history,
                        "incidents",
                        report.incidents().reversed()));
    }

    private List<Lane> events(LiveStatus.Entry entry, Chart chart, List<HistoryItem> history)
            throws IOException {
        return chart.events(
                activity.conditions(entry.name(), chart.series().from(), chart.series().to()),
                history,
                now());
    }

    private Response recovery(LiveStatus.Entry entry, Request request) throws IOException {
        var timeline = activity.timeline(entry.name());
        var chart = chart(entry, backupsSince(timeline), request);
        Instant now = now();
        Optional<PlanSubject> subject = PlanSubject.of(request, now);
        TimeField field = TimeField.of(request, now);
        RangeForm form = RangeForm.EMPTY;
        if (RangeForm.isSubmitted(request)) {
            form = RangeForm.of(request, now);
        } else if (subject.orElse(null) instanceof PlanSubject.Spike spike) {
            form = RangeForm.around(spike, now);
        }
        String selection = subject.map(each -> "&" + each.query()).orElse("");
        var frame = frame(entry, "Recovery", "?" + chart.range().query() + selection);
        return render(
                field.problem().isEmpty() && form.problem().isEmpty() ? 200 : 400,
                "recovery",
                Map.of(
                        "frame",
                        frame,
                        "entry",
                        entry,
                        "chart",
                        chart,
                        "timeline",
                        timeline,
                        "events",
                        events(entry, chart, activity.history(entry.name()).items().reversed()),
                        "field",
                        field,
                        "form",
                        form,
                        "subject",
                        subject,
                        "selection",
                        selection));
    }

    private Response plan(String name, Request request) throws InterruptedException {
        Optional<PlanSubject> subject = PlanSubject.of(request, now());
        if (subject.isEmpty()) {
            return notFound();
        }
        try {
            return render(
                    200, "plan", Map.of("plan", subject.get().plan(activity, name), "now", now()));
        } catch (OperatorException | IOException | UncheckedIOException e) {
            return planProblem(Errors.toOperatorException(e));
        }
    }

    /// htmx shows only successful responses.
    private static Response planProblem(OperatorException error) {
        return render(200, "problem", Map.of("problem", error.problem(), "remedy", error.remedy()));
    }

    private Response keys(LiveStatus.Entry entry) throws IOException {
        return render(
                200,
                "keys",
                Map.of(
                        "frame",
                        frame(entry, "Keys", ""),
                        "entry",
                        entry,
                        "usage",
                        activity.keys(entry)));
    }

    /// Returns the time of the oldest snapshot, but at most a day before the newest.
    private static Optional<Instant> backupsSince(BackupTimeline timeline) {
        List<Instant> times =
                timeline.snapshots().stream()
                        .map(RepositorySummary.Snapshot::takenAt)
                        .sorted()
                        .toList();
        if (times.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Collections.max(
                        List.of(times.getFirst(), times.getLast().minus(Duration.ofDays(1)))));
    }

    /// @param otherData the start of what the page shows besides the recorded activity
    private Chart chart(LiveStatus.Entry entry, Optional<Instant> otherData, Request request)
            throws IOException {
        Optional<Instant> oldest =
                Stream.concat(activity.observedSince(entry.name()).stream(), otherData.stream())
                        .min(Comparator.naturalOrder());
        var range = TimeRange.of(request, now(), oldest);
        return new Chart(
                range,
                activity.series(entry.name(), range.from(), range.to(), Chart.BUCKETS),
                "/clusters/" + entry.name() + "/recovery");
    }

    private Frame frame(LiveStatus.Entry entry, String tab, String query) {
        var base = "/clusters/" + entry.name();
        var tabs =
                List.of(
                        new Link("Overview", "/", false),
                        new Link("Cluster", base, tab.equals("Cluster")),
                        new Link("Recovery", base + "/recovery", tab.equals("Recovery")),
                        new Link("Keys", base + "/keys", tab.equals("Keys")));
        var url = tabs.stream().filter(Link::active).findFirst().orElseThrow().url() + query;
        return new Frame(entry.name() + " · " + tab, url, tabs, entry.probedAt(), now());
    }

    @Override
    public Response errorPage(OperatorException error) {
        return error(Response.status(error), error.problem(), error.remedy());
    }

    private Response notFound() {
        return error(404, "page not found", Remedy.NONE);
    }

    private Response error(int status, String problem, Remedy remedy) {
        var frame =
                new Frame(
                        "Error",
                        null,
                        List.of(new Link("Overview", "/", false)),
                        Optional.empty(),
                        now());
        return render(
                status,
                "error",
                Map.of(
                        "frame",
                        frame,
                        "problem",
                        problem,
                        "remedy",
                        remedy,
                        "needsSession",
                        status == 401));
    }

    static Response render(int status, String template, Map<String, Object> parameters) {
        var output = new StringOutput();
        TEMPLATES.render(template + ".jte", parameters, output);
        return Response.html(status, output.toString());
    }

    private Instant now() {
        return clock.instant();
    }
}
