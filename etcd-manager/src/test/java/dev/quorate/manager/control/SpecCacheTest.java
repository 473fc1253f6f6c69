package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/// Tests that a spec is parsed again only when its file changes.
class SpecCacheTest {
    @TempDir Path directory;

    private Path file;
    private SpecCache known;
    private int readings;

    @BeforeEach
    void write() throws IOException {
        file = directory.resolve("cluster.yaml");
        write("dev", 1);
        known =
                new SpecCache(
                        new StoredClusterState(directory),
                        () -> {
                            readings++;
                            return new SpecReader(directory.resolve("store"))
                                    .readStored(file)
                                    .orThrow();
                        });
    }

    private void write(String name, int port) throws IOException {
        DurableFiles.replace(file, yaml(name, port));
    }

    private byte[] yaml(String name, int port) throws IOException {
        ClusterSpec spec =
                new LocalClusterSpec(
                                (_, _) -> List.of(new PortPair(20_000 + port, 21_000 + port)),
                                Set.of())
                        .create(name, 1, EtcdVersion.DEFAULT, directory.resolve("data"));
        return SpecWriter.yaml(spec).getBytes(StandardCharsets.UTF_8);
    }

    private int clientPort() throws IOException {
        return known.read().hosts().getFirst().clientPort();
    }

    @Test
    void readsUnchangedFileOnce() throws IOException {
        assertThat(clientPort()).isEqualTo(20_001);
        assertThat(clientPort()).isEqualTo(20_001);

        assertThat(readings).isEqualTo(1);
    }

    @Test
    void rereadsFileReplacedWithSameLength() throws IOException {
        assertThat(clientPort()).isEqualTo(20_001);
        var time = Files.getLastModifiedTime(file);

        write("dev", 2);
        Files.setLastModifiedTime(file, time);

        assertThat(clientPort()).isEqualTo(20_002);
    }

    @Test
    void rereadsFileEditedInPlace() throws IOException {
        assertThat(clientPort()).isEqualTo(20_001);
        var edited = Files.readString(file).replace("20001", "20003") + "\n";

        Files.writeString(file, edited);

        assertThat(clientPort()).isEqualTo(20_003);
    }

    @Test
    void neverReturnsStaleSpecForInvalidOrMissingFile() throws IOException {
        assertThat(clientPort()).isEqualTo(20_001);

        Files.writeString(file, "invalid: spec\n");
        assertThatThrownBy(known::read).isInstanceOf(OperatorException.class);
        Files.delete(file);
        assertThatThrownBy(known::read).isInstanceOf(OperatorException.class);

        write("dev", 4);
        assertThat(clientPort()).isEqualTo(20_004);
    }
}
