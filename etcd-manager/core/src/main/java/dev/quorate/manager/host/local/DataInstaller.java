package dev.quorate.manager.host.local;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.HostFacts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Installs restored data in a member's data directory.
final class DataInstaller {
    /// The temporary name of a copy from another file system.
    private static final String PARTIAL = "member.partial";

    private DataInstaller() {}

    /// Atomically installs a directory as `member` in a data directory that has none. The source is
    /// moved if it is on the same file system, and copied otherwise.
    static void install(MemberPaths paths, Path prepared) throws IOException {
        try (var _ = DirectoryLock.take(paths, "install restored data")) {
            var occupied = Files.exists(paths.member(), NOFOLLOW_LINKS);
            if (occupied && !Files.exists(prepared)) {
                return; // An earlier call already moved it.
            }
            if (occupied) {
                throw ErrorCode.DATA_PRESENT.error(
                        "cannot install restored data: %s already exists".formatted(paths.member()),
                        "Nothing was moved.",
                        Subcommand.MEMBER_LIST
                                .on("NAME")
                                .comment(
                                        "find the owner of the data; replacing the member or"
                                                + " destroying its cluster quarantines it"));
            }
            if (DataDirInspector.of(prepared) != HostFacts.Data.PRESENT) {
                throw new IllegalArgumentException(prepared + " contains no etcd WAL");
            }
            createDataDirectory(paths);
            if (Files.getFileStore(prepared).equals(Files.getFileStore(paths.dataDir()))) {
                DurableFiles.rename(prepared, paths.member());
            } else {
                copy(prepared, paths);
            }
        }
    }

    private static void createDataDirectory(MemberPaths paths) throws IOException {
        if (!Files.isDirectory(paths.dataDir())) {
            Files.createDirectory(paths.dataDir(), DurableFiles.OWNER_DIRECTORY);
            DurableFiles.syncParent(paths.dataDir());
        }
    }

    private static void copy(Path prepared, MemberPaths paths) throws IOException {
        var partial = paths.dataDir().resolve(PARTIAL);
        if (Files.exists(partial, NOFOLLOW_LINKS)) {
            // Left by an interrupted copy. The source is still complete.
            DurableFiles.deleteTree(partial);
        }
        FileTree.copyDurably(prepared, partial);
        DurableFiles.rename(partial, paths.member());
    }
}
