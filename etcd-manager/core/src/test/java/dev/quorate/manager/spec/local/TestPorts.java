package dev.quorate.manager.spec.local;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;

/// Allocates loopback ports below the ephemeral range, where outgoing connections cannot take them.
///
/// A port is chosen long before a test listens on it, and a restarted member must find its port
/// still free. Each test JVM therefore reserves a range by listening on its first port, which also
/// separates the test runs of several checkouts.
public final class TestPorts {
    private static final int FIRST = 10_000;
    private static final int RANGES = 8;
    private static final int SINGLE_PORTS = 800;
    private static final int STATE_DIRECTORIES = 40;
    private static final int PER_STATE_DIRECTORY = 50;
    private static final int PER_RANGE = SINGLE_PORTS + STATE_DIRECTORIES * PER_STATE_DIRECTORY;
    private static final ServerSocket RESERVATION = reserve();
    private static final Map<Path, Integer> PLACES = new HashMap<>();
    private static int next = new Random().nextInt(SINGLE_PORTS);

    private TestPorts() {}

    /// Returns a free port. Ports are reused only after the whole range has been handed out.
    public static synchronized int free() {
        for (var tried = 0; tried < SINGLE_PORTS; tried++) {
            next = (next + 1) % SINGLE_PORTS;
            try (var socket = listen(RESERVATION.getLocalPort() + next)) {
                return socket.getLocalPort();
            } catch (IOException inUse) {
                // Try the next port.
            }
        }
        throw new IllegalStateException("all %d ports are in use".formatted(SINGLE_PORTS));
    }

    /// Returns `QUORATE_FIRST_PORT` for a state directory, with room for 25 members.
    public static synchronized String firstOf(Path stateRoot) {
        var place = PLACES.computeIfAbsent(stateRoot, _ -> PLACES.size()) % STATE_DIRECTORIES;
        return Integer.toString(
                RESERVATION.getLocalPort() + SINGLE_PORTS + place * PER_STATE_DIRECTORY);
    }

    /// Returns the chooser for the members of a state directory.
    public static PortChooser of(Path stateRoot) {
        return FreePorts.from(firstOf(stateRoot));
    }

    private static ServerSocket reserve() {
        for (var range = 0; range < RANGES; range++) {
            try {
                return listen(FIRST + range * PER_RANGE);
            } catch (IOException reserved) {
                // Try the next range.
            }
        }
        throw new IllegalStateException("more than %d test JVMs are running".formatted(RANGES));
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
