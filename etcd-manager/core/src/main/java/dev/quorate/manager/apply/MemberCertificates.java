package dev.quorate.manager.apply;

import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.CaRotation;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.MemberFiles;
import dev.quorate.manager.spec.ClusterSpec.TlsSettings;

import java.io.IOException;
import java.time.Instant;
import java.util.List;

/// Issues, locates and deletes member certificates.
public interface MemberCertificates {
    /// Issues a member's certificates, replacing any existing ones.
    void issue(String member, List<AlternativeName> names, TlsSettings tls, Instant now)
            throws IOException;

    MemberFiles of(String member);

    /// Returns whether a member has no certificates here, as after the state was restored from a
    /// backup that is older than the member.
    default boolean missing(String member) {
        return false;
    }

    /// Enters a phase of a CA rotation.
    void enter(CaRotation.Phase phase, String cluster, TlsSettings tls, Instant now)
            throws IOException;

    /// Deletes the certificates of a removed member.
    void delete(String member) throws IOException;

    /// Returns an implementation backed by the cluster's own CAs.
    static MemberCertificates from(ClusterPki pki) {
        return new MemberCertificates() {
            @Override
            public void issue(
                    String member, List<AlternativeName> names, TlsSettings tls, Instant now)
                    throws IOException {
                var extraNames = tls.extraNames().stream().map(AlternativeName::parse).toList();
                pki.issueMember(member, names, extraNames, tls.leafValidity(), now);
            }

            @Override
            public void enter(CaRotation.Phase phase, String cluster, TlsSettings tls, Instant now)
                    throws IOException {
                pki.rotation()
                        .enter(
                                phase,
                                cluster,
                                new ClusterPki.Validity(tls.caValidity(), tls.leafValidity()),
                                now);
            }

            @Override
            public MemberFiles of(String member) {
                return pki.member(member);
            }

            @Override
            public boolean missing(String member) {
                return !pki.member(member).peer().exists();
            }

            @Override
            public void delete(String member) throws IOException {
                pki.deleteMember(member);
            }
        };
    }
}
