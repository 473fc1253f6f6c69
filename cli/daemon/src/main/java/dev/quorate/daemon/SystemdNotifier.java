package dev.quorate.daemon;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;

/// Sends notifications to systemd, and does nothing outside a `Type=notify` unit. It calls
/// sd_notify(3) in libsystemd, because the JDK has no Unix datagram sockets (JDK-8297837).
final class SystemdNotifier {
    private static final Logger LOG = LoggerFactory.getLogger(SystemdNotifier.class);

    private final @Nullable MethodHandle sdNotify =
            System.getenv("NOTIFY_SOCKET") == null ? null : link();
    private boolean failureLogged;

    @SuppressWarnings("restricted") // the launcher enables native access
    private static @Nullable MethodHandle link() {
        try {
            var function =
                    SymbolLookup.libraryLookup("libsystemd.so.0", Arena.global())
                            .findOrThrow("sd_notify");
            return Linker.nativeLinker()
                    .downcallHandle(function, FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS));
        } catch (IllegalArgumentException missing) {
            LOG.atWarn().log("cannot notify systemd: {}", missing.getMessage());
            return null;
        }
    }

    /// @param assignments lines such as `READY=1`
    synchronized void send(String assignments) {
        if (sdNotify == null) {
            return;
        }
        int result;
        try (var arena = Arena.ofConfined()) {
            result = (int) sdNotify.invokeExact(0, arena.allocateFrom(assignments));
        } catch (Throwable impossible) {
            throw new IllegalStateException("cannot call sd_notify", impossible);
        }
        if (result < 0 && !failureLogged) {
            failureLogged = true;
            LOG.atWarn().log("cannot notify systemd: errno {}", -result);
        }
    }
}
