package dev.quorate.manager.state;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;

/// Detects changes to a stored value without reading it.
///
/// @param bytes the size of the value; -1 if it does not exist
/// @param version differs after every write
public record StateStamp(long bytes, Object version) {
    public static final StateStamp MISSING = new StateStamp(-1, "");

    /// Returns the stamp of a file: its size, modification time and inode. Files are replaced
    /// atomically, so the inode distinguishes two with the same size and time.
    public static StateStamp of(Path path) throws IOException {
        try {
            var file = Files.readAttributes(path, BasicFileAttributes.class);
            return new StateStamp(
                    file.size(),
                    List.of(
                            file.lastModifiedTime(),
                            Objects.requireNonNullElse(file.fileKey(), "")));
        } catch (NoSuchFileException _) {
            return MISSING;
        }
    }
}
