package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.inspect.KeyScope;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ObjectKeysTest {
    @ParameterizedTest
    @CsvSource({
        "/registry/configmaps/shop/, configmaps -n shop",
        "/registry/configmaps/shop/cm-, configmaps -n shop",
        "/registry/configmaps/sh, configmaps",
        "/registry/services/specs/shop/, services -n shop",
        "/registry/example.com/widgets/, widgets.example.com",
        "/registry/example.com/, ''",
        "/registry/events/shop/, -n shop",
        "/registry/, ''",
        "'', ''"
    })
    void selectsAllObjectsUnderAPrefix(String prefix, String arguments) {
        assertThat(ObjectKeys.overlap(new KeyScope.Prefix(prefix.getBytes(UTF_8))))
                .map(scope -> String.join(" ", scope.arguments()))
                .contains(arguments);
    }

    @Test
    void namesTheObjectOfAKey() {
        var key = new KeyScope.Key("/registry/secrets/shop/db".getBytes(UTF_8));

        assertThat(ObjectKeys.scope(key).orElseThrow().arguments())
                .containsExactly("secrets/db", "-n", "shop");
    }

    @Test
    void selectsNothingOutsideOfKubernetes() {
        assertThat(ObjectKeys.overlap(new KeyScope.Prefix("/app/".getBytes(UTF_8)))).isEmpty();
        assertThat(ObjectKeys.scope(KeyScope.all())).isEmpty();
    }
}
