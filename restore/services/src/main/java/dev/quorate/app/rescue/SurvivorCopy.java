package dev.quorate.app.rescue;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Holds the snapshot that a plan has rescued from a member, until the member has been read again.
/// If the member fails in between, this is the last copy of its writes.
public final class SurvivorCopy implements Closeable {
    private final StoredClusterState state;
    private @Nullable Path held;
    private String member = "";
    private long revision;

    public SurvivorCopy(StoredClusterState state) {
        this.state = state;
    }

    /// Takes a snapshot file in the scratch directory away from its owner, which would delete it.
    public void hold(Path snapshot, String member, long revision) throws IOException {
        this.held = Files.move(snapshot, ScratchDirectory.at(state.scratch()).newFile());
        this.member = member;
        this.revision = revision;
    }

    /// Gives a held snapshot a name that no cleanup deletes, and returns the command that restores
    /// it.
    public Remedy keep() throws IOException {
        if (held == null) {
            return Remedy.NONE;
        }
        Path kept = state.scratch().resolve("%s-revision-%d.db".formatted(member, revision));
        DurableFiles.rename(held, kept);
        held = null;
        return Subcommand.RESTORE_RUN
                .on(state.name())
                .with("--from-file", kept, "--in-place")
                .comment(
                        "if %s is lost: the copy that this plan took; otherwise delete the file"
                                .formatted(member));
    }

    /// Deletes the snapshot, unless it was kept.
    @Override
    public void close() throws IOException {
        if (held != null) {
            Files.deleteIfExists(held);
            held = null;
        }
    }
}
