package dev.quorate.manager.spec.value;

import dev.quorate.net.Urls;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/// A host address in a spec: an IP address or a DNS name. Names are not resolved.
///
/// @param text the address; IPv6 without brackets, and a name in lowercase
/// @param ip the parsed address; empty for a DNS name
public record HostAddress(String text, Optional<InetAddress> ip) {

    private static final Pattern NUMERIC = Pattern.compile("[0-9.]+");

    private static final Pattern IPV6 = Pattern.compile("[0-9a-f:.]{2,45}");
    private static final Pattern WITH_PORT = Pattern.compile("(\\[.*]|[^:]+):[0-9]+");

    /// @throws IllegalArgumentException if the address is invalid
    public static HostAddress parse(String text) {
        refuseMoreThanAHost(text);
        if (text.indexOf(':') >= 0 || NUMERIC.matcher(text).matches()) {
            return new HostAddress(text, Optional.of(checked(text, literal(text))));
        }
        if (!Urls.isHostName(text)) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " is not an IP address or a DNS name");
        }
        return new HostAddress(text.toLowerCase(Locale.ROOT), Optional.empty());
    }

    /// Returns true if both may refer to the same address. A name may resolve to any address.
    public boolean mayBe(HostAddress other) {
        return ip.isEmpty() || other.ip.isEmpty() || ip.equals(other.ip);
    }

    private static void refuseMoreThanAHost(String text) {
        if (text.isEmpty()) {
            throw new IllegalArgumentException("the address is empty");
        }
        if (text.contains("@")) {
            // Do not echo the text: it may contain a password.
            throw new IllegalArgumentException("the address must not contain credentials");
        }
        if (text.contains("://")) {
            throw new IllegalArgumentException(Excerpt.of(text) + " is a URL, not a host address");
        }
        if (text.contains("/")) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " contains a path or network mask");
        }
        if (text.contains("%")) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " contains an IPv6 zone, which other machines cannot use");
        }
        if (WITH_PORT.matcher(text).matches()) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " contains a port, which belongs in clientPort or peerPort");
        }
        if (text.startsWith("[")) {
            throw new IllegalArgumentException(Excerpt.of(text) + " must not be in brackets");
        }
    }

    /// Parses an IP address. It is stricter than the JDK, which also accepts `10.0.1`, leading
    /// zeros and IPv4-mapped addresses.
    private static InetAddress literal(String text) {
        var problem = Excerpt.of(text) + " is not an IP address";
        InetAddress address;
        try {
            address = InetAddress.ofLiteral(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(problem, e);
        }
        if (address instanceof Inet6Address
                ? IPV6.matcher(text).matches()
                : address.getHostAddress().equals(text)) {
            return address;
        }
        throw new IllegalArgumentException(problem);
    }

    private static InetAddress checked(String text, InetAddress address) {
        if (address.isAnyLocalAddress()) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " is a wildcard address, which peers cannot connect to");
        }
        if (address.isMulticastAddress() || text.equals("255.255.255.255")) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " is a multicast or broadcast address");
        }
        if (address instanceof Inet6Address && address.isLinkLocalAddress()) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " is a link-local address, which peers cannot connect to");
        }
        return address;
    }
}
