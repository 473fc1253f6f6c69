package dev.quorate.certs;

import java.net.InetAddress;
import java.util.regex.Pattern;

/// A subject alternative name (SAN) of a certificate. etcd matches it against the host of each URL.
public sealed interface AlternativeName {
    /// A DNS name. Wildcards are rejected because each member has its own certificate.
    record Dns(String name) implements AlternativeName {
        // RFC 1123 forbids underscores, but container names use them and Go's verifier accepts them
        // (crypto/x509 validHostname).
        private static final Pattern HOST_NAME =
                Pattern.compile(
                        "(?=.{1,253}$)(?!.*\\.[0-9]+$)[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?"
                            + "(\\.[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?)*");

        public Dns {
            if (!HOST_NAME.matcher(name).matches()) {
                throw new IllegalArgumentException("'%s' is not a valid host name".formatted(name));
            }
        }

        @Override
        public String toString() {
            return name;
        }
    }

    /// An IP address.
    record Ip(InetAddress address) implements AlternativeName {
        // Stricter than the JDK, which reads `10.1` as `10.0.0.1`.
        private static final Pattern DOTTED_QUAD = Pattern.compile("[0-9]+(\\.[0-9]+){3}");

        @Override
        public String toString() {
            return address.getHostAddress();
        }
    }

    /// Parses an IP address literal or a DNS name, without resolving it.
    ///
    /// @throws IllegalArgumentException if the text is neither
    static AlternativeName parse(String text) {
        if (text.indexOf(':') >= 0 || Ip.DOTTED_QUAD.matcher(text).matches()) {
            return new Ip(InetAddress.ofLiteral(text));
        }
        // Clients remove the trailing dot of a host before they compare it.
        return new Dns(text.replaceFirst("\\.$", ""));
    }
}
