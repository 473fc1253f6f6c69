package dev.quorate.manager.spec;

import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// The desired state of a cluster, stored in `cluster.yaml`.
public sealed interface ClusterSpec permits ManagedSpec, AdoptedSpec {
    /// Returns lowercase letters, digits and inner hyphens, at most 63 characters.
    String name();

    Policies policies();

    ReplacementSettings replacement();

    /// Returns the hosts on which Quorate places members. An adopted cluster has none.
    List<HostSpec> hosts();

    /// Returns the command to run when the voters change; empty for none.
    default List<String> endpointsHook() {
        return List.of();
    }

    default ClusterSpec withEndpointsHook(List<String> wanted) {
        return this;
    }

    /// Returns the further names in the members' server certificates, if Quorate issues them.
    default List<String> extraNames() {
        return List.of();
    }

    ClusterSpec withBackup(BackupSettings wanted);

    Set<Capability> capabilities();

    default boolean can(Capability wanted) {
        return capabilities().contains(wanted);
    }

    /// Returns whether the daemon repairs members.
    boolean repairsAutomatically();

    /// Returns `managed` or `adopted`, for output.
    String mode();

    /// Returns the number of voters, unless the cluster's owner chooses it.
    default Optional<Integer> desiredMembers() {
        return Optional.empty();
    }

    /// Returns the etcd version, unless the cluster's owner chooses it.
    default Optional<EtcdVersion> desiredVersion() {
        return Optional.empty();
    }

    /// Returns the quota and the flags, unless the cluster's owner chooses them.
    default Optional<EtcdSettings> desiredSettings() {
        return Optional.empty();
    }

    default BackupSettings backup() {
        return policies().backup();
    }

    default ObjectiveSettings objectives() {
        return policies().objectives();
    }

    default Optional<CronSchedule> drills() {
        return policies().drills();
    }

    default Optional<DefragSettings> defrag() {
        return policies().defrag();
    }

    /// The settings that apply to managed and adopted clusters alike.
    ///
    /// @param drills the schedule of restore drills; empty if none are scheduled
    /// @param defrag scheduled defragmentation, if enabled
    /// @param labels `metadata.labels`, by which alerts are routed
    record Policies(
            BackupSettings backup,
            ObjectiveSettings objectives,
            Optional<CronSchedule> drills,
            Optional<DefragSettings> defrag,
            Map<String, String> labels) {
        public Policies {
            labels = Map.copyOf(labels);
        }

        public Policies(
                BackupSettings backup,
                ObjectiveSettings objectives,
                Optional<CronSchedule> drills,
                Optional<DefragSettings> defrag) {
            this(backup, objectives, drills, defrag, Map.of());
        }

        Policies withBackup(BackupSettings wanted) {
            return new Policies(wanted, objectives, drills, defrag, labels);
        }

        public Policies withLabels(Map<String, String> wanted) {
            return new Policies(backup, objectives, drills, defrag, wanted);
        }
    }

    /// @param quotaBytes etcd's `--quota-backend-bytes`
    /// @param flags additional etcd flags, by name without leading dashes
    record EtcdSettings(long quotaBytes, Map<String, String> flags) {
        public EtcdSettings {
            flags = Map.copyOf(flags);
        }
    }

    /// @param extraNames further names and addresses for the members' server certificates
    record TlsSettings(Duration leafValidity, Duration caValidity, List<String> extraNames) {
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
    record ReplacementSettings(
            boolean automatic, Duration dataLost, Duration hostLost, int maxPerDay) {
        /// The defaults of an adopted cluster.
        public static final ReplacementSettings OFF =
                new ReplacementSettings(false, Duration.ofSeconds(10), Duration.ofHours(1), 2);

        public ReplacementSettings withAutomatic(boolean wanted) {
            return new ReplacementSettings(wanted, dataLost, hostLost, maxPerDay);
        }
    }

    /// @param store the backup store; empty for `store` in the state directory
    /// @param secondary the store in which the daemon keeps a copy, if any
    /// @param recipients age public keys to encrypt backups for; empty for unencrypted backups
    /// @param encryptionDisabled whether the operator has chosen unencrypted backups. A spec that
    ///   only lacks recipients has made no choice
    /// @param escrow age public keys for the escrow copy of Quorate's own keys and records, which
    ///   is stored with the backups; empty disables escrow
    /// @param snapshots the snapshot schedule, if any
    /// @param archive continuous archiving, if enabled
    /// @param verification scheduled verification of stored backups, if enabled
    record BackupSettings(
            Optional<StoreAddress> store,
            Optional<StoreAddress> secondary,
            List<String> recipients,
            boolean encryptionDisabled,
            List<String> escrow,
            Optional<CronSchedule> snapshots,
            Optional<FlushSettings> archive,
            RetentionSettings retention,
            Optional<VerificationSettings> verification) {
        public BackupSettings {
            // After a recovery from the secondary store, that store is the primary.
            var primary = store.map(StoreAddress::id).orElse("");
            secondary = secondary.filter(other -> !other.id().equals(primary));
            recipients = List.copyOf(recipients);
            encryptionDisabled = encryptionDisabled && recipients.isEmpty();
            escrow = List.copyOf(escrow);
        }

        /// Returns whether the daemon takes backups.
        public boolean isAutomatic() {
            return snapshots.isPresent() || archive.isPresent();
        }

        /// Returns the remote stores, unless these settings say whether to encrypt.
        public List<StoreAddress> storesWithoutEncryptionChoice() {
            if (encryptionDisabled || !recipients.isEmpty()) {
                return List.of();
            }
            return Stream.concat(store.stream(), secondary.stream())
                    .filter(StoreAddress::isRemote)
                    .toList();
        }

        private BackupSettings with(
                Optional<StoreAddress> store, List<String> recipients, List<String> escrow) {
            return new BackupSettings(
                    store,
                    secondary,
                    recipients,
                    encryptionDisabled,
                    escrow,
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
    record FlushSettings(Duration flushEvery, long flushBytes) {}

    /// @param keep the minimum number of newest verified backups to retain; at least 1
    /// @param window the recovery window; every point within it stays restorable
    /// @param thinAfter the age after which backups within the window may be thinned
    /// @param daily the number of days to retain the newest backup of each day; 0 for none
    /// @param weekly the number of weeks to retain the newest backup of each week; 0 for none
    record RetentionSettings(
            int keep, Duration window, Duration thinAfter, int daily, int weekly) {}

    /// @param sharePercent the percentage of stored data to verify per run, round-robin; 1 to 100
    record VerificationSettings(CronSchedule schedule, int sharePercent) {}

    /// @param thresholdPercent the unused share of a member's database from which it is
    ///   defragmented
    record DefragSettings(CronSchedule schedule, int thresholdPercent) {}

    /// Recovery objectives. A missed objective raises an alert.
    ///
    /// @param rpo the maximum acceptable data loss, as a duration
    /// @param rto the maximum acceptable restore time
    record ObjectiveSettings(Optional<Duration> rpo, Optional<Duration> rto) {
        public static final ObjectiveSettings NONE =
                new ObjectiveSettings(Optional.empty(), Optional.empty());
    }

    /// Returns the size of a cluster that replaces this one. An even size is rounded down, which
    /// tolerates the same number of failures.
    default int membersForNewCluster() {
        return desiredMembers().map(members -> (members - 1) | 1).orElse(1);
    }

    /// Returns a copy that encrypts backups for these recipients, if there are any.
    default ClusterSpec withRecipients(List<String> wanted) {
        return withBackup(backup().with(backup().store(), wanted, backup().escrow()));
    }

    /// Returns a copy with the choice of unencrypted backups.
    default ClusterSpec withoutEncryption() {
        BackupSettings old = backup();
        return withBackup(
                new BackupSettings(
                        old.store(),
                        old.secondary(),
                        List.of(),
                        /* encryptionDisabled= */ true,
                        old.escrow(),
                        old.snapshots(),
                        old.archive(),
                        old.retention(),
                        old.verification()));
    }

    /// Returns a copy with further escrow recipients.
    default ClusterSpec withEscrow(List<String> added) {
        var all = Stream.concat(backup().escrow().stream(), added.stream()).distinct().toList();
        return withBackup(backup().with(backup().store(), backup().recipients(), all));
    }

    /// Returns a copy in which the primary and the secondary store are changed.
    default ClusterSpec withStores(
            Optional<StoreAddress> primary, Optional<StoreAddress> secondary) {
        BackupSettings old = backup();
        return withBackup(
                new BackupSettings(
                        primary,
                        secondary,
                        old.recipients(),
                        old.encryptionDisabled(),
                        old.escrow(),
                        old.snapshots(),
                        old.archive(),
                        old.retention(),
                        old.verification()));
    }

    default ClusterSpec withStore(StoreAddress wanted) {
        var store = Optional.of(wanted.asOf(Optional.empty()));
        return withBackup(backup().with(store, backup().recipients(), backup().escrow()));
    }

    /// Returns the hosts on which Quorate may run commands, including those of an adopted cluster.
    default List<HostSpec> accessibleHosts() {
        return hosts();
    }

    /// Returns whether Quorate places members on other machines.
    default boolean onServers() {
        return !hosts().stream().allMatch(HostSpec::local);
    }

    default Optional<HostSpec> host(String hostName) {
        return hosts().stream().filter(host -> host.name().equals(hostName)).findFirst();
    }

    /// Returns whether the members are the pods of a StatefulSet that the spec names.
    default boolean isStatefulSet() {
        return this instanceof AdoptedSpec adopted && adopted.access().statefulSet().isPresent();
    }

    /// Returns whether this is the etcd of a kubeadm control plane.
    default boolean isKubeadm() {
        return this instanceof AdoptedSpec adopted
                && adopted.access().installation() == AdoptedAccess.InstallationKind.KUBEADM;
    }
}
