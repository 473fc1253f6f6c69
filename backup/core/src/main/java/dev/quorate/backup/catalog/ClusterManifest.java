package dev.quorate.backup.catalog;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.Versioned;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/// The content of `cluster.json`: the owner of the repository and the settings needed to re-create
/// the cluster. It contains certificates and public keys, never private keys.
///
/// @param uid the UID of the cluster that owns the repository
/// @param lineage the lineage that new backups are added to
/// @param spec the spec as YAML, without hooks
/// @param caCertificates the `peer` and `client` CA certificates as PEM
/// @param fencingToken has the version of the spec
@Versioned(format = 1)
public record ClusterManifest(
        String cluster,
        String uid,
        LineageId lineage,
        String spec,
        List<Member> members,
        Map<String, String> caCertificates,
        Instant updatedAt,
        FencingToken fencingToken) {

    public ClusterManifest {
        members = List.copyOf(members);
        caCertificates = Map.copyOf(caCertificates);
    }

    public record Member(String name, MemberId id, List<String> peerUrls) {
        public Member {
            peerUrls = List.copyOf(peerUrls);
        }
    }

    /// A cluster manifest as read from the store.
    ///
    /// @param signatureStatus must be checked, because anyone with write access can replace the
    ///   object
    public record Found(ClusterManifest manifest, SignatureStatus signatureStatus) {}

    /// Returns whether the manifests are equal apart from `updatedAt`.
    public boolean sameContentAs(ClusterManifest other) {
        return other.equals(
                new ClusterManifest(
                        cluster,
                        uid,
                        lineage,
                        spec,
                        members,
                        caCertificates,
                        other.updatedAt,
                        fencingToken));
    }
}
