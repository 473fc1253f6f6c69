package dev.quorate.manager.apply;

import dev.quorate.certs.MemberFiles;
import dev.quorate.manager.host.ssh.ServerLayout;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.HostAddress;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// Builds a member's etcd command line. It uses only flags, because etcd fails on an unknown flag
/// but silently ignores an unknown environment variable or configuration key (`pkg/flags/flag.go`,
/// 3.4 to 3.7).
public final class MemberFlags {
    /// Go listens on both IPv4 and IPv6 for this address.
    private static final String ANY_ADDRESS = "https://0.0.0.0:";

    private MemberFlags() {}

    /// Returns the flags with which an existing member would be started now.
    public static List<String> running(
            ManagedSpec spec, HostSpec host, String member, MemberCertificates certificates) {
        return of(spec, host, member, new StartMode.Resume(), certificates.of(member));
    }

    static List<String> of(
            ManagedSpec spec, HostSpec host, String member, StartMode mode, MemberFiles files) {
        // etcd listens only on IP addresses.
        var named = !host.local() && HostAddress.parse(host.address()).ip().isEmpty();
        var flags = new ArrayList<String>();
        flags.add("--name=" + member);
        flags.add(
                "--listen-client-urls="
                        + (named ? ANY_ADDRESS + host.clientPort() : host.clientUrl()));
        flags.add("--advertise-client-urls=" + host.clientUrl());
        flags.add("--listen-peer-urls=" + (named ? ANY_ADDRESS + host.peerPort() : host.peerUrl()));
        flags.add("--initial-advertise-peer-urls=" + host.peerUrl());
        flags.addAll(
                (host.local() ? files : new ServerLayout(spec.name()).certificates()).etcdFlags());
        flags.addAll(clusterFlags(mode));
        flags.add("--quota-backend-bytes=" + spec.etcd().quotaBytes());
        flags.addAll(spec.version().flagsForLaterDefaults());
        CorruptionChecks.added(spec.version(), spec.etcd().flags())
                .forEach((name, value) -> flags.add("--" + name + "=" + value));
        return flags;
    }

    private static List<String> clusterFlags(StartMode mode) {
        return switch (mode) {
            case StartMode.Bootstrap bootstrap ->
                    List.of(
                            "--initial-cluster-state=new",
                            "--initial-cluster-token=" + bootstrap.incarnation(),
                            "--initial-cluster=" + list(bootstrap.peers()));
            case StartMode.Join join ->
                    List.of(
                            "--initial-cluster-state=existing",
                            "--initial-cluster=" + list(join.peers()));
            case StartMode.Resume _, StartMode.Change _ ->
                    List.of("--initial-cluster-state=existing");
        };
    }

    private static String list(List<Peer> peers) {
        return peers.stream()
                .map(peer -> peer.member() + "=" + peer.peerUrl())
                .collect(Collectors.joining(","));
    }
}
