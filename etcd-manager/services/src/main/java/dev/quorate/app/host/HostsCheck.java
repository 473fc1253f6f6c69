package dev.quorate.app.host;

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

/// Checks the hosts of a spec against this machine's addresses and file systems.
///
/// @param file the spec file as the user named it
/// @param fileSystem returns the file system type of a directory, or an empty string if it is
///   unknown
public record HostsCheck(Path file, Function<Path, String> fileSystem) {
    public HostsCheck(Path file) {
        this(file, HostsCheck::typeUnder);
    }

    /// Returns the problems of the hosts.
    ///
    /// @param known hosts that the cluster already has. They are skipped, so that a temporary
    ///   outage of one host does not block changes to a running cluster.
    public List<SpecProblem> problems(List<HostSpec> hosts, List<HostSpec> known) {
        var problems = new ArrayList<SpecProblem>();
        for (var i = 0; i < hosts.size(); i++) {
            var host = hosts.get(i);
            if (known.contains(host) || !host.local()) {
                continue;
            }
            if (!canListen(host.address())) {
                problems.add(
                        problem(
                                i,
                                "address",
                                host.address() + " is not an address of this machine",
                                "use an address that 'ip -brief address' lists"));
            }
            var type = fileSystem.apply(host.localDataDir());
            if (Thresholds.overNetwork(type)) {
                problems.add(
                        problem(
                                i,
                                "dataDir",
                                "%s is on a network file system (%s)"
                                        .formatted(host.localDataDir(), type),
                                "use a directory on a local disk"));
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
        } catch (IOException _) {
            return false;
        }
    }

    private static String typeUnder(Path directory) {
        try {
            return Files.getFileStore(nearest(directory)).type();
        } catch (IOException _) {
            return "";
        }
    }

    /// Returns the directory or its nearest existing parent.
    public static Path nearest(Path directory) {
        var existing = directory;
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        return existing;
    }
}
