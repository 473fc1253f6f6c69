package dev.quorate.app.kube;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.kube.ObjectPresenter.FieldChange;
import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.ResourceKey;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.util.List;

class ObjectPresenterTest {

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
                var changes = changes(presenter, before, after);
                assertThat(changes.isEmpty()).isEqualTo(before.equals(after));
                assertThat(changes.toString()).doesNotContain("hunter");
            }
        }
        assertThat(presenter.manifest(versions.get(1), 1).path("data").asString())
                .isEqualTo("<masked>");
        assertThat(
                        changes(
                                        new ObjectPresenter(true, allFields),
                                        versions.get(2),
                                        versions.get(3))
                                .toString())
                .contains("hunter2", "hunter3");
    }

    private static List<FieldChange> changes(
            ObjectPresenter presenter, DecodedObject before, DecodedObject after) {
        var key = new ResourceKey("", "secrets", "shop", "db");
        return presenter.shown(
                key,
                new ObjectComparison(presenter.allFields()).fields(before.json(), after.json()));
    }

    private static DecodedObject secret(String fields) {
        return object("{'apiVersion': 'v1', 'kind': 'Secret', " + fields + "}");
    }

    private static DecodedObject object(String json) {
        return new DecodedObject(
                (ObjectNode) new JsonMapper().readTree(json.replace('\'', '"')), List.of());
    }
}
