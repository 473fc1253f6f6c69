package dev.quorate.tests.conventions;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.ErrorCode;
import dev.quorate.app.ErrorResult;
import dev.quorate.app.ResultJson;
import dev.quorate.app.activity.ActivitySeries;
import dev.quorate.app.activity.BackupDay;
import dev.quorate.app.activity.BackupTimeline;
import dev.quorate.app.activity.ConditionPeriod;
import dev.quorate.app.activity.HistoryReport;
import dev.quorate.app.activity.KeyUsage;
import dev.quorate.app.activity.MemberSeries;
import dev.quorate.app.activity.RestoreAdvice;
import dev.quorate.app.automation.DaemonStatus;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.WindowInfo;
import dev.quorate.app.jobs.ScheduleService;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.ClusterSummary;

import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Generates the OpenAPI document from the paths below and their result records.
final class OpenApi {
    /// The schemas whose records have been renamed since their publication.
    private static final Map<String, String> PUBLISHED_NAMES =
            Map.of(
                    "MissingRange", "RecoveryWindowMissingRange",
                    "ScheduleInfoLastProblem", "ScheduleInfoProblem");

    private static final String CLUSTER = "/clusters/{name}";
    private static final Parameter FROM =
            new Parameter("from", "Start of the range (default: a day before `to`)", false);
    private static final Parameter TO =
            new Parameter("to", "End of the range (default: now)", false);
    private static final List<Path> PATHS =
            List.of(
                    new Path(
                            "/daemon",
                            "daemon",
                            "The result of `quorate daemon status`",
                            DaemonStatus.class),
                    new Path(
                            "/clusters",
                            "clusters",
                            "The result of `quorate cluster list`, from the daemon's last probes",
                            ClusterList.class),
                    new Path(
                            CLUSTER,
                            "status",
                            "The result of `quorate cluster status`; probes the members",
                            ClusterStatus.class),
                    new Path(
                            CLUSTER + "/history",
                            "history",
                            "The result of `quorate cluster history`",
                            HistoryReport.class),
                    new Path(
                            CLUSTER + "/backups",
                            "backups",
                            "The result of `quorate backup list`; reads the backup store",
                            BackupService.Listing.class),
                    new Path(
                            CLUSTER + "/window",
                            "window",
                            "The recovery window of `quorate backup status`; reads the backup"
                                    + " store",
                            WindowInfo.class),
                    new Path(
                            CLUSTER + "/schedules",
                            "schedules",
                            "The result of `quorate backup schedule list`",
                            ScheduleService.Listing.class),
                    new Path(
                            CLUSTER + "/activity",
                            "activity",
                            "Writes, deletes and database size over time",
                            ActivitySeries.class,
                            FROM,
                            TO),
                    new Path(
                            CLUSTER + "/performance",
                            "performance",
                            "Latencies, elections and failed proposals of each member over time",
                            MemberSeriesList.class,
                            FROM,
                            TO),
                    new Path(
                            CLUSTER + "/conditions",
                            "conditions",
                            "Past and current conditions that needed attention",
                            ConditionPeriods.class,
                            FROM,
                            TO),
                    new Path(
                            CLUSTER + "/backup-days",
                            "backupDays",
                            "Snapshot results of the last 30 days",
                            BackupDays.class),
                    new Path(
                            CLUSTER + "/timeline",
                            "timeline",
                            "Snapshots, archive coverage, gaps, lineages and drills",
                            BackupTimeline.class),
                    new Path(
                            CLUSTER + "/keys",
                            "keys",
                            "Size and write rate by key prefix",
                            KeyUsage.class),
                    new Path(
                            CLUSTER + "/restore-plan",
                            "restorePlan",
                            "The restore plan for a point in time; reads the backup store",
                            RestoreAdvice.class,
                            new Parameter("at", "The point in time", true)),
                    new Path(
                            CLUSTER + "/deletion-plan",
                            "deletionPlan",
                            "The plan that undoes the highest spike of deletes in a range; reads"
                                    + " the backup store",
                            RestoreAdvice.class,
                            FROM,
                            TO),
                    new Path(
                            CLUSTER + "/put-plan",
                            "putPlan",
                            "The plan that undoes the highest spike of puts in a range; reads the"
                                    + " backup store",
                            RestoreAdvice.class,
                            FROM,
                            TO),
                    new Path(
                            CLUSTER + "/revert-plan",
                            "revertPlan",
                            "The command that reverts the changes under a prefix between two times,"
                                    + " with its counts; reads the backup store",
                            RestoreAdvice.class,
                            new Parameter("since", "Start of the changes", true),
                            new Parameter("until", "End of the changes", true),
                            new Parameter(
                                    "prefix",
                                    "The key prefix, written as for `--prefix`",
                                    true,
                                    String.class)));

    private final Map<String, ObjectNode> schemas = new TreeMap<>();

    private record Path(
            String path, String id, String summary, Class<?> result, Parameter... parameters) {}

    /// A query parameter, which is a time unless it names a type.
    private record Parameter(String name, String description, boolean required, Class<?> type) {
        Parameter(String name, String description, boolean required) {
            this(name, description, required, Instant.class);
        }
    }

    private record BackupDays(List<BackupDay> items) {}

    private record ClusterList(List<ClusterSummary> items) {}

    private record MemberSeriesList(List<MemberSeries> items) {}

    private record ConditionPeriods(List<ConditionPeriod> items) {}

    private OpenApi() {}

    static ObjectNode generate() {
        return new OpenApi().document();
    }

    private ObjectNode document() {
        var document = object().put("openapi", "3.1.0");
        document.putObject("info")
                .put("title", "Quorate")
                .put("version", "1")
                .put(
                        "description",
                        "The read-only API of the Quorate daemon. Durations are in seconds. Later"
                                + " versions may add fields and enum values.");
        document.putArray("servers").addObject().put("url", "/api/v1");
        document.putArray("security").addObject().putArray("token");
        var paths = document.putObject("paths");
        PATHS.forEach(path -> paths.putObject(path.path()).set("get", operation(path)));
        var components = document.putObject("components");
        components
                .putObject("securitySchemes")
                .putObject("token")
                .put("type", "http")
                .put("scheme", "bearer")
                .put("description", "An API token from `quorate ui --token`");
        components.putObject("schemas").setAll(schemas);
        return document;
    }

    private ObjectNode operation(Path path) {
        var operation = object().put("operationId", path.id()).put("summary", path.summary());
        var parameters = operation.putArray("parameters");
        if (path.path().startsWith(CLUSTER)) {
            parameters
                    .addObject()
                    .put("name", "name")
                    .put("in", "path")
                    .put("required", true)
                    .set("schema", type("string"));
        }
        for (var each : path.parameters()) {
            parameters
                    .addObject()
                    .put("name", each.name())
                    .put("in", "query")
                    .put("description", each.description())
                    .put("required", each.required())
                    .set("schema", schema(each.type()));
        }
        var responses = operation.putObject("responses");
        responses.set("200", response("The result", path.result()));
        responses.set("default", response("An error", ErrorResult.class));
        return operation;
    }

    private ObjectNode response(String description, Class<?> result) {
        var response = object().put("description", description);
        response.putObject("content").putObject("application/json").set("schema", schema(result));
        return response;
    }

    private ObjectNode schema(Type type) {
        if (type instanceof ParameterizedType container) {
            var arguments = container.getActualTypeArguments();
            var element = schema(arguments[arguments.length - 1]);
            if (container.getRawType() == Optional.class) {
                return nullable(element);
            }
            return container.getRawType() == Map.class
                    ? type("object").set("additionalProperties", element)
                    : type("array").set("items", element);
        }
        var plain = (Class<?>) type;
        if (plain == Object.class) {
            return object();
        } else if (plain == String.class || plain == ErrorCode.class) {
            return type("string");
        } else if (plain == Instant.class || plain == LocalDate.class) {
            return type("string").put("format", plain == Instant.class ? "date-time" : "date");
        } else if (List.of(boolean.class, Boolean.class).contains(plain)) {
            return type("boolean");
        } else if (List.of(int.class, Integer.class, long.class, Long.class).contains(plain)) {
            return type("integer").put("format", "int64");
        } else if (List.of(double.class, Double.class, Duration.class).contains(plain)) {
            return type("number");
        } else if (plain.isEnum()) {
            return type("string")
                    .set("enum", ResultJson.mapper().valueToTree(plain.getEnumConstants()));
        }
        return Arrays.stream(plain.getDeclaredMethods())
                .filter(method -> method.isAnnotationPresent(JsonValue.class))
                .findFirst()
                .map(method -> schema(method.getGenericReturnType()))
                .orElseGet(() -> reference(plain));
    }

    private ObjectNode reference(Class<?> record) {
        if (!record.isRecord()) {
            throw new IllegalArgumentException("no schema for " + record);
        }
        String derived = record.getName().replaceAll(".*\\.|OpenApi|Service|\\$", "");
        String name = PUBLISHED_NAMES.getOrDefault(derived, derived);
        if (!schemas.containsKey(name)) {
            var schema = type("object");
            schemas.put(name, schema);
            addFields(record, schema.putObject("properties"), schema.putArray("required"));
        }
        return object().put("$ref", "#/components/schemas/" + name);
    }

    private void addFields(Class<?> record, ObjectNode properties, ArrayNode required) {
        for (var component : record.getRecordComponents()) {
            var accessor = component.getAccessor();
            if (accessor.isAnnotationPresent(JsonUnwrapped.class)) {
                addFields(component.getType(), properties, required);
            } else if (!accessor.isAnnotationPresent(JsonIgnore.class)) {
                var field =
                        Optional.ofNullable(accessor.getAnnotation(JsonProperty.class))
                                .map(JsonProperty::value)
                                .orElse(component.getName());
                ObjectNode schema = schema(component.getGenericType());
                // The serializers of components write null for an unknown value.
                boolean mayBeNull = accessor.isAnnotationPresent(JsonSerialize.class);
                properties.set(field, mayBeNull ? nullable(schema) : schema);
                if (!accessor.isAnnotationPresent(JsonInclude.class)) {
                    required.add(field);
                }
            }
        }
        for (Method derived : derivedFields(record)) {
            String field = derived.getAnnotation(JsonProperty.class).value();
            properties.set(field, schema(derived.getGenericReturnType()));
            required.add(field);
        }
    }

    /// Returns the methods that add a field to the JSON form of a record.
    private static List<Method> derivedFields(Class<?> record) {
        List<Method> accessors =
                Arrays.stream(record.getRecordComponents())
                        .map(RecordComponent::getAccessor)
                        .toList();
        return Arrays.stream(record.getDeclaredMethods())
                .filter(method -> method.isAnnotationPresent(JsonProperty.class))
                .filter(method -> !accessors.contains(method))
                .sorted(Comparator.comparing(Method::getName))
                .toList();
    }

    private static ObjectNode nullable(ObjectNode schema) {
        var nullable = object();
        nullable.putArray("anyOf").add(schema).add(type("null"));
        return nullable;
    }

    private static ObjectNode type(String name) {
        return object().put("type", name);
    }

    private static ObjectNode object() {
        return ResultJson.mapper().createObjectNode();
    }
}
