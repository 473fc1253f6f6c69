package dev.quorate.manager.etcd.grpc;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.net.Urls;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.netty.NettyChannelBuilder;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;

/// Resolves a host name that gRPC's own resolver rejects, such as `etcd_1`. It resolves the name
/// once, because [ChannelPool] replaces a channel that has lost its connection.
final class HostNameResolver extends NameResolver {
    private final Endpoint endpoint;

    private HostNameResolver(Endpoint endpoint) {
        this.endpoint = endpoint;
    }

    /// Returns the builder of a channel to an endpoint with any host name.
    @SuppressWarnings("deprecation") // The replacement is a registry for the whole process.
    static NettyChannelBuilder channelTo(Endpoint endpoint) {
        if (Urls.isStandard(endpoint.address())) {
            return NettyChannelBuilder.forAddress(endpoint.address(), endpoint.port());
        }
        var factory =
                new Factory() {
                    @Override
                    public NameResolver newNameResolver(URI target, Args args) {
                        return new HostNameResolver(endpoint);
                    }

                    @Override
                    public String getDefaultScheme() {
                        return "host";
                    }
                };
        return NettyChannelBuilder.forTarget("host:///" + endpoint).nameResolverFactory(factory);
    }

    @Override
    public String getServiceAuthority() {
        return endpoint.toString();
    }

    @Override
    public void start(Listener2 listener) {
        Thread.startVirtualThread(() -> resolve(listener));
    }

    private void resolve(Listener2 listener) {
        try {
            var groups = new ArrayList<EquivalentAddressGroup>();
            for (InetAddress address : InetAddress.getAllByName(endpoint.address())) {
                groups.add(
                        new EquivalentAddressGroup(
                                new InetSocketAddress(address, endpoint.port())));
            }
            listener.onResult(
                    ResolutionResult.newBuilder()
                            .setAddressesOrError(StatusOr.fromValue(groups))
                            .build());
        } catch (UnknownHostException e) {
            listener.onError(
                    Status.UNAVAILABLE
                            .withDescription("Unable to resolve host " + endpoint.address())
                            .withCause(e));
        }
    }

    @Override
    public void shutdown() {}
}
