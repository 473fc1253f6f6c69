package dev.quorate.manager.state.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Objects;

/// Detects changes to a file without reading it. State files are replaced atomically, so every
/// change alters the stamp.
///
/// @param key distinguishes successive files with the same name
public record FileStamp(FileTime modifiedAt, long bytes, Object key) {
    private static final FileStamp MISSING = new FileStamp(FileTime.fromMillis(0), -1, "");

    public static FileStamp of(Path file) throws IOException {
        try {
            var attributes = Files.readAttributes(file, BasicFileAttributes.class);
            return new FileStamp(
                    attributes.lastModifiedTime(),
                    attributes.size(),
                    Objects.requireNonNullElse(attributes.fileKey(), ""));
        } catch (NoSuchFileException none) {
            return MISSING;
        }
    }
}
