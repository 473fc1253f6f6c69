package dev.quorate.backup.catalog;

import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.JsonFields;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The content of `cluster.json`: the owner of the repository and the settings needed to re-create
/// the cluster. It contains certificates and public keys, never private keys.
///
/// @param uid the UID of the cluster that owns the repository
/// @param lineage the lineage that new backups are added to
/// @param spec the spec as YAML, without hooks
/// @param caCertificates the `peer` and `client` CA certificates as PEM
public record ClusterManifest(
        String cluster,
        String uid,
        LineageId lineage,
        String spec,
        List<Member> members,
        Map<String, String> caCertificates,
        Instant updatedAt) {
    static final int FORMAT = 1;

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
        return fields(Instant.EPOCH).equals(other.fields(Instant.EPOCH));
    }

    public Map<String, Object> fields() {
        return fields(updatedAt);
    }

    private Map<String, Object> fields(Instant at) {
        var fields = new TreeMap<String, Object>();
        fields.put("format", FORMAT);
        fields.put("cluster", cluster);
        fields.put("uid", uid);
        fields.put("lineage", lineage.text());
        fields.put("spec", spec);
        fields.put(
                "members",
                members.stream()
                        .map(member ->
                                Map.of(
                                        "name", member.name(),
                                        "id", member.id().toString(),
                                        "peerUrls", member.peerUrls()))
                        .toList());
        fields.put("caCertificates", caCertificates);
        fields.put("updatedAt", at.toString());
        return fields;
    }

    public static Found read(byte[] bytes) throws DocumentException {
        var json = SignedJson.read(bytes);
        var fields = json.fields();
        ManifestFormat.checkFormat(fields, FORMAT);
        var caCertificates = new TreeMap<String, String>();
        var written = fields.object("caCertificates");
        for (var name : written.values().keySet()) {
            caCertificates.put(name, written.string(name));
        }
        return new Found(
                new ClusterManifest(
                        fields.string("cluster"),
                        fields.string("uid"),
                        fields.parsed("lineage", LineageId::new),
                        fields.string("spec"),
                        members(fields),
                        caCertificates,
                        fields.time("updatedAt")),
                json.signatureStatus());
    }

    private static List<Member> members(JsonFields fields) throws DocumentException {
        var members = new ArrayList<Member>();
        for (var member : fields.objects("members")) {
            members.add(
                    new Member(
                            member.string("name"),
                            member.parsed("id", MemberId::parse),
                            member.strings("peerUrls")));
        }
        return members;
    }
}
