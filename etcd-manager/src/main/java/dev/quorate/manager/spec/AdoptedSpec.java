package dev.quorate.manager.spec;

import java.util.List;
import java.util.Set;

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

    @Override
    public List<HostSpec> accessibleHosts() {
        return access.hosts();
    }

    @Override
    public String mode() {
        return "adopted";
    }

    @Override
    public Set<Capability> capabilities() {
        if (access.restoresOnHosts()) {
            return Set.of(Capability.REPLACE_DATA, Capability.RECOVER_QUORUM);
        }
        // Kubernetes restarts the pods of a StatefulSet, and the runbook has its quorum recovery.
        return access.statefulSet().isPresent() ? Set.of(Capability.REPLACE_DATA) : Set.of();
    }
}
