package dev.quorate.manager.etcd;

import dev.quorate.Text;
import dev.quorate.net.Urls;

import java.net.URI;

/// The client address and port of one member.
public record Endpoint(String address, int port) {
    /// Returns the host and port of a client URL. The port defaults to etcd's 2379.
    ///
    /// @throws IllegalArgumentException if the URL has no host, like that of a Unix socket
    public static Endpoint of(URI url) {
        var host = Urls.host(url);
        if (host.isEmpty()) {
            throw new IllegalArgumentException("'%s' has no valid host name".formatted(url));
        }
        var address = host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
        return new Endpoint(address, Urls.port(url) < 0 ? 2379 : Urls.port(url));
    }

    @Override
    public String toString() {
        return Text.hostPort(address, port);
    }
}
