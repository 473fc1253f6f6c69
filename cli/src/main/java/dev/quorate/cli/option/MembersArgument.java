package dev.quorate.cli.option;

import dev.quorate.app.AppContext;
import dev.quorate.app.cluster.MemberHosts;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.HostSpec;

import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;

/// The members that a command starts or stops.
public final class MembersArgument {
    @Parameters(
            paramLabel = "MEMBER",
            arity = "0..*",
            description = "Names, ids or hosts of members (default: all).")
    private List<String> members = List.of();

    /// Their hosts, in the order in which they were named.
    public List<String> hosts(Cluster cluster) throws IOException, InterruptedException {
        if (members.isEmpty()) {
            return MemberHosts.occupied(cluster).stream().map(HostSpec::name).toList();
        }
        var view = cluster.observe(AppContext.PROBE_TIMEOUT);
        return members.stream()
                .map(member -> MemberHosts.host(view, member, cluster.name()).host().name())
                .toList();
    }

    /// As they were typed, with a space after each.
    public String text() {
        return members.stream().map(member -> member + " ").collect(Collectors.joining());
    }
}
