package dev.quorate.app.wiring;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.marschall.memoryfilesystem.MemoryFileSystemBuilder;

import dev.quorate.app.Caller;
import dev.quorate.app.TestState;
import dev.quorate.app.cluster.HistoryItem;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;

/// Tests services on a state directory that exists only in memory.
class ServicesTest {
    @Test
    void pauseAppearsInTheHistoryWithoutAnyFileOnDisk() throws Exception {
        try (var files = MemoryFileSystemBuilder.newLinux().build()) {
            var state = new TestState(files.getPath("/quorate-in-memory/home"));
            state.register("dev");
            var services = new Services(state.app());
            var caller = new Caller("ann");

            try (var cluster = services.app().open("dev")) {
                var pauses = services.pauses();
                var _ = pauses.apply(pauses.planPause(cluster, "new disks", caller), caller);

                assertThat(services.operations().history(cluster))
                        .map(HistoryItem::toString)
                        .anySatisfy(item -> assertThat(item).contains("ann", "new disks"));
            }
        }
        assertThat(Path.of("/quorate-in-memory")).doesNotExist();
    }
}
