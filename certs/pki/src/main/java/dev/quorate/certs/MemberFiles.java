package dev.quorate.certs;

import java.util.List;

/// A member's two certificate and key pairs: one for peers and one for clients.
///
/// @param peer issued by the peer CA, and trusts it
/// @param server issued by the client CA, and trusts it, so that clients need only one CA file
public record MemberFiles(KeyPairDirectory peer, KeyPairDirectory server) {

    /// Returns etcd's TLS flags, which are the same for all versions since 3.4 and across renewals.
    public List<String> etcdFlags() {
        return List.of(
                "--cert-file=" + server.certificateFile(),
                "--key-file=" + server.keyFile(),
                "--trusted-ca-file=" + server.trustedFile(),
                "--client-cert-auth=true",
                "--peer-cert-file=" + peer.certificateFile(),
                "--peer-key-file=" + peer.keyFile(),
                "--peer-trusted-ca-file=" + peer.trustedFile(),
                "--peer-client-cert-auth=true");
    }
}
