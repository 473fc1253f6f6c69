package dev.quorate.manager.apply;

import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterCas;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.MemberFiles;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.ClusterSpec.TlsSettings;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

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
    void enter(PlanStep.EnterCaPhase step, String cluster, TlsSettings tls, Instant now)
            throws IOException;

    /// Deletes the certificates of a removed member.
    void delete(String member) throws IOException;

    /// Checks, ahead of a change, that the CAs can issue the certificates of members on these
    /// hosts.
    ///
    /// @throws dev.quorate.OperatorException if name constraints rule out an address or an extra
    ///   name
    static void requirePermitted(ClusterCas cas, List<HostSpec> hosts, List<String> extraNames) {
        cas.requirePermitted(
                hosts.stream().map(HostSpec::address).map(AlternativeName::parse).toList(),
                extraNames.stream().map(AlternativeName::parse).toList());
    }

    /// Like [#requirePermitted(ClusterCas, List, List)], for the CAs that are or will be in use.
    static void requirePermitted(ClusterPki pki, List<HostSpec> hosts, List<String> extraNames)
            throws IOException {
        for (Optional<ClusterCas> cas : List.of(pki.cas(), pki.rotation().nextCas())) {
            cas.ifPresent(each -> requirePermitted(each, hosts, extraNames));
        }
    }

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
            public void enter(
                    PlanStep.EnterCaPhase step, String cluster, TlsSettings tls, Instant now)
                    throws IOException {
                pki.rotation()
                        .enter(
                                step.phase(),
                                cluster,
                                step.caDirectory().map(Path::of),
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
