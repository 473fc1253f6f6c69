package dev.quorate.manager.spec.codec;

import dev.quorate.io.UserText;
import dev.quorate.manager.spec.yaml.Position;
import dev.quorate.manager.spec.yaml.ProblemCollector;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/// Reads a spec file or the standard input as text, and reports why it cannot be read.
public final class SpecFile {
    private static final Set<Path> STANDARD_INPUT = Set.of(Path.of("-"), Path.of("/dev/stdin"));

    /// A command reads its spec several times, and a pipe can be read only once.
    private static byte @Nullable [] input;

    private final Path file;
    private final ProblemCollector problems;

    public SpecFile(Path file, ProblemCollector problems) {
        this.file = file;
        this.problems = problems;
    }

    /// Returns the text, or empty if a problem was reported.
    public Optional<String> read() {
        try {
            if (STANDARD_INPUT.contains(file)) {
                return Optional.of(UserText.decode(file.toString(), standardInput()));
            }
            var before = Files.readAttributes(file, BasicFileAttributes.class);
            if (!before.isRegularFile()) {
                return refuse(
                        before.isDirectory() ? "is a directory" : "is not a regular file",
                        "specify a YAML file");
            }
            String text = UserText.read(file);
            var after = Files.readAttributes(file, BasicFileAttributes.class);
            if (changed(before, after)) {
                return refuse("changed while it was being read", "run the command again");
            }
            return Optional.of(text);
        } catch (UserText.UnreadableException e) {
            return refuse(e.reason(), "check that this is the right file, and save it as UTF-8");
        } catch (IOException e) {
            return refuse(describe(e), "specify a readable YAML file");
        }
    }

    private static synchronized byte[] standardInput() throws IOException {
        if (input == null) {
            input = System.in.readNBytes(UserText.BYTES_MAX + 1);
        }
        return input;
    }

    static boolean changed(BasicFileAttributes before, BasicFileAttributes after) {
        return before.size() != after.size()
                || !before.lastModifiedTime().equals(after.lastModifiedTime())
                || !Objects.equals(before.fileKey(), after.fileKey());
    }

    private static String describe(IOException e) {
        return switch (e) {
            case NoSuchFileException missing -> "does not exist";
            case AccessDeniedException denied -> "cannot be read: permission denied";

            case FileSystemException other when other.getReason() != null ->
                    "cannot be read: " + other.getReason();
            default -> "cannot be read: " + e.getMessage();
        };
    }

    private Optional<String> refuse(String message, String remedy) {
        problems.add(Position.WHOLE_FILE, "", message, remedy);
        return Optional.empty();
    }
}
