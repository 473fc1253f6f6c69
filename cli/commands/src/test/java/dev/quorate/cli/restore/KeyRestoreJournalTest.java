package dev.quorate.cli.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.app.Caller;
import dev.quorate.app.restore.KeyRestoreJournal;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.cli.Shell;
import dev.quorate.manager.control.Cluster;
import dev.quorate.restore.keys.OnConflict;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;

/// Tests the journal of a key restore whose process was killed while writing.
class KeyRestoreJournalTest {
    @TempDir private Path directory;

    private Shell shell;
    private Cluster cluster;

    @BeforeEach
    void killRestore() throws IOException {
        shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        cluster = shell.environment().services().clusters().registry().open("dev");
        assertThatThrownBy(() ->
                        journal("app/", OnConflict.FAIL)
                                .record(
                                        cluster,
                                        2,
                                        new Caller("ann"),
                                        () -> {
                                            throw new AssertionError("killed");
                                        }))
                .hasMessage("killed");
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static KeyRestoreJournal journal(String prefix, OnConflict policy) {
        return new KeyRestoreJournal(
                "old",
                new KeyScope.Prefix(prefix.getBytes(UTF_8)),
                41,
                new LineageId("00000000000000c1-aa"),
                policy,
                List.of("--store", "file:///kept"),
                InstantSource.system());
    }

    private String listed() {
        return shell.run("ops", "list").out();
    }

    @Test
    void suggestsResumeCommandWithSameLineage() throws IOException {
        var id = cluster.state().journal().operations().getLast().id();

        assertThat(shell.run("ops", "show", id).err())
                .contains(
                        "next:  quorate restore keys -c old --prefix app/ --to-revision"
                                + " 00000000000000c1-aa@41 --into dev --on-conflict fail --store"
                                + " file:///kept"
                                + System.lineSeparator());
    }

    @Test
    void closesEntryOnceSameRestoreHasRun() throws IOException {
        journal("other/", OnConflict.FAIL).closeKilled(cluster);
        assertThat(listed()).contains("INTERRUPTED");

        journal("app/", OnConflict.SKIP).closeKilled(cluster);
        assertThat(listed()).contains("CLOSED").doesNotContain("INTERRUPTED");
    }
}
