package dev.quorate.manager.host;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A listing of a member's database, Raft snapshots and log. Equal listings mean that these files
/// have not changed.
///
/// @param versions by path within a copy of `member`, such as `snap/db`
public record DataFiles(Map<String, Version> versions) {
    /// The files were not listed.
    public static final DataFiles NONE = new DataFiles(Map.of());

    /// Excludes the temporary files that etcd creates and deletes at each start.
    private static final Pattern NAME = Pattern.compile("db|[0-9a-f-]+\\.(?:wal|snap|snap\\.db)");

    private static final Pattern LINE = Pattern.compile("(?m)^(\\d{1,15}) (\\S+) .*/([^/\\n]+)$");

    public DataFiles {
        versions = Map.copyOf(versions);
    }

    /// @param stamp the inode and the change time, which differ after every write
    public record Version(long bytes, String stamp) {}

    /// Lists a `member` directory on this machine. Returns [#NONE] if the directory is unreadable.
    public static DataFiles list(Path member) {
        var versions = new HashMap<String, Version>();
        for (Path directory : List.of(member.resolve("snap"), member.resolve("wal"))) {
            if (Files.notExists(directory)) {
                continue;
            }
            try (Stream<Path> files = Files.list(directory)) {
                for (Path file : files.toList()) {
                    String name = String.valueOf(file.getFileName());
                    if (NAME.matcher(name).matches()) {
                        String stamp =
                                Files.getAttribute(file, "unix:ino")
                                        + ":"
                                        + Files.getAttribute(file, "unix:ctime");
                        versions.put(path(name), new Version(Files.size(file), stamp));
                    }
                }
            } catch (IOException | UncheckedIOException _) {
                return NONE;
            }
        }
        return new DataFiles(versions);
    }

    /// Parses the output of `list_data_files` in `files.sh`.
    public static DataFiles parse(String listing) {
        var versions = new HashMap<String, Version>();
        Matcher line = LINE.matcher(listing);
        while (line.find()) {
            if (NAME.matcher(line.group(3)).matches()) {
                versions.put(
                        path(line.group(3)),
                        new Version(Long.parseLong(line.group(1)), line.group(2)));
            }
        }
        return new DataFiles(versions);
    }

    private static String path(String name) {
        return (name.endsWith(".wal") ? "wal/" : "snap/") + name;
    }

    public long bytes() {
        return versions.values().stream().mapToLong(Version::bytes).sum();
    }

    /// Returns the files whose paths begin with a prefix.
    public DataFiles startingWith(String prefix) {
        var selected = new HashMap<>(versions);
        selected.keySet().removeIf(path -> !path.startsWith(prefix));
        return new DataFiles(selected);
    }

    public Map<String, Long> sizes() {
        var sizes = new HashMap<String, Long>();
        versions.forEach((path, version) -> sizes.put(path, version.bytes()));
        return sizes;
    }
}
