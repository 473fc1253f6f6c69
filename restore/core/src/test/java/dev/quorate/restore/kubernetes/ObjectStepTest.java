package dev.quorate.restore.kubernetes;

import static dev.quorate.restore.kubernetes.TestObjects.TERMINATING;
import static dev.quorate.restore.kubernetes.TestObjects.controlledBy;
import static dev.quorate.restore.kubernetes.TestObjects.key;
import static dev.quorate.restore.kubernetes.TestObjects.yaml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.restore.kubernetes.ObjectOutcome.Action;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Optional;

class ObjectStepTest {

    private static final String CONTROLLED = "metadata: {" + controlledBy("owner") + "}";

    private final ObjectStep claim =
            step("persistentvolumeclaims/shop/data", "spec: {volumeName: old}");

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    pods             | phase: Succeeded                               | finished
                    pods             | phase: Failed                                  | finished
                    pods             | phase: Running                                 |
                    jobs             | conditions: [{type: Complete, status: "True"}] | finished
                    jobs             | conditions: [{type: Failed, status: "True"}]   | finished
                    jobs             | conditions: [{type: Failed, status: "False"}]  |
                    example.com/runs | completionTime: noon                           | finished
                    example.com/runs | completionTimestamp: noon                      | finished
                    example.com/runs | finishedAt: noon                               | finished
                    example.com/runs | finishedAt: null                               |
                    """)
    void skipsFinishedWorkEvenIfItIsNamed(String resource, String status, @Nullable String reason) {
        var step = step(resource + "/shop/a", "status: {" + status + "}");

        assertThat(step.reasonToSkip(true, List.of())).isEqualTo(Optional.ofNullable(reason));
    }

    @Test
    void failsOnlyItsOwnObjectIfARuleThrows() throws Exception {
        var stored = new DecodedObject(yaml("metadata: {annotations: text}"), List.of());
        var step = new ObjectStep(ObjectSelection.Entry.of(key("pods/shop/odd"), stored));

        step.guard(() -> step.body.withObject("/metadata/annotations"));

        assertThat(step.action).isEqualTo(Action.FAILED);
        assertThat(step.detail).contains("malformed");
    }

    @Test
    void leavesAnObjectToItsControllerUnlessItIsNamed() {
        var account = step("serviceaccounts/shop/robot", CONTROLLED);
        var onlyOwned = step("pods/shop/a", "metadata: {ownerReferences: [{uid: owner}]}");

        assertThat(account.reasonToSkip(false, List.of())).contains("managed by a controller");
        assertThat(account.reasonToSkip(true, List.of())).isEmpty();
        assertThat(onlyOwned.reasonToSkip(false, List.of())).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "namespaces/shop",
                "secrets/shop/a",
                "configmaps/shop/a",
                "persistentvolumeclaims/shop/a"
            })
    void neverLeavesDataToAController(String path) {
        assertThat(step(path, CONTROLLED).reasonToSkip(false, List.of())).isEmpty();
    }

    @Test
    void skipsEndpointsOnlyIfTheirServiceHasASelector() {
        var services =
                List.of(
                        step("services/specs/shop/web", "spec: {selector: {app: web}}"),
                        step("services/specs/shop/db", "spec: {}"));

        assertThat(step("services/endpoints/shop/web", "").reasonToSkip(false, services))
                .contains("managed by a controller");
        assertThat(step("services/endpoints/shop/db", "").reasonToSkip(false, services)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "old, changed, EXISTS, ''",
        "new, same, EXISTS, ''",
        "new, changed, FAILED, 'a new Secret has this name, and its data differs from the backup'"
    })
    void failsOnlyForASecretThatWasReplacedWithOtherData(
            String uid, String password, Action action, String detail) {
        var fields = "metadata: {uid: %s}, data: {password: %s}";
        var secret = step("secrets/shop/db", fields.formatted("old", "same"));

        secret.exists(yaml(fields.formatted(uid, password)), false);

        assertThat(secret.action).isEqualTo(action);
        assertThat(secret.detail).isEqualTo(detail);
    }

    @Test
    void failsForAClaimThatHasAbandonedItsVolume() {
        claim.exists(yaml("spec: {volumeName: new}"), true);

        assertThat(claim.action).isEqualTo(Action.FAILED);
        assertThat(claim.detail).contains("a new PVC", "old volume old");
    }

    @Test
    void failsForAnObjectThatIsStillTerminating() {
        claim.exists(yaml("metadata: {" + TERMINATING + "}"), false);

        assertThat(claim.action).isEqualTo(Action.FAILED);
        assertThat(claim.detail).contains("still terminating");
    }

    @Test
    void completesOnlyADefaultAccountThatNoClientHasChanged() {
        var secrets = ", imagePullSecrets: [{name: registry}]";
        var account = step("serviceaccounts/shop/default", "metadata: {uid: old}" + secrets);

        assertThat(account.isGeneratedAccount(yaml("metadata: {uid: new}"))).isTrue();
        assertThat(account.isGeneratedAccount(yaml("metadata: {uid: old}"))).isFalse();
        assertThat(account.isGeneratedAccount(yaml("metadata: {uid: new}" + secrets))).isFalse();
        assertThat(account.isGeneratedAccount(yaml("metadata: {uid: new, managedFields: [{}]}")))
                .isFalse();
    }

    @Test
    void bindsAClaimToItsVolumeAndWarnsOfTheReclaimPolicy() {
        planVolume(
                200,
                "spec: {claimRef: {namespace: shop, name: data}, persistentVolumeReclaimPolicy:"
                        + " Delete}");

        assertThat(claim.volume).isPresent();
        assertThat(claim.detail).isEqualTo("binds to volume old");
        assertThat(claim.warnings).singleElement().asString().contains("reclaim policy Delete");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    404 | reason: NotFound                                       | was deleted
                    200 | metadata: {deletionTimestamp: "2026-01-02T03:04:05Z"}  | was deleted
                    200 | spec: {claimRef: {namespace: lab, name: data}}         | belongs to another PVC
                    """)
    void startsAClaimEmptyIfItsVolumeIsUnavailable(int status, String volume, String cause) {
        planVolume(status, volume);

        assertThat(claim.volume).isEmpty();
        assertThat(claim.body.path("spec").has("volumeName")).isFalse();
        assertThat(claim.warnings).containsExactly("starts empty: volume old " + cause);
    }

    @Test
    void doesNotMistakeAForbiddenVolumeForADeletedOne() {
        planVolume(403, "message: forbidden");

        assertThat(claim.action).isEqualTo(Action.FAILED);
        assertThat(claim.detail).isEqualTo("cannot check volume old: forbidden");
    }

    private void planVolume(int status, String volume) {
        claim.planVolume("old", new KubeClient.Response(status, yaml(volume), List.of()));
    }

    private static ObjectStep step(String path, String fields) {
        var stored = new DecodedObject(yaml(fields), List.of());
        return new ObjectStep(ObjectSelection.Entry.of(key(path), stored));
    }
}
