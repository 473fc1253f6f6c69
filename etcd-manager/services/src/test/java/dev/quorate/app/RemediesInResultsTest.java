package dev.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.RemedyRenderer;
import dev.quorate.RemedyStep;
import dev.quorate.Subcommand;

import org.junit.jupiter.api.Test;

import tools.jackson.databind.JsonNode;

import java.util.List;
import java.util.Optional;

class RemediesInResultsTest {
    record Finding(Optional<Remedy> next) {}

    @Test
    void completesNestedRemediesAsInText() {
        var result =
                new ResultJson.Items<>(
                        List.of(new Finding(Optional.of(Subcommand.DR_DRILL.on("prod")))));
        RemedyRenderer renderer =
                RemedyRenderer.at(RemedyStep.Place.SERVER_WITHOUT_UNIT).encrypted(true);

        JsonNode tree = ResultJson.tree(result, renderer);

        assertThat(tree.at("/items/0/next/0/text").asString())
                .isEqualTo("quorate dr drill -c prod --identity FILE");
    }
}
