package dev.quorate.manager.etcd;

import dev.quorate.Text;

import java.net.URI;

/// The client address and port of one member.
public record Endpoint(String address, int port) {
    /// Returns the host and port of a client URL. The port defaults to etcd's 2379.
    ///
    /// @throws IllegalArgumentException if the URL has no host, like that of a Unix socket
    public static Endpoint of(URI url) {
        var host = url.getHost();
        if (host == null) {
            throw new IllegalArgumentException("'%s' has no valid host name".formatted(url));
        }
        var address = host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
        return new Endpoint(address, url.getPort() < 0 ? 2379 : url.getPort());
    }

    @Override
    public String toString() {
        return Text.hostPort(address, port);
    }
}
