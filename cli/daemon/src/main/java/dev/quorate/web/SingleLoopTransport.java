package dev.quorate.web;

import io.netty.channel.EventLoopGroup;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.transport.Transport;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.ThreadFactory;

/// Makes Vert.x accept connections on the event loop that serves them. During a flood, a separate
/// thread would accept thousands of connections before [ClientConnections] could close any.
final class SingleLoopTransport extends NioTransport implements Transport {
    private @Nullable EventLoopGroup loop;

    @Override
    public EventLoopGroup eventLoopGroup(
            int type, int threads, ThreadFactory factory, int ioRatio) {
        if (loop == null) {
            loop = super.eventLoopGroup(type, 1, factory, ioRatio);
        }
        return loop;
    }

    @Override
    public String name() {
        return "nio";
    }

    @Override
    public boolean available() {
        return true;
    }

    @Override
    public @Nullable Throwable unavailabilityCause() {
        return null;
    }

    @Override
    public NioTransport implementation() {
        return this;
    }
}
