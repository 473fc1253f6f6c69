package dev.quorate.backup.foreign;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.foreign.SnapshotUnpacker.Content;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Finds the only snapshot in a folder, such as that of OpenShift's `cluster-backup.sh`.
public final class SnapshotFolder {
    private static final int ENTRIES_MAX = 1000;

    private final Path folder;

    /// The files with data, and the directories that cannot be listed.
    private final List<Path> parts = new ArrayList<>();

    private final Set<Path> realPaths = new HashSet<>();
    private int entries;

    private SnapshotFolder(Path folder) {
        this.folder = folder;
    }

    /// A snapshot file.
    ///
    /// @param folderWithLog the folder, if it has a write-ahead log outside the file's data
    ///   directory
    public record Found(Path file, Optional<Path> folderWithLog) {
        public static Found alone(Path file) {
            return new Found(file, Optional.empty());
        }
    }

    /// Returns the snapshot file in a folder and warns of the other files. Returns any other path
    /// unchanged.
    ///
    /// @throws OperatorException if the folder has no snapshot or several
    public static Found resolve(Path path, NoticeListener listener) throws IOException {
        if (!Files.isDirectory(path)) {
            return Found.alone(path);
        }
        var search = new SnapshotFolder(path);
        search.collect(path);
        Path snapshot = search.choose();
        listener.note("Using " + Text.printable(snapshot.toString()));
        IgnoredParts ignored = search.besides(snapshot);
        ignored.report(path, listener);
        return ignored.hasLog() ? new Found(snapshot, Optional.of(path)) : Found.alone(snapshot);
    }

    private void collect(Path directory) throws IOException {
        List<Path> children;
        try (Stream<Path> listed = Files.list(directory)) {
            children = listed.limit(ENTRIES_MAX + 1L).sorted().toList();
        }
        entries += children.size();
        if (entries > ENTRIES_MAX) {
            throw refusal("has more than %d files".formatted(ENTRIES_MAX));
        }
        for (Path child : children) {
            if (Files.isDirectory(child, LinkOption.NOFOLLOW_LINKS)) {
                try {
                    collect(child);
                } catch (AccessDeniedException _) {
                    // For example, lost+found.
                    parts.add(child);
                }
            } else if (Files.isRegularFile(child)
                    && Files.size(child) > 0
                    && realPaths.add(child.toRealPath())) {
                parts.add(child);
            }
        }
    }

    /// Without a snapshot, returns a file that may hide one, so that opening it reports the cause.
    private Path choose() throws IOException {
        Optional<Path> snapshot = Optional.empty();
        Optional<Path> unreadable = Optional.empty();
        for (Path part : parts) {
            Content content =
                    Files.isDirectory(part) ? Content.OTHER : SnapshotUnpacker.probe(part);
            if (content == Content.SNAPSHOT && snapshot.isPresent()) {
                throw refusal(
                        "has several snapshots, such as %s and %s"
                                .formatted(name(snapshot.get()), name(part)));
            } else if (content == Content.SNAPSHOT) {
                snapshot = Optional.of(part);
            } else if (content == Content.UNREADABLE) {
                unreadable = Optional.of(part);
            }
        }
        if (snapshot.isPresent()) {
            return snapshot.get();
        }
        return unreadable.orElseThrow(() -> refusal("has no readable etcd snapshot"));
    }

    private IgnoredParts besides(Path snapshot) {
        // The reader of a member's database decides about the rest of its directory.
        Path own = ForeignSnapshot.dataDirectory(snapshot).orElse(snapshot.toAbsolutePath());
        var ignored = new IgnoredParts();
        for (Path part : parts) {
            if (!part.toAbsolutePath().normalize().startsWith(own.normalize())) {
                ignored.add(name(part));
            }
        }
        return ignored;
    }

    private String name(Path file) {
        return Text.printable(folder.relativize(file).toString());
    }

    private OperatorException refusal(String finding) {
        return ErrorCode.NOT_A_SNAPSHOT.error(
                "the directory %s %s".formatted(folder, finding),
                Remedy.shell("ls -lt")
                        .with(folder.toString())
                        .comment("then pass the snapshot file instead"));
    }
}
