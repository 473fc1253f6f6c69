package dev.quorate.statefulset;

import dev.quorate.Remedy;
import dev.quorate.restore.kubernetes.KubeClient;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.Stream;

/// Asks the API server whether it would allow each request of an in-place restore or a repair. The
/// chart's value `rbac.restoreStatefulSet` grants the same rights.
record RestoreRights(StatefulSetApi api, JsonNode set) {
    private static final String REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

    private static final List<Right> VOLUME_RIGHTS =
            List.of(
                    new Right("get", "", "pods", "exec", ""),
                    // Since Kubernetes 1.35, a WebSocket needs both verbs.
                    new Right("create", "", "pods", "exec", ""),
                    new Right("get", "batch", "jobs", "", ""),
                    new Right("list", "batch", "jobs", "", ""),
                    new Right("create", "batch", "jobs", "", ""),
                    new Right("delete", "batch", "jobs", "", ""));

    /// @param name empty for all objects
    private record Right(
            String verb, String group, String resource, String subresource, String name) {
        String text() {
            return verb + " " + resource + (subresource.isEmpty() ? "" : "/" + subresource);
        }
    }

    /// Changes nothing.
    ///
    /// @throws dev.quorate.OperatorException with all missing rights
    void require() throws InterruptedException {
        require(needed());
    }

    /// Like [#require()], for blocking these pods and using their volumes.
    void requireForBlocking(List<String> pods) throws InterruptedException {
        var rights = new ArrayList<>(VOLUME_RIGHTS);
        for (String pod : pods) {
            Stream.of("get", "patch", "delete")
                    .forEach(verb -> rights.add(new Right(verb, "", "pods", "", pod)));
        }
        require(rights);
    }

    private void require(List<Right> rights) throws InterruptedException {
        var missing = new LinkedHashSet<String>();
        for (Right right : rights) {
            if (!allows(right)) {
                missing.add(right.text());
            }
        }
        if (!missing.isEmpty()) {
            throw api.refusal(
                    "Quorate's account may not " + String.join(", ", missing),
                    Remedy.check(
                                    "grant these rights, as the chart's value"
                                            + " rbac.restoreStatefulSet does")
                            .then(Remedy.RETRY));
        }
    }

    /// Returns the rights that remain to be checked. Reading the StatefulSet has already used the
    /// other rights.
    private List<Right> needed() {
        String name = api.spec().name();
        var rights =
                new ArrayList<>(
                        List.of(
                                patchRight(),
                                new Right("list", "", "pods", "", ""),
                                new Right("get", "", "pods", "", name + "-0")));
        rights.addAll(VOLUME_RIGHTS);
        // With OrderedReady, the controller deletes no pod while an earlier one is not ready.
        if (!set.at("/spec/podManagementPolicy").asString("").equals("Parallel")) {
            rights.add(new Right("delete", "", "pods", "", name + "-0"));
        }
        return rights;
    }

    private Right patchRight() {
        return new Right("patch", "apps", "statefulsets", "", api.spec().name());
    }

    private boolean allows(Right right) throws InterruptedException {
        ObjectNode review =
                JsonNodeFactory.instance
                        .objectNode()
                        .put("apiVersion", "authorization.k8s.io/v1")
                        .put("kind", "SelfSubjectAccessReview");
        review.withObject("/spec/resourceAttributes")
                .put("namespace", api.spec().namespace())
                .put("verb", right.verb())
                .put("group", right.group())
                .put("resource", right.resource())
                .put("subresource", right.subresource())
                .put("name", right.name());
        return api.require(api.client().send("POST", REVIEWS, review))
                .at("/status/allowed")
                .asBoolean(false);
    }

    /// Fails if the StatefulSet may not be scaled to zero. An admission policy may demand a minimum
    /// of replicas. A dry run passes through admission, and stores nothing.
    void requireAdmittedScaling() throws InterruptedException {
        ObjectNode patch = JsonNodeFactory.instance.objectNode();
        patch.putObject("spec").put("replicas", 0);
        KubeClient.Response response =
                api.client()
                        .send(
                                "PATCH",
                                api.path("statefulsets", api.spec().name()) + "?dryRun=All",
                                patch);
        // A missing right has its own refusal.
        if (!response.ok() && allows(patchRight())) {
            throw api.refusal(
                    "it cannot be scaled to zero: " + response.message(),
                    Remedy.check(
                                    "exempt this StatefulSet from that admission rule, or repair"
                                            + " its webhook")
                            .then(Remedy.RETRY));
        }
    }
}
