package dev.quorate.manager.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests how the restarts of a server's unit are counted.
class ServerInspectionsTest {
    private static final HostSpec HOST =
            new HostSpec("h2", "127.0.0.1", "", true, 2379, 2380, Path.of("/data"));

    private final ServerInspections inspections = new ServerInspections();

    private int restartsAfterInspecting(String member, int restarts) {
        var record =
                new MemberRecord(
                        "manager",
                        "prod",
                        "uid",
                        new Incarnation("c-1"),
                        member,
                        Optional.empty(),
                        Optional.empty(),
                        MemberRecord.State.STARTED,
                        Instant.EPOCH);
        var facts =
                new HostFacts(
                        new RecordReading.Present(record),
                        new HostFacts.MemberProcess.None(),
                        HostFacts.Data.PRESENT,
                        0,
                        List.of(),
                        MemberFailure.NONE,
                        OptionalLong.empty(),
                        Optional.empty(),
                        "",
                        false,
                        Optional.of(new HostFacts.Unit(restarts, List.of(), 1)),
                        Optional.empty(),
                        List.of(),
                        DataFiles.NONE);
        inspections.put(HOST, facts, new ProbeResult.NoResponse("refused"), Instant.EPOCH);
        return inspections.recentRestarts(HOST);
    }

    @Test
    void newMemberDoesNotInheritTheRestartsOfItsPredecessor() {
        assertThat(restartsAfterInspecting("prod-5", 0)).isZero();
        assertThat(restartsAfterInspecting("prod-5", 4)).isEqualTo(4);
        assertThat(restartsAfterInspecting("prod-7", 0)).isZero();
    }
}
