package dev.quorate.backup.catalog;

import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.JsonFields;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Records how a lineage started. It is written once, as `lineages/<lineage>.json`.
///
/// @param token etcd's initial cluster token, from which the cluster ID is derived
/// @param clusterId etcd's cluster ID, 16 hexadecimal digits
/// @param origin the parent lineage and fork revision; empty for a cluster that started empty
public record LineageManifest(
        LineageId lineage,
        String token,
        String clusterId,
        Optional<LineageOrigin> origin,
        Instant openedAt) {
    static final int FORMAT = 1;

    public Map<String, Object> fields() {
        var fields = new TreeMap<String, Object>();
        fields.put("format", FORMAT);
        fields.put("lineage", lineage.text());
        fields.put("token", token);
        fields.put("clusterId", clusterId);
        origin.ifPresent(from ->
                fields.put(
                        "parent",
                        Map.of(
                                "cluster", from.cluster(),
                                "lineage", from.lineage().text(),
                                "forkRevision", from.revision())));
        fields.put("openedAt", openedAt.toString());
        return fields;
    }

    public static LineageManifest read(JsonFields fields) throws DocumentException {
        ManifestFormat.checkFormat(fields, FORMAT);
        var parent = fields.optionalObject("parent");
        return new LineageManifest(
                fields.parsed("lineage", LineageId::new),
                fields.string("token"),
                fields.string("clusterId"),
                parent.isEmpty() ? Optional.empty() : Optional.of(origin(parent.get())),
                fields.time("openedAt"));
    }

    private static LineageOrigin origin(JsonFields parent) throws DocumentException {
        return new LineageOrigin(
                parent.string("cluster"),
                parent.parsed("lineage", LineageId::new),
                parent.number("forkRevision", 1));
    }
}
