package dev.quorate.restore.kubernetes;

import static dev.quorate.restore.kubernetes.TestObjects.TERMINATING;
import static dev.quorate.restore.kubernetes.TestObjects.controlledBy;
import static dev.quorate.restore.kubernetes.TestObjects.key;
import static dev.quorate.restore.kubernetes.TestObjects.object;
import static dev.quorate.restore.kubernetes.TestObjects.yaml;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.restore.kubernetes.IncidentDetector.Incident;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.ref.WeakReference;
import java.time.Instant;
import java.util.List;
import java.util.Map;

class IncidentDetectorTest {

    private static final LineageId LINEAGE = new LineageId("00000000000000aa-test1");

    private final IncidentDetector detector = new IncidentDetector(ObjectDecoder.DEFAULT);
    private Instant now = Instant.EPOCH;
    private long revision;
    private boolean timed = true;

    @Test
    void groupsANamespaceFromWhenItBeganToTerminate() {
        long began = update("namespaces/shop", TERMINATING);
        now = now.plusSeconds(3600);
        delete("secrets/shop/db");
        assertThat(incident().terminating()).isTrue();

        delete("namespaces/shop");

        assertThat(incident().terminating()).isFalse();

        assertThat(incident().first().revision()).isEqualTo(began);
        assertThat(incident().objects())
                .containsExactly(key("namespaces/shop"), key("secrets/shop/db"));
        assertThat(reverts())
                .containsExactly("kube revert -c prod -n shop --deleted --revisions 1-3");
    }

    @Test
    void includesObjectsThatWereDeletedJustBeforeTheirNamespace() {
        long began = delete("configmaps/shop/a");
        update("namespaces/shop", TERMINATING);
        delete("namespaces/shop");

        assertThat(reverts())
                .containsExactly("kube revert -c prod -n shop --deleted --revisions 1-3");
        assertThat(restores())
                .containsExactly("kube restore -c prod --namespace shop --to-revision 0");
        assertThat(incident().first().revision()).isEqualTo(began);
    }

    @Test
    void listsANamespaceThatHasAController() {
        update("namespaces/shop", TERMINATING + ", " + controlledBy("tenant"));
        delete("namespaces/shop");

        assertThat(incident().wholeNamespace()).isTrue();
    }

    @Test
    void separatesIncidentsByNamespaceAndByPauses() {
        delete("secrets/shop/a");
        delete("secrets/lab/a");
        now = now.plusSeconds(5);
        delete("secrets/shop/b");
        now = now.plusSeconds(6);
        delete("secrets/shop/c");

        assertThat(reverts())
                .containsExactly(
                        "kube revert -c prod -n shop --deleted --revisions 1-3",
                        "kube revert secrets/a -c prod -n lab --deleted --revisions 2",
                        "kube revert secrets/c -c prod -n shop --deleted --revisions 4");
        assertThat(restores())
                .containsExactly(
                        "kube restore secrets/a -c prod -n shop --to-revision 0",
                        "kube restore secrets/b -c prod -n shop --to-revision 2",
                        "kube restore secrets/a -c prod -n lab --to-revision 1",
                        "kube restore secrets/c -c prod -n shop --to-revision 3");
    }

    @Test
    void separatesAnObjectThatWasUpdatedAfterTheLastDeletion() {
        delete("secrets/shop/token");
        update("configmaps/shop/settings", "");
        delete("configmaps/shop/settings");

        assertThat(reverts())
                .last()
                .isEqualTo(
                        "kube revert configmaps/settings -c prod -n shop --deleted --revisions 3");
        assertThat(restores())
                .last()
                .isEqualTo("kube restore configmaps/settings -c prod -n shop --to-revision 2");
    }

    @Test
    void restoresEachObjectFromItsOwnRevisionIfOneHasChanged() {
        delete("secrets/shop/a");
        update("configmaps/shop/c", "");
        delete("secrets/shop/b");
        delete("configmaps/shop/c");

        assertThat(incident().objects()).hasSize(3);
        assertThat(restores())
                .hasSize(3)
                .endsWith("kube restore configmaps/c -c prod -n shop --to-revision 3");
    }

    @Test
    void measuresAPauseWithoutTimesByTheControllerManagersLease() {
        timed = false;
        delete("secrets/shop/token");
        for (int i = 0; i < 4; i++) {
            update("leases/kube-system/kube-controller-manager", "");
        }
        delete("configmaps/shop/a");
        delete("configmaps/shop/b");

        assertThat(reverts())
                .last()
                .isEqualTo("kube revert -c prod -n shop --deleted --revisions 6-7");
    }

    @Test
    void theEndOfASlowDeletionDoesNotJoinTheNextOne() {
        update("pods/shop/bare", TERMINATING);
        now = now.plusSeconds(30);
        delete("pods/shop/bare");
        delete("secrets/shop/db");

        assertThat(reverts())
                .containsExactly(
                        "kube revert pods/bare -c prod -n shop --deleted --revisions 1",
                        "kube revert secrets/db -c prod -n shop --deleted --revisions 3");
    }

    @Test
    void excludesAnotherIncidentWithinTheWindow() {
        delete("secrets/shop/a");
        update("apiextensions.k8s.io/customresourcedefinitions/gadgets.example.com", TERMINATING);
        delete("example.com/gadgets/shop/g");
        delete("secrets/shop/b");

        assertThat(reverts())
                .first()
                .isEqualTo(
                        "kube revert -c prod -n shop --exclude gadgets.example.com/g --deleted"
                                + " --revisions 1-4");
    }

    @Test
    void letsTheRestoreFindABeginningThatIsBeforeTheSearch() {
        delete("secrets/shop/db");
        delete("namespaces/shop");

        assertThat(reverts()).containsExactly("kube restore -c prod --namespace shop");
    }

    @Test
    void groupsADefinitionWithItsResourcesAndTheirDependents() {
        var definition = "apiextensions.k8s.io/customresourcedefinitions/gadgets.example.com";
        create("secrets/lab/login", "ownerReferences: [{name: a}]");
        update(definition, TERMINATING);
        delete("example.com/gadgets/lab/a");
        delete("example.com/gadgets/shop/b");
        delete(definition);
        delete("secrets/lab/login");

        assertThat(incident().objects()).hasSize(4);
        assertThat(reverts())
                .containsExactly(
                        "kube revert"
                            + " customresourcedefinitions.apiextensions.k8s.io/gadgets.example.com"
                            + " gadgets.example.com secrets -c prod -n lab -n shop --deleted"
                            + " --revisions 2-6");
    }

    @Test
    void leavesOutAPodOfAControllerButListsABarePodThatWasStopped() {
        create("pods/shop/web-0", controlledBy("set"));
        delete("pods/shop/web-0");
        long began = update("pods/shop/bare", TERMINATING);
        // The kubelet sets this phase after it has stopped the containers.
        var stopped =
                yaml("kind: Pod, metadata: {%s}, status: {phase: Failed}".formatted(TERMINATING));
        change(KeyEvent.Kind.CHANGED, "pods/shop/bare", stopped.toString());
        delete("pods/shop/bare");

        assertThat(incident().objects()).containsExactly(key("pods/shop/bare"));
        assertThat(incident().first().revision()).isEqualTo(began);
        assertThat(detector.routine()).isOne();
    }

    @ParameterizedTest
    @CsvSource({
        "leases/shop/leader, 0",
        "events/shop/a, 0",
        "pods/shop/web-x7k2p, 0",
        "jobs/shop/report-29451234, 0",
        "jobs/shop/import-20260102, 1",
        "pods/shop/web-debug, 1",
        "secrets/shop/web-x7k2p, 1"
    })
    void classifiesAnUnseenObjectByItsKey(String path, int incidents) {
        delete(path);

        assertThat(detector.incidents()).hasSize(incidents);
    }

    @Test
    void leavesOutTheReleaseThatAHelmUpgradeDeletes() {
        delete("secrets/shop/sh.helm.release.v1.web.v1");
        create("secrets/shop/sh.helm.release.v1.other.v2", "");
        assertThat(detector.incidents()).hasSize(1);

        // Helm's Secrets are often encrypted, so the name must suffice.
        change(
                KeyEvent.Kind.CREATED,
                "secrets/shop/sh.helm.release.v1.web.v2",
                "k8s:enc:kms:v2:a:b");

        assertThat(detector.incidents()).isEmpty();
    }

    @Test
    void leavesOutAnObjectThatItsControllerCreatesAgain() {
        delete("deployments/shop/web");
        create("deployments/shop/web", controlledBy("operator"));

        assertThat(detector.incidents()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"specs, endpoints", "endpoints, specs"})
    void listsAServiceWithoutItsEndpoints(String first, String second) {
        delete("services/" + first + "/shop/web");
        delete("services/" + second + "/shop/web");

        assertThat(incident().objects()).containsExactly(key("services/specs/shop/web"));
        assertThat(reverts())
                .containsExactly("kube revert -c prod -n shop --deleted --revisions 1-2");
    }

    @Test
    void recognizesKubernetesByItsValues() {
        change(KeyEvent.Kind.CREATED, "hosts/web", "{\"port\": 80}");
        assertThat(detector.sawKubernetes()).isFalse();

        create("pods/shop/a", "");
        assertThat(detector.sawKubernetes()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                TERMINATING + ", deletionGracePeriodSeconds: 4000000000000000000",
                "deletionTimestamp: soon",
                "deletionTimestamp: '-1000000000-01-01T00:00:00Z'"
            })
    void reportsAnOddObjectOnceAndContinues(String metadata) {
        update("pods/shop/odd", metadata);
        update("pods/shop/odd", metadata);
        change(KeyEvent.Kind.CHANGED, "secrets/shop/db", "k8s:enc:kms:v2:a:b");
        delete("pods/shop/odd");
        delete("secrets/shop/db");

        assertThat(incident().objects())
                .containsExactly(key("pods/shop/odd"), key("secrets/shop/db"));
        assertThat(detector.warnings())
                .singleElement()
                .asString()
                .startsWith("cannot read pods/odd in namespace shop");
    }

    @Test
    void holdsNoValueOfATerminatingObject() {
        WeakReference<byte[]> value = terminate("namespaces/shop");

        System.gc();

        assertThat(value.get()).isNull();
        assertThat(incident().terminating()).isTrue();
    }

    private WeakReference<byte[]> terminate(String path) {
        byte[] value = object(TERMINATING).getBytes(UTF_8);
        change(KeyEvent.Kind.CHANGED, path, value);
        return new WeakReference<>(value);
    }

    private List<String> reverts() {
        return commands(Map.of(LINEAGE, Long.MAX_VALUE));
    }

    /// Returns the commands for backups without a running cluster.
    private List<String> restores() {
        return commands(Map.of());
    }

    private List<String> commands(Map<LineageId, Long> live) {
        var commands =
                new IncidentCommands(
                        "prod",
                        detector.incidents(),
                        HistoryQuery.of(KeyScope.all()),
                        live,
                        false,
                        List.of());
        return commands.incidents().stream()
                .flatMap(incident -> commands.undo(incident).steps().stream())
                .map(step -> step.text().replaceFirst("quorate ", ""))
                .toList();
    }

    private Incident incident() {
        assertThat(detector.incidents()).hasSize(1);
        return detector.incidents().getFirst();
    }

    private void create(String path, String metadata) {
        change(KeyEvent.Kind.CREATED, path, object(metadata));
    }

    private long update(String path, String metadata) {
        return change(KeyEvent.Kind.CHANGED, path, object(metadata));
    }

    private long delete(String path) {
        return change(KeyEvent.Kind.DELETED, path, "");
    }

    private long change(KeyEvent.Kind kind, String path, String text) {
        return change(kind, path, text.getBytes(UTF_8));
    }

    private long change(KeyEvent.Kind kind, String path, byte[] value) {
        var key = ("/registry/" + path).getBytes(UTF_8);
        revision++;
        detector.change(
                new KeyEvent(
                        LINEAGE,
                        revision,
                        0,
                        kind,
                        key,
                        value,
                        value.length,
                        1,
                        1,
                        0,
                        now,
                        now,
                        timed));
        return revision;
    }
}
