package dev.quorate.manager.plan.model;

import dev.quorate.manager.spec.ClusterSpec.EtcdSettings;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

/// The part of a spec that takes effect only when a member is restarted.
public record MemberSettings(EtcdVersion version, EtcdSettings etcd) {

    /// Returns a copy of the spec with these settings.
    public ManagedSpec applyTo(ManagedSpec spec) {
        return spec.withVersion(version).withEtcd(etcd);
    }
}
