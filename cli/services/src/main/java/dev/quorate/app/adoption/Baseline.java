package dev.quorate.app.adoption;

import dev.quorate.app.adoption.AdoptionPlanner.Trust;
import dev.quorate.app.takeover.InheritedBackups;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.StoreAddress;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The settings in force, from which an adoption starts. The adoption changes only what was given
/// or discovered.
///
/// The policies come from the repository if it has newer ones, then from this state, and only then
/// from the defaults. The connection comes from this state, and otherwise from the repository.
///
/// @param stored the spec in this state, also that of a forgotten cluster
/// @param active whether the cluster is registered and not forgotten
/// @param signed the repository's spec, if this state lacks it
/// @param store the store to use; empty for one in the state directory
/// @param takeover the backups to continue under a new signing key
/// @param kitTakeover the backups to continue with the signing key from their escrow
public record Baseline(
        String name,
        Optional<ClusterSpec> stored,
        boolean active,
        Optional<ClusterSpec> signed,
        Optional<StoreAddress> store,
        Trust trust,
        Optional<InheritedBackups> takeover,
        Optional<KitTakeover> kitTakeover) {

    /// Returns whether the adoption continues the backups of another manager.
    boolean takesOver() {
        return takeover.isPresent() || kitTakeover.isPresent();
    }

    /// Returns the newest lineage of the other manager.
    Optional<LineageManifest> inheritedLineage() {
        if (kitTakeover.isPresent()) {
            return kitTakeover.get().escrowed().lineage();
        }
        return takeover.flatMap(InheritedBackups::lineage);
    }

    /// Returns the connection settings to start from, if there are any.
    public Optional<AdoptedAccess> connection() {
        if (stored.isPresent()) {
            return stored.flatMap(Baseline::connectionOf);
        }
        return signed.flatMap(Baseline::connectionOf).map(Baseline::withoutLocalReferences);
    }

    /// Returns what may still be true of [#connection] if an installer has built another etcd on
    /// other nodes: the credentials and the kind of installation.
    public Optional<AdoptedAccess> connectionWithoutNodes() {
        return connection()
                .map(spec ->
                        spec.withoutHosts()
                                .withInstallation(spec.installation(), Optional.empty()));
    }

    /// Returns whether a connection has a host, or else an endpoint, that [#connection] lacks.
    public boolean lacksNodeOf(AdoptedAccess other) {
        AdoptedAccess known = connection().orElseThrow();
        if (other.hosts().isEmpty() || known.hosts().isEmpty()) {
            return !known.endpoints().containsAll(other.endpoints());
        }
        List<String> addresses = known.hosts().stream().map(HostSpec::address).toList();
        return !other.hosts().stream().map(HostSpec::address).allMatch(addresses::contains);
    }

    /// Returns empty for the spec of a managed cluster, whose backups an adoption may continue.
    private static Optional<AdoptedAccess> connectionOf(ClusterSpec spec) {
        return switch (spec) {
            case ManagedSpec _ -> Optional.empty();
            case AdoptedSpec adopted -> Optional.of(adopted.access());
        };
    }

    /// Removes the local host and the files, which were those of another machine. A stolen key
    /// could also name any file here as the password file, and its own server as the endpoint.
    private static AdoptedAccess withoutLocalReferences(AdoptedAccess spec) {
        var hosts = new ArrayList<HostSpec>();
        for (HostSpec host : spec.hosts()) {
            if (!host.local()) {
                Optional<SshTarget> ssh = host.ssh().map(SshTarget::withoutFiles);
                hosts.add(AdoptedAccess.host(host.name(), host.address(), ssh));
            }
        }
        return spec.withCredentials(Optional.empty(), Optional.empty(), Optional.empty())
                .withHosts(hosts)
                .withStatefulSet(spec.statefulSet().map(set -> set.inContext(Optional.empty())));
    }

    /// Returns the settings in force with a connection, and with the options of the command line.
    ///
    /// @param recipients replace the earlier ones, unless the list is empty
    /// @param escrow are added to the earlier ones
    /// @param repair false leaves automatic repair as it is
    public AdoptedSpec with(
            AdoptedAccess connection,
            List<String> recipients,
            List<String> escrow,
            boolean repair) {
        AdoptedSpec spec = withConnection(connection).withEscrow(escrow);
        if (!recipients.isEmpty()) {
            spec = spec.withRecipients(recipients);
        }
        if (store.isPresent()) {
            spec = spec.withStore(store.get());
        }
        boolean keepsRepair = repairs() && spec.can(Capability.REPAIR_AUTOMATICALLY);
        return spec.withRepair(repair || keepsRepair);
    }

    private AdoptedSpec withConnection(AdoptedAccess connection) {
        ClusterSpec settings = signed.or(() -> stored).orElseGet(SpecReader::defaults);
        return new AdoptedSpec(name, connection, settings.policies(), replacement());
    }

    /// Returns the earlier repair settings, if they are those of an adopted cluster. A managed
    /// cluster has other defaults for automatic repair.
    private ReplacementSettings replacement() {
        return signed.or(() -> stored)
                .filter(spec -> connectionOf(spec).isPresent())
                .map(ClusterSpec::replacement)
                .orElse(ReplacementSettings.OFF);
    }

    /// Returns the recipients of the backups before this adoption.
    public List<String> recipients() {
        return signed.or(() -> stored).map(spec -> spec.backup().recipients()).orElse(List.of());
    }

    /// Returns whether automatic repair was on before this adoption.
    boolean repairs() {
        return replacement().automatic();
    }

    /// Returns how a spec differs from the stored one, or else from the repository's. A first
    /// adoption has no differences.
    List<SpecDiff.Change> changesTo(AdoptedSpec desired) {
        if (stored.isPresent()) {
            return SpecDiff.between(stored.get(), desired);
        }
        if (signed.isEmpty()) {
            return List.of();
        }
        AdoptedAccess connection = connectionOf(signed.get()).orElse(desired.access());
        // The repository stays where it is, even if this machine reaches it at another address.
        return SpecDiff.between(withConnection(connection).withStore(store.orElseThrow()), desired);
    }
}
