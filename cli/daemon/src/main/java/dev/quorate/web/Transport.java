package dev.quorate.web;

import java.net.InetAddress;

/// The kind of a client's connection, which decides whether the client may send a secret.
enum Transport {
    TLS,
    LOOPBACK,
    /// Plain HTTP that others may read.
    NETWORK;

    static Transport plain(InetAddress client) {
        return client.isLoopbackAddress() ? LOOPBACK : NETWORK;
    }
}
