package dev.quorate.backup.catalog;

import dev.quorate.backup.catalog.Manifest.Auth;
import dev.quorate.backup.catalog.Manifest.Encryption;
import dev.quorate.backup.catalog.Manifest.Source;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.JsonFields;
import dev.quorate.backup.format.LineageId;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.spec.value.MemberId;

import java.time.DateTimeException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Converts a [Manifest] to and from its JSON fields, which `docs/reference/formats.md` describes.
public final class ManifestFormat {
    private static final String COMPRESSION = "zstd";
    private static final String ENCRYPTION = "age";

    private ManifestFormat() {}

    public static Map<String, Object> fields(Manifest manifest) {
        var fields = new TreeMap<String, Object>();
        fields.put("format", Manifest.FORMAT);
        fields.put("kind", "snapshot");
        fields.put("id", manifest.id().toString());
        fields.put("cluster", manifest.cluster());
        fields.put("clusterUid", manifest.clusterUid());
        fields.put("lineage", manifest.lineage().text());
        fields.put("clusterId", manifest.clusterId());
        fields.put("etcdVersion", manifest.etcdVersion());
        fields.put("storageVersion", manifest.storageVersion());
        fields.put(
                "source",
                Map.of(
                        "name", manifest.source().name(),
                        "member", manifest.source().member().toString(),
                        "barrierRevision", manifest.source().barrierRevision()));
        fields.put("revision", manifest.revision());
        fields.put("compactRevision", manifest.compactRevision());
        fields.put("keys", manifest.keys());
        fields.put("hashKv", manifest.hashKv());
        fields.put("raw", digest(manifest.raw()));
        fields.put("stored", digest(manifest.stored()));
        fields.put("compression", COMPRESSION);
        manifest.encryption()
                .ifPresent(encryption ->
                        fields.put(
                                "encryption",
                                Map.of(
                                        "format", ENCRYPTION,
                                        "recipients", encryption.recipients(),
                                        "keyCheck", encryption.keyCheck())));
        fields.put(
                "auth",
                Map.of(
                        "enabled", manifest.auth().enabled(),
                        "revision", manifest.auth().revision()));
        fields.put("toolVersion", manifest.toolVersion());
        fields.put("takenAt", manifest.takenAt().toString());
        fields.put("verifiedAt", manifest.verifiedAt().toString());
        fields.put("suspicions", manifest.suspicions());
        return fields;
    }

    public static Manifest read(JsonFields fields) throws DocumentException {
        checkFormat(fields, Manifest.FORMAT);
        if (!fields.string("compression").equals(COMPRESSION)) {
            throw new DocumentException(
                    "unsupported compression '%s'".formatted(fields.string("compression")));
        }
        var source = fields.object("source");
        var auth = fields.object("auth");
        try {
            var manifest =
                    new Manifest(
                            fields.string("cluster"),
                            fields.string("clusterUid"),
                            fields.parsed("lineage", LineageId::new),
                            fields.string("clusterId"),
                            fields.string("etcdVersion"),
                            fields.string("storageVersion"),
                            new Source(
                                    source.string("name"),
                                    source.parsed("member", MemberId::parse),
                                    source.number("barrierRevision", 0)),
                            fields.number("revision", 1),
                            fields.number("compactRevision", -1),
                            fields.number("keys", 0),
                            fields.number("hashKv", 0),
                            digest(fields.object("raw")),
                            digest(fields.object("stored")),
                            encryption(fields),
                            new Auth(auth.bool("enabled"), auth.number("revision", 0)),
                            fields.string("toolVersion"),
                            fields.time("takenAt"),
                            fields.time("verifiedAt"),
                            fields.strings("suspicions"));
            if (!manifest.id().toString().equals(fields.string("id"))) {
                throw new DocumentException(
                        "id is %s, but takenAt and revision give %s"
                                .formatted(fields.string("id"), manifest.id()));
            }
            return manifest;
        } catch (IllegalArgumentException | DateTimeException | ArithmeticException wrong) {
            throw new DocumentException("inconsistent fields: " + wrong.getMessage(), wrong);
        }
    }

    private static Optional<Encryption> encryption(JsonFields fields) throws DocumentException {
        var encryption = fields.optionalObject("encryption");
        if (encryption.isEmpty()) {
            return Optional.empty();
        }
        var format = encryption.get().string("format");
        if (!format.equals(ENCRYPTION)) {
            throw new DocumentException("unsupported encryption format '%s'".formatted(format));
        }
        return Optional.of(
                new Encryption(
                        encryption.get().strings("recipients"),
                        encryption.get().string("keyCheck")));
    }

    /// @param newest the newest supported format version
    static void checkFormat(JsonFields fields, int newest) throws DocumentException {
        long format = fields.number("format", 1);
        if (format > newest) {
            throw new DocumentException(
                    "written by a newer Quorate version (format %d; this version supports up to %d)"
                            .formatted(format, newest));
        }
    }

    private static Map<String, Object> digest(ContentDigest digest) {
        return Map.of("sha256", digest.sha256(), "bytes", digest.bytes());
    }

    private static ContentDigest digest(JsonFields fields) throws DocumentException {
        long bytes = fields.number("bytes", 1);
        return fields.parsed("sha256", sha256 -> new ContentDigest(sha256, bytes));
    }
}
