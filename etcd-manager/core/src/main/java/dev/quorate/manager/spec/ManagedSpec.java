package dev.quorate.manager.spec;

import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;

import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The spec of a cluster whose members, binaries and certificates Quorate manages.
///
/// @param members the desired number of voters: 1, 3, 5 or 7; even only after a command added or
///   removed a single member
/// @param hosts members are placed on the first suitable hosts; the rest are spares
/// @param endpointsHook the program and arguments to run when the voters change; empty for none
public record ManagedSpec(
        String name,
        EtcdVersion version,
        int members,
        List<HostSpec> hosts,
        EtcdSettings etcd,
        TlsSettings tls,
        List<String> endpointsHook,
        ReplacementSettings replacement,
        Policies policies)
        implements ClusterSpec {
    public ManagedSpec {
        hosts = List.copyOf(hosts);
        endpointsHook = List.copyOf(endpointsHook);
    }

    /// Returns a copy with the settings that a restored cluster inherits from its source. The etcd,
    /// TLS and replacement settings of an adopted source are unknown.
    public ManagedSpec inheriting(ClusterSpec source) {
        ManagedSpec from =
                switch (source) {
                    case ManagedSpec managed -> managed;
                    case AdoptedSpec _ -> this;
                };
        var validity = new TlsSettings(from.tls.leafValidity(), from.tls.caValidity());
        return new ManagedSpec(
                name,
                version,
                members,
                hosts,
                from.etcd,
                validity,
                List.of(),
                from.replacement,
                source.policies());
    }

    public ManagedSpec withVersion(EtcdVersion wanted) {
        return new ManagedSpec(
                name, wanted, members, hosts, etcd, tls, endpointsHook, replacement, policies);
    }

    public ManagedSpec withMembers(int wanted) {
        return new ManagedSpec(
                name, version, wanted, hosts, etcd, tls, endpointsHook, replacement, policies);
    }

    public ManagedSpec withHosts(List<HostSpec> wanted) {
        return new ManagedSpec(
                name, version, members, wanted, etcd, tls, endpointsHook, replacement, policies);
    }

    public ManagedSpec withEtcd(EtcdSettings wanted) {
        return new ManagedSpec(
                name, version, members, hosts, wanted, tls, endpointsHook, replacement, policies);
    }

    /// Returns a copy with exactly these etcd flags.
    public ManagedSpec withFlags(Map<String, String> wanted) {
        return withEtcd(new EtcdSettings(etcd.quotaBytes(), wanted));
    }

    @Override
    public ManagedSpec withEndpointsHook(List<String> wanted) {
        return new ManagedSpec(
                name, version, members, hosts, etcd, tls, wanted, replacement, policies);
    }

    @Override
    public ManagedSpec withBackup(BackupSettings wanted) {
        return withPolicies(policies.withBackup(wanted));
    }

    public ManagedSpec withPolicies(Policies wanted) {
        return new ManagedSpec(
                name, version, members, hosts, etcd, tls, endpointsHook, replacement, wanted);
    }

    @Override
    public ManagedSpec withStore(StoreAddress wanted) {
        return (ManagedSpec) ClusterSpec.super.withStore(wanted);
    }

    @Override
    public ManagedSpec withStores(
            Optional<StoreAddress> primary, Optional<StoreAddress> secondary) {
        return (ManagedSpec) ClusterSpec.super.withStores(primary, secondary);
    }

    @Override
    public ManagedSpec withRecipients(List<String> wanted) {
        return (ManagedSpec) ClusterSpec.super.withRecipients(wanted);
    }

    @Override
    public ManagedSpec withoutEncryption() {
        return (ManagedSpec) ClusterSpec.super.withoutEncryption();
    }

    @Override
    public ManagedSpec withEscrow(List<String> added) {
        return (ManagedSpec) ClusterSpec.super.withEscrow(added);
    }

    @Override
    public Set<Capability> capabilities() {
        return EnumSet.allOf(Capability.class);
    }

    /// Returns true, because the daemon restarts members even if it may not replace them.
    @Override
    public boolean repairsAutomatically() {
        return true;
    }

    @Override
    public List<String> extraNames() {
        return tls.extraNames();
    }

    @Override
    public String mode() {
        return "managed";
    }

    @Override
    public Optional<Integer> desiredMembers() {
        return Optional.of(members);
    }

    @Override
    public Optional<EtcdVersion> desiredVersion() {
        return Optional.of(version);
    }

    @Override
    public Optional<EtcdSettings> desiredSettings() {
        return Optional.of(etcd);
    }
}
