package dev.quorate.manager.etcd.grpc;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// Keeps one connection per endpoint, all on the shared event loop. Blocking work runs on virtual
/// threads.
final class ChannelPool implements AutoCloseable {
    private static final int KEEP_ALIVE_SECONDS = 10;
    private static final int KEEP_ALIVE_TIMEOUT_SECONDS = 5;

    private final ClientCredentials credentials;

    private final EventLoop eventLoop = SharedEventLoop.join();
    private final Executor virtualThreads = Thread::startVirtualThread;
    private final Map<Endpoint, Connection> channels = new HashMap<>();
    private boolean closed;

    ChannelPool(ClientCredentials credentials) {
        this.credentials = credentials;
    }

    ClientCredentials credentials() {
        return credentials;
    }

    /// Returns the connection to an endpoint, opening it on first use. A lost connection is
    /// replaced, because gRPC would keep returning the old error while it reconnects, and the
    /// certificate may have been renewed.
    ///
    /// @throws EtcdException of kind `TLS_FILES` if the TLS files cannot be used
    synchronized Connection to(Endpoint endpoint) throws EtcdException {
        if (closed) {
            throw new IllegalStateException("the connections to etcd are closed");
        }
        var known = channels.get(endpoint);
        if (known != null) {
            if (!known.isLost()) {
                return known;
            }
            channels.remove(endpoint);
            known.close();
        }
        var opened =
                new Connection(
                        open(endpoint),
                        new PasswordLogin(credentials.login(), () -> othersThan(endpoint)));
        channels.put(endpoint, opened);
        return opened;
    }

    /// Returns the channels to the other endpoints, first those at which a login has succeeded.
    private synchronized List<Channel> othersThan(Endpoint endpoint) {
        return channels.entrySet().stream()
                .filter(entry -> !entry.getKey().equals(endpoint))
                .map(Map.Entry::getValue)
                .filter(other -> !other.isLost())
                .sorted(Comparator.comparing(other -> !other.login().hasToken()))
                .map(Connection::anonymous)
                .toList();
    }

    private ManagedChannel open(Endpoint endpoint) throws EtcdException {
        var route = credentials.route(endpoint);
        var builder = HostNameResolver.channelTo(route);
        if (!route.equals(endpoint)) {
            builder.overrideAuthority(endpoint.toString());
        }
        return (credentials.tls()
                        ? builder.sslContext(credentials.context())
                        : builder.usePlaintext())
                .eventLoopGroup(eventLoop)
                .channelType(NioSocketChannel.class)
                .executor(virtualThreads)
                .offloadExecutor(virtualThreads)
                .maxInboundMessageSize(ResponseLimit.USUAL_BYTES)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                // A membership change must never be sent twice, and retries would delay probes.
                .disableRetry()
                // Connect to members directly, ignoring any HTTP proxy settings.
                .proxyDetector(address -> null)
                .build();
    }

    /// Cancels all calls. Takes only milliseconds.
    @Override
    public void close() {
        if (closeChannels()) {
            SharedEventLoop.leave();
        }
    }

    private synchronized boolean closeChannels() {
        var first = !closed;
        closed = true;
        channels.values().forEach(Connection::close);
        channels.clear();
        return first;
    }
}
