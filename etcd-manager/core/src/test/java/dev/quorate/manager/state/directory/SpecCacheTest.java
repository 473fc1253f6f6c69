package dev.quorate.manager.state.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;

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
    private ManagerState state;

    @BeforeEach
    void write() throws IOException {
        state = ManagerState.open(directory);
        file = state.newCluster("dev").specFile();
        write("dev", 1);
    }

    private ClusterSpec read() throws IOException {
        return state.spec(state.clusterDirectory("dev"));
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
        return read().hosts().getFirst().clientPort();
    }

    @Test
    void readsUnchangedFileOnce() throws IOException {
        assertThat(clientPort()).isEqualTo(20_001);

        assertThat(read()).isSameAs(read());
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
        assertThatThrownBy(this::read).isInstanceOf(OperatorException.class);
        Files.delete(file);
        assertThatThrownBy(this::read).isInstanceOf(OperatorException.class);

        write("dev", 4);
        assertThat(clientPort()).isEqualTo(20_004);
    }
}
