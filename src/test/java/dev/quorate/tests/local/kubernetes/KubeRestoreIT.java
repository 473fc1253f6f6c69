package dev.quorate.tests.local.kubernetes;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.tests.local.adoption.AdoptedEtcd;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.TestServices;
import dev.quorate.tests.support.hosts.ControlPlane;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Deletes and restores objects on a real control plane. Each test has its own namespace. Rules
/// that need no API server have unit tests in `dev.quorate.restore.kubernetes`.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class KubeRestoreIT {
    private static final JsonMapper JSON = new JsonMapper();
    private static final String PASSWORD = "correct-horse-2207";
    private static final String POD = "{containers: [{name: main, image: localhost/none}]}";

    @RegisterExtension private static final Quorate quorate = Quorate.forTheClass();

    @TempDir private static Path directory;
    private static ControlPlane plane;
    private static AdoptedEtcd prod;

    @BeforeAll
    static void start() throws Exception {
        plane = ControlPlane.start(directory);
        plane.apply(definition("Widget"));
        prod = new AdoptedEtcd(quorate, plane.etcd(), directory);
        prod.startDaemon();
    }

    @AfterAll
    static void stop() {
        if (plane != null) {
            plane.close();
        }
    }

    @Test
    void restoresADeletedNamespace() throws Exception {
        create(
                "shop",
                """
                {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 2, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: %s}}}
                {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}}
                {apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {color: blue}}
                {apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: %s}}
                {apiVersion: v1, kind: ServiceAccount, metadata: {name: default}, imagePullSecrets: [{name: db}]}
                {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: reader}, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
                {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: reader}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}, subjects: [{kind: ServiceAccount, name: default}]}
                {apiVersion: example.com/v1, kind: Widget, metadata: {name: gear}, spec: {teeth: 12}}
                """
                        .formatted(POD, PASSWORD));
        own("shop", "configmap/settings", "widget/gear");
        await("the Pods", () -> get("shop", "pods").path("items").size(), pods -> pods == 2);
        var before = contents("shop");
        delete("namespace", "shop");

        var deleted = quorate.succeed("kube", "deleted", "-c", "prod", "--since", "1h");
        assertThat(deleted.out().lines().filter(line -> line.contains("shop")))
                .singleElement()
                .asString()
                .matches("\\S+ +9 +\\d+ +namespace shop");
        assertThat(RemedyJson.text(incident("namespace shop").path("restore")))
                .matches("quorate kube revert -c prod -n shop --deleted --revisions \\d+-\\d+");

        var found =
                quorate.succeed(
                                "backup",
                                "log",
                                "-c",
                                "prod",
                                "--deleted",
                                "/registry/secrets/shop/")
                        .err();
        assertThat(found).doesNotContain("restore keys");
        assertThat(
                        quorate.succeed(
                                        found.replaceFirst("(?s).*next:  quorate (.*?)  #.*", "$1")
                                                .split(" "))
                                .out())
                .contains("namespace shop");

        var keys =
                quorate.succeed(
                        "restore",
                        "keys",
                        "-c",
                        "prod",
                        "--prefix",
                        "/registry/secrets/shop/",
                        "--before-delete",
                        "/registry/namespaces/shop");
        assertThat(keys.out()).contains("/registry/secrets/shop/db");
        assertThat(keys.err()).contains("Kubernetes began to delete the object");

        restore("-n", "shop").expect(7);
        var withoutKey =
                quorate.run(
                                "kube",
                                "restore",
                                "-c",
                                "prod",
                                "-n",
                                "shop",
                                "--kubeconfig",
                                plane.kubeconfig().toString(),
                                "--yes")
                        .expect(3);
        assertThat(withoutKey.out())
                .contains("Created 8 objects", "Cannot restore secrets/db: encrypted with aescbc");
        CommandRun rerun;
        try (var watcher = directory.getFileSystem().newWatchService()) {
            var created =
                    quorate.stateRoot()
                            .resolve("clusters/prod/scratch")
                            .register(watcher, StandardWatchEventKinds.ENTRY_CREATE);
            rerun = restore("-n", "shop", "--yes").expect(0);
            assertThat(created.pollEvents())
                    .as("the link that each download of a snapshot creates")
                    .filteredOn(event -> String.valueOf(event.context()).endsWith(".db.1"))
                    .hasSize(1);
        }
        assertThat(rerun.out()).contains("Created 1 object; 8 already existed");
        assertThat(rerun.toString()).doesNotContain(PASSWORD);
        assertThat(quorate.succeed("cluster", "history", "prod", "-o", "wide").out())
                .contains("kube restore -c prod --namespace shop");

        awaitGarbageCollector("shop");
        await("new Pods", () -> get("shop", "pods").path("items").size(), pods -> pods == 2);
        assertThat(contents("shop")).isEqualTo(before);
        assertThat(get("shop", "configmap/settings").at("/metadata/ownerReferences/0/uid"))
                .isEqualTo(get("shop", "widget/gear").at("/metadata/uid"));
    }

    @Test
    void plansTheRestoreOfANamespaceOnTheTimeline() throws Exception {
        create(
                "spike",
                IntStream.range(0, 500)
                        .mapToObj(i ->
                                "{apiVersion: v1, kind: ConfigMap, metadata: {name: c%d}}\n"
                                        .formatted(i))
                        .collect(Collectors.joining()));
        var start = Instant.now();
        delete("namespace", "spike");
        var activity =
                TestServices.system(quorate.environment(), InstantSource.system())
                        .activity(AgeIdentities.NONE);

        var plan =
                await(
                        "the plan",
                        () -> activity.planBeforeDeletions("prod", start, Instant.now()),
                        found ->
                                found.commands()
                                        .getFirst()
                                        .description()
                                        .contains("namespace spike (502 objects)"));

        assertThat(plan.commands().getFirst().command().text()).endsWith(" --dry-run");
        assertThat(plan.commands().getLast().command().text()).endsWith("--local 1");
        assertThat(plan.commands())
                .noneMatch(each -> each.command().text().contains("restore keys"));
        assertThat(run(plan.commands().getFirst().command().text()).expect(0).out())
                .contains("Reverted 502 objects");
    }

    @Test
    @Order(1) // The plan lists only the ten largest incidents, so other tests would hide this one.
    void nameWithALineBreakStaysOneArgumentOnTheTimeline() throws Exception {
        var name = "x\nquorate version; touch X #";
        plane.kubectl("create", "namespace", "hostile");
        plane.kubectl("create", "role", name, "-n", "hostile", "--verb=get", "--resource=pods");
        var start = Instant.now();
        delete("role", name, "-n", "hostile");
        var activity =
                TestServices.system(quorate.environment(), InstantSource.system())
                        .activity(AgeIdentities.NONE);

        var plan =
                await(
                        "the plan",
                        () -> activity.planBeforeDeletions("prod", start, Instant.now()),
                        found -> found.commands().toString().contains("hostile"));

        var commands = plan.commands().stream().map(each -> each.command().text()).toList();
        assertThat(commands).allSatisfy(command -> assertThat(command).hasLineCount(1));
        var command =
                commands.stream()
                        .filter(each -> each.contains("hostile"))
                        .findFirst()
                        .orElseThrow();
        assertThat(command)
                .contains("'roles/x\\x0aquorate\\x20version\\x3b\\x20touch\\x20X\\x20\\x23'");
        run(command.replace("'", "")).expect(0);
        assertThat(get("hostile", "roles").at("/items/0/metadata/name").asString()).isEqualTo(name);
    }

    @Test
    void bindsClaimsToSurvivingVolumesAndSkipsFinishedPods() throws Exception {
        var volume =
                "{apiVersion: v1, kind: PersistentVolume, metadata: {name: %s}, spec: {capacity:"
                        + " {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /none},"
                        + " claimRef: {namespace: data, name: %<s}}}\n";
        var claim =
                "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %s}, spec:"
                    + " {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}\n";
        var pod = "{apiVersion: v1, kind: Pod, metadata: {name: %s}, spec: " + POD + "}\n";
        create(
                "data",
                volume.formatted("retained")
                        + volume.formatted("lost")
                        + claim.formatted("retained")
                        + claim.formatted("lost")
                        + pod.formatted("bare")
                        + pod.formatted("done")
                        + "{apiVersion: batch/v1, kind: Job, metadata: {name: import}, spec:"
                        + " {template: {spec: {restartPolicy: Never, containers: [{name: main,"
                        + " image: localhost/none}]}}}}\n");
        setStatus("data", "pod/done", "{\"phase\": \"Succeeded\"}");
        plane.kubectl(
                "wait",
                "-n",
                "data",
                "pvc",
                "--all",
                "--for=jsonpath={.status.phase}=Bound",
                "--timeout=2m");
        // The suggested command must also restore an object that was deleted before its namespace.
        delete("-n", "data", "job/import", "namespace/data");
        delete("pv", "lost");

        var restored = run(RemedyJson.text(incident("namespace data").path("restore"))).expect(3);

        assertThat(restored.out()).containsPattern("skip +data +pods/done +finished");
        assertThat(restored.err())
                .contains("persistentvolumeclaims/lost in namespace data: starts empty");
        await(
                "the binding",
                () -> get("data", "pvc/retained").at("/status/phase").asString(),
                "Bound"::equals);
        assertThat(get("data", "pvc/retained").at("/spec/volumeName").asString())
                .isEqualTo("retained");
        assertThat(get("data", "pvc/lost").path("spec").has("volumeName")).isFalse();
        assertThat(plane.kubectl("get", "-n", "data", "pods,jobs", "-o", "name"))
                .contains("pod/bare", "job.batch/import")
                .doesNotContain("pod/done");

        delete("-n", "data", "pvc/retained");
        plane.apply(documents("data", claim.formatted("retained")));
        assertThat(restore("pvc/retained", "-n", "data", "--yes").expect(3).out())
                .contains("retained: a new PVC", "old volume retained");
    }

    @Test
    void refusesWhileTheNamespaceIsTerminating() throws Exception {
        create(
                "stuck",
                "{apiVersion: v1, kind: ConfigMap, metadata: {name: held, finalizers:"
                        + " [example.com/hold]}}\n");
        delete("namespace", "stuck", "--wait=false");

        restore("-n", "stuck", "--yes").expectRefusal(6, "still terminating");
        incident("namespace stuck (terminating)");
        long terminating = prod.put("/marker", "");

        plane.kubectl(
                "patch",
                "-n",
                "stuck",
                "configmap/held",
                "--type=merge",
                "-p",
                "{\"metadata\": {\"finalizers\": null}}");
        delete("namespace", "stuck", "--ignore-not-found");
        restore("-n", "stuck", "--yes", "--to-revision", Long.toString(terminating))
                .expectRefusal(6, "already terminating");
        assertThat(restore("-n", "stuck", "--dry-run").expect(0).out())
                .contains("Would create 3 objects (1 validated");
        restore("-n", "stuck", "--yes").expect(0);
        assertThat(get("stuck", "configmap/held").at("/metadata/finalizers/0").asString())
                .isEqualTo("example.com/hold");
    }

    @Test
    void restoresOneObjectAndReportsRejections() throws Exception {
        var service =
                "{apiVersion: v1, kind: Service, metadata: {name: %s}, spec: {type: NodePort,"
                        + " clusterIP: 10.96.0.77, ports: [{port: 80, nodePort: 30007}]}}\n";
        create(
                "single",
                service.formatted("old")
                        + "{apiVersion: v1, kind: ConfigMap, metadata: {name: owned}}\n"
                        + "{apiVersion: v1, kind: ConfigMap, metadata: {name: other}}\n");
        own("single", "configmap/owned", "service/old");
        delete("-n", "single", "service/old", "configmap/other", "--cascade=foreground");
        plane.apply(documents("single", service.formatted("new")));
        plane.kubectl("create", "quota", "none", "-n", "single", "--hard=services=1");

        assertThat(restore("service/old", "-n", "single", "--dry-run").expect(3).out())
                .contains("Cannot restore services/old", "quota");
        assertThat(restore("service/old", "-n", "single", "--yes").expect(3).err())
                .contains("no reference to its owner Service/old");
        delete("-n", "single", "quota/none");
        plane.kubectl(
                "patch",
                "-n",
                "single",
                "configmap/owned",
                "--type=merge",
                "-p",
                "{\"metadata\": {\"ownerReferences\": [{\"apiVersion\": \"v1\", \"kind\": \"Service\", \"name\": \"new\", \"uid\": %s}]}}"
                        .formatted(get("single", "service/new").at("/metadata/uid")));
        assertThat(restore("service/old", "-n", "single", "--yes").expect(3).err())
                .contains("gets a new cluster IP", "gets a new node port");

        var owned = get("single", "configmap/owned");
        assertThat(owned.at("/metadata/ownerReferences/0/uid"))
                .isEqualTo(get("single", "service/old").at("/metadata/uid"));
        assertThat(owned.at("/metadata/ownerReferences/1/name").asString()).isEqualTo("new");
        assertThat(owned.toString()).doesNotContain("owners-pending");
        assertThat(plane.kubectl("get", "-n", "single", "configmaps")).doesNotContain("other");
        restore("service/none", "-n", "single").expectRefusal(5, "no deletion of service/none");
        restore("namespace/single").expectRefusal(8, "no deletion of namespace/single");
    }

    @Test
    void refusesRawKeysUnlessOverridden() throws Exception {
        create(
                "raw",
                "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}\n"
                        + "{apiVersion: v1, kind: ConfigMap, metadata: {name: b}}\n");
        var uid = get("raw", "configmap/b").at("/metadata/uid");
        delete("-n", "raw", "configmap/a", "configmap/b");
        var command =
                "restore keys -c prod --into prod --yes --key /registry/configmaps/raw/%s"
                        + " --before-delete /registry/configmaps/raw/%<s";

        var refused =
                quorate.run(command.formatted("a").split(" "))
                        .expectRefusal(6, "bypasses the API server");
        run(refused.err()
                        .substring(refused.err().indexOf("quorate kube restore"))
                        .lines()
                        .toList()
                        .getFirst())
                .expect(0);
        long tenant = prod.put("/tenant/secrets/raw/a", "k8s:enc:aescbc:v1:key1:");
        awaitArchive();
        quorate.run(
                        ("restore keys -c prod --into prod --yes --prefix /tenant/ --to-revision "
                                        + tenant)
                                .split(" "))
                .expectRefusal(6, "bypasses the API server", "quorate restore plan -c prod");
        quorate.succeed(
                (command.formatted("b") + " --override kubernetes-keys --reason test").split(" "));

        assertThat(get("raw", "configmap/a").at("/metadata/name").asString()).isEqualTo("a");
        await(
                "the raw key",
                () -> get("raw", "configmaps").findValues("uid"),
                uids -> uids.contains(uid));
    }

    @Test
    void restoresTheBackupOfAnotherClusterOnlyAfterConfirmationByName() throws Exception {
        create("moved", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}\n");
        // For one revision, the history is that of a cluster with another UID.
        var key = "/registry/namespaces/kube-system";
        long foreign =
                prod.put(
                        key,
                        "{\"apiVersion\": \"v1\", \"kind\": \"Namespace\", \"metadata\": {\"name\":"
                                + " \"kube-system\", \"uid\": \"other\"}}");
        delete("-n", "moved", "configmap/a");
        quorate.succeed(
                "restore keys -c prod --into prod --yes --key %s --to-revision %d --on-conflict overwrite --override kubernetes-keys --reason test"
                        .formatted(key, foreign - 1)
                        .split(" "));

        restore("-n", "moved", "--yes", "--to-revision", Long.toString(foreign))
                .expectRefusal(
                        7, "may be another cluster", "other in the backup", "--confirm test");
        restore("-n", "moved", "--to-revision", Long.toString(foreign), "--confirm", "test")
                .expect(0);

        assertThat(get("moved", "configmap/a").at("/metadata/name").asString()).isEqualTo("a");
    }

    @Test
    void mergesTheFilesInKubeconfigAndLoadsFabric8OnlyForTheApiServer() throws Exception {
        create("merged", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}\n");
        delete("-n", "merged", "configmap/a");
        var current =
                JSON.readTree(plane.kubectl("config", "view", "-o", "json"))
                        .at("/contexts/0/context");
        var own =
                Files.writeString(
                        directory.resolve("own-context"),
                        "contexts: [{name: own, context: %s}]".formatted(current));
        var files = own + ":" + plane.kubeconfig();

        assertThat(
                        fabric8Classes(
                                files,
                                "kube restore -c prod configmap/a -n merged --context own --yes"))
                .isNotEmpty();

        assertThat(get("merged", "configmap/a").at("/metadata/name").asString()).isEqualTo("a");
        for (var command :
                List.of(
                        "kube restore --help",
                        "kube deleted -c prod",
                        "member list -c prod",
                        "backup list -c prod")) {
            assertThat(fabric8Classes(files, command)).as(command).isEmpty();
        }
    }

    @Test
    void reportsForbiddenObjectsAndContinues() throws Exception {
        create(
                "denied",
"""
{apiVersion: v1, kind: Secret, metadata: {name: a}}
{apiVersion: v1, kind: ConfigMap, metadata: {name: b}}
{apiVersion: v1, kind: Service, metadata: {name: c}, spec: {ports: [{port: 80}]}}
""");
        plane.apply(
                documents(
                        "denied",
"""
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: some}, rules: [{apiGroups: [""], resources: [namespaces, serviceaccounts, configmaps], verbs: [get]}, {apiGroups: [""], resources: [services], verbs: [get, create]}]}
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: some}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: some}, subjects: [{kind: ServiceAccount, name: default}]}
"""));
        var token = plane.kubectl("create", "token", "default", "-n", "denied").strip();
        var file =
                Files.writeString(
                        directory.resolve("denied.conf"),
                        Files.readString(plane.kubeconfig())
                                .replaceFirst(
                                        "users:.*",
                                        "users: [{name: admin, user: {token: %s}}]"
                                                .formatted(token)));
        var before = Long.toString(prod.put("/marker", ""));
        delete("-n", "denied", "secret/a", "configmap/b", "service/c");

        var restored =
                quorate.run(
                                command(
                                        file,
                                        "-n",
                                        "denied",
                                        "--to-revision",
                                        before,
                                        "--confirm",
                                        "test"))
                        .expect(3);

        assertThat(restored.out())
                .contains(
                        "Created 1 object",
                        "Cannot restore secrets/a: cannot check whether it exists: secrets \"a\" is"
                                + " forbidden",
                        "Cannot restore configmaps/b: configmaps is forbidden");
        assertThat(get("denied", "service/c").at("/metadata/name").asString()).isEqualTo("c");

        Files.writeString(file, Files.readString(file).replace(token, "wrong"));
        quorate.run(command(file, "service/c", "-n", "denied", "--yes"))
                .expectRefusal(1, "401 Unauthorized");
    }

    @Test
    void finishesAfterItWasKilled() throws Exception {
        create("killed", "{apiVersion: example.com/v1, kind: Widget, metadata: {name: gear}}\n");
        var owned =
                "{apiVersion: v1, kind: ConfigMap, metadata: {name: c%d, ownerReferences:"
                        + " [{apiVersion: example.com/v1, kind: Widget, name: gear, uid: %s}]}}\n";
        var uid = get("killed", "widget/gear").at("/metadata/uid");
        plane.apply(
                documents(
                        "killed",
                        IntStream.range(0, 200)
                                .mapToObj(i -> owned.formatted(i, uid))
                                .collect(Collectors.joining())));
        delete("namespace", "killed");
        var first = quorate.start(command(plane.kubeconfig(), "-n", "killed", "--yes"));
        assertThat(
                        first.awaitCondition(() ->
                                !plane.etcd()
                                        .etcdctl(
                                                "get",
                                                "/registry/configmaps/killed/c0",
                                                "--keys-only")
                                        .isBlank()))
                .isTrue();
        first.kill();
        assertThat(get("killed", "configmaps").toString()).contains("owners-pending");

        restore("-n", "killed", "--yes").expect(0);

        var restored = get("killed", "configmaps");
        var owner = get("killed", "widget/gear").at("/metadata/uid");
        assertThat(restored.findValues("uid")).filteredOn(owner::equals).hasSize(200);
        assertThat(restored.toString()).doesNotContain("owners-pending");
        assertThat(quorate.succeed("cluster", "history", "prod", "-o", "json").out())
                .contains("superseded by: kube restore -c prod --namespace killed");
    }

    @Test
    void returnsFieldsToTheirEarlierManagers() throws Exception {
        var objects =
                """
                {apiVersion: v1, kind: ConfigMap, metadata: {name: %s}, data: {%s}}
                {apiVersion: v1, kind: ServiceAccount, metadata: {name: default}, imagePullSecrets: [{name: %s}]}
                """;
        var clientSide =
                "{apiVersion: v1, kind: ConfigMap, metadata: {name: client}, data: {%s}}\n";
        create("managers", clientSide.formatted("a: old, b: old"));
        applyOnServer("managers", objects.formatted("server", "a: old, b: old", "old"));
        applyOnServer("managers", objects.formatted("interrupted", "a: old, b: old", "old"));
        delete("namespace", "managers");

        // What a restore leaves if it is killed after a creation, and a later change by a team.
        plane.kubectl("create", "namespace", "managers");
        plane.kubectl(
                "create",
                "configmap",
                "interrupted",
                "-n",
                "managers",
                "--field-manager=quorate",
                "--from-literal=a=old",
                "--from-literal=b=old");
        plane.kubectl(
                "patch",
                "configmap/interrupted",
                "-n",
                "managers",
                "--field-manager=team",
                "-p",
                "{\"data\": {\"b\": \"team\"}}");
        restore("-n", "managers", "--yes").expect(0);

        applyOnServer("managers", objects.formatted("server", "a: new", "new"));
        applyOnServer("managers", objects.formatted("interrupted", "a: new", "new"));
        plane.apply(documents("managers", clientSide.formatted("a: new")));
        assertThat(get("managers", "configmap/server").path("data")).hasToString("{\"a\":\"new\"}");
        assertThat(get("managers", "configmap/client").path("data")).hasToString("{\"a\":\"new\"}");
        assertThat(get("managers", "configmap/interrupted").path("data"))
                .hasToString("{\"a\":\"new\",\"b\":\"team\"}");
    }

    @Test
    void suggestsTheLastContentAndLeavesAnEarlierDeletionAlone() throws Exception {
        create(
                "leak",
                """
                {apiVersion: v1, kind: Secret, metadata: {name: token}}
                {apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {color: old}}
                """);
        var start = Instant.now();
        plane.kubectl("delete", "-n", "leak", "secret/token");
        plane.kubectl(
                "patch",
                "-n",
                "leak",
                "configmap/settings",
                "-p",
                "{\"data\": {\"color\": \"new\"}}");
        delete("-n", "leak", "configmap/settings");
        var typed =
                TestServices.system(quorate.environment(), InstantSource.system())
                        .activity(AgeIdentities.NONE)
                        .planRevert(
                                "prod",
                                start.minusSeconds(1),
                                Instant.now(),
                                "/registry/configmaps/leak/");

        run(RemedyJson.text(incident("configmaps/settings in namespace leak").path("restore")))
                .expect(0);

        assertThat(get("leak", "configmap/settings").at("/data/color").asString()).isEqualTo("new");
        assertThat(get("leak", "secrets").path("items")).isEmpty();
        assertThat(typed.commands().getFirst().command().text())
                .matches("quorate kube revert configmaps -c prod -n leak --since .* --dry-run");
    }

    @Test
    void restoresObjectsThatKubernetesCompletes() throws Exception {
        create(
                "special",
"""
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}, imagePullSecrets: [{name: registry}]}
{apiVersion: v1, kind: Secret, metadata: {name: token, annotations: {kubernetes.io/service-account.name: default}}, type: kubernetes.io/service-account-token}
{apiVersion: v1, kind: Service, metadata: {name: headless}, spec: {clusterIP: None, selector: {app: db}}}
""");
        var oldToken = awaitToken();
        delete("namespace", "special");
        create("special", "{apiVersion: v1, kind: ConfigMap, metadata: {name: new}}\n");

        restore("-n", "special", "--dry-run").expect(0);
        restore("-n", "special", "--yes").expect(0);

        assertThat(awaitToken()).isNotEqualTo(oldToken);
        assertThat(get("special", "service/headless").at("/spec/clusterIP").asString())
                .isEqualTo("None");
        assertThat(
                        get("special", "serviceaccount/default")
                                .at("/imagePullSecrets/0/name")
                                .asString())
                .isEqualTo("registry");
        assertThat(restore("-n", "special", "--yes").expect(0).out()).contains("Created 0 objects");
    }

    private static String awaitToken() {
        return await(
                "the token",
                () -> get("special", "secret/token").at("/data/token").asString(""),
                token -> !token.isEmpty());
    }

    @Test
    void includesEndpointsAndReportsUnreadableObjectsThatMayBeOwned() throws Exception {
        create(
                "external",
"""
{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {ports: [{port: 80}]}}
{apiVersion: v1, kind: Endpoints, metadata: {name: db}, subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{port: 80}]}]}
{apiVersion: v1, kind: Secret, metadata: {name: owned}}
{apiVersion: v1, kind: Secret, metadata: {name: intact}}
""");
        own("external", "secret/owned", "service/db");
        delete("-n", "external", "service/db", "--cascade=foreground");

        var restored =
                quorate.run(
                                ("kube restore -c prod service/db -n external --yes --kubeconfig "
                                                + plane.kubeconfig())
                                        .split(" "))
                        .expect(3);

        assertThat(restored.out())
                .contains("Created 2 objects", "1 failed", "secrets/owned: cannot check its owner");
        assertThat(plane.kubectl("get", "-n", "external", "endpoints/db")).contains("192.0.2.1");
    }

    @Test
    void printsADeletedJobSoThatKubectlCreatesIt() throws Exception {
        create(
                "batch",
                "{apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: {template: {spec:"
                        + " {restartPolicy: Never, containers: [{name: main, image:"
                        + " localhost/none}]}}}}\n");
        own("batch", "job/a", "serviceaccount/default");
        delete("-n", "batch", "job/a");

        var job =
                quorate.succeed(
                        "kube get job/a -c prod -n batch --before-delete /registry/jobs/batch/a"
                                .split(" "));

        assertThat(restore("job/a", "-n", "batch", "--dry-run").expect(0).out())
                .as("a named object is not left to its controller")
                .contains("Would create 1 object");
        assertThat(plane.apply(job.out())).contains("job.batch/a created");
    }

    @Test
    void restoresWhatTheResourcesOfADefinitionOwnInAServedVersion() throws Exception {
        plane.apply(definition("Store"));
        plane.kubectl("wait", "crd/stores.example.com", "--for=condition=Established");
        create(
                "owners",
                """
                {apiVersion: example.com/v1, kind: Store, metadata: {name: a}}
                {apiVersion: example.com/v1, kind: Store, metadata: {name: b}}
                {apiVersion: v1, kind: Secret, metadata: {name: login}}
                {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
                """);
        own("owners", "secret/login", "store/a");
        own("owners", "pvc/data", "secret/login");
        var reference =
                "{\"metadata\": {\"ownerReferences\": [{\"apiVersion\": \"example.com/v1\","
                        + " \"kind\": \"Store\", \"name\": \"a\", \"uid\": %s}]}}";
        plane.kubectl(
                "patch",
                "-n",
                "owners",
                "store/b",
                "--type=merge",
                "-p",
                reference.formatted(get("owners", "store/a").at("/metadata/uid")));
        plane.apply(
                definition("Store")
                                .replace(
                                        "served: true, storage: true",
                                        "served: false, storage: false")
                        + definition("Store").lines().toList().getLast().replace("v1", "v2"));
        var before = Long.toString(prod.put("/marker", ""));
        plane.kubectl("delete", "crd/stores.example.com");
        // The garbage collector cannot resolve an owner in a version that is not served.
        delete("-n", "owners", "secret/login", "pvc/data", "--ignore-not-found");

        var restored =
                restore("crd/stores.example.com", "--to-revision", before, "--yes").expect(0);

        assertThat(restored.err())
                .containsSubsequence(
                        "secrets/login",
                        "persistentvolumeclaims/data",
                        "stores.example.com/b",
                        "stores.example.com/a",
                        "as example.com/v2");
        assertThat(restored.out()).contains("Created 5 objects");
        assertThat(
                        get("owners", "secret/login")
                                .at("/metadata/ownerReferences/0/apiVersion")
                                .asString())
                .isEqualTo("example.com/v2");
    }

    @Test
    void keepsTheAddressesAndPortsThatAreFree() throws Exception {
        create(
                "ports",
                "{apiVersion: v1, kind: Service, metadata: {name: old}, spec: {type: LoadBalancer,"
                    + " externalTrafficPolicy: Local, healthCheckNodePort: 30013, ipFamilyPolicy:"
                    + " RequireDualStack, clusterIP: 10.96.0.78, clusterIPs: [10.96.0.78,"
                    + " 'fd00:96::78'], ports: [{name: a, port: 80, nodePort: 30011}, {name: b,"
                    + " port: 81, nodePort: 30012}]}}");
        delete("-n", "ports", "service/old");
        // The API server's repair loop may allocate the address of a short-lived Service again.
        plane.kubectl("delete", "ipaddress", "10.96.0.78", "fd00:96::78", "--ignore-not-found");
        plane.apply(
                documents(
                        "ports",
                        "{apiVersion: v1, kind: Service, metadata: {name: new}, spec: {type:"
                                + " NodePort, clusterIP: 10.96.0.78, ports: [{port: 80, nodePort:"
                                + " 30011}]}}"));

        var restored = restore("service/old", "-n", "ports", "--yes").expect(3);

        var spec = get("ports", "service/old").path("spec");
        assertThat(spec.at("/ports/1/nodePort").asInt()).isEqualTo(30012);
        assertThat(spec.at("/healthCheckNodePort").asInt()).isEqualTo(30013);
        assertThat(spec.at("/clusterIPs/1").asString()).as("%s", restored).isEqualTo("fd00:96::78");
    }

    @Test
    void keepsTheFirstAddressIfTheSecondIsTaken() throws Exception {
        var service =
                "{apiVersion: v1, kind: Service, metadata: {name: %s}, spec: {ipFamilyPolicy:"
                    + " RequireDualStack, clusterIP: %s, clusterIPs: [%<s, 'fd00:96::88'], ports:"
                    + " [{port: 80}]}}";
        create("pairs", service.formatted("old", "10.96.0.88"));
        delete("-n", "pairs", "service/old");
        plane.kubectl("delete", "ipaddress", "10.96.0.88", "fd00:96::88", "--ignore-not-found");
        plane.apply(documents("pairs", service.formatted("new", "10.96.0.89")));

        var restored = restore("service/old", "-n", "pairs", "--yes").expect(3);

        // The API server leaks the free address of a refused pair only sometimes. The cause shows
        // every time that Quorate did not request the pair.
        assertThat(restored.err().replaceAll("\\s+", " "))
                .contains("gets a new second cluster IP: spec.clusterIPs: IP fd00:96::88");
        assertThat(get("pairs", "service/old").at("/spec/clusterIP").asString())
                .as("%s", restored)
                .isEqualTo("10.96.0.88");
    }

    @Test
    void namesTheWebhookThatRejectsItsOwnServer() throws Exception {
        create(
                "policy",
                """
                {apiVersion: apps/v1, kind: Deployment, metadata: {name: hook}, spec: {selector: {matchLabels: {app: hook}}, template: {metadata: {labels: {app: hook}}, spec: %s}}}
                {apiVersion: v1, kind: ConfigMap, metadata: {name: rules}}
                """
                        .formatted(POD));
        plane.apply(
                "{apiVersion: admissionregistration.k8s.io/v1, kind:"
                    + " ValidatingWebhookConfiguration, metadata: {name: guard}, webhooks: [{name:"
                    + " check.example.com, sideEffects: None, admissionReviewVersions: [v1],"
                    + " clientConfig: {service: {namespace: policy, name: hook}},"
                    + " namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: policy}},"
                    + " rules: [{apiGroups: [''], apiVersions: [v1], operations: [CREATE],"
                    + " resources: [pods, configmaps]}]}]}");
        delete("namespace", "policy");

        var restored = restore("-n", "policy", "--yes").expect(3);

        var cause = "a webhook of validatingwebhookconfigurations/guard rejects its own server";
        assertThat(restored.out())
                .contains(
                        "configmaps/rules: " + cause,
                        "deployments/hook: created, but its Pods are not admitted: " + cause);
        plane.kubectl(
                restored.err()
                        .replaceFirst("(?s).*next:  kubectl (.*?)  #.*", "$1")
                        .replace("'", "")
                        .split(" "));
        // The backups have the new namespace, and the cluster is ahead of them again.
        awaitArchive();
        prod.put("/marker", "");
        restore("-n", "policy", "--yes").expect(0);
    }

    @Test
    void restoresOneTenantAndABuiltInKindOfAnOldVersion() throws Exception {
        plane.kubectl("create", "namespace", "shared");
        var key = "/tenant-a/roles/shared/reader";
        prod.put(
                key,
                "{\"apiVersion\": \"rbac.authorization.k8s.io/v1beta1\", \"kind\": \"Role\","
                        + " \"metadata\": {\"name\": \"reader\"}}");
        plane.etcd().etcdctl("del", key);
        awaitArchive();

        assertThat(quorate.succeed("kube", "deleted", "-c", "prod").out()).doesNotContain("shared");
        assertThat(
                        quorate.succeed(
                                        "kube",
                                        "deleted",
                                        "-c",
                                        "prod",
                                        "--etcd-prefix",
                                        "/tenant-a")
                                .err())
                .containsPattern("roles/reader -c prod -n shared .* --etcd-prefix /tenant-a");
        restore("role/reader", "-n", "shared", "--etcd-prefix", "/tenant-a", "--confirm", "test")
                .expect(0);

        assertThat(get("shared", "role/reader").path("kind").asString()).isEqualTo("Role");
    }

    private static String definition(String kind) {
        return """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: %2$ss.example.com}
        spec:
          group: example.com
          scope: Namespaced
          names: {kind: %1$s, plural: %2$ss}
          versions:
          - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
        """
                .formatted(kind, kind.toLowerCase(Locale.ROOT));
    }

    /// @param objects one object per line
    private static void create(String namespace, String objects) throws Exception {
        plane.kubectl("create", "namespace", namespace);
        plane.kubectl("wait", "-n", namespace, "serviceaccount/default", "--for=create");
        plane.apply(documents(namespace, objects));
    }

    private static void applyOnServer(String namespace, String objects) throws Exception {
        Path file =
                Files.writeString(directory.resolve("apply.yaml"), documents(namespace, objects));
        plane.kubectl("apply", "--server-side", "--field-manager=gitops", "-f", file.toString());
    }

    private static String documents(String namespace, String objects) {
        return objects.lines()
                .map(line ->
                        "---\n"
                                + line.replaceFirst(
                                        "metadata: \\{", "$0namespace: " + namespace + ", ")
                                + "\n")
                .collect(Collectors.joining());
    }

    private static void own(String namespace, String object, String ownerName) throws Exception {
        var owner = get(namespace, ownerName);
        var patch =
                "{\"metadata\": {\"ownerReferences\": [{\"apiVersion\": %s, \"kind\": %s, \"name\":"
                    + " %s, \"uid\": %s, \"controller\": true, \"blockOwnerDeletion\": true}]}}";
        plane.kubectl(
                "patch",
                "-n",
                namespace,
                object,
                "--type=merge",
                "-p",
                patch.formatted(
                        owner.path("apiVersion"),
                        owner.path("kind"),
                        owner.at("/metadata/name"),
                        owner.at("/metadata/uid")));
    }

    /// Deletes objects, and waits until that is archived.
    private static void delete(String... arguments) throws Exception {
        plane.kubectl(
                Stream.concat(Stream.of("delete"), Stream.of(arguments)).toArray(String[]::new));
        awaitArchive();
    }

    private static void awaitArchive() throws Exception {
        long revision = prod.put("/marker", "");
        await(
                "the archive",
                () ->
                        quorate.run(
                                        "restore",
                                        "plan",
                                        "-c",
                                        "prod",
                                        "--to-revision",
                                        Long.toString(revision))
                                .exitCode(),
                code -> code == 0);
    }

    /// Waits until the garbage collector has deleted an object whose owner has an unknown UID.
    private static void awaitGarbageCollector(String namespace) throws Exception {
        plane.apply(
                documents(
                        namespace,
                        "{apiVersion: v1, kind: ConfigMap, metadata: {name: orphan,"
                            + " ownerReferences: [{apiVersion: example.com/v1, kind: Widget, name:"
                            + " gear, uid: old}]}}"));
        await(
                "the garbage collector",
                () -> plane.kubectl("get", "-n", namespace, "configmaps"),
                names -> !names.contains("orphan"));
    }

    private static JsonNode get(String namespace, String what) throws Exception {
        return JSON.readTree(plane.kubectl("get", "-n", namespace, what, "-o", "json"));
    }

    /// Returns the objects without the fields that the server assigns.
    private static JsonNode contents(String namespace) throws Exception {
        var items =
                get(
                                namespace,
                                "deployments,services,configmaps,secrets,serviceaccounts,roles,rolebindings,widgets")
                        .path("items");
        for (var field :
                List.of("uid", "resourceVersion", "creationTimestamp", "generation", "status")) {
            while (items.findParent(field) instanceof ObjectNode parent) {
                parent.remove(field);
            }
        }
        return items;
    }

    private static JsonNode incident(String summary) {
        var found = quorate.succeed("kube", "deleted", "-c", "prod", "-o", "json").json();
        return found.path("items")
                .valueStream()
                .filter(item -> item.path("summary").asString().equals(summary))
                .findFirst()
                .orElseThrow(() -> new AssertionError(summary + " is not in " + found));
    }

    private static CommandRun restore(String... arguments) {
        return quorate.run(command(plane.kubeconfig(), arguments));
    }

    private static String[] command(Path kubeconfig, String... arguments) {
        var options =
                Stream.of(
                        "kube",
                        "restore",
                        "-c",
                        "prod",
                        "--kubeconfig",
                        kubeconfig.toString(),
                        "--encryption-config",
                        plane.encryptionConfig().toString());
        return Stream.concat(options, Stream.of(arguments)).toArray(String[]::new);
    }

    private static void setStatus(String namespace, String object, String status) throws Exception {
        plane.kubectl(
                "patch",
                "-n",
                namespace,
                object,
                "--subresource=status",
                "--type=merge",
                "-p",
                "{\"status\": " + status + "}");
    }

    /// Runs a revert or a restore that Quorate suggested, and lets it write.
    private static CommandRun run(String suggested) {
        assertThat(suggested).matches("quorate kube (revert|restore) .*");
        String command =
                "%s --yes --kubeconfig %s --encryption-config %s"
                        .formatted(
                                suggested.replaceFirst("quorate ", "").replace(" --dry-run", ""),
                                plane.kubeconfig(),
                                plane.encryptionConfig());
        return quorate.run(command.split(" "));
    }

    /// Runs a command as a process, and returns the classes of fabric8 that it has loaded.
    private static List<String> fabric8Classes(String kubeconfig, String command) throws Exception {
        var log = directory.resolve("classes.log");
        var wrapper =
                List.of(
                        "env",
                        "KUBECONFIG=" + kubeconfig,
                        "QUORATE_JAVA_OPTS=-Xlog:class+load:file=" + log);
        quorate.startThrough(wrapper, command.split(" ")).await().expect(0);
        return Files.readAllLines(log).stream()
                .filter(line -> line.contains(" io.fabric8."))
                .toList();
    }
}
