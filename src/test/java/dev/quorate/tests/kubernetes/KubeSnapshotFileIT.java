package dev.quorate.tests.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.fixture.Etcdctl;
import dev.quorate.tests.fixture.ExternalEtcd;
import dev.quorate.tests.fixture.Quorate;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Reads custom resources from snapshot files, without a cluster or an API server.
class KubeSnapshotFileIT {
    @RegisterExtension private static final Quorate quorate = Quorate.forTheClass();

    @TempDir private static Path directory;
    private static String earlier;
    private static String later;

    @BeforeAll
    static void save() throws Exception {
        earlier = directory.resolve("earlier.db").toString();
        later = directory.resolve("later.db").toString();
        try (var etcd =
                ExternalEtcd.start(
                        "3.6.16", directory.resolve("etcd"), 1, ExternalEtcd.Transport.PLAIN)) {
            put(etcd, "shop", 12);
            put(etcd, "lab", 7);
            // A ConfigMap in protobuf whose only field has the number 15.
            new Etcdctl(etcd.programs(), etcd.credentials())
                    .run(
                            etcd.endpoints().getFirst(),
                            "k8s\0\n\17\n\2v1\22\tConfigMap\22\2x\1",
                            "put",
                            "/registry/configmaps/shop/newer");
            etcd.etcdctl("snapshot", "save", earlier);
            put(etcd, "shop", 13);
            etcd.etcdctl("put", "/registry/secrets/shop/db", "k8s:enc:kms:v2:vault:data");
            etcd.etcdctl("snapshot", "save", later);
        }
    }

    private static void put(ExternalEtcd etcd, String namespace, int teeth) throws Exception {
        etcd.etcdctl(
                "put",
                "/registry/example.com/widgets/%s/gear".formatted(namespace),
                """
                {"apiVersion": "example.com/v1", "kind": "Widget", "spec": {"teeth": %d, "oiled": "yes"},
                 "metadata": {"name": "gear", "uid": "1", "labels": {"team": "%s"}}, "status": {}}
                """
                        .formatted(teeth, namespace));
    }

    @Test
    void listsByLabelAndNamesUnreadableValues() {
        var listed =
                quorate.run("kube", "list", "-l", "team=shop", "--from-file", later, "-o", "json")
                        .expect(3);

        assertThat(listed.json().findValuesAsString("name")).containsExactly("db", "gear");
        assertThat(listed.err())
                .contains(
                        "cannot read secrets/db in namespace shop: encrypted with kms key"
                                + " \"vault\"");
        assertThat(quorate.run("kube", "get", "secret/db", "--from-file", later).expect(3).out())
                .isEmpty();
    }

    @Test
    void printsOneObjectAsYaml() {
        assertThat(
                        quorate.succeed(
                                        "kube",
                                        "get",
                                        "widget/gear",
                                        "-n",
                                        "shop",
                                        "--from-file",
                                        earlier)
                                .out())
                .isEqualTo(
                        """
                        apiVersion: example.com/v1
                        kind: Widget
                        spec:
                          teeth: 12
                          oiled: "yes"
                        metadata:
                          name: gear
                          labels:
                            team: shop
                        """);
    }

    @Test
    void reportsUnknownFields() {
        var printed = quorate.run("kube", "get", "cm/newer", "--from-file", later).expect(3);

        assertThat(printed.out()).contains("kind: ConfigMap");
        assertThat(printed.err())
                .contains(
                        "configmaps/newer in namespace shop has fields that this version of Quorate"
                                + " cannot show: #15");
    }

    @Test
    void refusesAmbiguousAndMissingObjects() {
        quorate.run("kube", "get", "widget/gear", "--from-file", later)
                .expectRefusal(2, "matches 2 objects");
        quorate.run("kube", "get", "widget/cog", "--from-file", later)
                .expectRefusal(5, "widget/cog does not exist");
        quorate.run("kube", "get", "widget", "--from-file", later)
                .expectRefusal(2, "expected KIND/NAME");
        quorate.run(
                        "kube",
                        "diff",
                        "--from-file",
                        earlier,
                        "--against-file",
                        later,
                        "--encryption-config",
                        "/no/such/file")
                .expectRefusal(2, "/no/such/file: no such file");
    }

    @Test
    void showsChangesWithinAndBetweenFiles() {
        assertThat(
                        quorate.succeed(
                                        "kube",
                                        "history",
                                        "widget/gear",
                                        "-n",
                                        "shop",
                                        "--from-file",
                                        later)
                                .out())
                .contains("spec.teeth: 12 -> 13");
        assertThat(
                        quorate.succeed(
                                        "kube",
                                        "diff",
                                        "--from-file",
                                        earlier,
                                        "--against-file",
                                        later)
                                .out()
                                .lines()
                                .map(String::strip))
                .containsExactly(
                        "create  secrets/db in namespace shop",
                        "update  widgets.example.com/gear in namespace shop",
                        "spec.teeth: 12 -> 13");
    }
}
