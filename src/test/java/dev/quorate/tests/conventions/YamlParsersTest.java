package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.regex.Pattern;

/// Checks that no code can parse YAML without the shared limits.
@Tag("convention")
class YamlParsersTest {
    /// The ways into snakeyaml-engine's parser, and the parsers that fabric8 brings along.
    private static final Pattern PARSER =
            Pattern.compile(
                    String.join(
                            "|",
                            "snakeyaml\\.engine\\.v2\\.api\\.(Load|lowlevel\\.(Parse|Compose))\\b",
                            "snakeyaml\\.engine\\.v2\\.(scanner|composer|parser\\.ParserImpl)\\b",
                            "org\\.yaml\\.snakeyaml",
                            "jackson\\.dataformat\\.yaml",
                            "(\\.|::)(unmarshal|fromKubeconfig|parseConfig\\w*)\\b"));

    @Test
    void onlyYamlInputParsesYaml() {
        assertThat(Repository.current().sources())
                .filteredOn(file -> file.toString().contains("/src/main/"))
                .filteredOn(file -> PARSER.matcher(Repository.read(file)).find())
                .extracting(file -> String.valueOf(file.getFileName()))
                .containsExactly("YamlInput.java");
    }
}
