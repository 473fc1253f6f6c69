package dev.quorate.app.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

/// Tests the quoting of the unit that `daemon install` writes.
class UnitFilesTest {
    @Test
    void unitEscapesSpecifiersAndVariables() {
        var unit =
                UnitFiles.unit(
                        "ops",
                        Map.of("QUORATE_HOME", "/a b/5%"),
                        List.of("/bin/quorate", "/$x\"y"));

        assertThat(UnitFiles.environment(unit.lines().toList()))
                .isEqualTo(Map.of("QUORATE_HOME", "/a b/5%"));
        assertThat(unit.lines())
                .contains(
                        "User=ops",
                        "Environment=\"QUORATE_HOME=/a b/5%%\"",
                        "ExecStart=/bin/quorate \"/$$x\\\"y\"");
    }
}
