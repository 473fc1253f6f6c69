package dev.quorate.backup.store.fs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.store.DatedBytes;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;

class OpenFileTest {
    @Test
    void keepsContentAndTimeWhenAnOlderFileTakesThePath(@TempDir Path root) throws IOException {
        Path shown = Files.createDirectory(root.resolve("shown"));
        Path hidden = Files.createDirectory(root.resolve("hidden"));
        Instant older = write(hidden, "older");
        Instant newer = older;
        while (!newer.isAfter(older)) {
            newer = write(shown, "newer");
        }

        try (var file = OpenFile.open(shown.resolve("file"))) {
            Files.move(shown, root.resolve("moved"));
            Files.move(hidden, shown);
            DatedBytes read = file.read(0, 100);

            assertThat(read.bytes()).asString().isEqualTo("newer");
            assertThat(read.received()).isEqualTo(newer);
        }
    }

    private static Instant write(Path directory, String content) throws IOException {
        Path file = Files.writeString(directory.resolve("file"), content);
        Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
        return ((FileTime) Files.getAttribute(file, "unix:ctime")).toInstant();
    }
}
