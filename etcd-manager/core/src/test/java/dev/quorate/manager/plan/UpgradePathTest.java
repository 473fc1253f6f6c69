package dev.quorate.manager.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.UpgradePath;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Optional;
import java.util.stream.Stream;

/// Tests which version changes need more than one upgrade.
class UpgradePathTest {
    @ParameterizedTest
    @CsvSource({
        "3.4.23,3.5.37",
        "3.5.32,3.6.18",
        "3.6.11,3.7.5",
        "3.6.1,3.6.18",
        "3.6.18,3.6.1",
        "3.7.5,3.6.18",
        "3.6.1,3.5.37",
        "3.4.45,3.4.23"
    })
    void allowsPatchReleaseOrOneMinorVersion(String from, String to) {
        assertThat(check(from, to)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "3.4.23,3.7.1,3.5.37 3.6.18 3.7.1",
        "3.5.31,3.6.18,3.5.37 3.6.18",
        "3.6.10,3.7.5,3.6.18 3.7.5",
        "3.5.21,3.7.5,3.5.37 3.6.18 3.7.5",
        "3.7.5,3.5.33,3.6.18 3.5.33"
    })
    void listsEveryUpgradeOfALongerJump(String from, String to, String chain) {
        assertThat(check(from, to).orElseThrow().remedy().text().lines())
                .containsExactlyElementsOf(
                        Stream.of(chain.split(" "))
                                .map("quorate cluster upgrade %s -c c"::formatted)
                                .toList());
    }

    @Test
    void refusesDowngradeToOldestMinorVersion() {
        assertThat(check("3.5.37", "3.4.45").orElseThrow().problem())
                .contains("no online downgrade");
    }

    private static Optional<Refuse> check(String from, String to) {
        return UpgradePath.check(
                Shape.of(Shape.Condition.HEALTHY).spec(1),
                EtcdVersion.parse(from),
                EtcdVersion.parse(to));
    }

    @Test
    void anOldSpecFileIsCorrectedBeforeADowngradeIsOffered() {
        ManagedSpec file = Shape.of(Shape.Condition.HEALTHY).on("3.5.37").spec(1);

        assertThat(
                        UpgradePath.notByApplying(file, EtcdVersion.parse("3.6.18"), "prod.yaml")
                                .remedy()
                                .lines())
                .satisfiesExactly(
                        first -> assertThat(first).contains("set version: 3.6.18 in prod.yaml"),
                        second ->
                                assertThat(second)
                                        .contains("cluster upgrade 3.5.37", "only if a downgrade"));
        assertThat(
                        UpgradePath.notByApplying(file, EtcdVersion.parse("3.4.23"), "prod.yaml")
                                .remedy()
                                .first()
                                .text())
                .contains("cluster upgrade 3.5.37");
    }
}
