package dev.quorate.restore.kubernetes;

import static dev.quorate.restore.kubernetes.TestObjects.TERMINATING;
import static dev.quorate.restore.kubernetes.TestObjects.key;
import static dev.quorate.restore.kubernetes.TestObjects.yaml;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Instant;

class ObjectRulesTest {

    private static final String PAIR = "clusterIP: 10.0.0.7, clusterIPs: [10.0.0.7, 'fd00::7']";

    @Test
    void removesAssignedMetadataAndStatusFromACopy() {
        var stored =
                yaml(
                        """
                        metadata: {name: a, uid: u, resourceVersion: '7', generation: 2, selfLink: /a,
                          creationTimestamp: t, deletionTimestamp: t, deletionGracePeriodSeconds: 30,
                          managedFields: [{}], ownerReferences: [{uid: o}],
                          finalizers: [orphan, example.com/hold, foregroundDeletion]},
                        status: {replicas: 1}
                        """);
        var before = stored.deepCopy();

        assertThat(ObjectRules.stripped(key("deployments/shop/a"), stored))
                .isEqualTo(yaml("metadata: {name: a, finalizers: [example.com/hold]}"));
        assertThat(stored).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    pods/shop/a | spec: {nodeName: n, priority: 1, ephemeralContainers: [], os: x} | spec: {os: x}
                    persistentvolumes/a | spec: {claimRef: {name: c, uid: u, resourceVersion: r}} | spec: {claimRef: {name: c}}
                    secrets/shop/a | type: Opaque, data: {token: t} | type: Opaque, data: {token: t}
                    services/specs/shop/a | spec: {clusterIP: 10.0.0.7} | spec: {clusterIP: 10.0.0.7}
                    example.com/pods/shop/a | spec: {nodeName: n}, status: {a: b} | spec: {nodeName: n}, status: {a: b}
                    """)
    void removesOnlyTheFieldsThatKubernetesAssignsForTheKind(
            String path, String stored, String created) {
        assertThat(ObjectRules.stripped(key(path), yaml(stored))).isEqualTo(yaml(created));
    }

    @Test
    void removesTheTokenOfAServiceAccount() {
        var stored =
                yaml(
                        """
                        type: kubernetes.io/service-account-token, data: {token: t, ca.crt: c, own: o},
                        metadata: {annotations: {kubernetes.io/service-account.uid: u}}
                        """);

        var created = ObjectRules.stripped(key("secrets/shop/a"), stored);

        assertThat(created.path("data").propertyNames()).containsExactly("own");
        assertThat(created.at("/metadata/annotations")).isEmpty();
    }

    @Test
    void removesTheSelectorOfAJobUnlessItIsManual() {
        var generated =
                yaml(
                        """
                        apiVersion: batch/v1, kind: Job, metadata: {labels: {controller-uid: u, app: a}},
                        spec: {selector: {}, template: {metadata: {labels: {batch.kubernetes.io/controller-uid: u}}}}
                        """);
        var manual = generated.deepCopy();
        manual.withObject("/spec").put("manualSelector", true);

        assertThat(ObjectRules.stripped(key("jobs/shop/a"), generated).toString())
                .contains("app")
                .doesNotContain("selector", "controller-uid");
        assertThat(ObjectRules.stripped(key("jobs/shop/a"), manual)).isEqualTo(manual);
    }

    @Test
    void removesTheBindingAnnotationsOfAClaim() {
        var claim =
                yaml(
                        """
                        apiVersion: v1, kind: PersistentVolumeClaim, metadata: {annotations: {
                          pv.kubernetes.io/bind-completed: a, pv.kubernetes.io/bound-by-controller: a,
                          volume.kubernetes.io/selected-node: a, own: a}}
                        """);

        ObjectRules.removeAssigned(claim);

        assertThat(claim.at("/metadata/annotations").propertyNames()).containsExactly("own");
    }

    @Test
    void datesADeletionBeforeItsGracePeriod() {
        var pod = yaml("metadata: {%s, deletionGracePeriodSeconds: 5}".formatted(TERMINATING));

        assertThat(ObjectRules.deletionRequested(pod))
                .contains(Instant.parse("2026-01-02T03:04:00Z"));
    }

    @Test
    void releasesOnlyTheRefusedPort() {
        var service = yaml("spec: {healthCheckNodePort: 3, ports: [{nodePort: 1}, {nodePort: 2}]}");

        assertThat(ObjectRules.release(service, "spec.ports[0].nodePort: Invalid value: 1", 0))
                .contains(ObjectRules.Allocation.NODE_PORT);
        assertThat(service)
                .isEqualTo(yaml("spec: {healthCheckNodePort: 3, ports: [{}, {nodePort: 2}]}"));

        assertThat(
                        ObjectRules.release(
                                service, "failed to allocate requested HealthCheck NodePort 3", 1))
                .contains(ObjectRules.Allocation.HEALTH_CHECK_PORT);
        assertThat(service).isEqualTo(yaml("spec: {ports: [{}, {nodePort: 2}]}"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    IP fd00::7: already allocated  | SECOND_CLUSTER_IP | {clusterIP: 10.0.0.7, clusterIPs: [10.0.0.7]}
                    IP 10.0.0.7: already allocated | CLUSTER_IP | {clusterIP: 10.0.0.253, clusterIPs: [10.0.0.253, "fd00::7"]}
                    IP 10.0.0.7: not in the range  | CLUSTER_IP | {}
                    """)
    void keepsTheFreeAddressOfAPair(String error, ObjectRules.Allocation released, String spec) {
        var service = yaml("spec: {" + PAIR + "}");

        assertThat(ObjectRules.release(service, "spec.clusterIPs: " + error, 1)).contains(released);
        assertThat(service).isEqualTo(yaml("spec: " + spec));
    }

    @Test
    void releasesNothingAfterAnotherError() {
        var service = yaml("spec: {" + PAIR + "}");

        assertThat(ObjectRules.release(service, "exceeded quota", 0)).isEmpty();
        assertThat(service.path("spec")).isEqualTo(yaml(PAIR));
    }
}
