package dev.quorate.manager.host.ssh;

import dev.quorate.Text;
import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.HostScript;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The process that serves a member's client address. It is identified by a new connection to that
/// address: only the server has the other end. A process name, an owner or a port proves nothing.
public record ServingProcess(SshConnection node, String address, int port) {
    private static final int CONNECT_MILLIS = 5_000;
    private static final Duration COPY_MAX = Duration.ofMinutes(10);

    /// Copies programs from the directory of the process's executable, without running them.
    ///
    /// @return the directory and the process, for messages
    /// @throws IOException if the process is not on this node, or a program is missing
    public String copyPrograms(List<String> names, Path target)
            throws IOException, InterruptedException {
        var archive = target.resolveSibling(target.getFileName() + ".tar.gz");
        try (var socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(address, port), CONNECT_MILLIS);
            var ends =
                    pattern(socket.getInetAddress(), socket.getPort())
                            + " "
                            + pattern(socket.getLocalAddress(), socket.getLocalPort());
            var arguments = new ArrayList<>(List.of(ends));
            arguments.addAll(names);
            var script = HostScript.of(GuardScript.resource("ssh/copy-binaries.sh"));
            var result = node.run(script, arguments, _ -> {}, COPY_MAX, Optional.of(archive));
            var said = Text.printable(result.err().lines().reduce((_, last) -> last).orElse(""));
            if (result.exitCode() != 0) {
                throw new IOException(said);
            }
            TarExtractor.unpack(archive, target);
            return said;
        } finally {
            Files.deleteIfExists(archive);
        }
    }

    /// Matches an address in `/proc/net/tcp`, or in `tcp6`, which also has IPv4 connections.
    private static String pattern(InetAddress address, int port) {
        var hex = new StringBuilder("(0000000000000000FFFF0000)?");
        var words = ByteBuffer.wrap(address.getAddress()).order(ByteOrder.LITTLE_ENDIAN);
        while (words.hasRemaining()) {
            hex.append("%08X".formatted(words.getInt()));
        }
        return hex + ":%04X".formatted(port);
    }
}
