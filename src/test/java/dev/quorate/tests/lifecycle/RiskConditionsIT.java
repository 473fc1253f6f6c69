package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.fixture.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Files;

/// Tests states in which every member responds, but the cluster is not healthy.
class RiskConditionsIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void reportsTwoVotersAndAnUnfinishedCaRotation() throws Exception {
        quorate.create("dev", 1, "3.6.16");
        quorate.run("member", "add", "-c", "dev", "--yes").expect(3);
        var rotation = Files.createDirectories(quorate.home().resolve("clusters/dev/pki/rotation"));
        var two = quorate.run("cluster", "status", "dev", "-o", "json").expect(3).out();
        assertThat(two).contains("any failure loses quorum").doesNotContain("CaRotation");

        Files.writeString(rotation.resolve("phase"), "ROLLING_BACK");
        assertThat(quorate.run("cluster", "status", "dev", "-o", "json").out())
                .contains("CaRotationIncomplete", "rotate-ca rollback -c dev");
    }
}
