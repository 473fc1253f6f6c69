package dev.quorate.tests.local.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/// Compares the objects in backups with those that a real API server returns.
class KubeObjectsIT {
    private static final JsonMapper JSON = new JsonMapper();
    private static final String POD =
            "{automountServiceAccountToken: false, volumes: [{name: v, configMap: {name:"
                + " settings}}], containers: [{name: main, image: 'localhost/web:1', resources:"
                + " {limits: {cpu: 500m}}, livenessProbe: {httpGet: {port: http}}, ports: [{name:"
                + " http, containerPort: 80}]}]}";

    /// Values that YAML 1.1 reads differently unless they are quoted.
    private static final String SETTINGS =
            """
            {"on": "yes", "y": "No", "octal": "0755", "n1": "1_000", "n2": "1e3", "time": "12:30", "date": "2026-01-02", "none": "~", "empty": "", \
            "colon": "a:", "text": "a\\u0085b \\u2028 \\u00e9\\t\\u001b", "script": "#!/bin/sh\\n  echo \\n", "zz": "ends with\\nblank lines\\n\\n\\n"}\
            """;

    /// The first 20 lines of a long value, as in a JSON string.
    private static final String CONF = "# a comment\\n".repeat(20);

    @RegisterExtension private static final Quorate quorate = Quorate.forTheClass();

    @TempDir private static Path directory;
    private static ControlPlane plane;
    private static String beforeChanges;
    private static String afterChanges;

    @BeforeAll
    static void start() throws Exception {
        plane = ControlPlane.start(directory);
        plane.apply(
                """
                apiVersion: apiextensions.k8s.io/v1
                kind: CustomResourceDefinition
                metadata: {name: widgets.example.com}
                spec:
                  group: example.com
                  scope: Namespaced
                  names: {plural: widgets, kind: Widget}
                  versions:
                  - name: v1
                    served: true
                    storage: true
                    subresources: {status: {}}
                    additionalPrinterColumns: [{name: Teeth, type: integer, jsonPath: .spec.teeth}]
                    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                """);
        plane.kubectl(
                "wait", "crd/widgets.example.com", "--for=condition=Established", "--timeout=2m");
        plane.kubectl("create", "namespace", "shop");
        var prod = new AdoptedEtcd(quorate, plane.etcd(), directory);
        prod.startDaemon();
        apply(
                """
                {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, labels: {app: web}}, spec: {replicas: 0, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: %s}}}
                {apiVersion: v1, kind: Service, metadata: {name: web, labels: {app: web}}, spec: {selector: {app: web}, ports: [{port: 80}]}}
                {apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: %s, binaryData: {empty.bin: '', a.bin: AP8=}}
                {apiVersion: v1, kind: ConfigMap, metadata: {name: old}}
                {apiVersion: v1, kind: ConfigMap, metadata: {name: app}, data: {app.conf: "%3$sworkers=4", mode: fast, debug: "off"}}
                {apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: hunter2-first}}
                {apiVersion: v1, kind: PodTemplate, metadata: {name: aesgcm}, template: {spec: %1$s}}
                {apiVersion: v1, kind: LimitRange, metadata: {name: secretbox}, spec: {limits: [{type: Container, max: {memory: 1Gi}}]}}
                {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: reader}, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
                {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: reader}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}, subjects: [{kind: ServiceAccount, name: default}]}
                {apiVersion: example.com/v1, kind: Widget, metadata: {name: gear}, spec: {teeth: 12, ratio: 1.5, serial: 9007199254740993}}
                """
                        .formatted(POD, SETTINGS, CONF));
        plane.kubectl("rollout", "status", "-n", "shop", "deployment/web", "--timeout=2m");
        beforeChanges = Long.toString(prod.put("marker", ""));
        apply(
                "{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password:"
                        + " hunter2-second}}");
        plane.kubectl("set", "image", "-n", "shop", "deployment/web", "main=localhost/web:2");
        plane.kubectl("delete", "-n", "shop", "configmap/old");
        patchApp("pipeline", "\"app.conf\": \"%sworkers=0\", \"mode\": null".formatted(CONF));
        patchApp("team", "\"debug\": \"on\"");
        patchApp("cleanup", "\"debug\": null");
        plane.kubectl("rollout", "status", "-n", "shop", "deployment/web", "--timeout=2m");
        afterChanges = Long.toString(prod.put("marker", ""));
        AdoptedEtcd.await(
                "the archive",
                () -> kube("list", "ns", "--to-revision", afterChanges).exitCode(),
                code -> code == 0);
    }

    @AfterAll
    static void stop() {
        if (plane != null) {
            plane.close();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "deployment/web",
                "svc/web",
                "configmap/settings",
                "secret/db",
                "podtemplate/aesgcm",
                "limitrange/secretbox",
                "role/reader",
                "rolebinding/reader",
                "widget/gear",
                "namespace/shop",
                "flowschema/exempt",
                "crd/widgets.example.com"
            })
    void printsWhatTheApiServerReturnsInAFormThatKubectlApplies(String object) throws Exception {
        var served =
                JSON.readTree(
                        plane.kubectl(
                                "get",
                                object,
                                "-n",
                                "shop",
                                "-o",
                                "json",
                                "--show-managed-fields"));

        var stored =
                kube("get", object, "--show-secrets", "--all-fields", "-o", "json")
                        .expect(0)
                        .json();
        var yaml = kube("get", object, "--show-secrets").expect(0).out();

        assertThat(withoutStatus(stored)).isEqualTo(withoutStatus(served));
        var file = Files.writeString(directory.resolve("object.yaml"), yaml).toString();
        var parsed =
                JSON.readTree(
                        plane.kubectl(
                                "patch",
                                "--local",
                                "-f",
                                file,
                                "--type=merge",
                                "-p",
                                "{}",
                                "-o",
                                "json"));
        assertThat(parsed).isEqualTo(kube("get", object, "--show-secrets", "-o", "json").json());
        assertThat(plane.kubectl("apply", "-f", file, "--dry-run=server"))
                .contains("(server dry run)");
    }

    @Test
    void masksSecretsSoThatKubectlRejectsThem() {
        var get = kube("get", "secret/db").expect(0);
        var history = kube("history", "secret/db", "--all-fields", "-o", "wide").expect(0);
        var diff =
                kube("diff", "--from-revision", beforeChanges, "--all-fields", "-o", "json")
                        .expect(0);

        var encoded =
                Base64.getEncoder()
                        .encodeToString("hunter2-f".getBytes(StandardCharsets.UTF_8))
                        .substring(0, 8);
        assertThat(List.of(get, history, diff))
                .allSatisfy(run ->
                        assertThat(run.toString())
                                .contains("<masked>")
                                .doesNotContain("hunter2", encoded));
        assertThat(kube("history", "secret/db", "--show-secrets").out()).contains(encoded);
        assertThatThrownBy(() -> plane.apply(get.out())).hasMessageContaining("illegal base64");
        assertThatThrownBy(() -> plane.apply(get.out().replace("name: db", "name: copy")))
                .hasMessageContaining("illegal base64");
    }

    @Test
    void decodesEveryObjectAndNamesThoseThatNeedAKey() {
        assertThat(kube("list", "-o", "json").expect(0).json().path("items").size())
                .isGreaterThan(50);

        var withoutKeys = quorate.run("kube", "list", "-c", "prod", "-n", "shop").expect(3);

        assertThat(withoutKeys.out())
                .contains("widgets.example.com/gear")
                .containsPattern("secrets/db .* unreadable");
        assertThat(withoutKeys.err())
                .contains(
                        "secrets/db in namespace shop: encrypted with aescbc",
                        "podtemplates/aesgcm in namespace shop: encrypted with aesgcm",
                        "limitranges/secretbox in namespace shop: encrypted with secretbox");
    }

    @Test
    void readsEarlierPoints() {
        kube("get", "cm/old", "-n", "shop")
                .expectRefusal(5, "quorate kube history configmap/old -n shop -c prod");
        assertThat(kube("get", "cm/old", "--to-revision", beforeChanges).expect(0).out())
                .contains("name: old");
        assertThat(
                        kube("history", "cm/old", "-o", "json")
                                .expect(0)
                                .json()
                                .findValuesAsString("op"))
                .containsExactly("create", "delete");
        var image =
                "spec.template.spec.containers[name=main].image: \"localhost/web:1\" ->"
                        + " \"localhost/web:2\"";
        assertThat(kube("history", "deploy/web").expect(0).out()).contains(image);
        assertThat(kube("diff", "-n", "shop", "--from-revision", beforeChanges).expect(0).out())
                .contains(
                        image,
                        "delete  configmaps/old",
                        "update  deployments/web in namespace shop, by kubectl-set",
                        "update  secrets/db",
                        "that controllers make")
                .doesNotContain(
                        "services/web", "replicasets/", "deployment.kubernetes.io/revision");
        assertThat(
                        kube("diff", "-n", "shop", "--from-revision", beforeChanges, "--all-fields")
                                .expect(0)
                                .out())
                .contains(image, "create  replicasets/web-", "status.observedGeneration");
    }

    @Test
    void takesWritersFromTheRevisionsBetweenTwoPoints() {
        CommandRun diff = kube("diff", "cm/app", "--revisions", window()).expect(0);

        // Only the revision tells who removed "mode". The patch that removed "debug" set nothing.
        assertThat(diff.out().lines().map(String::strip))
                .containsExactlyInAnyOrder(
                        "update  configmaps/app in namespace shop, by pipeline, team",
                        "data[\"app.conf\"], line 21: \"workers=4\" -> \"workers=0\"  (by"
                                + " pipeline)",
                        "data.debug: \"off\" -> (none)  (no writer)",
                        "data.mode: \"fast\" -> (none)  (by pipeline)");
    }

    @Test
    void comparesTheFirstChangeOfAWindowWithTheVersionBeforeIt() {
        JsonNode history =
                kube("history", "cm/app", "--revisions", window(), "-o", "json").expect(0).json();
        String time = history.at("/items/0/time").asString();

        assertThat(history.at("/items/0/writer").asString()).isEqualTo("pipeline");
        assertThat(history.at("/items/0/changes").findValuesAsString("path"))
                .containsExactly("data[\"app.conf\"]", "data.mode");
        assertThat(kube("history", "cm/app", "--since", time).expect(0).out())
                .contains("line 21")
                .doesNotContain("no readable version");
        assertThat(kube("diff", "cm/app", "--since", time, "--until", time).expect(0).out())
                .contains("line 21");
    }

    @Test
    void countsTheUpdatesOfControllers() {
        assertThat(kube("history", "deploy/web").expect(0).out())
                .contains("kubectl-set", "that controllers make")
                .doesNotContain("deployment.kubernetes.io/revision");
        assertThat(kube("history", "deploy/web", "--all-fields").expect(0).out())
                .contains("status.observedGeneration")
                .doesNotContain("that controllers make");
    }

    @Test
    void showsAControlledObjectThatIsNamed() {
        JsonNode created =
                kube(
                                "diff",
                                "rs",
                                "-n",
                                "shop",
                                "--revisions",
                                window(),
                                "--all-fields",
                                "-o",
                                "json")
                        .expect(0)
                        .json();
        String name =
                created.path("items")
                        .valueStream()
                        .filter(item -> item.path("op").asString().equals("create"))
                        .findFirst()
                        .orElseThrow()
                        .path("name")
                        .asString();

        assertThat(kube("diff", "rs/" + name, "--revisions", window()).expect(0).out())
                .contains("create  replicasets/" + name);
    }

    private static String window() {
        return (Long.parseLong(beforeChanges) + 1) + "-" + afterChanges;
    }

    private static void patchApp(String manager, String data) throws Exception {
        plane.kubectl(
                "patch",
                "-n",
                "shop",
                "cm/app",
                "--type=merge",
                "--field-manager=" + manager,
                "-p",
                "{\"data\": {" + data + "}}");
    }

    private static void apply(String lines) throws Exception {
        plane.apply(
                String.join(
                        "\n---\n",
                        lines.replace("metadata: {name:", "metadata: {namespace: shop, name:")
                                .lines()
                                .toList()));
    }

    private static CommandRun kube(String... arguments) {
        var all = new ArrayList<>(List.of("kube"));
        all.addAll(List.of(arguments));
        all.addAll(
                List.of("-c", "prod", "--encryption-config", plane.encryptionConfig().toString()));
        return quorate.run(all.toArray(String[]::new));
    }

    private static JsonNode withoutStatus(JsonNode object) {
        return ((ObjectNode) object).without("status");
    }
}
