package dev.quorate.manager.spec;

import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The desired state of a cluster, stored in `cluster.yaml`.
///
/// @param name lowercase letters, digits and inner hyphens, at most 63 characters
/// @param members the desired number of voters: 1, 3, 5 or 7; even only after a command added or
///   removed a single member
/// @param hosts members are placed on the first suitable hosts; the rest are spares
/// @param drills the schedule of restore drills; empty if none are scheduled
/// @param defrag scheduled defragmentation, if enabled
/// @param endpointsHook the program and arguments to run when the voters change; empty for none
/// @param external present for a cluster that Quorate does not manage. Its hosts are in
///   [ExternalSpec], and its `version`, `members`, `etcd`, `tls` and `replacement` are meaningless.
public record ClusterSpec(
        String name,
        EtcdVersion version,
        int members,
        List<HostSpec> hosts,
        EtcdSettings etcd,
        TlsSettings tls,
        ReplacementSettings replacement,
        BackupSettings backup,
        ObjectiveSettings objectives,
        Optional<CronSchedule> drills,
        Optional<DefragSettings> defrag,
        List<String> endpointsHook,
        Optional<ExternalSpec> external) {
    public ClusterSpec {
        hosts = List.copyOf(hosts);
        endpointsHook = List.copyOf(endpointsHook);
    }

    /// Creates the spec of a managed cluster.
    public ClusterSpec(
            String name,
            EtcdVersion version,
            int members,
            List<HostSpec> hosts,
            EtcdSettings etcd,
            TlsSettings tls,
            ReplacementSettings replacement,
            BackupSettings backup,
            ObjectiveSettings objectives,
            Optional<CronSchedule> drills) {
        this(
                name,
                version,
                members,
                hosts,
                etcd,
                tls,
                replacement,
                backup,
                objectives,
                drills,
                Optional.empty(),
                List.of(),
                Optional.empty());
    }

    /// Returns a copy that connects to an external cluster in this way.
    public ClusterSpec withExternal(ExternalSpec wanted) {
        return new ClusterSpec(
                name,
                version,
                members,
                hosts,
                etcd,
                tls,
                replacement,
                backup,
                objectives,
                drills,
                defrag,
                endpointsHook,
                Optional.of(wanted));
    }

    /// @param quotaBytes etcd's `--quota-backend-bytes`
    /// @param flags additional etcd flags, by name without leading dashes
    public record EtcdSettings(long quotaBytes, Map<String, String> flags) {
        public EtcdSettings {
            flags = Map.copyOf(flags);
        }
    }

    /// @param extraNames further names and addresses for the members' server certificates
    public record TlsSettings(Duration leafValidity, Duration caValidity, List<String> extraNames) {
        public TlsSettings {
            extraNames = List.copyOf(extraNames);
        }

        /// Creates settings without extra names.
        public TlsSettings(Duration leafValidity, Duration caValidity) {
            this(leafValidity, caValidity, List.of());
        }
    }

    /// Settings for automatic member replacement by the daemon.
    ///
    /// @param dataLost the grace period for missing or corrupt data on a reachable host
    /// @param hostLost the grace period for an unreachable host
    /// @param maxPerDay the maximum number of replacements in 24 hours
    public record ReplacementSettings(
            boolean automatic, Duration dataLost, Duration hostLost, int maxPerDay) {}

    /// @param store the backup store; empty for `store` in the state directory
    /// @param secondary the store in which the daemon keeps a copy, if any
    /// @param recipients age public keys to encrypt backups for; empty disables encryption
    /// @param escrow age public keys for the escrow copy of Quorate's own keys and records, which
    ///   is stored with the backups; empty disables escrow
    /// @param snapshots the snapshot schedule, if any
    /// @param archive continuous archiving, if enabled
    /// @param verification scheduled verification of stored backups, if enabled
    public record BackupSettings(
            Optional<StoreAddress> store,
            Optional<StoreAddress> secondary,
            List<String> recipients,
            List<String> escrow,
            Optional<CronSchedule> snapshots,
            Optional<FlushSettings> archive,
            RetentionSettings retention,
            Optional<VerificationSettings> verification) {
        public BackupSettings {
            // After a recovery from the secondary store, that store is the primary.
            var primary = store.map(StoreAddress::identity).orElse("");
            secondary = secondary.filter(other -> !other.identity().equals(primary));
            recipients = List.copyOf(recipients);
            escrow = List.copyOf(escrow);
        }

        /// Creates settings without escrow and without a secondary store.
        public BackupSettings(
                Optional<StoreAddress> store,
                List<String> recipients,
                Optional<CronSchedule> snapshots,
                Optional<FlushSettings> archive,
                RetentionSettings retention,
                Optional<VerificationSettings> verification) {
            this(
                    store,
                    Optional.empty(),
                    recipients,
                    List.of(),
                    snapshots,
                    archive,
                    retention,
                    verification);
        }
    }

    /// Limits that close and upload an archive segment, whichever is reached first.
    ///
    /// @param flushEvery the longest time that a change waits
    /// @param flushBytes the maximum segment size before compression
    public record FlushSettings(Duration flushEvery, long flushBytes) {}

    /// @param keep the minimum number of newest verified backups to retain; at least 1
    /// @param window the recovery window; every backup within it is retained
    /// @param daily the number of days to retain the newest backup of each day; 0 for none
    /// @param weekly the number of weeks to retain the newest backup of each week; 0 for none
    public record RetentionSettings(int keep, Duration window, int daily, int weekly) {}

    /// @param sharePercent the percentage of stored data to verify per run, round-robin; 1 to 100
    public record VerificationSettings(CronSchedule schedule, int sharePercent) {}

    /// @param thresholdPercent the unused share of a member's database from which it is
    ///   defragmented
    public record DefragSettings(CronSchedule schedule, int thresholdPercent) {}

    public ClusterSpec withDefrag(Optional<DefragSettings> wanted) {
        return new ClusterSpec(
                name,
                version,
                members,
                hosts,
                etcd,
                tls,
                replacement,
                backup,
                objectives,
                drills,
                wanted,
                endpointsHook,
                external);
    }

    /// Recovery objectives. A missed objective raises an alert.
    ///
    /// @param rpo the maximum acceptable data loss, as a duration
    /// @param rto the maximum acceptable restore time
    public record ObjectiveSettings(Optional<Duration> rpo, Optional<Duration> rto) {
        public static final ObjectiveSettings NONE =
                new ObjectiveSettings(Optional.empty(), Optional.empty());
    }

    /// Returns a copy with the settings that a restored cluster inherits from its source. The etcd,
    /// TLS and replacement settings of an external source are unknown.
    public ClusterSpec inheriting(ClusterSpec source) {
        var managed = source.external.isEmpty() ? source : this;
        return new ClusterSpec(
                        name,
                        version,
                        members,
                        hosts,
                        managed.etcd,
                        new TlsSettings(managed.tls.leafValidity(), managed.tls.caValidity()),
                        managed.replacement,
                        source.backup,
                        source.objectives,
                        source.drills)
                .withDefrag(source.defrag);
    }

    /// Returns the size of a cluster that replaces this one. An even size is rounded down, which
    /// tolerates the same number of failures.
    public int membersForNewCluster() {
        return external.isPresent() ? 1 : (members - 1) | 1;
    }

    public ClusterSpec withEndpointsHook(List<String> wanted) {
        return new ClusterSpec(
                name,
                version,
                members,
                hosts,
                etcd,
                tls,
                replacement,
                backup,
                objectives,
                drills,
                defrag,
                wanted,
                external);
    }

    public ClusterSpec withMembers(int wanted) {
        return with(wanted, hosts);
    }

    public ClusterSpec withVersion(EtcdVersion wanted) {
        return new ClusterSpec(
                name,
                wanted,
                members,
                hosts,
                etcd,
                tls,
                replacement,
                backup,
                objectives,
                drills,
                defrag,
                endpointsHook,
                Optional.empty());
    }

    public ClusterSpec withHosts(List<HostSpec> wanted) {
        return with(members, wanted);
    }

    /// Returns a copy with exactly these etcd flags.
    public ClusterSpec withFlags(Map<String, String> wanted) {
        return withEtcd(new EtcdSettings(etcd.quotaBytes(), wanted));
    }

    public ClusterSpec withEtcd(EtcdSettings wanted) {
        return new ClusterSpec(
                name,
                version,
                members,
                hosts,
                wanted,
                tls,
                replacement,
                backup,
                objectives,
                drills,
                defrag,
                endpointsHook,
                external);
    }

    public ClusterSpec withBackup(BackupSettings wanted) {
        return with(members, hosts, wanted);
    }

    /// Returns a copy that encrypts backups for these recipients; an empty list disables
    /// encryption.
    public ClusterSpec withRecipients(List<String> wanted) {
        var updated =
                new BackupSettings(
                        backup.store(),
                        backup.secondary(),
                        wanted,
                        backup.escrow(),
                        backup.snapshots(),
                        backup.archive(),
                        backup.retention(),
                        backup.verification());
        return with(members, hosts, updated);
    }

    /// Returns a copy with further escrow recipients.
    public ClusterSpec withEscrow(List<String> added) {
        var updated =
                new BackupSettings(
                        backup.store(),
                        backup.secondary(),
                        backup.recipients(),
                        Stream.concat(backup.escrow().stream(), added.stream()).distinct().toList(),
                        backup.snapshots(),
                        backup.archive(),
                        backup.retention(),
                        backup.verification());
        return with(members, hosts, updated);
    }

    public ClusterSpec withStore(StoreAddress wanted) {
        var updated =
                new BackupSettings(
                        Optional.of(wanted.asOf(Optional.empty())),
                        backup.secondary(),
                        backup.recipients(),
                        backup.escrow(),
                        backup.snapshots(),
                        backup.archive(),
                        backup.retention(),
                        backup.verification());
        return with(members, hosts, updated);
    }

    private ClusterSpec with(int wantedMembers, List<HostSpec> wantedHosts) {
        return with(wantedMembers, wantedHosts, backup);
    }

    private ClusterSpec with(
            int wantedMembers, List<HostSpec> wantedHosts, BackupSettings wantedBackup) {
        return new ClusterSpec(
                name,
                version,
                wantedMembers,
                wantedHosts,
                etcd,
                tls,
                replacement,
                wantedBackup,
                objectives,
                drills,
                defrag,
                endpointsHook,
                external);
    }

    /// Returns the hosts on which Quorate may run commands, including those of an external cluster.
    public List<HostSpec> accessibleHosts() {
        return external.map(ExternalSpec::hosts).orElse(hosts);
    }

    /// Returns whether any host is another machine.
    public boolean onServers() {
        return !hosts.stream().allMatch(HostSpec::local);
    }

    /// Returns the host with this peer URL.
    public Optional<HostSpec> hostAt(String peerUrl) {
        return hosts.stream().filter(host -> host.peerUrl().equals(peerUrl)).findFirst();
    }

    public Optional<HostSpec> host(String hostName) {
        return hosts.stream().filter(host -> host.name().equals(hostName)).findFirst();
    }
}
