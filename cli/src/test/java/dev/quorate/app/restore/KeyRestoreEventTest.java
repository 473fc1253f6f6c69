package dev.quorate.app.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.cli.Shell;
import dev.quorate.manager.control.Cluster;
import dev.quorate.restore.keys.KeyConflicts;
import dev.quorate.restore.keys.KeyDiff;
import dev.quorate.restore.keys.OnConflict;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.BitSet;

/// A return of keys whose process was killed while it wrote.
class KeyRestoreEventTest {
    @TempDir private Path directory;

    private Shell shell;
    private Cluster cluster;

    @BeforeEach
    void aReturnThatWasKilled() throws IOException {
        shell = new Shell(directory.resolve("home"));
        shell.found("dev");
        cluster = shell.environment().app().clusters().open("dev");
        assertThatThrownBy(() ->
                        note("app/", OnConflict.FAIL)
                                .keep(
                                        cluster,
                                        new KeyDiff(
                                                2, 2, 0, new KeyConflicts(), 0, 0, new BitSet()),
                                        () -> {
                                            throw new AssertionError("killed");
                                        }))
                .hasMessage("killed");
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static KeyRestoreEvent note(String prefix, OnConflict policy) {
        return new KeyRestoreEvent(
                "old",
                new KeyScope.Prefix(prefix.getBytes(UTF_8)),
                41,
                new LineageId("00000000000000c1-aa"),
                policy,
                " --store file:///kept",
                "ann",
                InstantSource.system());
    }

    private String listed() {
        return shell.type("ops", "list").out();
    }

    @Test
    void isGoneOnWithFromTheSameHistory() throws IOException {
        var id = cluster.state().journal().operations().getLast().id();

        assertThat(shell.type("ops", "show", id).err())
                .contains(
                        "next:  quorate restore keys -c old --prefix app/"
                                + " --to-revision 00000000000000c1-aa@41 --into dev"
                                + " --on-conflict fail --store file:///kept"
                                + System.lineSeparator());
    }

    @Test
    void isClosedOnceItWasGoneOnWith() throws IOException {
        note("other/", OnConflict.FAIL).closeKilled(cluster);
        assertThat(listed()).contains("INTERRUPTED");

        note("app/", OnConflict.SKIP).closeKilled(cluster);
        assertThat(listed()).contains("CLOSED").doesNotContain("INTERRUPTED");
    }
}
