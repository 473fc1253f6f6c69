package dev.quorate.manager.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.state.file.FileStateStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

class StateRecordTest {
    record Counter(int value) {}

    @Test
    void parsesRecordAgainOnlyIfItsContentHasChanged(@TempDir Path root) throws Exception {
        var record = new StateRecord<>(FileStateStore.open(root), "counter.json", Counter.class);
        record.write(new Counter(1));
        assertThat(record.require()).isSameAs(record.require());

        var file = root.resolve("counter.json");
        var modified = Files.getLastModifiedTime(file);
        Files.writeString(file, Files.readString(file).replace('1', '2'));
        Files.setLastModifiedTime(file, modified);
        assertThat(record.require()).isEqualTo(new Counter(2));

        Files.writeString(file, "{");
        assertThat(record.readIfValid()).isEmpty();
        Files.delete(file);
        assertThat(record.read()).isEmpty();
    }
}
