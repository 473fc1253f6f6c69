package dev.quorate.cli.kube;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.cli.Shell;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;

/// Reads custom resources from snapshot files, without a cluster or an API server.
class KubeSnapshotFileTest {
    private static final String GEAR = "/registry/example.com/widgets/%s/gear";

    private static Shell quorate;

    @TempDir private static Path directory;
    private static String earlier;
    private static String later;

    @BeforeAll
    static void save() throws Exception {
        quorate = new Shell(directory.resolve("home"));
        earlier =
                Files.write(directory.resolve("earlier.db"), objects().build().array()).toString();
        var changed =
                objects()
                        .put(5, 0, GEAR.formatted("shop"), 2, 2, widget("shop", 13))
                        .put(6, 0, "/registry/secrets/shop/db", 6, 1, "k8s:enc:kms:v2:vault:data");
        later = changed.build().write(directory).toString();
    }

    private static SnapshotBuilder objects() {
        // A ConfigMap in protobuf whose only field has the number 15.
        var newer = "k8s\0\n\17\n\2v1\22\tConfigMap\22\2x\1";
        return SnapshotBuilder.empty()
                .put(2, 0, GEAR.formatted("shop"), 2, 1, widget("shop", 12))
                .put(3, 0, GEAR.formatted("lab"), 3, 1, widget("lab", 7))
                .put(4, 0, "/registry/configmaps/shop/newer", 4, 1, newer)
                .put(4, 1, "/registry/minions/a", 4, 1, "{\"kind\": \"Node\", \"metadata\": {}}");
    }

    private static String widget(String namespace, int teeth) {
        return """
        {"apiVersion": "example.com/v1", "kind": "Widget", "spec": {"teeth": %d, "oiled": "yes"},
         "metadata": {"name": "gear", "uid": "1", "labels": {"team": "%s"}}, "status": {}}
        """
                .formatted(teeth, namespace);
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
                        quorate.run(
                                        "kube",
                                        "get",
                                        "widget/gear",
                                        "-n",
                                        "shop",
                                        "--from-file",
                                        earlier)
                                .expect(0)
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
    void warnsOfAFileThatMayLackKeys() throws Exception {
        var builder = objects().record("meta", "storageVersion", SnapshotBuilder.utf8("3.6.0"));
        Path file =
                Files.write(directory.resolve("short.db"), builder.compacted(9, 9).build().array());

        var listed =
                quorate.run("kube", "list", "widget", "--from-file", file.toString()).expect(3);

        assertThat(listed.out()).contains("gear");
        assertThat(listed.err()).contains("keys may be missing");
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

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "cm,secret; db",
                "secret,widgets.example.com; db gear",
                "all; db gear",
                "cm; ''",
                "secret -n lab; ''"
            })
    void comparesTheListedKinds(String selection, String changed) {
        var compared = run("kube diff %s --from-file %s --against-file %s -o json", selection);

        assertThat(String.join(" ", compared.expect(0).json().findValuesAsString("name")))
                .isEqualTo(changed);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "configmpas; no object of kind \"configmpas\" exists",
                "cm,secert; no object of kind \"secert\" exists",
                "-n shpo; namespace \"shpo\" does not exist",
                "cm/none; configmap/none does not exist",
                "nodes -n shop; kind \"nodes\" is cluster-scoped",
                "--etcd-prefix /tenant; no Kubernetes object exists"
            })
    void refusesSelectionThatDoesNotExist(String selection, String problem) {
        run("kube diff %s --from-file %s --against-file %s", selection).expectRefusal(5, problem);
        run("kube list %s --from-file %3$s", selection).expectRefusal(5, problem);
    }

    @Test
    void succeedsIfTheHistoryHasNoMatch() {
        assertThat(run("kube history %s --from-file %s", "cm/none").expect(0).out())
                .contains("No changes found");
    }

    /// @param line has placeholders for the selection, the earlier file and the later file
    private static Shell.Result run(String line, String selection) {
        return quorate.run(line.formatted(selection, earlier, later).split(" "));
    }

    @Test
    void showsChangesWithinAndBetweenFiles() {
        assertThat(
                        quorate.run(
                                        "kube",
                                        "history",
                                        "widget/gear",
                                        "-n",
                                        "shop",
                                        "--from-file",
                                        later)
                                .expect(0)
                                .out())
                .contains("spec.teeth: 12 -> 13");
        assertThat(
                        quorate.run("kube", "diff", "--from-file", earlier, "--against-file", later)
                                .expect(0)
                                .out()
                                .lines()
                                .map(String::strip))
                .containsExactly(
                        "create  secrets/db in namespace shop",
                        "update  widgets.example.com/gear in namespace shop",
                        "spec.teeth: 12 -> 13");
    }

    @Test
    void comparesTheFirstChangeOfAWindowWithTheVersionBeforeIt() {
        assertThat(
                        run("kube history %s --from-file %3$s --revisions 5", "widget/gear -n shop")
                                .expect(0)
                                .out())
                .contains("spec.teeth: 12 -> 13")
                .doesNotContain("create");
    }

    @Test
    void namesOnlyTheWritersThatTwoFilesTell() throws Exception {
        String before =
                "{'kind': 'Widget', 'metadata': {}, 'spec': {'a.b': 1, 'size': 1, 'gone': 1}}";
        String after =
                """
                {'kind': 'Widget', 'spec': {'a.b': 2, 'size': 2}, 'metadata': {'deletionTimestamp': '2026-01-02T03:04:05Z', 'managedFields': [
                 {'manager': 'pipeline', 'fieldsV1': {'f:spec': {'f:a.b': {}}}},
                 {'manager': 'kube-controller-manager', 'fieldsV1': {'f:spec': {'f:size': {}}}}]}}
                """;
        String diff =
                "kube diff --from-file %s --against-file %s"
                        .formatted(file("before.db", before), file("after.db", after));

        assertThat(quorate.run(diff.split(" ")).expect(0).out().lines().map(String::strip))
                .containsExactly(
                        "update  widgets.example.com/gear in namespace shop, by pipeline",
                        "spec[\"a.b\"]: 1 -> 2",
                        "spec.gone: 1 -> (none)  (no writer)",
                        "metadata.deletionTimestamp: (none) -> \"2026-01-02T03:04:05Z\"  (no"
                                + " writer)",
                        "Left out 1 change that controllers make. Add --all-fields to show them.");
        assertThat(quorate.run((diff + " --all-fields").split(" ")).expect(0).out())
                .contains("spec.size: 1 -> 2  (by kube-controller-manager)")
                .doesNotContain("Left out");
    }

    @Test
    void refusesAWindowWithTwoEndsOrInReverse() {
        quorate.run("kube diff -c prod --revisions 5-6 --to-revision 7".split(" "))
                .expectRefusal(2, "--revisions names both ends");
        quorate.run("kube diff -c prod --since now-1m --until now-2m".split(" "))
                .expectRefusal(2, "before --since now-1m");
    }

    private static Path file(String name, String object) throws Exception {
        var builder =
                SnapshotBuilder.empty()
                        .put(2, 0, GEAR.formatted("shop"), 2, 1, object.replace('\'', '"'));
        return Files.write(directory.resolve(name), builder.build().array());
    }
}
