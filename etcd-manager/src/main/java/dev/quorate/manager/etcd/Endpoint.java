package dev.quorate.manager.etcd;

/// The client address and port of one member.
public record Endpoint(String address, int port) {
    @Override
    public String toString() {
        return address.indexOf(':') < 0 ? address + ":" + port : "[" + address + "]:" + port;
    }
}
