package dev.quorate.app.kube;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.kube.ObjectPresenter.FieldChange;
import dev.quorate.backup.kubernetes.DecodedObject;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.util.List;

class ObjectPresenterTest {
    private static final ObjectPresenter DEFAULT = new ObjectPresenter(false, false);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void masksSecretsInManifestsAndChanges(boolean allFields) {
        var presenter = new ObjectPresenter(false, allFields);
        var versions =
                List.of(
                        secret("'metadata': {}"),
                        secret("'metadata': {'annotations': {'kapp.k14s.io/original': 'hunter1'}}"),
                        secret("'metadata': {}, 'data': {'a/b~': 'hunter2'}"),
                        secret(
                                "'metadata': {'annotations':"
                                    + " {'kubectl.kubernetes.io/last-applied-configuration':"
                                    + " 'hunter3'}}, 'data': {'a/b~': 'hunter3', 'c': 'hunter4'}"));
        for (var before : versions) {
            assertThat(presenter.manifest(before, 1).toString()).doesNotContain("hunter");
            for (var after : versions) {
                var changes = presenter.changes(before, after);
                assertThat(changes.isEmpty()).isEqualTo(before.equals(after));
                assertThat(changes.toString()).doesNotContain("hunter");
            }
        }
        assertThat(presenter.manifest(versions.get(1), 1).path("data").asString())
                .isEqualTo("<masked>");
        assertThat(
                        new ObjectPresenter(true, allFields)
                                .changes(versions.get(2), versions.get(3))
                                .toString())
                .contains("hunter2", "hunter3");
    }

    @Test
    void comparesFieldsWithoutStatusUnlessAllAreRequested() {
        var before =
                object(
                        "{'metadata': {'generation': 1}, 'spec': {'ports': [{'port': 1}], 'old':"
                                + " 1}, 'status': {'ready': 1}}");
        var after =
                object(
                        "{'metadata': {'generation': 2}, 'spec': {'ports': [{'port': 2}, {'port':"
                                + " 3}]}, 'status': {'ready': 2}}");

        assertThat(DEFAULT.changes(before, after))
                .extracting(FieldChange::path)
                .containsExactly("spec.ports[0].port", "spec.ports[1]", "spec.old");
        assertThat(new ObjectPresenter(false, true).changes(before, after))
                .extracting(FieldChange::path)
                .contains("metadata.generation", "status.ready");
    }

    private static DecodedObject secret(String fields) {
        return object("{'apiVersion': 'v1', 'kind': 'Secret', " + fields + "}");
    }

    private static DecodedObject object(String json) {
        return new DecodedObject(
                (ObjectNode) new JsonMapper().readTree(json.replace('\'', '"')), List.of());
    }
}
