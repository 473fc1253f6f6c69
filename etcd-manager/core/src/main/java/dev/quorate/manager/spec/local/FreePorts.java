package dev.quorate.manager.spec.local;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.regex.Pattern;

/// Finds unused ports on this machine outside the kernel's ephemeral range. Inside that range, an
/// outgoing connection could take a stopped member's port.
public final class FreePorts implements PortChooser {
    private static final Path EPHEMERAL_RANGE = Path.of("/proc/sys/net/ipv4/ip_local_port_range");

    /// The start of the ephemeral range on most kernels.
    private static final int EPHEMERAL_FIRST = 32_768;

    private static final int EPHEMERAL_LAST = 60_999;
    private static final int PREFERRED_FIRST = 23_790;

    /// Lower ports require root.
    private static final int UNPRIVILEGED_FIRST = 1_024;

    private static final Pattern RANGE = Pattern.compile("\\s*([0-9]{1,5})\\s+([0-9]{1,5})\\s*");
    private static final Pattern PORT = Pattern.compile("[0-9]{1,5}");
    private static final int PORT_LAST = 65_535;

    /// The spacing of the starting ports for different state directories.
    private static final int PORTS_PER_STATE_DIR = 64;

    private final Path ephemeralRange;
    private final IntPredicate free;
    private final IntUnaryOperator begin;

    /// @param begin returns the first port to try, given the last port below the ephemeral range
    private FreePorts(Path ephemeralRange, IntPredicate free, IntUnaryOperator begin) {
        this.ephemeralRange = ephemeralRange;
        this.free = free;
        this.begin = begin;
    }

    FreePorts(Path ephemeralRange, IntPredicate free) {
        this(ephemeralRange, free, _ -> PREFERRED_FIRST);
    }

    /// Returns a chooser whose starting port depends on the state directory. Another state
    /// directory may own ports that look free because its members are not running, and different
    /// starting ports make such a collision unlikely.
    public static FreePorts of(Path stateDir) {
        var spread = stateDir.toString().hashCode();
        return new FreePorts(
                EPHEMERAL_RANGE,
                FreePorts::canListen,
                last -> {
                    var places = Math.max(1, (last - PREFERRED_FIRST) / PORTS_PER_STATE_DIR);
                    return PREFERRED_FIRST + Math.floorMod(spread, places) * PORTS_PER_STATE_DIR;
                });
    }

    /// Returns a chooser that starts at a port that the user specified.
    ///
    /// @param first from 1024 up to the ephemeral range; [#choose] rejects other values as bad
    ///   input
    public static FreePorts from(String first) {
        return new FreePorts(EPHEMERAL_RANGE, FreePorts::canListen, last -> named(first, last));
    }

    private static int named(String first, int last) {
        if (PORT.matcher(first).matches()) {
            var port = Integer.parseInt(first);
            if (port >= UNPRIVILEGED_FIRST && port < last) {
                return port;
            }
        }
        throw ErrorCode.CONFIG_INVALID.error(
                "QUORATE_FIRST_PORT is '%s', but must be a port from %d to %d"
                        .formatted(first, UNPRIVILEGED_FIRST, last - 1),
                Remedy.shell("export QUORATE_FIRST_PORT=24000")
                        .comment("unset it")
                        .asAlternative());
    }

    private record Range(int first, int last) {}

    private static final Range USUAL = new Range(EPHEMERAL_FIRST, EPHEMERAL_LAST);

    @Override
    public List<PortPair> choose(int pairs, Set<Integer> assigned) throws IOException {
        var chosen = new ArrayList<PortPair>();
        for (var range : ranges(ephemeral())) {
            for (var port = range.first(); port < range.last(); port += 2) {
                if (chosen.size() == pairs) {
                    return chosen;
                }
                if (usable(port, assigned) && usable(port + 1, assigned)) {
                    chosen.add(new PortPair(port, port + 1));
                }
            }
        }
        if (chosen.size() == pairs) {
            return chosen;
        }
        throw ErrorCode.FAILED.error(
                "not enough free ports on 127.0.0.1: need %s, found %d"
                        .formatted(Text.count(pairs, "pair"), chosen.size()),
                Subcommand.CLUSTER_LIST
                        .run()
                        .comment(
                                "destroy an unused local cluster, or stop other programs that use"
                                        + " ports"));
    }

    private boolean usable(int port, Set<Integer> assigned) {
        return !assigned.contains(port) && free.test(port);
    }

    /// Returns the ranges in search order: from 23790 up to the ephemeral range (wrapping around at
    /// the starting port), then lower ports, then ports above the ephemeral range.
    private List<Range> ranges(Range ephemeral) {
        var below = Math.min(ephemeral.first() - 1, PORT_LAST);
        var first = begin.applyAsInt(below);
        return List.of(
                new Range(first, below),
                new Range(PREFERRED_FIRST, first - 1),
                new Range(
                        UNPRIVILEGED_FIRST, Math.min(below, Math.min(PREFERRED_FIRST, first) - 1)),
                new Range(Math.max(ephemeral.last() + 1, UNPRIVILEGED_FIRST), PORT_LAST));
    }

    private Range ephemeral() throws IOException {
        // A sysctl file returns data only on the first read. The buffered reader makes that read
        // large enough.
        try (var setting = Files.newBufferedReader(ephemeralRange)) {
            var range = RANGE.matcher(String.valueOf(setting.readLine()));
            if (range.matches()) {
                var set =
                        new Range(
                                Integer.parseInt(range.group(1)), Integer.parseInt(range.group(2)));
                // On some machines the ephemeral range covers all ports, but members still need
                // some.
                return outside(set) < PORTS_PER_STATE_DIR ? USUAL : set;
            }
        } catch (NoSuchFileException noSuchKernelSetting) {
            // Fall back to the usual range.
        }
        return USUAL;
    }

    private static int outside(Range range) {
        return Math.max(0, range.first() - UNPRIVILEGED_FIRST)
                + Math.max(0, PORT_LAST - range.last());
    }

    private static boolean canListen(int port) {
        try (var socket = new ServerSocket()) {
            // etcd sets this too. Without it, the port of a member that just stopped looks busy.
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }
}
