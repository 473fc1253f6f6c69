package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.ClusterSpec;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;

/// Tests that a stored spec is parsed once, and that this hides no change and no problem.
class StoredSpecReuseTest {
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              members: 1
              hosts:
                - {name: h1, address: 192.0.2.11, dataDir: /srv/etcd}
                - {name: h2, address: 192.0.2.12}
                - {name: h3, address: 192.0.2.13}
            """;

    private final SpecReader reader = new SpecReader(Path.of("/store"));

    @Test
    void parsesAnUnchangedTextOnce() {
        ClusterSpec first = SpecReader.readPublished(SPEC).orElseThrow();

        assertThat(SpecReader.readPublished(SPEC)).containsSame(first);
    }

    @Test
    void nextReadSeesAnEditThatKeepsSizeAndTime(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("cluster.yaml"), SPEC);
        FileTime written = Files.getLastModifiedTime(file);
        assertThat(reader.readStored(file).orThrow().name()).isEqualTo("prod");

        Files.setLastModifiedTime(Files.writeString(file, SPEC.replace("prod", "test")), written);

        assertThat(reader.readStored(file).orThrow().name()).isEqualTo("test");
    }

    @Test
    void reportsAProblemAtEveryRead() {
        String invalid = SPEC + "  unknown: 1\n";

        assertThat(reader.readStored("", invalid)).isInstanceOf(SpecResult.Invalid.class);
        assertThat(reader.readStored("", invalid)).isInstanceOf(SpecResult.Invalid.class);
    }

    @Test
    void storedTextMustStillPassTheRulesForUsers() {
        String even = SPEC.replace("members: 1", "members: 2");

        assertThat(reader.readStored("", even)).isInstanceOf(SpecResult.Valid.class);
        assertThat(reader.read("", even, SpecOrigin.USER)).isInstanceOf(SpecResult.Invalid.class);
    }
}
