package dev.quorate.statefulset;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.Waiting;
import dev.quorate.io.DiskReserve;
import dev.quorate.manager.host.HostScript;
import dev.quorate.manager.host.Upload;
import dev.quorate.manager.host.ssh.TarExtractor;
import dev.quorate.manager.spec.value.Incarnation;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Runs the functions of `volume.sh` on the volumes of etcd's pods. Each pod has one idle Job for
/// this, which is started when it is needed. The data goes through the API server, so the Jobs need
/// no network, no credentials and no Secret.
final class VolumeJobs {
    private static final JsonMapper JSON = new JsonMapper();
    private static final String LABEL = "quorate.dev/restore";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(300);

    /// Enough to pull the image and to attach a volume.
    static final Duration START_MAX = Duration.ofMinutes(5);

    /// A Job without a pod by then was rejected by a quota or an admission rule.
    private static final Duration CREATE_MAX = Duration.ofMinutes(1);

    private static final Duration DETACH_MAX = Duration.ofSeconds(30);
    private static final Duration CALL_MAX = Duration.ofHours(2);

    private final StatefulSetApi api;
    private final String image;
    private final String script;
    private final Created created;

    /// The Jobs that a command has created, through any of its connections.
    static final class Created {
        private final Set<String> names = ConcurrentHashMap.newKeySet();

        /// Admission may have changed these Jobs, so only the UID shows whose they are.
        private final Set<String> uids = ConcurrentHashMap.newKeySet();
    }

    VolumeJobs(StatefulSetApi api) throws IOException {
        this(api, new Created());
    }

    VolumeJobs(StatefulSetApi api, Created created) throws IOException {
        this.api = api;
        this.created = created;
        this.image =
                api.spec()
                        .image()
                        .orElseThrow(() ->
                                api.refusal(
                                        "the spec names no image to run on the volumes",
                                        Remedy.check(
                                                "set external.statefulSet.image in the spec to a"
                                                    + " Quorate image that the nodes can pull")));
        try (var in = Objects.requireNonNull(VolumeJobs.class.getResourceAsStream("volume.sh"))) {
            this.script = HostScript.of(new String(in.readAllBytes(), UTF_8));
        }
    }

    /// Returns the function's output.
    String call(EtcdPod pod, String... call) throws IOException, InterruptedException {
        var out = new ByteArrayOutputStream();
        run(pod, new Call(List.of(call), Optional.empty()), out);
        return out.toString(UTF_8).strip();
    }

    /// Uploads and verifies a `member` directory, in place of any that was staged before.
    void stage(EtcdPod pod, Incarnation incarnation, Upload files)
            throws IOException, InterruptedException {
        run(
                pod,
                new Call(
                        List.of("chunked", "stage", incarnation.text(), Upload.TRAILING_CHECKSUMS),
                        Optional.of(files)),
                OutputStream.nullOutputStream());
    }

    /// Downloads a `member` directory. The log is copied last, because etcd does not start on a
    /// database that is ahead of it.
    void fetch(EtcdPod pod, String directory, Path target)
            throws IOException, InterruptedException {
        var archive = target.resolveSibling("member.tar.gz");
        try {
            for (var part : List.of("snap", "wal")) {
                try (var out = DiskReserve.output(archive)) {
                    run(pod, new Call(List.of("copy", part, directory), Optional.empty()), out);
                }
                TarExtractor.unpack(archive, 0, target.resolve(part));
            }
        } finally {
            Files.deleteIfExists(archive);
        }
    }

    /// The arguments of the script, and its standard input.
    private record Call(List<String> words, Optional<Upload> input) {}

    private void run(EtcdPod pod, Call call, OutputStream out)
            throws IOException, InterruptedException {
        Optional<Upload> input = call.input();
        var places =
                Stream.of(
                        pod.mount(pod.dataDir()).path().toString(),
                        pod.dataDir().toString(),
                        pod.walDir().map(Path::toString).orElse("-"));
        var query =
                Stream.of(
                                Stream.of("sh", "-c", "eval \"$SCRIPT\"", "sh"),
                                places,
                                call.words().stream())
                        .flatMap(words -> words)
                        .map(word -> "&command=" + URLEncoder.encode(word, UTF_8))
                        .collect(
                                Collectors.joining(
                                        "",
                                        "exec?container=volume&stdout=1&stderr=1&stdin="
                                                + input.isPresent(),
                                        ""));
        var errors = new ByteArrayOutputStream();
        var status = new ByteArrayOutputStream();
        var channels = List.of(OutputStream.nullOutputStream(), out, errors, status);
        String running = start(pod, Deadline.after(START_MAX));
        var problem = "the connection was closed";
        try (var stream =
                        api.stream(
                                running,
                                query,
                                (channel, bytes) -> channels.get(channel).write(bytes));
                var _ = Waiting.on("the volume of pod " + pod.name())) {
            if (input.isPresent()) {
                ChunkedUpload.send(input.get(), stream);
            }
            stream.awaitEnd(CALL_MAX);
        } catch (IOException failed) {
            // This machine has no room for the output, which is no fault of the volume.
            if (failed.getCause() instanceof OperatorException refusal) {
                throw refusal;
            }
            problem = String.valueOf(failed.getMessage());
        }
        var result = status.toString(UTF_8);
        if (!result.contains("\"status\":\"Success\"")) {
            var reason =
                    errors.toString(UTF_8)
                            .lines()
                            .findFirst()
                            .orElse(result.isEmpty() ? problem : result);
            throw failure(pod, ErrorCode.HOST_COMMAND_FAILED, reason);
        }
    }

    private OperatorException failure(EtcdPod pod, ErrorCode code, String reason) {
        return code.error(
                "cannot use the volume of pod %s: %s".formatted(pod.name(), Text.printable(reason)),
                api.kubectl(
                        "get events --sort-by .lastTimestamp  # shows the events of Job "
                                + jobName(pod)));
    }

    /// Returns the name of a pod's Job, with a hash in place of a long pod name. A Job's name is
    /// also a label value, which has at most 63 characters.
    private static String jobName(EtcdPod pod) {
        return "quorate-restore-"
                + (pod.name().length() > 40
                        ? HexFormat.of().toHexDigits(pod.name().hashCode())
                        : pod.name());
    }

    /// Returns the name of the Job's running pod.
    String start(EtcdPod pod, Deadline deadline) throws InterruptedException {
        var job = jobName(pod);
        try (var _ = Waiting.on("the pod of Job " + job)) {
            while (true) {
                var own = ownJob(pod, job);
                var found =
                        api.list("pods", "?labelSelector=job-name%3D" + job).stream()
                                .filter(it -> own.isPresent() && JobOwnership.owns(own.get(), it))
                                .filter(it ->
                                        !it.path("metadata").has("deletionTimestamp")
                                                && it.at("/status/phase")
                                                        .asString("")
                                                        .matches("Pending|Running"))
                                .findFirst();
                if (own.isEmpty()) {
                    create(pod, job);
                } else if (found.isPresent()
                        && found.get().at("/status/phase").asString("").equals("Running")) {
                    return StatefulSetApi.name(found.get());
                }
                var waiting =
                        found.map(it -> it.at("/status/containerStatuses/0/state/waiting"))
                                .orElse(JSON.missingNode());
                if (deadline.expired()
                        || (found.isEmpty() && deadline.since().reached(CREATE_MAX))
                        || waiting.path("reason")
                                .asString("")
                                .matches(".*(Err|BackOff|Invalid).*")) {
                    var why =
                            found.map(it ->
                                            it.at("/status/conditions/0/message")
                                                    .asString("it is pending"))
                                    .orElse("Kubernetes has not created it");
                    throw failure(
                            pod,
                            ErrorCode.HOST_UNREACHABLE,
                            "the pod of Job %s does not start: %s"
                                    .formatted(job, waiting.path("message").asString(why)));
                }
                Deadline.pause(POLL_INTERVAL);
            }
        }
    }

    /// Returns the Job for a pod's volumes, if it exists.
    ///
    /// @throws OperatorException if another Job has its name
    private Optional<JsonNode> ownJob(EtcdPod pod, String name) throws InterruptedException {
        var found = api.get("jobs", name);
        if (found.isPresent()
                && !created.uids.contains(JobOwnership.uid(found.get()))
                && !JobOwnership.matches(found.get(), job(pod, name))) {
            throw api.refusal(
                    "Job %s already exists, and is not the Job that Quorate would create"
                            .formatted(name),
                    api.kubectl(
                                    "get job %s --show-managed-fields -o yaml  # names its creator\n"
                                            .formatted(name))
                            .then(
                                    api.kubectl(
                                            "delete job %s  # unless another restore or repair is running"
                                                    .formatted(name))));
        }
        return found;
    }

    private void create(EtcdPod pod, String name) throws InterruptedException {
        Optional<String> node =
                api.get("pods", pod.name())
                        .filter(it -> !PodBlocks.isAbandoned(it))
                        .flatMap(it -> it.at("/spec/nodeName").stringValueOpt());
        created.names.add(name);
        JsonNode job = job(pod, name);
        node.ifPresent(it -> job.withObject("/spec/template/spec").put("nodeName", it));
        var response = api.client().send("POST", api.path("jobs", ""), job);
        if (!response.alreadyExists()) {
            created.uids.add(JobOwnership.uid(api.require(response)));
        }
    }

    /// Copies what decides the files' owner, the admission and the node. It copies no labels,
    /// because Services select by them.
    private JsonNode job(EtcdPod pod, String name) {
        // The Job of a killed command deletes itself after 6 hours.
        var job =
                JSON.readTree(
                        """
                        {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "%1$s", "labels": {"%2$s": "%3$s"}},
                         "spec": {"backoffLimit": 0, "activeDeadlineSeconds": 21600, "ttlSecondsAfterFinished": 0,
                          "template": {"metadata": {"labels": {"%2$s": "%3$s", "sidecar.istio.io/inject": "false"}},
                           "spec": {"restartPolicy": "Never", "automountServiceAccountToken": false, "enableServiceLinks": false,
                            "containers": [{"name": "volume", "imagePullPolicy": "IfNotPresent",
                             "command": ["sh", "-c", "trap exit TERM; sleep 21600 & wait"],
                             "resources": {"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"cpu": "1", "memory": "256Mi"}}}]}}}}
                        """
                                .formatted(name, LABEL, api.spec().name()));
        var from = pod.set().at("/spec/template/spec");
        var spec = (ObjectNode) job.at("/spec/template/spec");
        Stream.of(
                        "securityContext",
                        "serviceAccountName",
                        "imagePullSecrets",
                        "tolerations",
                        "nodeSelector",
                        "priorityClassName")
                .filter(from::has)
                .forEach(field -> spec.set(field, from.get(field).deepCopy()));

        if (from.at("/affinity/nodeAffinity").isObject()) {
            spec.withObject("/affinity").set("nodeAffinity", from.at("/affinity/nodeAffinity"));
        }
        // A new PVC is bound where its first pod runs, and members must not share a failure
        // domain.
        for (var domain : List.of("kubernetes.io/hostname", "topology.kubernetes.io/zone")) {
            spec.withArray(
                            "/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution")
                    .addObject()
                    .put("weight", 100)
                    .putObject("podAffinityTerm")
                    .put("topologyKey", domain)
                    .withObject("/labelSelector/matchLabels")
                    .put(LABEL, api.spec().name());
        }
        var container = (ObjectNode) spec.at("/containers/0");
        var own = pod.container().path("securityContext");
        container
                .put("image", image)
                .set("securityContext", own.isObject() ? own : JSON.createObjectNode());
        // Kubernetes would expand $(NAME) in the script.
        container
                .putArray("env")
                .addObject()
                .put("name", "SCRIPT")
                .put("value", script.replace("$", "$$"));
        var security =
                spec.withObject("/securityContext").put("fsGroupChangePolicy", "OnRootMismatch");
        if (Stream.of(security, own)
                .noneMatch(it -> it.has("runAsUser") || it.path("runAsNonRoot").asBoolean(false))) {
            // etcd runs as the user of its image, whom only root can stand in for.
            security.put("runAsUser", 0);
        }
        var volumeClaims =
                pod.mounts().stream().map(EtcdPod.Mount::volumeClaim).distinct().toList();
        volumeClaims.forEach(volumeClaim ->
                spec.withArray("/volumes")
                        .addObject()
                        .put("name", "claim" + volumeClaims.indexOf(volumeClaim))
                        .putObject("persistentVolumeClaim")
                        .put("claimName", volumeClaim));
        for (var mount : pod.mounts()) {
            var entry =
                    container
                            .withArray("/volumeMounts")
                            .addObject()
                            .put("name", "claim" + volumeClaims.indexOf(mount.volumeClaim()))
                            .put("mountPath", mount.path().toString());
            // The API server drops an empty value, and the stored Job must equal this one.
            if (!mount.subPath().isEmpty()) {
                entry.put("subPath", mount.subPath());
            }
        }
        return job;
    }

    /// Deletes the Jobs that this command has created.
    ///
    /// @param all also deletes those of other commands, which may have been killed
    void remove(boolean all) throws InterruptedException {
        var names =
                all
                        ? labeled("jobs").stream().map(StatefulSetApi::name).toList()
                        : List.copyOf(created.names);
        for (String name : names) {
            delete(name);
        }
    }

    /// Deletes a pod's Job, whichever command has created it, and gives its pod some time to free
    /// the volumes. etcd's pod may go to another node, where a volume that is in use cannot be
    /// attached.
    void deleteAndAwaitDetach(EtcdPod pod) throws IOException, InterruptedException {
        String job = jobName(pod);
        delete(job);
        var _ =
                Deadline.after(DETACH_MAX)
                        .await(
                                POLL_INTERVAL,
                                () ->
                                        api.list("pods", "?labelSelector=job-name%3D" + job)
                                                .isEmpty());
    }

    private void delete(String job) throws InterruptedException {
        var response = api.delete("jobs", job);
        if (!response.notFound()) {
            api.require(response);
        }
        created.names.remove(job);
    }

    /// Returns whether a pod of these Jobs still has a volume attached.
    boolean running() throws InterruptedException {
        return !labeled("pods").isEmpty();
    }

    private List<JsonNode> labeled(String resource) throws InterruptedException {
        return api.list(resource, "?labelSelector=%s%%3D%s".formatted(LABEL, api.spec().name()));
    }
}
