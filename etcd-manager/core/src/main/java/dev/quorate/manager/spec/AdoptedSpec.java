package dev.quorate.manager.spec;

import dev.quorate.manager.spec.value.StoreAddress;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The spec of an adopted cluster, whose owner chooses its size, its settings and its certificates.
public record AdoptedSpec(
        String name, AdoptedAccess access, Policies policies, ReplacementSettings replacement)
        implements ClusterSpec {
    /// Returns a copy with other connection settings.
    public AdoptedSpec withAccess(AdoptedAccess wanted) {
        return new AdoptedSpec(name, wanted, policies, replacement);
    }

    /// Returns a copy with automatic repair on or off.
    public AdoptedSpec withRepair(boolean automatic) {
        return new AdoptedSpec(name, access, policies, replacement.withAutomatic(automatic));
    }

    @Override
    public AdoptedSpec withStore(StoreAddress wanted) {
        return (AdoptedSpec) ClusterSpec.super.withStore(wanted);
    }

    @Override
    public AdoptedSpec withStores(
            Optional<StoreAddress> primary, Optional<StoreAddress> secondary) {
        return (AdoptedSpec) ClusterSpec.super.withStores(primary, secondary);
    }

    @Override
    public AdoptedSpec withRecipients(List<String> wanted) {
        return (AdoptedSpec) ClusterSpec.super.withRecipients(wanted);
    }

    @Override
    public AdoptedSpec withoutEncryption() {
        return (AdoptedSpec) ClusterSpec.super.withoutEncryption();
    }

    @Override
    public AdoptedSpec withEscrow(List<String> added) {
        return (AdoptedSpec) ClusterSpec.super.withEscrow(added);
    }

    @Override
    public boolean repairsAutomatically() {
        return can(Capability.REPAIR_AUTOMATICALLY) && replacement.automatic();
    }

    @Override
    public List<HostSpec> hosts() {
        return List.of();
    }

    @Override
    public AdoptedSpec withBackup(BackupSettings wanted) {
        return new AdoptedSpec(name, access, policies.withBackup(wanted), replacement);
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
            return Set.of(
                    Capability.CHANGE_MEMBER_LIST,
                    Capability.CHANGE_MEMBERS,
                    Capability.REPAIR_AUTOMATICALLY,
                    Capability.REPLACE_DATA,
                    Capability.RECOVER_QUORUM);
        }
        if (access.statefulSet().isPresent()) {
            return Set.of(
                    Capability.CHANGE_MEMBER_LIST,
                    Capability.CHANGE_MEMBERS,
                    Capability.REPLACE_DATA,
                    Capability.RECOVER_QUORUM);
        }
        if (!access.installation().managesMembers()) {
            return Set.of(Capability.CHANGE_MEMBER_LIST);
        }
        return Set.of();
    }
}
