package dev.quorate.certs;

import dev.quorate.Text;

import java.time.Duration;
import java.util.List;

/// The contents of a leaf certificate to issue.
///
/// @param commonName 1 to 64 characters (RFC 5280, ub-common-name); with authentication enabled,
///   etcd uses a client's common name as its user name
/// @param names the server's addresses; empty for a client, so that it cannot impersonate a server
/// @param validFor counted from the time of issue, in whole seconds; positive
public record CertificateRequest(
        String commonName, List<AlternativeName> names, Duration validFor) {
    private static final int COMMON_NAME_MAX = 64;

    public CertificateRequest {
        if (commonName.isBlank() || commonName.length() > COMMON_NAME_MAX) {
            throw new IllegalArgumentException(
                    "common name '%s' must have 1 to %d characters"
                            .formatted(commonName, COMMON_NAME_MAX));
        }
        if (validFor.toSeconds() < 1) {
            throw new IllegalArgumentException(
                    "validity %s is shorter than 1s".formatted(Text.duration(validFor)));
        }
        names = List.copyOf(names);
    }
}
