package dev.quorate.app.takeover;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.ClaimService;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.cluster.ChangePlan;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.FencedStore;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.CaRotation;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.HostClaims;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// Makes this manager the only one that may change a cluster. Every takeover takes these steps,
/// whether its settings come from this state ([#plan]), from the escrow ([ManagerRecovery]) or from
/// the backups that an adoption continues ([#inherit]). The first needs no majority and no store.
///
/// 1. Read the fencing tokens in the store and on the hosts, add those that the state has seen
///    before, and take a newer signed spec from the store.
/// 2. Refuse if there are newer settings that are not available, unless the operator overrides
///    that.
/// 3. After the prompt, refuse if the state has changed, or if another manager has acted.
/// 4. Write the spec. If the members trust CAs that the state lacks, replace the state's CAs,
///    because they were retired.
/// 5. Raise the claim above all fencing tokens. **This is the point of no return:** any later
///    command and the daemon send the new claim.
/// 6. Replace a signing key that has leaked or has an unknown successor.
/// 7. Record the claim in the store and on the hosts. Those that are unreachable get it later.
/// 8. With new CAs, give each member new certificates, and restart it.
/// 9. With a new key, take a backup. The newest one that the key endorses may be old.
///
/// An adoption with `--trust` has no state with which to reach the hosts, and no signing key. It
/// therefore replaces the key first ([#replaceKey]), and takes the other steps once the cluster is
/// registered ([#claimAdopted]).
public final class ManagerTakeover {
    private static final String COMPARING =
            "Comparing this state with the backup store and the hosts";

    private final Clusters clusters;
    private final StoreOpener stores;
    private final ClaimService claims;
    private final ChangeService changes;
    private final SigningKeyRotation keys;
    private final RandomGenerator ids;
    private final Function<Cluster, InventoryService> inventories;

    public ManagerTakeover(
            Clusters clusters,
            StoreOpener stores,
            ClaimService claims,
            ChangeService changes,
            SigningKeyRotation keys,
            RandomGenerator ids,
            Function<Cluster, InventoryService> inventories) {
        this.clusters = clusters;
        this.stores = stores;
        this.claims = claims;
        this.changes = changes;
        this.keys = keys;
        this.ids = ids;
        this.inventories = inventories;
    }

    /// A plan that has passed step 3.
    record CheckedPlan(TakeoverPlan plan) {}

    /// Creates the error of step 2, whose remedy depends on the command.
    interface Refusal {
        OperatorException of(TakeoverPlan plan) throws IOException;
    }

    /// Registers an adopted cluster with its new signing key.
    public interface Registration {
        Cluster with(SigningKey key) throws IOException, InterruptedException;
    }

    /// @param override the operator's reason for going back to older settings
    /// @param leakedSince since when the signing key may have leaked. The store's settings are then
    ///   ignored, and the key is replaced
    public record Request(Optional<String> override, Optional<Instant> leakedSince) {
        /// A takeover without an override or a leak, which never replaces the signing key.
        static final Request ORDINARY = new Request(Optional.empty(), Optional.empty());

        TakeoverEvidence credible(TakeoverEvidence stored) {
            return leakedSince.isPresent() ? stored.withoutSpec() : stored;
        }

        /// Returns the changes by which the spec weakens protection. The state also knows the
        /// settings that the store had earlier, which a leaked key may have signed.
        List<SpecDiff.Change> weakenings(StoredClusterState state, ClusterSpec spec)
                throws IOException {
            SettingsGate gate = new SettingsGate(state);
            return leakedSince.isPresent()
                    ? gate.weakeningsOfStoredSpec(spec)
                    : gate.weakenings(spec);
        }
    }

    /// Plans a takeover with this state, and changes nothing (steps 1 and 2).
    ///
    /// @throws OperatorException if the cluster is destroyed, or the state is outdated
    public TakeoverPlan plan(Cluster cluster, Request request, ProgressListener progress)
            throws IOException, InterruptedException {
        Clusters.requireNotDestroyed(cluster);
        StateVersion state = StateVersion.of(clusters, cluster.name());
        ClaimRecord own = new ClaimState(cluster.state()).current();
        ClusterSpec known = cluster.spec();
        try (var _ = progress.task(COMPARING)) {
            TakeoverEvidence stored = request.credible(readStore(cluster));
            ClusterSpec spec =
                    cluster.state()
                            .onThisMachine(stored.newestSpec(own, known, cluster.managerState()));
            HostClaims hosts = cluster.hostClaims(spec);
            var start =
                    new TakeoverPlan.Start(
                            state,
                            own,
                            known,
                            spec,
                            request.weakenings(cluster.state(), spec),
                            () -> readStore(cluster).withHosts(hosts.read()));
            return decide(
                    start,
                    stored.withHosts(hosts.read()),
                    request,
                    plan -> plan.outdated("this state", newerSource(plan)));
        }
    }

    /// Returns the plan, or refuses if it would abandon newer settings (step 2).
    TakeoverPlan decide(
            TakeoverPlan.Start start, TakeoverEvidence read, Request request, Refusal refusal)
            throws IOException {
        ManagerState directory = clusters.managerState();
        directory.sharing().requireSafe(start.spec());
        TakeoverEvidence evidence = read.withKnown(directory.clusterDirectory(start.spec().name()));
        var plan = TakeoverPlan.of(start, evidence, request);
        if (plan.abandoned().isPresent() && request.override().isEmpty()) {
            throw refusal.of(plan);
        }
        return plan;
    }

    /// Fails if the store, a host or this state has changed since the plan (step 3).
    CheckedPlan checkAgain(TakeoverPlan plan, ProgressListener progress)
            throws IOException, InterruptedException {
        TakeoverPlan.Inputs inputs = plan.inputs();
        Optional<String> source;
        try (var _ = progress.task(COMPARING)) {
            source =
                    inputs.start
                            .reader()
                            .read()
                            .changedSince(
                                    inputs.evidence,
                                    inputs.start.own(),
                                    inputs.leakedSince().isPresent());
        }
        if (source.isPresent()) {
            throw changedElsewhere(plan.cluster(), source.get());
        }
        requireSameState(plan.cluster(), inputs.start.state());
        return new CheckedPlan(plan);
    }

    private void requireSameState(String name, StateVersion planned) throws IOException {
        if (!StateVersion.of(clusters, name).equals(planned)) {
            throw ErrorCode.CONFLICT.error(
                    "the settings of cluster \"%s\" changed after this plan was made"
                            .formatted(name),
                    Remedy.repeat());
        }
    }

    /// Returns the error for a plan that another manager has made obsolete.
    public static OperatorException changedElsewhere(String name, String source) {
        return ErrorCode.CONFLICT.error(
                "another manager changed cluster \"%s\" after this plan was made, according to %s"
                        .formatted(name, source),
                Remedy.repeat());
    }

    private static Remedy newerSource(TakeoverPlan plan) {
        boolean keyReplaced = plan.inputs().evidence.successor().isPresent();
        return switch (plan.inputs().spec()) {
            case AdoptedSpec spec ->
                    keyReplaced ? FencedStore.adoptAgain(spec.name()) : newerState(spec);
            case ManagedSpec spec -> newerState(spec);
        };
    }

    private static Remedy newerState(ClusterSpec spec) {
        if (spec.backup().escrow().isEmpty()) {
            return Remedy.check(
                    "use the manager or the copy of the state that has the newer settings");
        }
        return ClaimConflict.recovery(spec.name());
    }

    private TakeoverEvidence readStore(Cluster cluster) throws InterruptedException {
        try {
            return claims.callStore(
                    cluster,
                    repository ->
                            TakeoverEvidence.inStore(
                                    repository,
                                    cluster.managerState(),
                                    cluster.pki().signer().verifyingKey(),
                                    cluster.record().uid()));
        } catch (OperatorException failed) {
            return TakeoverEvidence.withoutStore(failed.problem());
        }
    }

    /// Takes over the cluster (steps 3 to 9), and returns warnings about what is left to do.
    ///
    /// @param command is recorded in the history, with the override
    public List<String> apply(
            Cluster cluster,
            TakeoverPlan plan,
            String command,
            Timeouts timeouts,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        try (var _ = cluster.lockForHandover(command, caller.user(), timeouts.lock())) {
            CheckedPlan checked = checkAgain(plan, progress);
            // The point of no return.
            raiseClaim(cluster.state(), checked, caller, cluster.clock().instant());
        }
        cluster.state()
                .append(
                        ClusterEvent.of(
                                cluster.clock().instant(), "takeover", command, caller.user()));
        return claimStoreAndHosts(cluster, plan, timeouts, caller, progress);
    }

    /// Takes steps 6 to 9, and returns warnings about what is left to do.
    List<String> claimStoreAndHosts(
            Cluster cluster,
            TakeoverPlan plan,
            Timeouts timeouts,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        VerifyingKey oldKey = cluster.pki().signer().verifyingKey();
        var warnings = new ArrayList<String>();
        claimStore(cluster, plan, timeouts, caller, progress).ifPresent(warnings::add);
        warnings.addAll(claimHosts(cluster, plan, timeouts, caller, progress));
        readSplitBrains(cluster);
        if (!cluster.pki().signer().verifyingKey().equals(oldKey)) {
            backUp(cluster, caller, progress).ifPresent(warnings::add);
        }
        return warnings;
    }

    /// Takes the first backup under the new key (step 9), or returns a warning.
    private Optional<String> backUp(Cluster cluster, Caller caller, ProgressListener progress)
            throws InterruptedException {
        try {
            BackupId id = keys.takeFirstBackup(cluster, caller, progress);
            progress.note("Took backup %s at revision %d".formatted(id, id.revision()));
            return Optional.empty();
        } catch (IOException | OperatorException failed) {
            return Optional.of(
                    "the first backup under the new key failed: %s; --latest ignores the excluded backups, so it may restore older data until you run: %s"
                            .formatted(
                                    Errors.toOperatorException(failed).problem(),
                                    Subcommand.BACKUP_NOW.on(cluster.name()).text()));
        }
    }

    /// Copies the split brains that the store records into the state. The earlier manager may have
    /// left a decision open.
    private void readSplitBrains(Cluster cluster) throws InterruptedException {
        try {
            var _ =
                    claims.callStore(
                            cluster,
                            repository -> {
                                inventories
                                        .apply(cluster)
                                        .recordSplitBrains(
                                                repository,
                                                repository.catalog(),
                                                cluster.pki().signer().verifyingKey());
                                return true;
                            });
        } catch (OperatorException _) {
            // Until the next scan, the hosts show the copies as unexamined.
        }
    }

    /// Stores the spec, replaces retired CAs, and raises the claim (steps 4 and 5).
    void raiseClaim(StoredClusterState state, CheckedPlan checked, Caller caller, Instant now)
            throws IOException {
        TakeoverPlan plan = checked.plan();
        ClusterSpec spec = plan.inputs().spec();
        new SettingsGate(state).storeForTakeover(spec, caller.confirmation());
        if (plan.inputs().outdated()) {
            // Its etcd versions and unfinished operations would undo later changes.
            state.retireJournal(now);
        }

        if (plan.newCas() && spec instanceof ManagedSpec managed) {
            ClusterSpec.TlsSettings tls = managed.tls();
            state.openPki()
                    .rotation()
                    .replaceRetired(
                            spec.name(),
                            new ClusterPki.Validity(tls.caValidity(), tls.leafValidity()),
                            now);
        }
        TakeoverEvidence evidence = plan.inputs().evidence;
        Optional<ObservedToken> stored =
                evidence.tokens().stream().filter(ObservedToken::fromStore).findFirst();
        if (stored.isPresent() && evidence.inherited().isEmpty()) {
            // A copy from before the first backup does not know that the store must be claimed.
            new ClaimState(state).recordPublished(stored.get().token());
        }
        new ClaimState(state).raise(evidence.tokensToExceed(), ids, WriterId.hostName());
    }

    /// Replaces the signing key if necessary, and records the claim in the store (steps 6 and 7).
    /// Returns a warning if the store is left for later.
    private Optional<String> claimStore(
            Cluster cluster,
            TakeoverPlan plan,
            Timeouts timeouts,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        if (plan.newSigningKey()) {
            VerifyingKey oldKey = cluster.pki().signer().verifyingKey();
            try (var _ =
                    cluster.lockForHandover(
                            "takeover of the backups", caller.user(), timeouts.lock())) {
                SigningKeyRotation.Rotated rotated =
                        keys.takeOver(
                                cluster,
                                new SigningKeyRotation.Request(
                                        plan.inputs().leakedSince(), /* omitUnreadable= */ false),
                                timeouts.operation(),
                                caller,
                                progress);
                rotated.recoveryCommand().lines().forEach(progress::note);
                reportExcluded(cluster, plan, oldKey, rotated, progress);
            } catch (OperatorException | IOException failed) {
                return Optional.of(
                        "the signing key was not replaced: "
                                + Errors.toOperatorException(failed).problem());
            }
        }
        return claims.publish(cluster)
                .map(problem ->
                        "cannot record the takeover in the backup store, so the earlier manager"
                                + " could still delete backups: "
                                + problem);
    }

    /// Counts from the store, because another manager may have added backups since the plan.
    private void reportExcluded(
            Cluster cluster,
            TakeoverPlan plan,
            VerifyingKey oldKey,
            SigningKeyRotation.Rotated rotated,
            ProgressListener progress)
            throws IOException, InterruptedException {
        VerifyingKey key = cluster.pki().signer().verifyingKey();
        List<Backup> backups;
        try {
            backups = claims.callStore(cluster, UncoveredBackups::ofAllSigners);
        } catch (OperatorException failed) {
            progress.warning(
                    "cannot list the backups that the new key excludes: " + failed.problem());
            return;
        }
        var excluded =
                UncoveredBackups.of(
                        backups.stream()
                                .filter(backup -> !backup.signatureStatus().isSignedBy(key))
                                .toList(),
                        oldKey);
        progress.note(
                "The new key endorses %s, and excludes %d"
                        .formatted(
                                Text.count(rotated.done().objects().endorsedBackups(), "backup"),
                                excluded.count()));
        // After a leak, the excluded backups may be forged.
        if (plan.inputs().leakedSince().isEmpty()) {
            excluded.lines().forEach(progress::note);
        }
    }

    /// Records the claim on the hosts, and installs new CAs (steps 7 and 8). Returns warnings about
    /// what is left to do.
    List<String> claimHosts(
            Cluster cluster,
            TakeoverPlan plan,
            Timeouts timeouts,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var warnings = new ArrayList<>(claimHosts(cluster, plan, progress));
        if (plan.newCas()) {
            installCas(cluster.name(), timeouts, caller, progress).ifPresent(warnings::add);
        }
        return warnings;
    }

    /// Returns a warning for each host that is left for later. Changed SSH keys get one warning
    /// together, unless the plan has shown it.
    private static List<String> claimHosts(
            Cluster cluster, TakeoverPlan plan, ProgressListener progress)
            throws IOException, InterruptedException {
        List<HostClaims.Reply> failed;
        try (var _ = progress.task("Claiming the hosts")) {
            failed = ClaimService.claimHosts(cluster);
        }

        var warnings = new ArrayList<String>();
        for (HostClaims.Reply reply : failed) {
            if (reply.replaceKey().isEmpty()) {
                warnings.add(reply.unclaimed());
            }
        }
        Optional<String> changedKeys = HostClaims.changedKeys(failed);
        if (changedKeys.isPresent() && !plan.notCompared().contains(changedKeys.get())) {
            warnings.add(changedKeys.get());
        }
        return warnings;
    }

    private Optional<String> installCas(
            String name, Timeouts timeouts, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        String command = Subcommand.CERTS_ROTATE_CA_FINISH.text() + " -c " + name;
        // An earlier handle may have loaded the retired CAs.
        try (Cluster cluster = clusters.open(name)) {
            ChangePlan finish =
                    changes.plan(
                            cluster,
                            new Intent.RotateCa(CaRotation.Phase.SWITCHING, true),
                            command);
            var _ = changes.apply(finish, timeouts, caller, progress);
            return Optional.empty();
        } catch (OperatorException failed) {
            return Optional.of("not every member has the new CAs yet: " + failed.problem());
        }
    }

    /// Reads the backups that an adoption would continue under a new key, and changes nothing.
    ///
    /// @param store the open store at this address
    /// @param earlier the key that the operator trusts
    /// @param request objects that the store has received since its leak are not trusted
    /// @throws OperatorException see [InheritedBackups#of]
    public InheritedBackups inherit(
            String name,
            StoreAddress address,
            BackupStore store,
            VerifyingKey earlier,
            Request request)
            throws IOException {
        StateVersion version = StateVersion.of(clusters, name);
        ManagerState state = clusters.managerState();
        var repository = BackupRepository.open(store, name);
        var successor =
                new SuccessorKey(
                        stores, name, earlier, request.leakedSince(), state.stateStore().shared());
        successor.scanPrimary(address, store, repository.indexed(earlier).index());
        return InheritedBackups.of(
                repository, earlier, successor, new SpecReader(state.store()), version);
    }

    /// Stores the list of the objects that the new key endorses, and registers the cluster with
    /// that key.
    ///
    /// @param planned what the operator has confirmed
    /// @param current the backups as they were read after the prompt
    /// @throws OperatorException if the state or the store's settings have changed, or the spec
    ///   would end encryption
    public Cluster replaceKey(
            InheritedBackups planned,
            InheritedBackups current,
            ClusterSpec spec,
            Registration registration,
            ProgressListener progress)
            throws IOException, InterruptedException {
        if (!planned.signed().token().equals(current.signed().token())) {
            throw changedElsewhere(spec.name(), ObservedToken.STORE);
        }
        requireSameState(spec.name(), planned.state());
        current.requireEncryption(spec);

        List<ObservedToken> seen =
                TakeoverEvidence.knownTo(clusters.managerState().clusterDirectory(spec.name()));
        SigningKey key = current.successor().key();
        current.successor().write(repository -> repository.endorsements().publish(key), progress);
        Cluster cluster = registration.with(key);
        // The new state must remember what the replaced one has seen.
        var _ = new ClaimState(cluster.state()).compare(seen);
        return cluster;
    }

    /// Deposes the earlier manager of an adopted cluster on its nodes. The state shows whether this
    /// is due, so that a rerun completes it. The first backup claims the store.
    ///
    /// @throws OperatorException if there are newer settings than the inherited ones
    public void claimAdopted(
            Cluster cluster,
            Request request,
            Duration lockTimeout,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        boolean replacedKey = !cluster.pki().signer().verifyingKey().predecessors().isEmpty();
        if (!replacedKey
                || new ClaimState(cluster.state()).recorded().claim().replaces(Claim.FIRST)) {
            return;
        }
        TakeoverPlan plan;
        try (var _ =
                cluster.lockForHandover(
                        "cluster adopt " + cluster.name(), caller.user(), lockTimeout)) {
            plan = planAdopted(cluster, request);
            plan.notCompared()
                    .forEach(source ->
                            progress.warning("not compared with " + Text.printable(source)));
            // No prompt has followed the comparison.
            raiseClaim(cluster.state(), new CheckedPlan(plan), caller, cluster.clock().instant());
        } catch (OperatorException failed) {
            throw failed.withUnchanged(notClaimed(cluster));
        }
        claimHosts(cluster, plan, progress).forEach(progress::warning);
    }

    private TakeoverPlan planAdopted(Cluster cluster, Request request)
            throws IOException, InterruptedException {
        ClusterSpec spec = cluster.spec();
        ClaimState own = new ClaimState(cluster.state());
        var start =
                new TakeoverPlan.Start(
                        StateVersion.of(clusters, cluster.name()),
                        own.current(),
                        spec,
                        spec,
                        List.of(),
                        () -> readAdopted(cluster));
        return decide(
                start,
                start.reader().read(),
                request,
                plan -> {
                    // The fencing tokens count even after their nodes have become unreachable.
                    var _ = own.compare(plan.inputs().newer);
                    return ErrorCode.STATE_OUTDATED.error(
                            "the settings of this adoption are outdated: "
                                    + plan.abandoned().orElseThrow(),
                            Subcommand.CLUSTER_TAKE_OVER
                                    .on(cluster.name())
                                    .overriding(SafetyCheck.NEWER_SETTINGS)
                                    .comment("shows the recipients, and continues with them"));
                });
    }

    /// Reads the evidence for an adoption, which has already chosen its spec and needs the store.
    private TakeoverEvidence readAdopted(Cluster cluster) throws IOException, InterruptedException {
        VerifyingKey key = cluster.pki().signer().verifyingKey();
        String uid = cluster.record().uid();
        try (var store = ClusterStore.open(stores, cluster)) {
            return TakeoverEvidence.inStore(store.repository(), cluster.managerState(), key, uid)
                    .withoutSpec()
                    .withInherited(store.repository(), key, uid)
                    .withHosts(cluster.hostClaims(cluster.spec()).read());
        }
    }

    private static String notClaimed(Cluster cluster) throws IOException {
        if (new ClaimState(cluster.state())
                .conflict()
                .filter(ClaimConflict::stopsBackups)
                .isPresent()) {
            return "The cluster is registered, but takes no backups.";
        }
        return "The cluster is registered, but this machine has not taken it over.";
    }

    /// Returns whether another manager has, or says that it has, taken over a managed cluster.
    public boolean mayRetire(ManagedCluster cluster) throws IOException, InterruptedException {

        ClaimState state = new ClaimState(cluster.state());
        if (state.conflict().isPresent() || state.unknownSuccessor().isPresent()) {
            return true;
        }
        return state.compare(
                        readStore(cluster)
                                .withHosts(cluster.hostClaims(cluster.spec()).read())
                                .tokens())
                .isPresent();
    }

    /// Moves a cluster's state out of use, and returns its new directory. No host and no store is
    /// changed.
    public Path retire(Cluster cluster) throws IOException {
        return retire(cluster.managerState(), cluster.state(), cluster.clock().instant());
    }

    static Path retire(ManagerState directory, StoredClusterState state, Instant now)
            throws IOException {
        return directory.retire(state.name(), state.record().uid() + "-" + now.toEpochMilli());
    }
}
