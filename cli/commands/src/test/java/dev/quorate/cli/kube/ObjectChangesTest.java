package dev.quorate.cli.kube;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.repository.WrittenRepository;
import dev.quorate.cli.Shell;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Attributes the changes of one object, from its revisions and across gaps.
class ObjectChangesTest {
    private static final String CONTROLLER = "kube-controller-manager";
    private static final String DIFF = "kube diff --from-revision 2";

    @TempDir private Path root;
    private WrittenRepository repository;

    @BeforeEach
    void open() throws Exception {
        repository = new WrittenRepository(root);
    }

    @AfterEach
    void close() {
        repository.close();
    }

    @Test
    void showsAFieldThatAControllerChangedAfterAClient() throws Exception {
        create("{'size': 1}");
        put("{'size': 9}", "pipeline");
        put("{'size': 5}", CONTROLLER);

        JsonNode object = run(DIFF).expect(0).json().at("/items/0");

        assertThat(object.path("writers")).hasToString("[\"pipeline\"]");
        assertThat(object.path("changes").findValuesAsString("writer")).containsExactly(CONTROLLER);
    }

    @Test
    void countsAFieldThatOnlyAControllerChanged() throws Exception {
        create("{'size': 1}");
        put("{'size': 5}", CONTROLLER);

        JsonNode report = run(DIFF).expect(0).json();

        assertThat(report.required("items")).isEmpty();
        assertThat(report.required("controllerChanges").asInt()).isEqualTo(1);
    }

    @Test
    void doesNotCountAChangeThatWasTakenBack() throws Exception {
        create("{'size': 1}");
        put("{'size': 9}", "pipeline");
        put("{'size': 1}", "quorate");

        JsonNode report = run(DIFF).expect(0).json();

        assertThat(report.required("items")).isEmpty();
        assertThat(report.required("controllerChanges").asInt()).isZero();
    }

    @Test
    void givesARemovalAWriterOnlyIfNoGapHidesAWrite() throws Exception {
        create("{'size': 1, 'old': 1, 'older': 1}");
        put("{'size': 2, 'old': 1}", "pipeline");
        putInGap("{'size': 3, 'old': 1}", "pipeline");
        put("{'size': 4}", "pipeline");

        JsonNode versions = run("kube history widget/gear").expect(3).json().path("items");

        assertThat(versions).hasSize(3);
        assertThat(versions.at("/1/writer").asString()).isEqualTo("pipeline");
        assertThat(versions.get(2).hasNonNull("writer")).isFalse();
        assertThat(versions.at("/2/changes")).hasSize(2);
    }

    @Test
    void usesTheTwoVersionsIfTheRevisionsEndEarly() throws Exception {
        create("{'size': 1, 'old': 1}");
        put("{'size': 2}", "pipeline");
        putInGap("{'size': 3}", "pipeline");
        put("{'size': 4}", "other");

        Shell.Result compared = run(DIFF).expect(0);

        assertThat(compared.json().at("/items/0/changes"))
                .extracting(change -> change.path("writer").stringValueOpt().orElse("none"))
                .containsExactly("other", "none");
        assertThat(compared.err()).contains("Some writers come from the two versions alone");
    }

    private void create(String spec) throws Exception {
        put(spec, "team");
        repository.snapshot();
    }

    /// @param manager owns `spec.size`
    private void put(String spec, String manager) throws Exception {
        String value =
                """
                {'kind': 'Widget', 'spec': %s, 'metadata': {'managedFields': [{'manager': '%s', 'fieldsV1': {'f:spec': {'f:size': {}}}}]}}
                """
                        .formatted(spec, manager)
                        .replace('\'', '"');
        repository.put("/registry/example.com/widgets/shop/gear", value).segment();
    }

    private void putInGap(String spec, String manager) throws Exception {
        put(spec, manager);
        repository.snapshot();
        repository.log.delete(repository.log.newest(GoldenBackup.LINEAGE).orElseThrow());
    }

    private Shell.Result run(String command) {
        var arguments = new ArrayList<>(List.of((command + " -o json").split(" ")));
        arguments.addAll(repository.options());
        return new Shell(root.resolve("home")).run(arguments.toArray(String[]::new));
    }
}
