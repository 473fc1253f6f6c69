package dev.quorate.tests.bench;

import dev.quorate.Stopwatch;
import dev.quorate.Text;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.kubernetes.Kubeconfig;
import dev.quorate.tests.local.adoption.AdoptedEtcd;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.ControlPlane;

import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/// Times `kube revert` of 500 changed objects beside `kube diff` of the same window, on a real
/// control plane.
final class KubeRevertBench {
    private static final int CHANGED = 500;
    private static final int REQUESTS_AT_ONCE = 8;

    private KubeRevertBench() {}

    /// @param arguments a directory, and the number of objects
    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        int objects = Integer.parseInt(arguments[1]);
        var quorate = Quorate.forTheClass();
        try (var plane = ControlPlane.start(directory);
                var api =
                        new KubeClient(
                                Kubeconfig.find(
                                        new Kubeconfig.Selection(
                                                Optional.of(plane.kubeconfig()), Optional.empty()),
                                        Map.of(),
                                        ""))) {
            forEach(
                    objects,
                    number -> send(api, "POST", "?fieldManager=gitops", configMap(number, "good")));
            var prod = new AdoptedEtcd(quorate, plane.etcd(), directory);
            prod.startDaemon();
            long before = prod.put("/marker", "");
            forEach(
                    CHANGED,
                    number ->
                            send(
                                    api,
                                    "PATCH",
                                    "/cm-%d?fieldManager=bad".formatted(number),
                                    configMap(number, "bad")));
            long last = prod.assertArchivesWrites();

            Duration diff =
                    time(
                            quorate,
                            "kube",
                            "diff",
                            "-c",
                            "prod",
                            "--from-revision",
                            "" + before,
                            "--to-revision",
                            "" + last);
            Duration revert =
                    time(
                            quorate,
                            "kube",
                            "revert",
                            "-c",
                            "prod",
                            "--revisions",
                            before + "-" + last,
                            "--by",
                            "bad",
                            "--kubeconfig",
                            plane.kubeconfig().toString(),
                            "--yes");
            var server = Stopwatch.start();
            forEach(
                    CHANGED,
                    number -> {
                        // A revert reads, checks and writes each object, and then writes its
                        // owners.
                        api.get(path("/cm-" + number));
                        send(
                                api,
                                "PATCH",
                                "/cm-%d?dryRun=All".formatted(number),
                                configMap(number, "first"));
                        send(api, "PATCH", "/cm-" + number, configMap(number, "first"));
                        send(api, "PATCH", "/cm-" + number, configMap(number, "second"));
                    });
            Duration requests = server.elapsed();
            System.out.printf(
                    "%d of %d objects: kube revert %s, kube diff %s, as many requests alone %s;"
                            + " goal %s%n",
                    CHANGED,
                    objects,
                    Text.seconds(revert),
                    Text.seconds(diff),
                    Text.seconds(requests),
                    Text.seconds(diff.multipliedBy(2).plus(requests)));
        } finally {
            quorate.remove();
        }
    }

    private static void forEach(int count, FanOut.Each<Integer> action) throws Exception {
        FanOut.onAll(
                IntStream.range(0, REQUESTS_AT_ONCE).boxed().toList(),
                first -> {
                    for (int number = first; number < count; number += REQUESTS_AT_ONCE) {
                        action.run(number);
                    }
                });
    }

    private static ObjectNode configMap(int number, String value) {
        ObjectNode object = JsonNodeFactory.instance.objectNode();
        object.putObject("metadata").put("name", "cm-" + number);
        object.putObject("data").put("url", value).put("text", "%01000d".formatted(number));
        return object;
    }

    private static String path(String suffix) {
        return KubeClient.path("v1", "default", "configmaps", "") + suffix;
    }

    private static void send(KubeClient api, String method, String suffix, ObjectNode body)
            throws InterruptedException {
        KubeClient.Response response = api.send(method, path(suffix), body);
        if (!response.ok()) {
            throw new IllegalStateException(response.message());
        }
    }

    private static Duration time(Quorate quorate, String... command) throws Exception {
        var watch = Stopwatch.start();
        quorate.start(command).await(Duration.ofMinutes(10)).expect(0);
        return watch.elapsed();
    }
}
