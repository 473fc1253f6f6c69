package dev.quorate.backup.capture;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/// Builds the view of a healthy three-member cluster whose leader is `c-1`.
final class HealthyClusterView {
    private static final Instant NOON = Instant.parse("2026-01-02T12:00:00Z");

    private HealthyClusterView() {}

    /// @param errors the status errors that every member reports, in etcd's format
    static ClusterView withErrors(String... errors) {
        var members =
                IntStream.rangeClosed(1, 3)
                        .mapToObj(i ->
                                new Member(
                                        new MemberId(i),
                                        "c-" + i,
                                        List.of(spec(i).peerUrl()),
                                        List.of(),
                                        false))
                        .toList();
        var hosts = IntStream.rangeClosed(1, 3).mapToObj(i -> host(i, List.of(errors))).toList();
        return new ClusterView(NOON, Optional.of(new Membership(7, 1, true, members)), hosts);
    }

    private static HostView host(int i, List<String> errors) {
        var id = new MemberId(i);
        var said =
                new Answered(
                        id,
                        7,
                        Optional.of(new MemberId(1)),
                        false,
                        1,
                        9,
                        9,
                        9,
                        "3.6.16",
                        "3.6.0",
                        1,
                        1,
                        true,
                        true,
                        List.of(),
                        errors);
        return new HostView(
                spec(i),
                true,
                Optional.of(
                        new DataOwner(
                                true,
                                "c",
                                new Incarnation("run-1"),
                                "c-" + i,
                                Optional.of(id),
                                Stage.JOINED)),
                Optional.of(NOON),
                Data.PRESENT,
                Optional.empty(),
                said);
    }

    private static HostSpec spec(int i) {
        return new HostSpec("h" + i, "10.0.0." + i, "", true, 2379, 2380, Path.of("/data/" + i));
    }
}
