package dev.quorate.web;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.Future;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.net.impl.ConnectionBase;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Limits the number and the duration of the server's connections. Only the server's event loop may
/// call it.
///
/// Vert.x has no connection limit, and every received byte restarts its idle timeout. It also
/// queues pipelined requests, and delays a close until the client has read the response. This class
/// therefore works on the Netty channel.
final class ClientConnections {
    /// A header of two bytes takes over 100 bytes of heap, so the size limit is not sufficient.
    private static final int MAX_REQUEST_LINES = 128;

    private final Timeouts timeouts;
    private final Optional<ServerCertificate> certificate;

    /// In the order of their last response, or else their arrival.
    private final SequencedMap<HttpConnection, Slot> slots = new LinkedHashMap<>();

    /// The times after which a connection is closed. Traffic does not extend them.
    ///
    /// @param firstRequest from the connect to the end of the headers, including a TLS handshake
    /// @param response from the end of the headers until the response is sent
    /// @param nextRequest from a response to the end of the next request's headers
    record Timeouts(Duration firstRequest, Duration response, Duration nextRequest) {
        /// The time for a response must exceed the 120s that a page waits for a restore plan.
        static final Timeouts DEFAULT =
                new Timeouts(
                        Duration.ofSeconds(5), Duration.ofSeconds(150), Duration.ofSeconds(30));
    }

    private enum Phase {
        RECEIVING,
        COMPUTING,
        SENDING
    }

    ClientConnections(Timeouts timeouts, Optional<ServerCertificate> certificate) {
        this.timeouts = timeouts;
        this.certificate = certificate;
    }

    /// Registers a connection before its first byte is read. Above the limit, closes the connection
    /// that has been idle longest, which may be the new one.
    void admit(HttpConnection connection) {
        // The public API of Vert.x does not expose the channel.
        ChannelHandlerContext vertxHandler = ((ConnectionBase) connection).channelHandlerContext();
        Channel channel = vertxHandler.channel();
        var slot = new Slot(connection, channel);
        // Clients such as netcat close their output before they read the response.
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        channel.pipeline().addBefore(vertxHandler.name(), "limits", slot);
        channel.pipeline().addFirst(new LineLimit(slot));
        certificate.ifPresent(present -> channel.pipeline().addFirst(new TlsDetector(present)));
        connection.closeHandler(_ -> slot.close());
        slot.closeAfter(timeouts.firstRequest());

        slots.put(connection, slot);
        if (slots.size() > WebServer.MAX_CONNECTIONS) {
            slots.values().stream()
                    .filter(each -> each.phase != Phase.COMPUTING)
                    .findFirst()
                    .orElseThrow()
                    .close();
        }
    }

    /// Sends a response once it is computed. Until then, no new connection replaces this
    /// connection.
    ///
    /// @param response must complete on the event loop
    /// @return completes when the response is sent or discarded
    Future<Void> answer(
            HttpConnection connection,
            Future<Response> response,
            Function<Response, Future<Void>> send) {
        Slot slot = Objects.requireNonNull(slots.get(connection));
        slot.startComputing();
        return response.andThen(_ -> slot.startSending())
                .compose(send)
                .onComplete(_ -> slot.awaitNextRequest(), _ -> slot.close());
    }

    /// Counts the lines of a request after decryption and before decoding.
    private static final class LineLimit extends ChannelInboundHandlerAdapter {
        private final Slot slot;

        LineLimit(Slot slot) {
            this.slot = slot;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            var bytes = (ByteBuf) message;
            for (int i = bytes.readerIndex(); i < bytes.writerIndex(); i++) {
                if (bytes.getByte(i) == '\n') {
                    slot.requestLines++;
                }
            }
            if (slot.requestLines > MAX_REQUEST_LINES) {
                bytes.release();
                slot.close();
            } else {
                context.fireChannelRead(bytes);
            }
        }
    }

    /// The state of one connection. It sees each decoded request before Vert.x does.
    private final class Slot extends ChannelInboundHandlerAdapter {
        private final HttpConnection connection;
        private final Channel channel;
        private Phase phase = Phase.RECEIVING;
        private boolean inputClosed;
        private int requestLines;
        private @Nullable ScheduledFuture<?> timeout;

        Slot(HttpConnection connection, Channel channel) {
            this.connection = connection;
            this.channel = channel;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            boolean pipelined = message instanceof HttpRequest && phase != Phase.RECEIVING;
            if (pipelined || !channel.isOpen()) {
                ReferenceCountUtil.release(message);
                close();
            } else {
                context.fireChannelRead(message);
            }
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof ChannelInputShutdownEvent) {
                inputClosed = true;
                if (phase == Phase.RECEIVING) {
                    close();
                }
            }
            context.fireUserEventTriggered(event);
        }

        void startComputing() {
            phase = Phase.COMPUTING;
            closeAfter(timeouts.response());
        }

        void startSending() {
            phase = Phase.SENDING;
            if (channel.isOpen()) {
                slots.putLast(connection, this);
            } else {
                close();
            }
        }

        void awaitNextRequest() {
            requestLines = 0;
            phase = Phase.RECEIVING;
            if (inputClosed || !channel.isOpen()) {
                close();
            } else {
                closeAfter(timeouts.nextRequest());
            }
        }

        void closeAfter(Duration delay) {
            cancelTimeout();
            timeout =
                    channel.eventLoop()
                            .schedule(this::close, delay.toMillis(), TimeUnit.MILLISECONDS);
        }

        void close() {
            cancelTimeout();
            // A running handler keeps its slot. Otherwise, clients that disconnect could start any
            // number of handlers.
            if (phase != Phase.COMPUTING) {
                slots.remove(connection);
            }
            if (channel.isOpen()) {
                // Bypasses the handlers that would wait for the client to read.
                var _ = channel.pipeline().firstContext().close();
            }
        }

        private void cancelTimeout() {
            if (timeout != null) {
                timeout.cancel(false);
            }
        }
    }
}
