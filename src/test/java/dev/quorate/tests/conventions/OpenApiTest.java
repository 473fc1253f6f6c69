package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.ResultJson;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Pins the API's description, so that a rename in Java cannot change the API unnoticed. After an
/// intended change, rewrite it with `-Dformat=apply`.
@Tag("convention")
class OpenApiTest {
    private final Path root = Repository.current().root();

    @Test
    void documentMatchesTheResultRecords() throws IOException {
        var file = root.resolve("cli/daemon/src/main/resources/dev/quorate/web/openapi.json");
        var generated = OpenApi.generate().toPrettyString() + "\n";
        if ("apply".equals(System.getProperty("format"))) {
            Files.writeString(file, generated);
        }

        assertThat(ResultJson.mapper().readTree(file))
                .isEqualTo(ResultJson.mapper().readTree(generated));
    }

    @Test
    void referenceListsEveryPath() throws IOException {
        var reference = Files.readString(root.resolve("docs/reference/api.md"));

        assertThat(OpenApi.generate().path("paths").propertyNames())
                .isNotEmpty()
                .allSatisfy(path -> assertThat(reference).contains("| `" + path + "`"));
    }
}
