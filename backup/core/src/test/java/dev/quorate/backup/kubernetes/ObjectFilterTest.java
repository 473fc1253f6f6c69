package dev.quorate.backup.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;
import java.util.List;

class ObjectFilterTest {
    @ParameterizedTest
    @CsvSource({
        "Deployment/web, deployments/shop/web, true",
        "deploy.apps, deployments/shop/web, true",
        "deployment/api, deployments/shop/web, false",
        "deployment, deployments/other/web, false",
        "ing, ingress/shop/web, true",
        "networkpolicy, networkpolicies/shop/web, true",
        "'cm,secret', secrets/shop/db, true",
        "'cm,secret', configmaps/shop/settings, true",
        "'cm,secret', deployments/shop/web, false",
        "all, secrets/shop/db, true",
        "'all,cm', example.com/widgets/shop/web, true",
        "all, secrets/other/db, false",
        "'role/a,b', 'roles/shop/a,b', true",
        "pod, podtemplates/shop/web, false",
        "services.serving.knative.dev, services/specs/shop/web, false",
        "service.serving.knative.dev, serving.knative.dev/services/shop/web, true",
        "widget.example.org, example.com/widgets/shop/web, false"
    })
    void matchesKindsAsKubectlNamesThem(String text, String key, boolean matches) {
        var parsed =
                ResourceKey.parse(("/registry/" + key).getBytes(StandardCharsets.UTF_8))
                        .orElseThrow();
        assertThat(ObjectFilter.parse(text, "shop").matches(parsed)).isEqualTo(matches);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "cm,", ",cm", "cm/", "/web", "cm,secret/db", "all/db"})
    void refusesInvalidSelections(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> ObjectFilter.parse(text, ""));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "app=web; true",
                "app==api; false",
                "app!=web; false",
                "other!=web; true",
                "app,!other; true",
                "app,other; false",
                "app in (api, web),tier=; true",
                "app=; false",
                "app notin (api,web); false",
                "other notin (a); true"
            })
    void matchesLabelSelectors(String selector, boolean matches) {
        var json = ObjectDecoder.JSON.createObjectNode();
        json.putObject("metadata").putObject("labels").put("app", "web").put("tier", "");
        assertThat(LabelSelector.parse(selector).matches(new DecodedObject(json, List.of())))
                .isEqualTo(matches);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a,", "a in (b", "a>1", "=b"})
    void refusesInvalidLabelSelectors(String selector) {
        assertThatIllegalArgumentException().isThrownBy(() -> LabelSelector.parse(selector));
    }
}
