package dev.quorate.tests.hosts.helm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.codec.SpecOrigin;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Checks the manifests that Helm renders from the chart, without a Kubernetes cluster.
class HelmChartTest {
    private static final String RECIPIENT =
            "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";

    @TempDir private static Path directory;

    private static Workstation workstation;

    @BeforeAll
    static void writeValues() throws IOException {
        workstation = Workstation.in(directory);
        Files.writeString(
                directory.resolve("endpoints"),
                """
                cluster:
                  spec:
                    external: {endpoints: ["https://etcd.milvus.svc:2379"]}
                    backup: {store: "s3://etcd-backups", encryption: {enabled: false}}
                """);
        Files.writeString(
                directory.resolve("undecided"),
                Files.readString(directory.resolve("endpoints"))
                        .replace(", encryption: {enabled: false}", ""));
        Files.writeString(
                directory.resolve("controlPlane"),
                """
                mode: controlPlane
                cluster: {spec: {backup: {store: "s3://etcd-backups", encryption: {recipients: [%s]}}}}
                """
                        .formatted(RECIPIENT));
        Files.writeString(
                directory.resolve("repair"),
                """
                cluster: {spec: {external: {statefulSet: {name: etcd}}}}
                rbac: {restoreStatefulSet: true}
                """);
        Files.writeString(
                directory.resolve("everything"),
                """
                cluster:
                  name: "123"
                  spec:
                    external: {statefulSet: {name: etcd, namespace: milvus}}
                    backup: {archive: {flushBytes: 8388608}, retention: {thinAfter: 2d}, snapshots: {cron: "*/5 * * * *"}}
                signingKey: {existingSecret: key}
                store: {existingSecret: store}
                identity: {existingSecret: identity}
                etcd: {tlsSecret: client, passwordSecret: root, passwordKey: etcd-root-password}
                daemon: {existingSecret: daemon}
                persistence: {sizeLimit: 40Gi}
                rbac: {restoreStatefulSet: true, restoreObjects: true, revertObjects: true}
                serviceMonitor: {enabled: true, labels: {release: prometheus}}
                prometheusRule: {enabled: true}
                grafanaDashboard: {enabled: true}
                networkPolicy: {enabled: true, ingressFrom: [{podSelector: {}}], egress: [{ports: [{port: 2379}]}]}
                imagePullSecrets: [{name: registry}]
                extraEnv: [{name: AWS_REGION, value: eu-1}]
                podLabels: {etcd-client: "true"}
                podAnnotations: {team: sre}
                """);
    }

    @ParameterizedTest
    @ValueSource(strings = {"endpoints", "controlPlane", "repair", "endpoints -f everything"})
    void passesLint(String values) {
        assertThat(workstation.succeed("helm lint --strict $CHART -f %s 2>&1".formatted(values)))
                .contains("0 chart(s) failed")
                .doesNotContain("invalid values");
    }

    @Test
    void endpointsModeMeetsTheRestrictedStandard() {
        for (var pod : pods(render("-f endpoints -f everything"))) {
            assertThat(pod.propertyNames()).doesNotContain("hostNetwork", "hostPID", "hostIPC");
            assertThat(pod.findValues("hostPath")).isEmpty();
            assertThat(pod.at("/securityContext/runAsNonRoot").asBoolean()).isTrue();
            assertThat(pod.at("/securityContext/seccompProfile/type").asString())
                    .isEqualTo("RuntimeDefault");
            assertHasNoPrivileges(pod);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"endpoints", "controlPlane"})
    void grantsNoApiRightsByDefault(String mode) {
        var objects = render("-f " + mode);

        assertThat(objects.stream().map(object -> object.path("kind").asString()))
                .containsExactlyInAnyOrder(
                        "ServiceAccount", "Secret", "ConfigMap", "Deployment", "Pod", "Job");
        assertThat(pods(objects))
                .extracting(pod -> pod.path("automountServiceAccountToken").asBoolean(true))
                .containsOnly(false);
    }

    @Test
    void controlPlaneModeMountsNoCaKeyAndListensOnLoopback() {
        var objects = render("-f controlPlane");

        assertThat(pods(objects).getLast().findValues("hostPath")).isEmpty();
        for (var pod : pods(objects).subList(0, 2)) {
            assertThat(pod.findValues("hostPath"))
                    .extracting(volume -> volume.path("path").asString())
                    .containsExactly(
                            "/etc/kubernetes/pki/etcd/ca.crt",
                            "/etc/kubernetes/pki/etcd/healthcheck-client.crt",
                            "/etc/kubernetes/pki/etcd/healthcheck-client.key");
            assertHasNoPrivileges(pod);
        }
        assertThat(only(objects, "Deployment").toString()).contains("--listen=127.0.0.1:7380");
        assertThat(spec(objects).access().installation())
                .isEqualTo(AdoptedAccess.InstallationKind.KUBEADM);
    }

    @Test
    void testStoresNoSnapshotThatNoArchiverCanConfirm() {
        String withArchive =
                only(render("-f endpoints"), "Pod").at("/spec/containers/0/command/2").asString();
        String without =
                only(render("-f endpoints --set cluster.spec.backup.archive.enabled=false"), "Pod")
                        .at("/spec/containers/0/command/2")
                        .asString();

        assertThat(withArchive.strip()).endsWith("\nexec quorate backup now -c prod");
        assertThat(without.strip())
                .endsWith("backup now -c prod --store file:///var/lib/quorate/test");
    }

    @Test
    void releaseWithoutAStoreTakesNoBackupsAndSaysSo() {
        List<JsonNode> objects = render("-f repair");
        String notes =
                workstation
                        .succeed("helm install prod $CHART --dry-run=client -f repair")
                        .replaceFirst("(?s).*NOTES:", "");

        assertThat(spec(objects).backup().snapshots()).isEmpty();
        assertThat(spec(objects).backup().archive()).isEmpty();
        assertThat(objects)
                .as("the pod of helm test, which would report a backup")
                .noneMatch(object -> object.path("kind").asString().equals("Pod"));
        assertThat(notes)
                .contains("NO BACKUPS", "cluster status", "member replace POD", "dr recover-quorum")
                .doesNotContain("helm test", "restore run");
    }

    @Test
    void azureStoreReachesTheSpecAndTheRestoreCommands() {
        String endpoint = "https://acme.blob.core.usgovcloudapi.net";
        String values =
                "-f endpoints --set"
                    + " cluster.spec.backup.store=azure://acme/etcd,cluster.spec.backup.azure.endpoint="
                        + endpoint;

        String notes =
                workstation
                        .succeed("helm install prod $CHART --dry-run=client " + values)
                        .replaceFirst("(?s).*NOTES:", "");

        assertThat(spec(render(values)).backup().store().orElseThrow().id())
                .isEqualTo("azure://acme/etcd at " + endpoint);
        assertThat(notes)
                .contains(
                        "--store azure://acme/etcd --azure-endpoint " + endpoint,
                        "adopt --deployment");
    }

    @ParameterizedTest
    @CsvSource({"restore, get create patch", "revert, get create patch delete"})
    void mayDeleteObjectsOnlyForARevert(String action, String verbs) {
        List<JsonNode> objects =
                render("-f controlPlane --set rbac.%sObjects=true".formatted(action));
        JsonNode role = only(objects, "ClusterRole");

        assertThat(role.at("/rules/0/verbs").valueStream().map(JsonNode::asString))
                .containsExactly(verbs.split(" "));
        assertThat(role.at("/rules/1/verbs")).hasToString("[\"bind\",\"escalate\"]");
        assertThat(only(objects, "ClusterRoleBinding").at("/roleRef/name"))
                .isEqualTo(role.at("/metadata/name"));
        assertThat(
                        only(objects, "Deployment")
                                .at("/spec/template/spec/automountServiceAccountToken")
                                .asBoolean())
                .isTrue();
    }

    @Test
    void mayPatchOnlyTheStatefulSetAndItsPods() {
        List<JsonNode> patching =
                only(render("-f repair"), "Role")
                        .path("rules")
                        .valueStream()
                        .filter(rule -> rule.path("verbs").toString().contains("patch"))
                        .toList();

        assertThat(patching)
                .extracting(rule -> rule.path("resources") + " " + rule.path("resourceNames"))
                .map(text -> text.replace("\"", ""))
                .containsExactly(
                        "[statefulsets] [etcd]",
                        "[pods] [etcd-0,etcd-1,etcd-2,etcd-3,etcd-4,etcd-5,etcd-6]");
    }

    @Test
    void rendersASpecThatNamesTheMountedSecrets() {
        var objects = render("-f endpoints -f everything");
        var spec = spec(objects);
        var external = spec.access();
        var mounted = new ArrayList<Path>();
        var pod = pods(objects).getFirst();
        for (var mount : pod.at("/containers/0/volumeMounts")) {
            pod.path("volumes")
                    .valueStream()
                    .filter(volume -> volume.path("name").equals(mount.path("name")))
                    .flatMap(volume -> volume.at("/secret/items").valueStream())
                    .forEach(item ->
                            mounted.add(
                                    Path.of(
                                            mount.path("mountPath").asString(),
                                            item.path("path").asString())));
        }

        assertThat(spec.name()).isEqualTo("123");
        assertThat(mounted)
                .contains(
                        external.caFile().orElseThrow(),
                        external.client().orElseThrow().certFile(),
                        external.client().orElseThrow().keyFile(),
                        external.login().orElseThrow().passwordFile());
        assertThat(objects).noneMatch(object -> object.path("kind").asString().equals("Secret"));
        assertThat(only(objects, "Role").at("/metadata/namespace").asString()).isEqualTo("milvus");
    }

    @Test
    void completesTheStatefulSetWithItsOwnNamespaceAndImage() {
        var objects =
                render(
                        "-f endpoints --set"
                                + " cluster.spec.external.statefulSet.name=etcd,image.tag=1.2.3");

        assertThat(only(objects, "ConfigMap").at("/data/cluster.yaml").asString())
                .contains("namespace: backup", "image: localhost/quorate:1.2.3");
    }

    @ParameterizedTest
    @CsvSource({
        "milvus, my-release-etcd, false",
        "apisix, apisix-etcd, false",
        "bitnami, my-release-etcd, true"
    })
    void exampleNeedsNoEndpointAndAllowsARestore(String example, String name, boolean password) {
        var objects = render(example(example));

        assertThat(spec(objects).backup().recipients()).containsExactly(RECIPIENT);
        var external = spec(objects).access();

        assertThat(external.endpoints())
                .containsExactly(URI.create("http://%s.backup.svc:2379".formatted(name)));
        assertThat(external.login().isPresent()).isEqualTo(password);
        assertThat(only(objects, "Role").toString()).contains(name, "pods/log");
    }

    private static String example(String name) {
        return "-f $CHART/examples/%s.yaml --set 'cluster.spec.backup.encryption.recipients={%s}'"
                .formatted(name, RECIPIENT);
    }

    /// Only the pod knows whether the key has a repository, which must continue.
    @Test
    void warnsOfAMissingChoiceOfEncryptionWithAnExistingKey() {
        String install =
                "helm install prod $CHART --dry-run=client --set signingKey.existingSecret=key -f ";

        assertThat(workstation.succeed(install + "undecided"))
                .contains("a new repository gets NO BACKUPS");
        assertThat(workstation.succeed(install + "endpoints")).doesNotContain("NO BACKUPS");
    }

    @Test
    void derivedEndpointFollowsTheNamespaceAndTls() {
        var objects =
                render(
                        example("milvus")
                                + " --set"
                                + " cluster.spec.external.statefulSet.namespace=db,etcd.tlsSecret=client");

        assertThat(spec(objects).access().endpoints())
                .containsExactly(URI.create("https://my-release-etcd.db.svc:2379"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "{runAsUser: null, runAsGroup: null, fsGroup: null}"})
    void leavesTheIdsToThePlatform(String value) {
        for (var pod :
                pods(render("-f endpoints -f - <<<'podSecurityContext: %s'".formatted(value)))) {
            assertThat(pod.path("securityContext").propertyNames())
                    .containsExactlyInAnyOrder(
                            "runAsNonRoot", "seccompProfile", "fsGroupChangePolicy");
            assertHasNoPrivileges(pod);
        }
    }

    @Test
    void controlPlaneModeRunsAsRootWithTheGivenSelinuxType() {
        var expected =
                parse(
                                "{runAsUser: 0, runAsGroup: 0, seccompProfile: {type:"
                                        + " RuntimeDefault}, seLinuxOptions: {type: spc_t}}")
                        .getFirst();

        assertThat(
                        pods(
                                render(
                                        "-f controlPlane --set"
                                                + " podSecurityContext.seLinuxOptions.type=spc_t")))
                .extracting(pod -> pod.path("securityContext"))
                .containsOnly(expected);
    }

    @Test
    void limitsEachAlertToItsOwnRelease() {
        var expressions =
                only(render("-f endpoints -f everything"), "PrometheusRule")
                        .findValuesAsString("expr");

        assertThat(expressions)
                .contains(
                        "absent(quorate_daemon_active{namespace=\"backup\","
                                + " service=\"prod-quorate\"} == 1)")
                .noneMatch(
                        Pattern.compile("quorate_\\w++(?!\\{namespace=\"backup\")").asPredicate());
    }

    @Test
    void rulesHaveNoLinkByDefault() {
        JsonNode rules = only(render("-f endpoints -f everything"), "PrometheusRule");

        assertThat(rules.findValuesAsString("runbook_url")).isEmpty();
        assertThat(rules.findValuesAsString("docs")).contains("conditions.md#quorumlost");
    }

    @Test
    void rulesLinkToTheConfiguredPage() {
        String page = "https://example.com/conditions.html";

        JsonNode rules =
                only(
                        render(
                                "-f endpoints -f everything --set prometheusRule.runbookUrl="
                                        + page),
                        "PrometheusRule");

        assertThat(rules.findValuesAsString("runbook_url"))
                .contains(page + "#quorumlost", page + "#{{ $labels.reason | toLower }}")
                .allMatch(url -> url.startsWith(page + "#"));
    }

    @Test
    void keepsAGeneratedKeyAndPrintsItsFingerprint() throws IOException {
        var output = workstation.succeed("helm install prod $CHART --dry-run=client -f endpoints");
        var secret =
                only(
                        parse(
                                output.substring(output.indexOf("---"), output.indexOf("NOTES:"))
                                        .replace("MANIFEST:", "")),
                        "Secret");
        workstation.succeed(
                "umask 077; base64 -d >key.pem <<<" + secret.at("/data/key.pem").asString());

        assertThat(output)
                .contains(
                        "--trust "
                                + SigningKey.load(directory.resolve("key.pem"))
                                        .verifyingKey()
                                        .fingerprint());
        assertThat(secret.at("/metadata/annotations/helm.sh~1resource-policy").asString())
                .isEqualTo("keep");
        assertThat(secret.path("immutable").asBoolean()).isTrue();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    endpoints    | mode=sidecar                                    | /mode
                    endpoints    | rbac.restore=true                               | 'restore'
                    endpoints    | cluster.name=Prod                               | /cluster/name
                    endpoints    | cluster.spec.members=3                          | 'members'
                    endpoints    | cluster.spec.backup.retention.window=fortnight  | /cluster/spec/backup/retention/window
                    endpoints    | cluster.spec.external.endpoints={etcd:2379}     | /cluster/spec/external/endpoints/0
                    endpoints    | cluster.spec.backup.store=file:///var/lib/quorate/b | cluster.spec.backup.store: file:///var/lib/quorate/b would be deleted
                    endpoints    | cluster.spec.external.endpoints={http://e:1},etcd.tlsSecret=c | cluster.spec.external.endpoints: with TLS
                    endpoints    | rbac.restoreStatefulSet=true                    | cluster.spec.external.statefulSet.name: required
                    repair       | cluster.spec.replacement.automatic=true         | 'replacement'
                    repair       | rbac.restoreStatefulSet=false                   | without backups, set rbac.restoreStatefulSet=true
                    repair       | store.existingSecret=store                      | cluster.spec.backup.store: required, because
                    repair       | cluster.spec.backup.retention.keep=3            | cluster.spec.backup.store: required, because
                    undecided    | mode=endpoints                                  | cluster.spec.backup.encryption.recipients: required for a new repository
                    endpoints    | mode=controlPlane                               | cluster.spec.backup.encryption.recipients: required
                    controlPlane | cluster.spec.backup.encryption.enabled=false    | cluster.spec.backup.encryption.recipients: required
                    controlPlane | cluster.spec.drills.cron=0 2 * * 0              | identity.existingSecret: required
                    controlPlane | networkPolicy.enabled=true                      | networkPolicy.enabled: not allowed
                    controlPlane | mode=endpoints                                  | cluster.spec.external.endpoints: required
                    /dev/null    | mode=endpoints                                  | cluster.spec.backup.store: required
                    """)
    void namesAnInvalidValue(String file, String value, String expected) {
        var run =
                workstation.run(
                        "helm install prod $CHART --dry-run=client -f %s --set '%s'"
                                .formatted(file, value));

        assertThat(run.expect(1).err()).contains(expected);
    }

    @Test
    void acceptsADirectoryStoreOnlyOnAPersistentVolume() {
        String template =
                "helm template prod $CHART -f endpoints --set"
                        + " cluster.spec.backup.store=file:///b/etcd --set-json"
                        + " 'extraVolumeMounts=[{\"name\":\"b\",\"mountPath\":\"/b\"}]' --set-json"
                        + " 'extraVolumes=[{\"name\":\"b\",%s}]'";

        workstation.succeed(template.formatted("\"persistentVolumeClaim\":{\"claimName\":\"b\"}"));
        assertThat(workstation.run(template.formatted("\"emptyDir\":{}")).expect(1).err())
                .contains("file:///b/etcd would be deleted with the pod");
    }

    private static void assertHasNoPrivileges(JsonNode pod) {
        assertThat(pod.path("containers").values())
                .singleElement()
                .extracting(container -> container.path("securityContext"))
                .isEqualTo(
                        parse(
                                        "{allowPrivilegeEscalation: false, readOnlyRootFilesystem:"
                                                + " true, capabilities: {drop: [ALL]}}")
                                .getFirst());
    }

    /// Returns the specs of the pods of the daemon, the test and the check.
    private static List<JsonNode> pods(List<JsonNode> objects) {
        return List.of(
                only(objects, "Deployment").at("/spec/template/spec"),
                only(objects, "Pod").path("spec"),
                only(objects, "Job").at("/spec/template/spec"));
    }

    private static AdoptedSpec spec(List<JsonNode> objects) {
        var text =
                objects.stream()
                        .flatMap(object -> object.findValuesAsString("cluster.yaml").stream())
                        .findFirst();
        return (AdoptedSpec)
                new SpecReader(directory)
                        .read("cluster.yaml", text.orElseThrow(), SpecOrigin.USER)
                        .orThrow();
    }

    private static JsonNode only(List<JsonNode> objects, String kind) {
        var found =
                objects.stream()
                        .filter(object -> object.path("kind").asString().equals(kind))
                        .toList();
        assertThat(found).as(kind).hasSize(1);
        return found.getFirst();
    }

    private static List<JsonNode> render(String options) {
        return parse(workstation.succeed("helm template prod $CHART -n backup " + options));
    }

    private static List<JsonNode> parse(String yaml) {
        var objects = new ArrayList<JsonNode>();
        for (var document : new Load(LoadSettings.builder().build()).loadAllFromString(yaml)) {
            objects.add(JsonMapper.shared().valueToTree(document));
        }
        return objects;
    }
}
