package dev.quorate.manager.state.file;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.io.DurableFiles;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class FileStateStoreTest {
    @TempDir private Path directory;

    @Test
    void detectsReplacementWithSameSizeAndTime() throws IOException {
        var file = directory.resolve("record.json");
        DurableFiles.replace(file, new byte[] {1});
        var before = new FileStateStore(directory).stamp("record.json");
        var time = Files.getLastModifiedTime(file);

        // Keep the first inode in use, so that the second file gets a different one.
        Files.createLink(directory.resolve("kept"), file);
        DurableFiles.replace(file, new byte[] {2});
        Files.setLastModifiedTime(file, time);

        assertThat(new FileStateStore(directory).stamp("record.json")).isNotEqualTo(before);
    }

    @Test
    void isStableWhileFileIsUnchanged() throws IOException {
        var file = directory.resolve("record.json");
        DurableFiles.replace(file, new byte[3]);

        assertThat(new FileStateStore(directory).stamp("record.json"))
                .isEqualTo(new FileStateStore(directory).stamp("record.json"));
    }

    @Test
    void stampsMissingFile() throws IOException {
        var file = directory.resolve("record.json");
        var missing = new FileStateStore(directory).stamp("record.json");
        DurableFiles.replace(file, new byte[0]);

        assertThat(new FileStateStore(directory).stamp("record.json")).isNotEqualTo(missing);
        Files.delete(file);
        assertThat(new FileStateStore(directory).stamp("record.json")).isEqualTo(missing);
    }
}
