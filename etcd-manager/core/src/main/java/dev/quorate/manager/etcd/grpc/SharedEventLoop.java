package dev.quorate.manager.etcd.grpc;

import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.TimeUnit;

/// The single I/O thread for all etcd connections of this process. It stops within milliseconds
/// after its last user leaves, so that a command exits promptly.
final class SharedEventLoop {
    private static final int CLOSE_WAIT_SECONDS = 1;

    private static @Nullable EventLoop shared;
    private static int users;

    private SharedEventLoop() {}

    /// Returns the event loop. Each call must be paired with [#leave].
    static synchronized EventLoop join() {
        var loop = shared;
        if (loop == null) {
            // Use a single loop, not a group of one. A group announces its shutdown on Netty's
            // global executor, whose non-daemon thread then lingers for a second.
            loop =
                    new SingleThreadIoEventLoop(
                            null,
                            Thread.ofPlatform().daemon().name("etcd-connections").factory(),
                            NioIoHandler.newFactory());
            shared = loop;
        }
        users++;
        return loop;
    }

    static void leave() {
        var last = last();
        if (last != null) {
            last.shutdownGracefully(0, 0, TimeUnit.SECONDS)
                    .awaitUninterruptibly(CLOSE_WAIT_SECONDS, TimeUnit.SECONDS);
        }
    }

    private static synchronized @Nullable EventLoop last() {
        users--;
        if (users > 0) {
            return null;
        }
        var ending = shared;
        shared = null;
        return ending;
    }
}
