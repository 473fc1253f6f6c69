package dev.quorate.backup.format;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Identifies the process that wrote an object. A cloned machine has the host name and the keys of
/// its original, so the ID is random.
///
/// @param id 8 hexadecimal digits
/// @param host where the process ran, for the operator; at most 120 printable ASCII characters
public record WriterId(String id, String host) {
    private static final int HOST_LENGTH_MAX = 120;

    private static final class Current {
        static final WriterId PROCESS =
                new WriterId("%08x".formatted(new SecureRandom().nextInt()), describeHost());

        private Current() {}
    }

    public static WriterId ofThisProcess() {
        return Current.PROCESS;
    }

    private static String describeHost() {
        var details = new ArrayList<>(addresses());
        details.add("pid " + ProcessHandle.current().pid());
        var text =
                "%s (%s)"
                        .formatted(hostName(), String.join(", ", details))
                        .replaceAll("[^ -~]", "?");
        return text.substring(0, Math.min(text.length(), HOST_LENGTH_MAX));
    }

    /// Asks the kernel, because the JDK would wait for DNS.
    public static String hostName() {
        try {
            return Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).getFirst();
        } catch (IOException _) {
            return "unknown";
        }
    }

    /// Returns at most one address of this machine. The address is often the only visible
    /// difference between a clone and its original. IPv4 is preferred.
    private static List<String> addresses() {
        try {
            return NetworkInterface.networkInterfaces()
                    .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(address ->
                            !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                    .sorted(Comparator.comparingInt(address -> address.getAddress().length))
                    .limit(1)
                    .map(InetAddress::getHostAddress)
                    .toList();
        } catch (IOException _) {
            return List.of();
        }
    }

    @Override
    public String toString() {
        return "process %s on %s".formatted(id, host);
    }
}
