package dev.quorate.daemon;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.regex.Pattern;

/// The address at which the daemon serves metrics, the dashboard and the API.
public sealed interface ListenAddress {
    /// Opens no port.
    record Off() implements ListenAddress {}

    /// Listens at an address.
    ///
    /// @param required whether the operator gave this address, in which case the daemon does not
    ///   start without it
    record At(InetSocketAddress address, boolean required) implements ListenAddress {}

    /// The address used without `--listen`.
    ListenAddress DEFAULT =
            new At(new InetSocketAddress(InetAddress.getLoopbackAddress(), 7380), false);

    /// Parses `ADDRESS:PORT` or `off`. An IPv6 address must be in brackets.
    ///
    /// @throws IllegalArgumentException with a message for the operator
    static ListenAddress parse(String text) {
        if (text.equals("off")) {
            return new Off();
        }
        if (!Form.ADDRESS.matcher(text).matches()) {
            throw malformed(text);
        }
        var uri = URI.create("http://" + text);
        if (uri.getHost() == null || uri.getPort() > Form.MAX_PORT) {
            throw malformed(text);
        }
        try {
            return new At(
                    new InetSocketAddress(InetAddress.getByName(uri.getHost()), uri.getPort()),
                    true);
        } catch (UnknownHostException unknown) {
            throw new IllegalArgumentException(
                    "cannot resolve the address '%s'".formatted(text), unknown);
        }
    }

    private static IllegalArgumentException malformed(String text) {
        return new IllegalArgumentException(
                "'%s' is not a valid address: expected ADDRESS:PORT, such as 127.0.0.1:7380, or off"
                        .formatted(text));
    }

    /// The syntax of an address.
    final class Form {
        private static final Pattern ADDRESS =
                Pattern.compile("([\\w.-]+|\\[[0-9A-Fa-f:.]+]):[0-9]{1,5}");
        private static final int MAX_PORT = 65_535;

        private Form() {}
    }
}
