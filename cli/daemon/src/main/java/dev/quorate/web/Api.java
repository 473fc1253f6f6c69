package dev.quorate.web;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.ResultJson;
import dev.quorate.app.ResultJson.Items;
import dev.quorate.app.TimePoint;
import dev.quorate.app.activity.ActivityService;
import dev.quorate.app.activity.PlanCommands;
import dev.quorate.app.activity.RequestBudget.ExceededException;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.jobs.ScheduleService;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.wiring.Services;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.release.Machine;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Serves the result records of the application layer under `/api/v1`, as `-o json` prints them.
/// `openapi.json` describes each path.
public record Api(Services services, LiveStatus live, ActivityService activity) implements Handler {
    /// An offset's `+` arrives as a space unless it is encoded.
    private static final Pattern UNENCODED_PLUS =
            Pattern.compile("(:\\d\\d(?:\\.\\d+)?) +(?=\\d\\d(?::?\\d\\d)?$)");

    private static final Pattern CLUSTER = Pattern.compile("/api/v1/clusters/([^/]+)(/[a-z-]+)?");
    private static final String JSON = "application/json";
    private static final Duration DEFAULT_RANGE = Duration.ofDays(1);
    private static final int BUCKETS = 1500;
    private static final Set<String> STORE_PATHS =
            Set.of(
                    "/backups",
                    "/window",
                    "/restore-plan",
                    "/deletion-plan",
                    "/put-plan",
                    "/revert-plan");

    public static boolean covers(Request request) {
        return request.path().startsWith("/api/");
    }

    static Response json(int status, Object result) {
        var tree = ResultJson.tree(result, Machine.current().remedies());
        return Response.of(status, JSON, ResultJson.mapper().writeValueAsBytes(tree));
    }

    @Override
    public Response handle(Request request) throws IOException, InterruptedException {
        if (request.path().equals("/api/v1/openapi.json")) {
            try (var document =
                    Objects.requireNonNull(Api.class.getResourceAsStream("openapi.json"))) {
                return Response.of(200, JSON, document.readAllBytes());
            }
        }
        return json(
                200,
                switch (request.path()) {
                    case "/api/v1/daemon" -> services.daemonStatus().status(ProgressListener.NONE);
                    case "/api/v1/clusters" -> new Items<>(live.summaries());
                    default -> cluster(request);
                });
    }

    @Override
    public boolean readsStore(Request request) {
        var path = CLUSTER.matcher(request.path());
        return path.matches()
                && STORE_PATHS.contains(Objects.requireNonNullElse(path.group(2), ""));
    }

    @Override
    public Response refuse(Request request, ExceededException exceeded) throws IOException {
        var path = CLUSTER.matcher(request.path());
        if (!path.matches()) {
            throw exceeded.error(Subcommand.CLUSTER_LIST.run());
        }
        String name = path.group(1);
        Remedy command = command(name, Objects.requireNonNullElse(path.group(2), ""), request);
        throw exceeded.error(readsStore(request) ? activity.withKey(name, command) : command);
    }

    /// Returns the command that comes closest to a path of a cluster.
    private Remedy command(String name, String path, Request request) {
        Instant now = services.clock().instant();
        var to = time(request, "to").orElse(now);
        var from = time(request, "from").orElse(to.minus(DEFAULT_RANGE));
        return switch (path) {
            case "/history", "/conditions" -> Subcommand.CLUSTER_HISTORY.on(name);
            case "/schedules" -> Subcommand.BACKUP_SCHEDULE_LIST.on(name);
            case "/backups", "/backup-days", "/timeline" -> Subcommand.BACKUP_LIST.on(name);
            case "/window" -> Subcommand.BACKUP_STATUS.on(name);
            case "/restore-plan" -> PlanCommands.at(name, requiredTime(request, "at"));
            case "/deletion-plan" -> PlanCommands.deletions(name, from, to);
            case "/put-plan" -> PlanCommands.changes(name, from, to, "", now);
            case "/revert-plan" ->
                    PlanCommands.changes(
                            name,
                            requiredTime(request, "since"),
                            requiredTime(request, "until"),
                            request.parameter("prefix").orElse(""),
                            now);
            default -> Subcommand.CLUSTER_STATUS.on(name);
        };
    }

    private Object cluster(Request request) throws IOException, InterruptedException {
        var path = CLUSTER.matcher(request.path());
        if (!path.matches()) {
            throw notFound(request);
        }
        var name = path.group(1);
        var to = time(request, "to").orElseGet(services.clock()::instant);
        var from = time(request, "from").orElse(to.minus(DEFAULT_RANGE));
        if (!from.isBefore(to)) {
            throw invalid("from must be before to");
        }
        return switch (Objects.requireNonNullElse(path.group(2), "")) {
            case "" -> services.status().status(name, Cluster.STATUS_TIMEOUT);
            case "/history" -> activity.history(name);
            case "/backups" -> {
                try (var scope =
                        services.repositories().openForReading(name, StoreChoice.CONFIGURED)) {
                    yield services.backups(scope).list(ProgressListener.NONE);
                }
            }
            case "/window" -> {
                try (var scope =
                        services.repositories().openForReading(name, StoreChoice.CONFIGURED)) {
                    yield services.backups(scope).restorable(ProgressListener.NONE).window();
                }
            }
            case "/schedules" -> services.schedules().list(name, ScheduleService.DOCUMENT_RUNS);
            case "/activity" -> activity.series(name, from, to, BUCKETS);
            case "/performance" ->
                    new Items<>(activity.members(name, activity.series(name, from, to, BUCKETS)));
            case "/conditions" -> new Items<>(activity.conditions(name, from, to));
            case "/backup-days" -> new Items<>(activity.backupDays(name));
            case "/timeline" -> activity.timeline(name);
            case "/keys" -> activity.keys(live.cluster(name));
            case "/restore-plan" -> activity.planAt(name, requiredTime(request, "at"));
            case "/deletion-plan" -> activity.planBeforeDeletions(name, from, to);
            case "/put-plan" -> activity.planBeforePuts(name, from, to);
            case "/revert-plan" ->
                    activity.planRevert(
                            name,
                            requiredTime(request, "since"),
                            requiredTime(request, "until"),
                            request.parameter("prefix")
                                    .orElseThrow(() ->
                                            ErrorCode.USAGE.error(
                                                    "invalid parameter: prefix is missing",
                                                    Remedy.check(
                                                            "pass a key prefix such as /app/"))));
            default -> throw notFound(request);
        };
    }

    private Instant requiredTime(Request request, String parameter) {
        return time(request, parameter).orElseThrow(() -> invalid(parameter + " is missing"));
    }

    private Optional<Instant> time(Request request, String parameter) {
        Instant now = services.clock().instant();
        try {
            return request.parameter(parameter)
                    .map(text -> UNENCODED_PLUS.matcher(text.strip()).replaceFirst("$1+"))
                    .map(text -> TimePoint.parse(text, now, ZoneId.systemDefault()));
        } catch (IllegalArgumentException malformed) {
            throw invalid(
                    parameter + ": " + Text.printable(String.valueOf(malformed.getMessage())));
        }
    }

    private static OperatorException invalid(String cause) {
        return ErrorCode.USAGE.error(
                "invalid parameter: " + cause,
                Remedy.check("pass times such as 2026-12-26T06:00:00Z"));
    }

    private static OperatorException notFound(Request request) {
        return ErrorCode.NOT_FOUND.error(
                "the API has no path " + Text.printable(request.path()),
                Remedy.check("see /api/v1/openapi.json for the paths"));
    }
}
