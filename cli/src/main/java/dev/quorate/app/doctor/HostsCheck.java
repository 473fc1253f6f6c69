package dev.quorate.app.doctor;

import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.yaml.SpecProblem;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// Whether members can run on the hosts of a specification, as only this machine can tell.
///
/// @param file the specification, as the person named it
/// @param fileSystem the type of the one under a directory; empty where that is not told
public record HostsCheck(Path file, Function<Path, String> fileSystem) {
    public HostsCheck(Path file) {
        this(file, HostsCheck::typeUnder);
    }

    /// @param known hosts that are not looked at: what is away for a while must not keep a living
    ///   cluster from being changed
    public List<SpecProblem> problems(List<HostSpec> hosts, List<HostSpec> known) {
        var problems = new ArrayList<SpecProblem>();
        for (var i = 0; i < hosts.size(); i++) {
            var host = hosts.get(i);
            if (known.contains(host)) {
                continue;
            }
            if (!canListen(host.address())) {
                problems.add(
                        problem(
                                i,
                                "address",
                                host.address() + " is no address of this machine",
                                "write one that it has: ip -brief address lists them"));
            }
            var type = fileSystem.apply(host.dataDir());
            if (Thresholds.overNetwork(type)) {
                problems.add(
                        problem(
                                i,
                                "dataDir",
                                "%s lies on %s, which is over a network"
                                        .formatted(host.dataDir(), type),
                                "write a directory on a disk of this machine"));
            }
        }
        return problems;
    }

    private SpecProblem problem(int host, String key, String message, String remedy) {
        var path = "spec.hosts[%d].%s".formatted(host, key);
        return new SpecProblem(file.toString(), 0, 0, path, message, remedy);
    }

    private static boolean canListen(String address) {
        try (var _ = new ServerSocket(0, 1, InetAddress.getByName(address))) {
            return true;
        } catch (IOException noneOfOurs) {
            return false;
        }
    }

    private static String typeUnder(Path directory) {
        try {
            return Files.getFileStore(StateDirectoryCheck.nearest(directory)).type();
        } catch (IOException untold) {
            return "";
        }
    }
}
