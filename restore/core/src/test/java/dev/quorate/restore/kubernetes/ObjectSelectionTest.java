package dev.quorate.restore.kubernetes;

import static dev.quorate.restore.kubernetes.TestObjects.controlledBy;
import static dev.quorate.restore.kubernetes.TestObjects.object;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.restore.keys.BackupKeys;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

class ObjectSelectionTest {

    private static final String ENCRYPTED = "k8s:enc:kms:v2:vault:data";

    @TempDir private Path directory;
    private final SnapshotBuilder backup = SnapshotBuilder.empty();
    private long revision = 1;

    @Test
    void ordersANamespaceAndLeavesOutWhatKubernetesWritesAgain() throws Exception {
        String[] ordered = {
            "namespaces/shop",
            "serviceaccounts/shop/a",
            "secrets/shop/a",
            "roles/shop/a",
            "rolebindings/shop/a",
            "networkpolicies/shop/a",
            "example.com/widgets/shop/a",
            "deployments/shop/a",
            "resourcequotas/shop/a"
        };
        for (var path : List.of(ordered).reversed()) {
            put(path, object(""));
        }
        put("events/shop/a", object(""));
        put("leases/shop/a", object(""));
        put("configmaps/shop/kube-root-ca.crt", object(""));
        put("secrets/lab/a", object(""));
        put("namespaces/kube-system", object("uid: cluster"));

        var contents = read(ObjectSelection.ofNamespace("shop"));

        assertPaths(contents.entries(), ordered);
        assertThat(contents.clusterUid()).contains("cluster");
    }

    @Test
    void selectsTheResourcesOfADefinitionAndCreatesTheirDependentsFirst() throws Exception {
        var definition = "apiextensions.k8s.io/customresourcedefinitions/stores.example.com";
        put(definition, object(""));
        put("example.com/stores/shop/a", object("uid: a"));
        put("example.com/stores/shop/b", object(controlledBy("a")));
        put("secrets/shop/login", object("uid: login, " + controlledBy("a")));
        put("persistentvolumeclaims/shop/data", object(controlledBy("login")));
        put("minions/node", object(controlledBy("a")));
        put("secrets/shop/other", object(""));

        var contents =
                read(
                        new ObjectSelection(
                                "customresourcedefinitions.apiextensions.k8s.io",
                                "",
                                "stores.example.com"));

        assertPaths(
                contents.entries(),
                definition,
                "secrets/shop/login",
                "persistentvolumeclaims/shop/data",
                "example.com/stores/shop/b",
                "example.com/stores/shop/a");
    }

    @Test
    void includesEndpointsAndListsUnreadableObjectsThatMayBeOwned() throws Exception {
        put("services/specs/shop/db", object(""));
        put("services/endpoints/shop/db", object(""));
        put("services/endpoints/shop/web", object(""));
        put("secrets/shop/a", ENCRYPTED);
        put("secrets/lab/a", ENCRYPTED);

        var contents = read(new ObjectSelection("service", "shop", "db"));

        assertPaths(contents.entries(), "services/specs/shop/db", "services/endpoints/shop/db");
        assertPaths(contents.unreadable(), "secrets/shop/a");
    }

    @Test
    void endsACycleOfOwners() throws Exception {
        put("pods/shop/a", object("uid: a, " + controlledBy("b")));
        put("pods/shop/b", object("uid: b, " + controlledBy("a")));

        assertThat(read(new ObjectSelection("pod", "shop", "a")).entries()).hasSize(2);
    }

    @Test
    void reportsAnOddObjectAndSelectsTheOthers() throws Exception {
        put("pods/shop/odd", object("ownerReferences: [{uid: {a: b}}]"));
        put("pods/shop/web", object(""));

        var contents = read(new ObjectSelection("pod", "shop", "web"));

        assertPaths(contents.entries(), "pods/shop/web");
        assertPaths(contents.unreadable(), "pods/shop/odd");
    }

    @Test
    void ordersALongChainOfOwners() throws Exception {
        var pod =
                "{\"kind\":\"Pod\",\"metadata\":{\"uid\":\"%d\",\"ownerReferences\":[{\"uid\":\"%d\"}]}}";
        for (int i = 0; i < 10_000; i++) {
            put("pods/shop/p" + i, pod.formatted(i, i - 1));
        }

        var entries = read(new ObjectSelection("pod", "shop", "p0")).entries();

        assertThat(entries.getFirst().key().name()).isEqualTo("p9999");
    }

    @Test
    void escapesANameWithALineBreak() {
        assertThat(new ObjectSelection("roles", "shop", "x\ntouch X;").arguments())
                .containsExactly("roles/x\\x0atouch\\x20X\\x3b", "-n", "shop");
    }

    private void put(String path, String value) {
        revision++;
        backup.put(revision, 0, "/registry/" + path, revision, 1, value);
    }

    private ObjectSelection.Contents read(ObjectSelection selection) throws Exception {
        try (var file = SnapshotFile.open(backup.build().write(directory))) {
            return selection.read(
                    BackupKeys.select(Rebuild.from(file), KeyScope.all()), ObjectDecoder.DEFAULT);
        }
    }

    private static void assertPaths(List<ObjectSelection.Entry> entries, String... paths) {
        assertThat(entries)
                .extracting(ObjectSelection.Entry::key)
                .containsExactlyElementsOf(Stream.of(paths).map(TestObjects::key).toList());
    }
}
