package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ClusterSpec.EtcdSettings;
import dev.quorate.manager.spec.ClusterSpec.ObjectiveSettings;
import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.value.ByteSize;
import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.value.EtcdFlag;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.net.URI;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/// Writes a spec as YAML, with every field in a fixed order. Defaults are written too, so that
/// changing a default later does not affect existing clusters. [SpecReader#readStored] reads the
/// output back as an equal spec.
public final class SpecWriter {
    private final StringBuilder text = new StringBuilder();

    private SpecWriter() {}

    public static String yaml(ClusterSpec spec) {
        var writer = new SpecWriter();
        writer.document(spec);
        return writer.text.toString();
    }

    private void document(ClusterSpec spec) {
        field(0, "apiVersion", SpecDecoder.API_VERSION);
        field(0, "kind", SpecDecoder.KIND);
        open(0, "metadata");
        field(1, "name", spec.name());
        open(0, "spec");
        spec.external().ifPresentOrElse(this::external, () -> managed(spec));
        backup(spec.backup());
        objectives(spec.objectives());
        spec.drills()
                .ifPresent(drills -> {
                    open(1, "drills");
                    schedule(2, drills);
                });
        spec.defrag()
                .ifPresent(defrag -> {
                    open(1, "maintenance");
                    open(2, "defrag");
                    schedule(3, defrag.schedule());
                    literal(3, "threshold", defrag.thresholdPercent() + "%");
                });
    }

    private void managed(ClusterSpec spec) {
        field(1, "version", spec.version().toString());
        number(1, "members", spec.members());
        hosts(spec.hosts(), this::placement);
        etcd(spec.etcd());
        open(1, "tls");
        duration(2, "leafValidity", spec.tls().leafValidity());
        duration(2, "caValidity", spec.tls().caValidity());
        list("extraNames", spec.tls().extraNames());
        if (!spec.endpointsHook().isEmpty()) {
            open(1, "hooks");
            list("endpointsChanged", spec.endpointsHook());
        }
        replacement(spec.replacement());
    }

    private void list(String key, List<String> items) {
        if (!items.isEmpty()) {
            open(2, key);
            items.forEach(item -> text.append("      - ").append(scalar(item)).append('\n'));
        }
    }

    private void external(ExternalSpec external) {
        open(1, "external");
        list("endpoints", external.endpoints().stream().map(URI::toString).toList());
        if (external.caFile().isPresent() || external.client().isPresent()) {
            open(2, "tls");
        }
        external.caFile().ifPresent(file -> field(3, "caFile", file.toString()));
        external.client()
                .ifPresent(client -> {
                    field(3, "certFile", client.certFile().toString());
                    field(3, "keyFile", client.keyFile().toString());
                });
        external.login()
                .ifPresent(login -> {
                    open(2, "auth");
                    field(3, "user", login.user());
                    field(3, "passwordFile", login.passwordFile().toString());
                });
        field(2, "installation", external.installation().label());
        if (!external.hosts().isEmpty()) {
            hosts(external.hosts(), _ -> {});
        }
    }

    private void hosts(List<HostSpec> hosts, Consumer<HostSpec> moreFields) {
        open(1, "hosts");
        var common = commonSsh(hosts);
        for (var host : hosts) {
            host(host, common);
            moreFields.accept(host);
        }
        ssh(1, "", common, SshTarget.of(""));
    }

    /// Returns the SSH settings that all servers share, so that a host added to a copy of the spec
    /// gets them too.
    private static SshTarget commonSsh(List<HostSpec> hosts) {
        var all = hosts.stream().flatMap(host -> host.ssh().stream()).toList();
        return new SshTarget(
                "",
                common(all, SshTarget::port),
                common(all, SshTarget::user),
                common(all, SshTarget::identityFile),
                common(all, SshTarget::knownHosts));
    }

    private static <T> Optional<T> common(
            List<SshTarget> all, Function<SshTarget, Optional<T>> setting) {
        var values = all.stream().map(setting).distinct().toList();
        return values.size() == 1 ? values.getFirst() : Optional.empty();
    }

    /// Writes the settings that differ from the inherited ones.
    private void ssh(int depth, String address, SshTarget target, SshTarget inherited) {
        var fields = new LinkedHashMap<String, String>();
        if (!target.host().equals(address)) {
            fields.put("host", scalar(target.host()));
        }
        target.port()
                .filter(_ -> inherited.port().isEmpty())
                .ifPresent(port -> fields.put("port", port.toString()));
        target.user()
                .filter(_ -> inherited.user().isEmpty())
                .ifPresent(user -> fields.put("user", scalar(user)));
        target.identityFile()
                .filter(_ -> inherited.identityFile().isEmpty())
                .ifPresent(file -> fields.put("identityFile", scalar(file.toString())));
        target.knownHosts()
                .filter(_ -> inherited.knownHosts().isEmpty())
                .ifPresent(file -> fields.put("knownHosts", scalar(file.toString())));
        if (!fields.isEmpty()) {
            open(depth, "ssh");
            fields.forEach((key, value) -> literal(depth + 1, key, value));
        }
    }

    private void host(HostSpec host, SshTarget common) {
        text.append("    - name: ").append(scalar(host.name())).append('\n');
        field(3, "address", host.address());
        if (!host.zone().isEmpty()) {
            field(3, "zone", host.zone());
        }
        host.ssh()
                .ifPresentOrElse(
                        target -> ssh(3, host.address(), target, common),
                        () -> literal(3, "local", "true"));
    }

    private void placement(HostSpec host) {
        if (host.draining()) {
            literal(3, "draining", "true");
        }
        number(3, "clientPort", host.clientPort());
        number(3, "peerPort", host.peerPort());
        field(3, "dataDir", host.dataDir().toString());
    }

    private void etcd(EtcdSettings etcd) {
        open(1, "etcd");
        literal(2, "quota", new ByteSize(etcd.quotaBytes()).toString());
        if (!etcd.flags().isEmpty()) {
            open(2, "flags");
            new TreeMap<>(etcd.flags())
                    .forEach((name, value) -> field(3, name, new EtcdFlag(name).readable(value)));
        }
    }

    private void replacement(ReplacementSettings replacement) {
        open(1, "replacement");
        literal(2, "automatic", Boolean.toString(replacement.automatic()));
        open(2, "grace");
        duration(3, "dataLost", replacement.dataLost());
        duration(3, "hostLost", replacement.hostLost());
        number(2, "maxPerDay", replacement.maxPerDay());
    }

    private void backup(BackupSettings backup) {
        open(1, "backup");
        backup.store().ifPresent(store -> store(2, store));
        backup.secondary()
                .ifPresent(store -> {
                    open(2, "secondary");
                    store(3, store);
                });
        feature("snapshots", backup.snapshots(), snapshots -> schedule(3, snapshots));
        feature(
                "archive",
                backup.archive(),
                archive -> {
                    duration(3, "flushEvery", archive.flushEvery());
                    literal(3, "flushBytes", new ByteSize(archive.flushBytes()).toString());
                });
        if (!backup.recipients().isEmpty()) {
            open(2, "encryption");
            literal(3, "recipients", "[%s]".formatted(String.join(", ", backup.recipients())));
        }
        if (!backup.escrow().isEmpty()) {
            open(2, "escrow");
            literal(3, "recipients", "[%s]".formatted(String.join(", ", backup.escrow())));
        }
        open(2, "retention");
        number(3, "keep", backup.retention().keep());
        duration(3, "window", backup.retention().window());
        number(3, "daily", backup.retention().daily());
        number(3, "weekly", backup.retention().weekly());
        feature(
                "verification",
                backup.verification(),
                verification -> {
                    schedule(3, verification.schedule());
                    literal(3, "share", verification.sharePercent() + "%");
                });
    }

    /// Writes a backup feature. A missing section would be read back as enabled.
    private <T> void feature(String key, Optional<T> settings, Consumer<T> fields) {
        open(2, key);
        settings.ifPresentOrElse(fields, () -> literal(3, "enabled", "false"));
    }

    private void objectives(ObjectiveSettings objectives) {
        if (objectives.equals(ObjectiveSettings.NONE)) {
            return;
        }
        open(1, "objectives");
        objectives.rpo().ifPresent(rpo -> duration(2, "rpo", rpo));
        objectives.rto().ifPresent(rto -> duration(2, "rto", rto));
    }

    private void schedule(int depth, CronSchedule schedule) {
        field(depth, "cron", schedule.cron().text());
        field(depth, "timeZone", schedule.zone().getId());
    }

    private void store(int depth, StoreAddress store) {
        field(depth, "store", store.toString());
        switch (store) {
            case StoreAddress.Directory directory -> {}
            case StoreAddress.S3 s3 when s3.options().equals(StoreAddress.Options.NONE) -> {}
            case StoreAddress.S3 s3 -> {
                open(depth, "s3");
                s3.options()
                        .endpoint()
                        .ifPresent(uri -> field(depth + 1, "endpoint", uri.toString()));
                s3.options().region().ifPresent(region -> field(depth + 1, "region", region));
                literal(depth + 1, "pathStyle", Boolean.toString(s3.options().pathStyle()));
                s3.options()
                        .caFile()
                        .ifPresent(file -> field(depth + 1, "caFile", file.toString()));
                s3.options().profile().ifPresent(name -> field(depth + 1, "profile", name));
                s3.options().kmsKeyId().ifPresent(id -> field(depth + 1, "kmsKeyId", id));
                s3.options()
                        .storageClass()
                        .ifPresent(name -> field(depth + 1, "storageClass", name));
            }
        }
    }

    private void open(int depth, String key) {
        text.append("  ".repeat(depth)).append(key).append(":\n");
    }

    private void field(int depth, String key, String value) {
        literal(depth, key, scalar(value));
    }

    private void number(int depth, String key, int value) {
        literal(depth, key, Integer.toString(value));
    }

    private void duration(int depth, String key, Duration value) {
        literal(depth, key, new DurationText(value).toString());
    }

    private void literal(int depth, String key, String value) {
        text.append("  ".repeat(depth)).append(key).append(": ").append(value).append('\n');
    }

    private static String scalar(String value) {
        if (Scalar.isSafeUnquoted(value)) {
            return value;
        }
        var quoted = new StringBuilder("\"");
        value.codePoints().forEach(each -> append(quoted, each));
        return quoted.append('"').toString();
    }

    private static void append(StringBuilder quoted, int codePoint) {
        if (codePoint == '"' || codePoint == '\\') {
            quoted.append('\\').appendCodePoint(codePoint);
        } else if (Excerpt.isVisible(codePoint)) {
            quoted.appendCodePoint(codePoint);
        } else {
            quoted.append("\\U%08X".formatted(codePoint));
        }
    }
}
