package dev.quorate.manager.spec.yaml;

import static java.util.Map.entry;

import dev.quorate.manager.spec.value.DidYouMean;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The keys that one mapping of a spec allows. Keys that are reserved for a later version are
/// rejected rather than ignored, so that a user never silently gets less than requested.
///
/// @param path the path of the mapping, for messages
/// @param reserved the reserved keys, each with the feature that it stands for
public record SectionSchema(String path, List<String> keys, Map<String, String> reserved) {
    public static final SectionSchema DOCUMENT =
            new SectionSchema(
                    "the document", List.of("apiVersion", "kind", "metadata", "spec"), Map.of());

    public static final SectionSchema METADATA =
            new SectionSchema("metadata", List.of("name"), Map.of());

    public static final SectionSchema SPEC =
            new SectionSchema(
                    "spec",
                    List.of(
                            "version",
                            "members",
                            "hosts",
                            "etcd",
                            "tls",
                            "replacement",
                            "backup",
                            "objectives",
                            "drills",
                            "maintenance",
                            "external",
                            "ssh",
                            "hooks"),
                    Map.of());
    public static final SectionSchema HOOKS =
            new SectionSchema("spec.hooks", List.of("endpointsChanged"), Map.of());

    public static final SectionSchema SSH =
            new SectionSchema(
                    "spec.ssh", List.of("port", "user", "identityFile", "knownHosts"), Map.of());

    public static final SectionSchema HOST_SSH =
            new SectionSchema(
                    "spec.hosts[].ssh",
                    List.of("host", "port", "user", "identityFile", "knownHosts"),
                    Map.of());

    public static final SectionSchema EXTERNAL =
            new SectionSchema(
                    "spec.external", List.of("endpoints", "tls", "auth", "installation"), Map.of());

    public static final SectionSchema EXTERNAL_TLS =
            new SectionSchema(
                    "spec.external.tls", List.of("caFile", "certFile", "keyFile"), Map.of());

    public static final SectionSchema EXTERNAL_AUTH =
            new SectionSchema("spec.external.auth", List.of("user", "passwordFile"), Map.of());

    public static final SectionSchema HOST =
            new SectionSchema(
                    "spec.hosts[]",
                    List.of(
                            "name",
                            "address",
                            "zone",
                            "local",
                            "clientPort",
                            "peerPort",
                            "dataDir",
                            "ssh",
                            "draining"),
                    Map.of());

    public static final SectionSchema ETCD =
            new SectionSchema(
                    "spec.etcd",
                    List.of("dataDir", "clientPort", "peerPort", "quota", "flags"),
                    Map.of());

    public static final SectionSchema TLS =
            new SectionSchema(
                    "spec.tls", List.of("leafValidity", "caValidity", "extraNames"), Map.of());

    public static final SectionSchema REPLACEMENT =
            new SectionSchema(
                    "spec.replacement", List.of("automatic", "grace", "maxPerDay"), Map.of());

    public static final SectionSchema GRACE =
            new SectionSchema("spec.replacement.grace", List.of("dataLost", "hostLost"), Map.of());

    public static final SectionSchema BACKUP =
            new SectionSchema(
                    "spec.backup",
                    List.of(
                            "store",
                            "s3",
                            "secondary",
                            "snapshots",
                            "archive",
                            "encryption",
                            "escrow",
                            "retention",
                            "verification"),
                    Map.of());

    public static final SectionSchema SNAPSHOTS =
            new SectionSchema(
                    "spec.backup.snapshots", List.of("enabled", "cron", "timeZone"), Map.of());

    public static final SectionSchema ARCHIVE =
            new SectionSchema(
                    "spec.backup.archive",
                    List.of("enabled", "flushEvery", "flushBytes"),
                    Map.of());

    public static final SectionSchema VERIFICATION =
            new SectionSchema(
                    "spec.backup.verification",
                    List.of("enabled", "cron", "timeZone", "share"),
                    Map.of());

    public static final SectionSchema OBJECTIVES =
            new SectionSchema("spec.objectives", List.of("enabled", "rpo", "rto"), Map.of());

    public static final SectionSchema DRILLS =
            new SectionSchema("spec.drills", List.of("enabled", "cron", "timeZone"), Map.of());

    public static final SectionSchema MAINTENANCE =
            new SectionSchema("spec.maintenance", List.of("defrag"), Map.of());
    public static final SectionSchema DEFRAG =
            new SectionSchema(
                    "spec.maintenance.defrag",
                    List.of("enabled", "cron", "timeZone", "threshold"),
                    Map.of());
    public static final SectionSchema ENCRYPTION =
            new SectionSchema("spec.backup.encryption", List.of("enabled", "recipients"), Map.of());

    public static final SectionSchema ESCROW =
            new SectionSchema("spec.backup.escrow", List.of("enabled", "recipients"), Map.of());

    public static final SectionSchema S3 =
            new SectionSchema(
                    "spec.backup.s3",
                    List.of(
                            "endpoint",
                            "region",
                            "pathStyle",
                            "caFile",
                            "profile",
                            "kmsKeyId",
                            "storageClass"),
                    Map.of());

    public static final SectionSchema SECONDARY =
            new SectionSchema("spec.backup.secondary", List.of("enabled", "store", "s3"), Map.of());

    public static final SectionSchema SECONDARY_S3 =
            new SectionSchema("spec.backup.secondary.s3", S3.keys(), Map.of());

    public static final SectionSchema RETENTION =
            new SectionSchema(
                    "spec.backup.retention",
                    List.of("keep", "window", "daily", "weekly"),
                    Map.ofEntries(
                            entry("hourly", "retention tier"),
                            entry("monthly", "retention tier"),
                            entry("yearly", "retention tier")));

    public static final List<SectionSchema> ALL =
            List.of(
                    DOCUMENT,
                    METADATA,
                    SPEC,
                    HOST,
                    ETCD,
                    TLS,
                    REPLACEMENT,
                    GRACE,
                    BACKUP,
                    S3,
                    SECONDARY,
                    SECONDARY_S3,
                    SNAPSHOTS,
                    ARCHIVE,
                    ENCRYPTION,
                    ESCROW,
                    RETENTION,
                    VERIFICATION,
                    OBJECTIVES,
                    DRILLS,
                    MAINTENANCE,
                    DEFRAG,
                    EXTERNAL,
                    EXTERNAL_TLS,
                    EXTERNAL_AUTH,
                    SSH,
                    HOST_SSH,
                    HOOKS);

    String keysRemedy() {
        return "define " + path + " as a mapping (keys: " + String.join(", ", keys) + ")";
    }

    /// Suggests a fix for an unknown key.
    String remedyFor(String unknown) {
        var all = Stream.concat(keys.stream(), reserved.keySet().stream()).toList();
        return new DidYouMean(unknown)
                .among(all)
                .map("did you mean %s?"::formatted)
                .or(() -> elsewhere(unknown).map("move it under %s"::formatted))
                .orElseGet(
                        () -> "valid keys in %s are %s".formatted(path, String.join(", ", keys)));
    }

    private Optional<String> elsewhere(String key) {
        return ALL.stream()
                .filter(_ -> ALL.contains(this))
                .filter(part -> part.keys.contains(key) || part.reserved.containsKey(key))
                .map(SectionSchema::path)
                .min(Comparator.comparingInt(String::length));
    }
}
