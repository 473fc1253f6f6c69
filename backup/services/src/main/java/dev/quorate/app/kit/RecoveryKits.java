package dev.quorate.app.kit;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.app.cluster.KitUpdate;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Decides whether a command may write a recovery kit to a file, and reports kits that have become
/// outdated.
///
/// A file that does not exist becomes a kit with new identities, if [NewKitCheck] allows that. An
/// existing kit of the cluster keeps its identities. Each method refuses any other file as bad
/// input, and writes nothing.
public final class RecoveryKits {
    /// The warning for every command that is told of a leak.
    public static final String UNSAFE_AFTER_LEAK =
            "every earlier recovery kit of this cluster is unsafe, because it trusts what the"
                + " leaked key signs. If a kit itself may have leaked, its holder can read each new"
                + " key from the escrow: write a new kit to another file with --override lost-kit,"
                + " remove the old recipients from the spec, and rotate the signing key after that";

    private final Clusters clusters;
    private final KitReader reader;
    private final StoreOpener stores;
    private final InstantSource clock;

    public RecoveryKits(
            Clusters clusters, KitReader reader, StoreOpener stores, InstantSource clock) {
        this.clusters = clusters;
        this.reader = reader;
        this.stores = stores;
        this.clock = clock;
    }

    /// The kit that a command was given.
    ///
    /// @param lost the operator's reason for replacing an earlier kit
    /// @param user is recorded in the history, with that reason
    public record Request(Path file, Optional<String> lost, String user) {}

    /// Returns the command that writes a cluster's kit, or updates it if the file is one.
    public static Remedy issue(String cluster) {
        return issue(cluster, cluster + ".kit");
    }

    /// Like [#issue(String)], for a cluster that may still have the default store.
    public static Remedy issue(ClusterSpec spec) {
        if (spec.backup().store().isPresent()) {
            return issue(spec.name());
        }
        return Remedy.check(
                        "set backup.store in the spec, because a kit needs a store outside the"
                                + " state directory")
                .then(
                        Subcommand.CLUSTER_APPLY
                                .on(spec.name())
                                .with("-f", "SPEC", "--recovery-kit", spec.name() + ".kit"));
    }

    /// Returns the command that updates an outdated kit.
    public static Remedy refresh(String cluster) {
        return issue(cluster, "FILE").comment("FILE is your copy of the kit; it keeps its keys");
    }

    static Remedy issue(String cluster, String file) {
        return Subcommand.CLUSTER_APPLY.on(cluster).with("--recovery-kit", file);
    }

    /// Plans the kit of a cluster that exists or is being created. The kit of a destroyed cluster
    /// is refused, because it is the only way to that cluster's backups.
    public KitUpdate forCluster(Request request, String name) throws IOException {
        return ofCluster(request, name);
    }

    private KitFile ofCluster(Request request, String name) throws IOException {
        Optional<StoredClusterState> state = clusters.managerState().cluster(name);
        boolean exists =
                state.isPresent() && state.get().record().state() != ClusterRecord.State.DESTROYED;
        if (exists) {
            requireManager(name);
        }
        var kit =
                new KitFile(
                        clusters,
                        reader,
                        clock,
                        newKit(request, name, clusters.registry().readableSpec(name)),
                        exists ? keysOf(state.get()) : List.of(),
                        KitFile.Purpose.WRITE);
        kit.requireOwn();
        return kit;
    }

    /// @param stored the spec of the cluster in this state, if the command continues it
    private NewKitCheck newKit(Request request, String name, Optional<ClusterSpec> stored)
            throws IOException {
        Optional<NewKitCheck.Registered> registered = Optional.empty();
        if (stored.isPresent()) {
            ManagerState manager = clusters.managerState();
            registered =
                    Optional.of(
                            new NewKitCheck.Registered(
                                    manager.clusterDirectory(name),
                                    stored.get(),
                                    Stores.complete(manager.storeOf(stored.get()))));
        }
        return new NewKitCheck(request, name, registered, clusters.stateRoot(), stores);
    }

    /// Plans the kit of an adoption. A kit with another signing key makes the adoption a takeover
    /// of that key's backups.
    ///
    /// @param replacesKey whether that takeover creates a new signing key
    public AdoptionKit forAdoption(Request request, String name, boolean replacesKey)
            throws IOException {
        List<VerifyingKey> ownKeys = List.of();
        if (clusters.registry().adoptedBefore(name).isPresent()) {
            ownKeys = keysOf(clusters.managerState().clusterDirectory(name));
        }
        KitFile.Purpose purpose = replacesKey ? KitFile.Purpose.WRITE : KitFile.Purpose.ADOPT;
        NewKitCheck newKit = newKit(request, name, clusters.registry().lastAdoptedSpec(name));
        var kit = new KitFile(clusters, reader, clock, newKit, ownKeys, purpose);
        if (replacesKey) {
            kit.requireFile();
        }
        if (clusters.registry().adoptedSpec(name).isPresent()
                && (replacesKey || !kit.isCurrent())) {
            requireOwnSettings(name);
        }
        return new AdoptionKit(kit, kit.ofAnotherManager());
    }

    /// Plans the update of a kit for which the cluster already encrypts, by a command that changes
    /// no settings.
    public KitUpdate forNewSigningKey(Path file, Cluster cluster) throws IOException {
        KitFile update = ofCluster(new Request(file, Optional.empty(), ""), cluster.name());
        update.requireFile();
        if (!update.protect(cluster.spec()).equals(cluster.spec())) {
            throw ErrorCode.USAGE.error(
                    "%s is not a recovery kit for which cluster \"%s\" encrypts"
                            .formatted(file, cluster.name()),
                    Remedy.check("copy the cluster's kit to this machine, and pass its path")
                            .or(
                                    issue(cluster.name(), file.toString())
                                            .comment("if you want a new kit")));
        }
        return update;
    }

    /// An outdated state would put its old store or key into the kit.
    private void requireManager(String name) throws IOException {
        requireOwnSettings(name);
        new ClaimState(clusters.managerState().clusterDirectory(name)).requireCurrent();
    }

    /// Refuses where the recipients of this state do not reach the backups.
    private void requireOwnSettings(String name) throws IOException {
        try (Cluster cluster = clusters.open(name)) {
            if (new SettingsGate(cluster.state()).onlyRestores()
                    || ClusterRegistry.hasGivenKey(cluster)) {
                throw ErrorCode.NOT_APPLICABLE.error(
                        "cannot write a recovery kit: the backups of cluster \"%s\" take their settings from the spec of a daemon, not from this state"
                                .formatted(name),
                        Remedy.check(
                                "create the kit with certs signing-key --recovery-kit and the"
                                        + " daemon's key, and add its recipients to that spec"));
            }
        }
    }

    /// The public facts of a kit that the spec of a daemon without persistent state needs.
    ///
    /// @param file the file of the signing key
    public record PodKit(
            String file, String fingerprint, String backupRecipient, String escrowRecipient) {}

    /// Writes the kit of a daemon without persistent state, before that daemon takes its first
    /// backup. Creates the signing key unless its file exists, so that a retry works.
    ///
    /// @param store a complete address
    public PodKit writeForPod(
            Request request, String name, StoreAddress store, Path keyFile, NoticeListener notices)
            throws IOException {
        boolean hasKey = Files.exists(keyFile, LinkOption.NOFOLLOW_LINKS);
        SigningKey key = hasKey ? SigningKey.loadGiven(keyFile) : SigningKey.create();
        var update =
                new KitFile(
                        clusters,
                        reader,
                        clock,
                        newKit(request, name, Optional.empty()),
                        List.of(key.verifyingKey()),
                        KitFile.Purpose.WRITE);
        update.requireOwn();
        update.requireFile();
        update.check(store, notices);
        if (!hasKey) {
            key.save(keyFile);
            notices.note("Wrote a signing key to %s. Keep the file secret.".formatted(keyFile));
        }
        RecoveryKit kit = update.writeForPod(key.verifyingKey(), store);
        update.report(notices);
        return new PodKit(
                keyFile.toString(),
                kit.fingerprint(),
                kit.keys().backupRecipient(),
                kit.keys().escrowRecipient());
    }

    private static List<VerifyingKey> keysOf(StoredClusterState state) throws IOException {
        return state.openPki().signer().verifyingKey().andPredecessors();
    }

    /// Warns once of each kit that has become outdated. It runs after every command that makes
    /// changes, so that no command can outdate a kit silently.
    public static void reportOutdated(ManagerState manager, NoticeListener notices) {
        try {
            if (manager.stateStore().problem().isEmpty()) {
                for (String name : manager.clusters()) {
                    reportOutdated(manager, manager.clusterDirectory(name), notices);
                }
            }
        } catch (IOException | UncheckedIOException | OperatorException _) {
            // Other commands report a state that is unreadable.
        }
    }

    private static void reportOutdated(
            ManagerState manager, StoredClusterState state, NoticeListener notices) {
        try {
            Optional<KitRecord> kit = KitRecord.read(state);
            if (kit.isEmpty() || state.record().state() == ClusterRecord.State.DESTROYED) {
                return;
            }
            ClusterSpec spec = manager.spec(state);
            String reason = kit.get().whyOutdated(state, spec, manager.storeOf(spec)).orElse("");
            if (reason.equals(kit.get().reported())) {
                return;
            }
            if (!reason.isEmpty()) {
                notices.warning(
                        "the recovery kit of cluster \"%s\" is outdated: %s"
                                .formatted(state.name(), reason));
                notices.next(kit.get().remedy(state));
            }
            KitRecord.file(state).write(kit.get().withReported(reason));
        } catch (IOException | UncheckedIOException | OperatorException _) {
            // Other commands report a cluster that is unreadable.
        }
    }
}
