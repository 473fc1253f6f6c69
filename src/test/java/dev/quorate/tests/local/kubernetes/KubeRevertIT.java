package dev.quorate.tests.local.kubernetes;

import static dev.quorate.tests.local.kubernetes.RevertedPlane.BAD;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.tests.local.adoption.AdoptedEtcd;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.ControlPlane;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;

/// Reverts changes on a real control plane. Each test has its own namespaces. `ObjectReplayTest`
/// has the rules that need no API server.
class KubeRevertIT {
    private static final String PASSWORD = "correct-horse-2207";
    private static final String KINDS = "configmaps,secrets,deployments,services,widgets";

    @RegisterExtension private static final Quorate quorate = Quorate.forTheClass();

    @TempDir private static Path directory;
    private static ControlPlane plane;
    private static RevertedPlane site;

    @BeforeAll
    static void start() throws Exception {
        plane = ControlPlane.start(directory);
        plane.apply(
                """
                {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.example.com},
                 spec: {group: example.com, scope: Namespaced, names: {kind: Widget, plural: widgets},
                  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {
                   teeth: {type: integer},
                   parts: {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [id],
                    items: {type: object, required: [id], properties: {id: {type: string}, size: {type: number}}}}}}}}}}]}}
                """);
        plane.kubectl("wait", "crd/widgets.example.com", "--for=condition=Established");
        site = RevertedPlane.start(plane, quorate, directory);
    }

    @AfterAll
    static void stop() {
        if (plane != null) {
            plane.close();
        }
    }

    static String configMap(String name, String data) {
        return "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}, data: {%s}}\n"
                .formatted(name, data);
    }

    private static String secret(String name, String password) {
        return "{apiVersion: v1, kind: Secret, metadata: {name: %s}, data: {password: %s}}\n"
                .formatted(name, Base64.getEncoder().encodeToString(password.getBytes(UTF_8)));
    }

    static String deployment(String name, String containers) {
        return "{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s}, spec: {selector: {matchLabels: {app: %s}}, template: {metadata: {labels: {app: %s}}, spec: {containers: [%s]}}}}\n"
                .formatted(name, name, name, containers);
    }

    private static String widget(String name, String spec) {
        return "{apiVersion: example.com/v1, kind: Widget, metadata: {name: %s}, spec: {%s}}\n"
                .formatted(name, spec);
    }

    @Test
    void revertsABadPipelineAndKeepsTheWorkOfOthers() throws Exception {
        String objects =
                configMap("settings", "url: good, level: info, app.properties: a")
                        + configMap("flags", "x: a")
                        + secret("db", PASSWORD)
                        + secret("leaked", "token")
                        + deployment(
                                "web",
                                "{name: main, image: localhost/web:1}, {name: proxy, image:"
                                        + " localhost/proxy:1}")
                        + widget(
                                "gear", "teeth: 12, parts: [{id: a, size: 1.5}, {id: b, size: 2}]");
        for (String namespace : List.of("shop", "pay", "expected")) {
            site.create(namespace, objects);
        }
        long start = site.mark();
        for (String namespace : List.of("shop", "pay")) {
            site.apply(
                    BAD,
                    namespace,
                    configMap("settings", "url: bad, level: info, debug: 'on'")
                            + secret("db", "wrong-" + PASSWORD)
                            + configMap("junk", "a: b")
                            + deployment("web", "{name: main, image: localhost/web:2}")
                            + widget("gear", "parts: [{id: b, size: 9}, {id: c}]")
                            + deployment("miner", "{name: main, image: localhost/miner}"),
                    "--server-side",
                    "--force-conflicts");
            plane.kubectl("delete", "-n", namespace, "configmap/flags");
        }
        for (String namespace : List.of("shop", "pay", "expected")) {
            site.patch("team", namespace, "configmap/settings", "{data: {level: warn}}");
            site.patch(
                    "team",
                    namespace,
                    "deployment/web",
                    "{spec: {replicas: 2, template: {spec: {containers: [{name: proxy, image:"
                            + " 'localhost/proxy:2'}]}}}}");
            plane.kubectl("delete", "-n", namespace, "secret/leaked");
        }
        String window = site.since(start);

        CommandRun everyone =
                site.revert("-n", "shop", "--revisions", window, "--dry-run").expect(0);
        assertThat(everyone.out())
                .contains(
                        "deploy-pipeline (6), team (2), no writer (2)",
                        "changes that controllers make")
                .doesNotContain("replicasets", "pods/");

        CommandRun plan =
                site.revert(
                                "-n",
                                "shop",
                                "-n",
                                "pay",
                                "--revisions",
                                window,
                                "--by",
                                BAD,
                                "--exclude",
                                "secret/leaked",
                                "--yes")
                        .expect(7);
        assertThat(plan.out())
                .contains(
                        "0 to create, 8 to update, 4 to delete",
                        "spec.template.spec.containers[name=main].image: \"localhost/web:2\" ->"
                                + " \"localhost/web:1\"",
                        "spec.parts[id=b].size: 9 -> 2",
                        "data.password: \"<masked>\" -> \"<masked>\"")
                .containsPattern("no writer.*\n.*\npay +configmaps/flags +deleted");
        assertThat(plan.err()).contains("--confirm prod");

        CommandRun dryRun =
                site.revert(
                                "-n",
                                "shop",
                                "-n",
                                "pay",
                                "--revisions",
                                window,
                                "--by",
                                BAD,
                                "--exclude",
                                "secret/leaked",
                                "--dry-run")
                        .expect(0);
        assertThat(site.get("shop", "configmap/junk").isMissingNode()).isFalse();
        CommandRun reverted = site.follow(dryRun, "--include-unknown").expect(0);
        assertThat(reverted.out()).contains("Reverted 14 objects");
        assertThat(
                        reverted.toString()
                                + site.revert(
                                        "-n",
                                        "shop",
                                        "--revisions",
                                        window,
                                        "--dry-run",
                                        "--on-conflict",
                                        "overwrite",
                                        "-o",
                                        "json"))
                .doesNotContain(Base64.getEncoder().encodeToString(PASSWORD.getBytes(UTF_8)));

        assertThat(site.fields("shop", KINDS))
                .containsExactlyEntriesOf(site.fields("expected", KINDS))
                .containsExactlyEntriesOf(site.fields("pay", KINDS));
        assertThat(site.follow(dryRun, "--include-unknown").expect(0).out())
                .contains("Nothing was changed.");
        assertThat(quorate.succeed("cluster", "history", "prod", "-o", "wide").out())
                .contains("kube revert -c prod -n shop -n pay");

        site.apply(
                "gitops",
                "shop",
                configMap("settings", "url: next") + configMap("flags", "z: b"),
                "--server-side");
        assertThat(site.get("shop", "configmap/settings").path("data"))
                .hasToString("{\"level\":\"warn\",\"url\":\"next\"}");
        assertThat(site.get("shop", "configmap/flags").path("data")).hasToString("{\"z\":\"b\"}");
    }

    @Test
    void aLaterChangeOfTheSameFieldIsAConflict() throws Exception {
        site.create("conflicts", configMap("settings", "a: old, b: old"));
        long start = site.mark();
        site.patch(BAD, "conflicts", "configmap/settings", "{data: {a: bad, b: bad}}");
        site.apply(BAD, "conflicts", configMap("new", "a: bad"));
        String window = site.since(start);
        site.patch("team", "conflicts", "configmap/settings", "{data: {a: fixed}}");
        site.patch("team", "conflicts", "configmap/new", "{data: {b: used}}");

        CommandRun refused =
                site.revert("-n", "conflicts", "--revisions", window, "--confirm", "prod")
                        .expect(6);
        assertThat(refused.out()).contains("data.a changed since", "changed by another writer");
        assertThat(site.get("conflicts", "configmap/settings").at("/data/b").asString())
                .isEqualTo("bad");

        site.follow(refused, "skip").expect(0);
        assertThat(site.get("conflicts", "configmap/settings").path("data"))
                .hasToString("{\"a\":\"fixed\",\"b\":\"old\"}");
        assertThat(site.get("conflicts", "configmap/new").isMissingNode()).isFalse();

        site.follow(refused, "overwrite").expect(0);
        assertThat(site.fields("conflicts", "configmaps"))
                .containsEntry("ConfigMap/settings data.a", "\"old\" [gitops:Apply]")
                .doesNotContainKey("ConfigMap/new kind");
    }

    @Test
    void clientSideApplyWorksAfterAReplacementIsReverted() throws Exception {
        String service =
                "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: %s},"
                        + " ports: [{port: 80}]}}\n";
        String client = "kubectl-client-side-apply";
        site.create("replaced", "");
        site.apply(
                client,
                "replaced",
                configMap("settings", "a: old, b: old") + service.formatted("web"));
        long start = site.mark();
        site.apply(BAD, "replaced", configMap("settings", "a: bad"));
        site.withInput(BAD, "replaced", service.formatted("other"), "replace", "--force");

        CommandRun run =
                site.revert(
                                "-n",
                                "replaced",
                                "--revisions",
                                site.since(start),
                                "--by",
                                BAD,
                                "--yes")
                        .expect(0);

        assertThat(run.out())
                .contains(
                        "Reverted 2 objects",
                        "no writer (1)",
                        "was deleted, which has no writer, and created again");
        assertThat(site.get("replaced", "service/web").at("/spec/selector/app").asString())
                .isEqualTo("web");
        site.apply(client, "replaced", configMap("settings", "a: next"));
        assertThat(site.get("replaced", "configmap/settings").path("data"))
                .hasToString("{\"a\":\"next\"}");
    }

    @Test
    void deletesWhatHasDataOnlyIfItIsNamed() throws Exception {
        site.create("data", configMap("older", "a: b"));
        long start = site.mark();
        plane.kubectl("create", "namespace", "data-new");
        site.apply(
                BAD,
                "data",
                """
                {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: disk}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
                {apiVersion: example.com/v1, kind: Widget, metadata: {name: database, finalizers: [example.com/drop]}, spec: {teeth: 1}}
                """
                        + configMap("adopter", "a: b")
                        + configMap("junk", "a: b"));
        String window = site.since(start);
        site.patch(
                "operator",
                "data",
                "configmap/older",
                "{metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: adopter, uid: %s}]}}"
                        .formatted(site.get("data", "configmap/adopter").at("/metadata/uid")));

        CommandRun run =
                site.revert(
                                "-n",
                                "data",
                                "-n",
                                "data-new",
                                "--revisions",
                                window,
                                "--confirm",
                                "prod")
                        .expect(3);

        assertThat(run.out())
                .contains(
                        "Reverted 1 object",
                        "Kept namespaces/data-new",
                        "Kept persistentvolumeclaims/disk",
                        "Kept widgets.example.com/database",
                        "configmaps/older in namespace data would be deleted with it");
        assertThat(site.follow(run, "persistentvolumeclaims/disk").expect(0).out())
                .contains("Reverted 1 object");
        plane.kubectl("wait", "-n", "data", "pvc/disk", "--for=delete");
    }

    @Test
    void neverHidesLostData() throws Exception {
        String claim =
                "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: disk}, spec:"
                        + " {volumeName: %s, accessModes: [ReadWriteOnce], resources: {requests:"
                        + " {storage: 1Mi}}}}\n";
        site.create("lost", claim.formatted("old") + secret("db", PASSWORD));
        long start = site.mark();
        plane.kubectl("delete", "-n", "lost", "pvc/disk");
        site.apply("kube-controller-manager", "lost", claim.formatted("empty"));
        site.apply(BAD, "lost", widget("owner", "teeth: 1"));
        String window = site.since(start);
        site.patch(
                "operator",
                "lost",
                "secret/db",
                "{metadata: {ownerReferences: [{apiVersion: example.com/v1, kind: Widget, name: owner, uid: %s}]}}"
                        .formatted(site.get("lost", "widget/owner").at("/metadata/uid")));

        CommandRun withoutKey =
                quorate.run(
                        "kube",
                        "revert",
                        "-c",
                        "prod",
                        "--kubeconfig",
                        plane.kubeconfig().toString(),
                        "-n",
                        "lost",
                        "--revisions",
                        window,
                        "--confirm",
                        "prod");

        assertThat(withoutKey.expect(3).out())
                .contains(
                        "Nothing was changed.",
                        "a new PVC has this name",
                        "it may own secrets/db in namespace lost, which cannot be read");
    }

    @Test
    void anObjectThatFailsDoesNotStopTheOthers() throws Exception {
        site.create(
                "failing",
                configMap("frozen", "a: old")
                        + configMap("guarded", "a: forbidden")
                        + configMap("leaving", "a: old")
                        + configMap("plain", "a: old")
                        + secret("db", PASSWORD));
        long start = site.mark();
        site.patch(BAD, "failing", "configmap/frozen", "{immutable: true, data: {a: bad}}");
        site.patch(BAD, "failing", "configmap/guarded", "{data: {a: bad}}");
        site.patch(
                BAD,
                "failing",
                "configmap/leaving",
                "{metadata: {finalizers: [example.com/wait]}, data: {a: bad}}");
        site.patch(BAD, "failing", "configmap/plain", "{data: {a: bad}}");
        site.patch(BAD, "failing", "secret/db", "{stringData: {password: bad}}");
        String window = site.since(start);
        plane.kubectl("delete", "-n", "failing", "configmap/leaving", "--wait=false");
        plane.apply(
                """
                {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: newer}, spec: {
                 matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [configmaps], resourceNames: [guarded]}]},
                 validations: [{expression: "object.data.a != 'forbidden'", message: the old value is not allowed}]}}
                ---
                {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: newer}, spec: {policyName: newer, validationActions: [Deny]}}
                """);
        String[] withoutKey = {
            "kube",
            "revert",
            "-c",
            "prod",
            "--kubeconfig",
            plane.kubeconfig().toString(),
            "-n",
            "failing",
            "--revisions",
            window,
            "--dry-run"
        };
        AdoptedEtcd.await(
                "the policy",
                () -> quorate.run(withoutKey).expect(3).out(),
                plan -> plan.contains("the old value is not allowed"));

        withoutKey[withoutKey.length - 1] = "--yes";
        assertThat(quorate.run(withoutKey).expect(3).out())
                .contains(
                        "Reverted 1 object",
                        "Cannot revert secrets/db in namespace failing: encrypted with aescbc",
                        "Cannot revert configmaps/leaving in namespace failing: still terminating")
                .containsPattern("Cannot revert configmaps/frozen .*immutable")
                .containsPattern("Cannot revert configmaps/guarded .*not allowed");
        assertThat(site.get("failing", "configmap/plain").at("/data/a").asString())
                .isEqualTo("old");
    }

    @Test
    void recreatesADeletedNamespaceOnlyAsAWhole() throws Exception {
        site.create(
                "gone",
                configMap("settings", "a: b")
                        + secret("db", PASSWORD)
                        + widget("gear", "teeth: 3")
                        + deployment("web", "{name: main, image: localhost/web}"));
        Map<String, String> before = site.fields("gone", KINDS);
        long start = site.mark();
        plane.kubectl("delete", "namespace", "gone", "--wait=false");
        String beginning = site.since(start);
        plane.kubectl("wait", "namespace/gone", "--for=delete", "--timeout=2m");

        CommandRun refused =
                site.revert("-n", "gone", "--deleted", "--revisions", beginning, "--yes").expect(8);
        site.follow(refused, "includes all of it").expect(0);

        assertThat(site.fields("gone", KINDS)).containsExactlyEntriesOf(before);
        assertThat(site.follow(refused, "includes all of it").expect(0).out())
                .contains("Nothing was changed.");
    }

    @Test
    void helmUpgradesAgainAfterABadUpgradeIsReverted() throws Exception {
        Path chart = directory.resolve("chart");
        Files.createDirectories(chart.resolve("templates"));
        Files.writeString(
                chart.resolve("Chart.yaml"), "{apiVersion: v2, name: app, version: 1.0.0}");
        Files.writeString(
                chart.resolve("templates/all.yaml"),
                configMap("settings", "url: '{{ .Values.url }}'")
                        + "---\n"
                        + deployment("web", "{name: main, image: 'localhost/{{ .Values.url }}'}")
                        + "{{- if .Values.extra }}\n---\n"
                        + configMap("extra", "a: b")
                        + "{{- end }}\n");
        site.create("helm", "");
        helm("install", "app", chart.toString(), "--set", "url=good");
        Map<String, String> before = site.fields("helm", KINDS);
        long start = site.mark();
        helm("upgrade", "app", chart.toString(), "--set", "url=bad,extra=true");

        site.revert(
                        "-n",
                        "helm",
                        "--revisions",
                        site.since(start),
                        "--by",
                        "helm",
                        "--confirm",
                        "prod")
                .expect(0);

        assertThat(site.fields("helm", KINDS)).containsExactlyEntriesOf(before);
        assertThat(helm("upgrade", "app", chart.toString(), "--set", "url=next"))
                .contains("REVISION: 2");
        assertThat(site.get("helm", "configmap/settings").at("/data/url").asString())
                .isEqualTo("next");
    }

    private static String helm(String... arguments) throws Exception {
        return plane.helm("helm", arguments);
    }

    /// The good writers make the same changes in a second namespace, in which the bad one never
    /// runs.
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void leavesANamespaceAsIfTheBadWriterHadNeverRun(long seed) throws Exception {
        var writers = new MixedWriters(site, new Random(seed), "hit-" + seed, "spared-" + seed);
        writers.createObjects();
        long start = site.mark();
        writers.run(30, true);
        String window = site.since(start);
        writers.run(5, false);

        site.revert(
                        "-n",
                        "hit-" + seed,
                        "--revisions",
                        window,
                        "--by",
                        BAD,
                        "--include-unknown",
                        "--on-conflict",
                        "skip",
                        "--confirm",
                        "prod")
                .expect(0);

        assertThat(site.fields("hit-" + seed, KINDS))
                .as("after %s", writers.story())
                .containsExactlyEntriesOf(site.fields("spared-" + seed, KINDS));
    }
}
