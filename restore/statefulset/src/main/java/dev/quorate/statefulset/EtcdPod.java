package dev.quorate.statefulset;

import dev.quorate.manager.spec.StatefulSetSpec;

import tools.jackson.databind.JsonNode;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The settings of one etcd pod, from the StatefulSet's template. The pod need not exist. Methods
/// throw [IllegalArgumentException] with the reason why Quorate cannot use the pod.
///
/// @param variables the container's environment; a value with `$` is unknown
record EtcdPod(
        StatefulSetSpec spec,
        String name,
        JsonNode set,
        JsonNode container,
        Map<String, String> variables) {
    private static final Pattern TAG = Pattern.compile(":v?(\\d+\\.\\d+\\.\\d+)[^/]*$");
    private static final Pattern REFERENCE = Pattern.compile("\\$\\(([-.\\w]+)\\)");
    private static final Pattern SHELL_VARIABLE = Pattern.compile("\\$\\{?(\\w+)}?");
    private static final String UNKNOWN = "$?";

    /// Matches an unknown word in the place of a flag of etcd, as in `etcd --name=a $EXTRA_ARGS`.
    private static final Pattern UNKNOWN_FLAGS =
            Pattern.compile(
                    "(?<![^\\s/])etcd +(?=[^\\n;|&]*--)(?:[^\\n;|&]* )??(?<!\\s--?[\\w-]{1,60}"
                            + " {1,60})\"?\\$[?@*]\"?(?!\\S)");

    /// Returns the data of a ConfigMap, or a missing node.
    interface ConfigMaps {
        JsonNode data(String name) throws InterruptedException;
    }

    /// A directory on a PVC, and where etcd's container mounts it.
    record Mount(String volumeClaim, Path path, String subPath) {}

    static EtcdPod of(StatefulSetSpec spec, JsonNode set, int index, ConfigMaps configMaps)
            throws InterruptedException {
        var name = spec.name() + "-" + (set.at("/spec/ordinals/start").asInt(0) + index);
        var container = container(set);
        var variables = new HashMap<>(Map.of("HOSTNAME", name));
        for (var source : container.path("envFrom")) {
            if (source.has("configMapRef")) {
                configMaps
                        .data(source.at("/configMapRef/name").asString(""))
                        .properties()
                        .forEach(entry ->
                                variables.put(
                                        source.path("prefix").asString("") + entry.getKey(),
                                        entry.getValue().asString("")));
            }
        }
        var fields = Map.of("metadata.name", name, "metadata.namespace", spec.namespace());
        for (var variable : container.path("env")) {
            var from = variable.path("valueFrom");
            var key = from.path("configMapKeyRef");
            String resolved;
            if (from.isMissingNode()) {
                resolved = expand(REFERENCE, variable.path("value").asString(""), variables);
            } else if (key.isMissingNode()) {
                resolved =
                        fields.getOrDefault(from.at("/fieldRef/fieldPath").asString(""), UNKNOWN);
            } else {
                resolved =
                        configMaps
                                .data(key.path("name").asString(""))
                                .path(key.path("key").asString(""))
                                .asString(UNKNOWN);
            }
            variables.put(variable.path("name").asString(""), resolved);
        }
        return new EtcdPod(spec, name, set, container, variables);
    }

    /// Returns etcd's container among any sidecars.
    static JsonNode container(JsonNode set) {
        return set.at("/spec/template/spec/containers")
                .valueStream()
                .min(
                        Comparator.comparing((JsonNode it) ->
                                        !it.path("name").asString("").equals("etcd"))
                                .thenComparing(it ->
                                        !it.path("image").asString("").matches("(.*/)?etcd[:@].*")))
                .orElseThrow();
    }

    private static String expand(Pattern syntax, String text, Map<String, String> variables) {
        return syntax.matcher(text)
                .replaceAll(found ->
                        Matcher.quoteReplacement(variables.getOrDefault(found.group(1), UNKNOWN)));
    }

    Optional<String> versionInTag() {
        return TAG.matcher(container.path("image").asString(""))
                .results()
                .map(tag -> tag.group(1))
                .findFirst();
    }

    String containerName() {
        return container.path("name").asString("");
    }

    /// Returns whether a command or a request precedes each stop of etcd. Its effect is unknown.
    ///
    /// Until 2024, Bitnami's hook removes the member that the file `member_id` names, even a
    /// learner that the liveness probe kills, and a stale file fails the start. So a repair writes
    /// none. Since 2025, the start script deletes the data of a removed member and adds a voter, so
    /// a pod is blocked before its member is removed. The script can also bootstrap on an empty
    /// volume, but takes the log that a repair has written for existing data.
    boolean hasStopHook() {
        JsonNode hook = container.at("/lifecycle/preStop");
        String command =
                hook.at("/exec/command")
                        .valueStream()
                        .map(word -> word.asString(""))
                        .collect(Collectors.joining(" "));
        return hook.has("httpGet")
                || (hook.has("exec") && !command.matches("(\\S*sh -c )?\\S*sleep \\d+"));
    }

    /// Returns how long etcd may fail its probes before the kubelet kills it. A learner fails most
    /// of them.
    Optional<Duration> startMax() {
        JsonNode probe =
                container.path(container.has("startupProbe") ? "startupProbe" : "livenessProbe");
        if (!probe.isObject() || probe.has("tcpSocket")) {
            return Optional.empty();
        }
        long failing =
                probe.path("periodSeconds").asLong(10) * probe.path("failureThreshold").asLong(3);
        return Optional.of(
                Duration.ofSeconds(probe.path("initialDelaySeconds").asLong(0) + failing));
    }

    String commandLine() {
        return Stream.of("command", "args")
                .flatMap(field -> container.path(field).valueStream())
                .map(word -> word.asString(""))
                .collect(Collectors.joining(" "));
    }

    private String expandedCommandLine() {
        return expand(SHELL_VARIABLE, expand(REFERENCE, commandLine(), variables), variables);
    }

    /// Returns whether each start would remove all other members. An unknown value counts as true.
    boolean forcesNewCluster() {
        return expandedCommandLine().matches("(?s).*-force-new-cluster(?!=(?i:false|f|0)\\b).*")
                || !variables.getOrDefault("ETCD_FORCE_NEW_CLUSTER", "").matches("(?i)|false|f|0");
    }

    /// Returns the value of an etcd flag or of its variable. The flag may be in an inline script.
    Optional<String> flag(String flag) {
        var values =
                Pattern.compile("(?<!\\S)--?" + flag + "[= ]+([^\\s;]+)")
                        .matcher(expandedCommandLine())
                        .results()
                        .map(found -> found.group(1).replaceAll("[\"']", ""))
                        .distinct()
                        .toList();
        if (values.isEmpty()) {
            return Optional.ofNullable(
                            variables.get(
                                    "ETCD_" + flag.toUpperCase(Locale.ROOT).replace('-', '_')))
                    .filter(value -> !value.isEmpty());
        }
        return Optional.of(values.size() == 1 ? values.getFirst() : UNKNOWN);
    }

    /// Returns whether a flag that is not visible may still be set.
    private boolean hidesFlags() {
        return flag("config-file").isPresent()
                || UNKNOWN_FLAGS.matcher(expandedCommandLine().replace("\\\n", " ")).find()
                || container
                        .path("envFrom")
                        .valueStream()
                        .anyMatch(source -> source.has("secretRef"))
                || (container.has("command")
                        && !commandLine().matches("(?s)(\\S*/)?etcd( .*)?|.*--data-dir.*"));
    }

    /// Returns whether the log may be in a directory that neither the template nor the spec names.
    boolean mayHideWalDir() {
        return hidesFlags() && spec.walDir().isEmpty() && walDir().isEmpty();
    }

    private Optional<String> setting(String flag, String field, boolean required) {
        Optional<String> found = flag("config-file").isEmpty() ? flag(flag) : Optional.empty();
        if (found.map(value -> value.contains("$")).orElse(required)) {
            throw new IllegalArgumentException(
                    "its template does not show etcd's --%s; set external.statefulSet.%s in the spec"
                            .formatted(flag, field));
        }
        return found;
    }

    Path dataDir() {
        return Path.of(
                        spec.dataDir()
                                .map(Path::toString)
                                .or(() -> setting("data-dir", "dataDir", true))
                                .orElseThrow())
                .normalize();
    }

    /// Returns the log directory, unless it is in its usual place.
    Optional<Path> walDir() {
        var member = dataDir().resolve("member");
        var wal =
                spec.walDir()
                        .map(Path::toString)
                        .or(() -> setting("wal-dir", "walDir", false))
                        .map(path -> Path.of(path).normalize())
                        .filter(path -> !path.equals(member.resolve("wal")));
        if (wal.filter(
                        path ->
                                path.startsWith(member)
                                        || member.startsWith(path)
                                        || path.equals(mount(path).path()))
                .isPresent()) {
            throw new IllegalArgumentException(
                    "the log directory %s cannot be renamed".formatted(wal.get()));
        }
        return wal;
    }

    String clusterToken() {
        return spec.clusterToken()
                .or(() -> setting("initial-cluster-token", "clusterToken", hidesFlags()))
                .orElse("etcd-cluster");
    }

    /// Returns the mounts of the data and of the log, outermost first.
    List<Mount> mounts() {
        var mounts = new ArrayList<>(List.of(mount(dataDir())));
        walDir().map(this::mount).ifPresent(mounts::add);
        return mounts.stream().distinct().sorted(Comparator.comparing(Mount::path)).toList();
    }

    /// Returns the mount with the longest path above a directory.
    Mount mount(Path directory) {
        return container
                .path("volumeMounts")
                .valueStream()
                .filter(mount -> directory.startsWith(mount.path("mountPath").asString("")))
                .max(
                        Comparator.comparingInt(
                                mount -> mount.path("mountPath").asString("").length()))
                .filter(mount ->
                        set.at("/spec/volumeClaimTemplates")
                                .valueStream()
                                .map(StatefulSetApi::name)
                                .anyMatch(mount.path("name").asString("")::equals))
                .map(mount ->
                        new Mount(
                                mount.path("name").asString("") + "-" + name,
                                Path.of(mount.path("mountPath").asString("")).normalize(),
                                expand(
                                        REFERENCE,
                                        mount.path("subPathExpr")
                                                .asString(mount.path("subPath").asString("")),
                                        variables)))
                .filter(mount -> !mount.subPath().contains(UNKNOWN))
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                "%s is not on a volume from its volumeClaimTemplates"
                                        .formatted(directory)));
    }
}
