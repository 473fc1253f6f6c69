package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ClusterSpec.EtcdSettings;
import dev.quorate.manager.spec.value.ByteSize;
import dev.quorate.manager.spec.value.FlagNames;
import dev.quorate.manager.spec.yaml.Section;

import java.util.Map;
import java.util.Optional;

/// Decodes `spec.etcd`, the settings that all members share.
public final class EtcdDecoder {
    /// The largest quota that etcd recommends. Its default of 2 GiB blocks writes too early.
    public static final ByteSize QUOTA_DEFAULT = ByteSize.parse("8GiB");

    private static final SizeRange QUOTA =
            new SizeRange(ByteSize.parse("16MiB"), ByteSize.parse("100GiB"));
    private static final String QUOTA_REMEDY = "use 16MiB to 100GiB, for example 8GiB";

    private final Optional<Section> section;

    EtcdDecoder(Optional<Section> section) {
        this.section = section;
    }

    HostDefaults defaults() {
        return section.map(HostDefaults::read).orElse(HostDefaults.NONE);
    }

    /// @param known the flags that etcd supports; empty to skip that check
    EtcdSettings settings(Optional<FlagNames> known) {
        var quota = section.flatMap(etcd -> etcd.optional("quota", QUOTA, QUOTA_REMEDY));
        var flags =
                section.flatMap(etcd -> etcd.field("flags"))
                        .map(field -> FlagsDecoder.flags(field, known));
        return new EtcdSettings(quota.orElse(QUOTA_DEFAULT).bytes(), flags.orElse(Map.of()));
    }
}
