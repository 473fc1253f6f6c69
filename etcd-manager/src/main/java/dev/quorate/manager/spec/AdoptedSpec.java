package dev.quorate.manager.spec;

import java.util.List;

/// The spec of an external cluster, which Quorate monitors and backs up but does not manage.
public record AdoptedSpec(String name, ExternalSpec access, Policies policies)
        implements ClusterSpec {
    @Override
    public List<HostSpec> hosts() {
        return List.of();
    }

    @Override
    public AdoptedSpec withBackup(BackupSettings wanted) {
        return new AdoptedSpec(name, access, policies.withBackup(wanted));
    }
}
