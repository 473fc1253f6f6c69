package dev.quorate.manager.json;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;

import org.junit.jupiter.api.Test;

import tools.jackson.databind.JsonNode;

class RemedyJsonTest {
    @Test
    void hasTheStructureOfTheRemedy() {
        Remedy remedy = Remedy.check("mount it").or(Subcommand.MEMBER_REPLACE.on("c").with("c-1"));

        JsonNode steps = JsonFormat.mapper().valueToTree(remedy);

        assertThat(steps.findValuesAsString("kind")).containsExactly("check", "quorate");
        assertThat(steps.at("/1/command").asString()).isEqualTo("member replace");
        assertThat(steps.at("/1/arguments/0").asString()).isEqualTo("c-1");
        assertThat(steps.at("/1/text").asString()).isEqualTo("quorate member replace c-1 -c c");
        assertThat(JsonFormat.mapper().treeToValue(steps, Remedy.class)).isEqualTo(remedy);
    }
}
