package dev.quorate.manager.claim;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.certs.ClusterPki;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Stores a cluster's spec, and releases its settings for upload. No other class does either, so
/// protection is weakened only on purpose (ADR 12).
///
/// 1. A command shows the [#weakenings] of its spec, and [#store] refuses those that the operator
///    has not confirmed.
/// 2. A spec can still be weaker than the settings in force: the daemon's file omits a field, the
///    stored file was edited, or the store was unreachable. Such a spec is [#unconfirmed].
/// 3. Before a deletion or an upload of settings, [#compare] adds the repository's signed settings
///    to those in force. An unconfirmed spec may then only add backups, for the [#recipients].
/// 4. A manager with an unknown successor may be deposed. No confirmation lets it weaken its
///    policies or add readers, until it takes over again; see [#requirePermitted].
public record SettingsGate(StoredClusterState state) {

    /// Settings that may be uploaded. Only the gate creates them.
    public static final class Released {
        private final FencingToken token;
        private final ClusterSpec spec;

        private Released(FencingToken token, ClusterSpec spec) {
            this.token = token;
            this.spec = spec;
        }

        public FencingToken token() {
            return token;
        }

        public ClusterSpec spec() {
            return spec;
        }

        /// Returns the spec without hooks, whose arguments may be secret.
        public String publicYaml() {
            return SpecWriter.yaml(spec.withEndpointsHook(List.of()));
        }
    }

    /// The result of a comparison with one store.
    ///
    /// @param settingsRefusal why the settings in that store must stay as they are
    /// @param deletionRefusal why nothing there may be deleted
    /// @param keptRecipients the recipients that new data must have instead of the spec's, if any
    public record Comparison(
            Optional<OperatorException> settingsRefusal,
            Optional<OperatorException> deletionRefusal,
            List<String> keptRecipients) {

        /// Returns whether data with these recipients may be uploaded.
        public boolean admitsRecipients(List<String> recipients) {
            return admits(keptRecipients, recipients);
        }
    }

    /// Returns what a spec would weaken, compared with the stored spec, even of a forgotten
    /// cluster, and with the repository's settings as of the last [#compare].
    public List<SpecDiff.Change> weakenings(ClusterSpec desired) throws IOException {
        var found = new ArrayList<>(weakeningsOfStoredSpec(desired));
        if (hasSpecInForce()) {
            found.addAll(read().unconfirmed(desired));
        }
        return SpecDiff.oncePerField(found);
    }

    /// Returns the part of the [#weakenings] without whose confirmation a spec is not stored.
    public List<SpecDiff.Change> weakeningsOfStoredSpec(ClusterSpec desired) throws IOException {
        return specInForce().map(stored -> SpecDiff.weakenings(stored, desired)).orElse(List.of());
    }

    /// @throws OperatorException if the spec weakens the stored one beyond the confirmation
    public void requireConfirmed(ClusterSpec desired, SettingsConfirmation confirmation)
            throws IOException {
        List<SpecDiff.Change> missing = confirmation.missingFrom(weakeningsOfStoredSpec(desired));
        if (!missing.isEmpty()) {
            throw ErrorCode.SETTINGS_UNCONFIRMED.error(
                    UnconfirmedSettings.warning(state.name(), missing),
                    "The spec is unchanged.",
                    Subcommand.CLUSTER_APPLY
                            .on(state.name())
                            .with("-f", "SPEC")
                            .comment("asks you to confirm the change"));
        }
    }

    /// @throws OperatorException if this manager has an unknown successor, and the spec weakens its
    ///   policies or adds readers
    public void requirePermitted(ClusterSpec desired) throws IOException {
        List<SpecDiff.Change> forbidden = forbidden(desired);
        if (!forbidden.isEmpty()) {
            throw forbiddenError(forbidden);
        }
    }

    /// Returns the changes that an unknown successor rules out, whatever is confirmed. The settings
    /// in the store are unreadable for this manager, so it compares with its own earlier ones.
    private List<SpecDiff.Change> forbidden(ClusterSpec desired) throws IOException {
        if (!hasUnknownSuccessor()) {
            return List.of();
        }
        SettingsInForce inForce = read();
        ClusterSpec accepted = acceptedSpec(inForce);
        var found = new ArrayList<>(SpecDiff.weakenedPolicies(accepted, desired));
        found.addAll(inForce.unconfirmed(desired));
        found.removeIf(SpecDiff.Change::isFromUnknown);
        for (SpecDiff.Change reader : SpecDiff.newReaders(accepted, desired)) {
            boolean startsEncryption = reader.concernsEncryption() && reader.before().isEmpty();
            if (!startsEncryption) {
                found.add(reader);
            }
        }
        return SpecDiff.oncePerField(found);
    }

    private OperatorException forbiddenError(List<SpecDiff.Change> forbidden) {
        return ErrorCode.UNKNOWN_SUCCESSOR.error(
                "an unknown key says that it has replaced the signing key, so this manager cannot"
                        + " weaken the protection or add readers: "
                        + String.join(
                                ", ", forbidden.stream().map(SpecDiff.Change::summary).toList()),
                "The settings in force are unchanged.",
                Remedy.check("if another manager has taken over, change the spec there")
                        .or(
                                Subcommand.CLUSTER_TAKE_OVER
                                        .on(state.name())
                                        .comment("manage the cluster from here again")));
    }

    private boolean hasUnknownSuccessor() throws IOException {
        return new ClaimState(state).unknownSuccessor().isPresent() && hasSpecInForce();
    }

    private ClusterSpec acceptedSpec(SettingsInForce inForce) throws IOException {
        Optional<ClusterSpec> accepted = inForce.acceptedSpec();
        return accepted.isPresent() ? accepted.get() : storedSpec();
    }

    /// Replaces the stored spec.
    ///
    /// @throws OperatorException see [#requirePermitted] and [#requireConfirmed]
    public void store(ClusterSpec desired, SettingsConfirmation confirmation) throws IOException {
        try (var _ = lock()) {
            // The repair of a member writes the stored policies again, even if they were edited.
            boolean keepsPolicies =
                    specInForce().filter(own -> !SpecDiff.policiesDiffer(own, desired)).isPresent();
            List<SpecDiff.Change> forbidden = forbidden(desired);
            if (!keepsPolicies || !confirmation.missingFrom(forbidden).equals(forbidden)) {
                requirePermitted(desired);
            }
            requireConfirmed(desired, confirmation);
            write(desired, confirmation, read().fromFile());
        }
    }

    /// Replaces the stored spec with that of a takeover, which also ends an unknown succession.
    ///
    /// @throws OperatorException see [#requireConfirmed]
    public void storeForTakeover(ClusterSpec desired, SettingsConfirmation confirmation)
            throws IOException {
        try (var _ = lock()) {
            requireConfirmed(desired, confirmation);
            SettingsInForce known = read();
            write(desired, known.accepting(specInForce(), desired, confirmation, known.fromFile()));
        }
    }

    /// Stores the file of `daemon run --spec`. That command cannot ask, and must start. A weakening
    /// that the file does not state therefore stays [#unconfirmed].
    ///
    /// @param written the result of [SpecDiff#writtenFields]
    public void storeFile(ClusterSpec desired, Set<String> written) throws IOException {
        try (var _ = lock()) {
            write(desired, new SettingsConfirmation(written), true);
        }
    }

    /// Puts back the spec from before a failed change of the members. The policies stay, because
    /// they are already in force.
    public void revert(ManagedSpec before) throws IOException {
        try (var _ = lock()) {
            ManagedSpec reverted = before.withPolicies(storedSpec().policies());
            write(reverted, SettingsConfirmation.NONE, false);
        }
    }

    /// Writes a spec. One with [#forbidden] changes is not accepted, so it counts as an edit.
    private void write(ClusterSpec desired, SettingsConfirmation confirmation, boolean fromFile)
            throws IOException {
        SettingsInForce known = read();
        if (forbidden(desired).isEmpty()) {
            write(desired, known.accepting(specInForce(), desired, confirmation, fromFile));
        } else {
            write(
                    desired,
                    known.accepting(
                            Optional.empty(),
                            acceptedSpec(known),
                            SettingsConfirmation.NONE,
                            fromFile));
        }
    }

    /// Writes the record first. After a crash, it makes the old spec look edited, whereas a new
    /// spec without its record would have lost the settings that it replaced.
    private void write(ClusterSpec desired, SettingsInForce inForce) throws IOException {
        rememberFormerStore(desired);
        file().write(inForce);
        byte[] yaml = SpecWriter.yaml(desired).getBytes(UTF_8);
        String name = StoredClusterState.SPEC;
        state.store()
                .changeFiles(
                        state.key(name),
                        () -> DurableFiles.replace(state.directory().resolve(name), yaml));
    }

    /// Remembers the store of the accepted spec before another spec replaces it, unless no store
    /// has had this cluster's settings.
    private void rememberFormerStore(ClusterSpec next) throws IOException {
        Optional<ClusterSpec> accepted = read().acceptedSpec();
        if (accepted.isPresent()
                && hasSpecInForce()
                && new ClaimState(state).published().isPresent()) {
            state.formerStores().recordChange(accepted.get(), next);
        }
    }

    /// Returns what the stored spec weakens without confirmation, as of the last [#compare].
    ///
    /// @param own the stored spec
    public Optional<UnconfirmedSettings> unconfirmed(ClusterSpec own) throws IOException {
        return unconfirmed(read(), own);
    }

    private Optional<UnconfirmedSettings> unconfirmed(SettingsInForce inForce, ClusterSpec own)
            throws IOException {
        List<SpecDiff.Change> changes = inForce.unconfirmed(own);
        if (changes.isEmpty() || onlyRestores()) {
            return Optional.empty();
        }
        return Optional.of(
                new UnconfirmedSettings(
                        state.name(),
                        changes,
                        keptRecipients(inForce, own),
                        inForce.fromFile(),
                        inForce.isOnlySigned(own)));
    }

    /// Returns the recipients of new backups, as of the last [#compare]; empty for plain text.
    ///
    /// @param own the stored spec
    public List<String> recipients(ClusterSpec own) throws IOException {
        List<String> kept = keptRecipients(read(), own);
        return kept.isEmpty() ? own.backup().recipients() : kept;
    }

    /// Returns whether data with these recipients may be uploaded, as of the last [#compare].
    public boolean admitsRecipients(List<String> recipients) throws IOException {
        SettingsInForce inForce = read();
        if (inForce.signed().isEmpty() && inForce.accepted().isEmpty()) {
            return true;
        }
        return admits(keptRecipients(inForce, storedSpec()), recipients);
    }

    private static boolean admits(List<String> kept, List<String> recipients) {
        return kept.isEmpty() || Set.copyOf(kept).equals(Set.copyOf(recipients));
    }

    /// Returns whether the [#recipients] depend on the repository. A manager's own recipients
    /// always apply, so that a leaked signing key cannot replace them.
    public boolean mayKeepRecipients(ClusterSpec own) throws IOException {
        return own.backup().recipients().isEmpty() || onlyRestores();
    }

    private List<String> keptRecipients(SettingsInForce inForce, ClusterSpec own)
            throws IOException {
        if (onlyRestores()) {
            return inForce.signedSpec().map(spec -> spec.backup().recipients()).orElse(List.of());
        }
        List<String> wanted = own.backup().recipients();
        if (!hasUnknownSuccessor()) {
            return wanted.isEmpty() ? inForce.droppedRecipients(own) : List.of();
        }

        List<String> accepted = acceptedSpec(inForce).backup().recipients();
        if (!accepted.isEmpty()) {
            return accepted.equals(wanted) ? List.of() : accepted;
        }
        // A confirmation that the store has never received may be from after the succession.
        return wanted.isEmpty() ? inForce.withoutConfirmation().droppedRecipients(own) : List.of();
    }

    /// Returns whether a state that lacks newer settings still encrypts only for the recipients in
    /// them.
    ///
    /// @param newer a fencing token that names those recipients
    boolean hasRecipientsOf(FencingToken newer, ClusterSpec own) throws IOException {
        SettingsInForce inForce = read();
        List<String> kept = keptRecipients(inForce, own);
        return !kept.isEmpty()
                && inForce.signedSpec()
                        .map(ClusterSpec::backup)
                        .filter(signed -> signed.recipients().equals(kept))
                        .filter(signed -> signed.escrow().containsAll(own.backup().escrow()))
                        .map(SettingsFiles::recipientsId)
                        .equals(Optional.of(newer.settings().recipients()));
    }

    /// Compares the stored spec with the settings that were just read from a store. Those of the
    /// configured store join the settings in force.
    ///
    /// @param configured whether this is the store in the spec
    public Comparison compare(SignedSettings signed, boolean configured) throws IOException {
        ClusterSpec own = storedSpec();
        if (!configured) {
            return compareWithOtherStore(signed, own);
        }

        SettingsInForce inForce = join(signed, own);
        Optional<OperatorException> refusal = refusal(inForce, own);
        if (refusal.isEmpty()) {
            continueFrom(signed, own);
        }
        Optional<OperatorException> deletionRefusal = refusal;
        if (refusal.isEmpty() && signed.unreadable()) {
            deletionRefusal = Optional.of(unreadable(Subcommand.BACKUP_NOW));
        }
        return new Comparison(refusal, deletionRefusal, keptRecipients(inForce, own));
    }

    /// Compares the spec with the signed settings in a store other than the configured one. Such a
    /// store may receive a copy of signed settings, whatever the own spec says. It may also be the
    /// configured one under another address.
    private Comparison compareWithOtherStore(SignedSettings signed, ClusterSpec own)
            throws IOException {
        // This may be a secondary store that an edit has added.
        List<SpecDiff.Change> forbidden = forbidden(own);
        if (forbidden.stream().anyMatch(change -> change.field().startsWith("backup.secondary."))) {
            throw forbiddenError(forbidden);
        }

        SettingsInForce inForce = read();
        Optional<ClusterSpec> theirs =
                isSuperseded(signed, false) ? Optional.empty() : signed.spec(own);
        List<SpecDiff.Change> weakened =
                inForce.confirmation()
                        .missingFrom(
                                theirs.map(spec -> SpecDiff.weakenedPolicies(spec, own))
                                        .orElse(List.of()));

        Optional<OperatorException> settingsRefusal = Optional.empty();
        if (!weakened.isEmpty() && signed.newest().isPresent()) {
            settingsRefusal = Optional.of(newerInOtherStore(weakened));
        }
        Optional<OperatorException> deletionRefusal = refusal(inForce, own);
        if (deletionRefusal.isEmpty()) {
            deletionRefusal = settingsRefusal;
        }
        if (deletionRefusal.isEmpty() && signed.unreadable() && signed.newest().isEmpty()) {
            deletionRefusal = Optional.of(unreadable(Subcommand.BACKUP_COPY));
        }

        List<String> kept = keptRecipients(inForce, own);
        if (kept.isEmpty()
                && mayKeepRecipients(own)
                && weakened.stream().anyMatch(SpecDiff.Change::concernsEncryption)) {
            kept = theirs.orElseThrow().backup().recipients();
        }
        return new Comparison(settingsRefusal, deletionRefusal, kept);
    }

    /// Returns why this state may only add backups, as of the last [#compare].
    public Optional<OperatorException> refusal() throws IOException {
        return refusal(read(), storedSpec());
    }

    private Optional<OperatorException> refusal(SettingsInForce inForce, ClusterSpec own)
            throws IOException {
        if (onlyRestores()) {
            return Optional.of(notManager(state.name()));
        }
        List<SpecDiff.Change> forbidden = forbidden(own);
        if (!forbidden.isEmpty()) {
            return Optional.of(forbiddenError(forbidden));
        }
        return unconfirmed(inForce, own).map(UnconfirmedSettings::error);
    }

    private SettingsInForce join(SignedSettings signed, ClusterSpec own) throws IOException {
        SettingsInForce known = read();
        SettingsInForce joined = joined(known, signed, own);
        if (joined.equals(known) || !writable()) {
            return joined;
        }
        try (var _ = lock()) {
            SettingsInForce latest = joined(read(), signed, storedSpec());
            file().write(latest);
            return latest;
        }
    }

    private SettingsInForce joined(SettingsInForce known, SignedSettings signed, ClusterSpec own)
            throws IOException {
        // A state that has matched the store before knows the settings that the store has lost.
        boolean firstContact = new ClaimState(state).published().isEmpty();
        boolean unknown = signed.unreadable() && firstContact;
        if (isSuperseded(signed, true) || (signed.newest().isEmpty() && !firstContact)) {
            return known.withRepository(known.signed(), false);
        }

        Optional<ClusterSpec> spec = signed.spec(own);
        if (spec.isEmpty() || (known.signed().isPresent() && wasPutBack(signed))) {
            return known.withRepository(known.signed(), unknown);
        }
        if (!onlyRestores() && SpecDiff.weakenedPolicies(spec.get(), own).isEmpty()) {
            return known.withRepository(Optional.empty(), unknown);
        }
        var found = new SettingsInForce.Signed(SpecWriter.yaml(spec.get()), signingKey());
        return known.withRepository(Optional.of(found), unknown);
    }

    /// Returns whether this state has already published a successor of the settings.
    private boolean isSuperseded(SignedSettings signed, boolean configured) throws IOException {
        Optional<FencingToken> published = new ClaimState(state).published();
        if (published.isEmpty() || signed.newest().isEmpty()) {
            return false;
        }
        SignedSettings.Version version = signed.newest().get();
        if (!version.uid().equals(state.record().uid())) {
            // The configured store has had the same settings of the predecessor.
            return !configured;
        }
        FencingToken token = version.token();
        return FencingToken.ORDER.compare(token, published.get()) < 0
                && new ClaimState(state).recorded().descendsFrom(token.settings());
    }

    /// Returns whether a machine that only restores has already seen a later fencing token.
    private boolean wasPutBack(SignedSettings signed) throws IOException {
        FencingToken followed = new ClaimState(state).recorded().token();
        return onlyRestores()
                && signed.token()
                        .filter(token -> FencingToken.ORDER.compare(token, followed) < 0)
                        .isPresent();
    }

    /// Records the store's fencing token as published, for a state that has published none. A new
    /// pod has inherited the store's fencing token. If its spec has other policies, they need a new
    /// version, so that the daemon publishes them and the old pod stops pruning.
    private void continueFrom(SignedSettings signed, ClusterSpec own) throws IOException {
        ClaimState claims = new ClaimState(state);
        Optional<SignedSettings.Version> version = signed.newest();
        Optional<FencingToken> token = signed.token();
        ClaimRecord record = claims.current();
        if (token.isEmpty()
                || version.isEmpty()
                || !version.get().uid().equals(state.record().uid())
                || !record.descendsFrom(token.get().settings())
                || claims.published().isPresent()
                || !writable()) {
            return;
        }

        if (token.get().equals(record.token())
                && SpecDiff.policiesDiffer(version.get().spec(), own)) {
            claims.advance();
        }
        claims.recordPublished(token.get());
    }

    private OperatorException newerInOtherStore(List<SpecDiff.Change> weakened) {
        return ErrorCode.SETTINGS_UNCONFIRMED.error(
                "this store has newer settings than the configured one, so "
                        + UnconfirmedSettings.warning(state.name(), weakened),
                "The backups are unchanged.",
                Subcommand.CLUSTER_APPLY
                        .on(state.name())
                        .with("-f", "SPEC")
                        .comment("with the earlier values"));
    }

    private OperatorException unreadable(Subcommand repair) {
        return ErrorCode.SETTINGS_UNCONFIRMED.error(
                "the signed settings of cluster \"%s\" in the store are missing, damaged or not trusted, so Quorate prunes nothing"
                        .formatted(state.name()),
                "The backups are unchanged.",
                repair.on(state.name()).comment("stores the settings again"));
    }

    /// Explains why a machine that only restores cannot do a manager's work.
    public static OperatorException notManager(String cluster) {
        return ErrorCode.RESTORE_ONLY.error(
                "this machine only restores cluster \"%s\", so it prunes nothing and publishes no settings"
                        .formatted(cluster),
                "The backups are unchanged.",
                Remedy.check("use the cluster's manager, such as the daemon's pod")
                        .or(
                                Subcommand.CLUSTER_TAKE_OVER
                                        .on(cluster)
                                        .comment("manage it from here, if that manager is gone")));
    }

    /// Compares with the settings that were just read from a store, and releases the own ones.
    /// Returns empty if they must not be uploaded there.
    public Optional<Released> release(SignedSettings signed, boolean configured)
            throws IOException {
        if (compare(signed, configured).settingsRefusal().isPresent()) {
            return Optional.empty();
        }

        // The fencing token comes first, so that the spec is never older.
        FencingToken token = new ClaimState(state).current().token();
        ClusterSpec own = storedSpec();
        if (refusal(read(), own).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(new Released(token, own));
    }

    /// Records that the configured store has the settings. Their confirmations are then used up.
    public void recordPublished(Released settings) throws IOException {
        new ClaimState(state).recordPublished(settings.token());
        SettingsInForce known = read();
        if (known.equals(known.published(settings.spec()))) {
            return;
        }
        try (var _ = lock()) {
            if (storedSpec().equals(settings.spec())) {
                // The stored file may have been edited.
                rememberFormerStore(settings.spec());
                file().write(read().published(settings.spec()));
            }
        }
    }

    /// Returns the fencing token for a new backup. A token that the store's settings never reach
    /// would make every other manager look outdated.
    public Optional<FencingToken> backupToken() throws IOException {
        if (new ClaimState(state).published().isEmpty() || refusal().isPresent()) {
            return Optional.empty();
        }
        return Optional.of(new ClaimState(state).current().token());
    }

    /// Returns stamps that change with everything on this side of a comparison.
    public List<StateStamp> stamp() throws IOException {
        return List.of(
                state.specStamp(),
                file().stamp(),
                state.store().stamp(state.key(StoredClusterState.CLAIM)),
                state.store().stamp(state.key(StoredClusterState.UNKNOWN_SUCCESSOR)));
    }

    /// Returns whether this machine was registered only to restore the cluster.
    public boolean onlyRestores() throws IOException {
        return new ClaimState(state).recorded().role() == ClaimRecord.Role.RESTORE_ONLY;
    }

    /// Returns whether the stored spec is one whose protection must be kept. A cluster that is
    /// being created has nothing to protect yet.
    private boolean hasSpecInForce() throws IOException {
        return state.exists()
                && state.record().state() != ClusterRecord.State.BOOTSTRAPPING
                && !onlyRestores();
    }

    /// Returns empty for a damaged file. The record then still has its last version.
    private Optional<ClusterSpec> specInForce() throws IOException {
        if (!hasSpecInForce()) {
            return Optional.empty();
        }
        try {
            return Optional.of(storedSpec());
        } catch (OperatorException _) {
            return read().acceptedSpec();
        }
    }

    private ClusterSpec storedSpec() throws IOException {
        return new SettingsFiles(state).spec();
    }

    /// Reads the settings in force. A damaged record counts as none. The comparison with the store
    /// still applies.
    private SettingsInForce read() throws IOException {
        SettingsInForce known = file().readIfValid().orElse(SettingsInForce.NONE);
        if (known.signed().isPresent() && !known.signed().get().trustedBy().equals(signingKey())) {
            return known.withRepository(Optional.empty(), known.unreadable());
        }
        return known;
    }

    private String signingKey() throws IOException {
        return ClusterPki.open(state.pki()).signer().verifyingKey().toBase64();
    }

    private StateRecord<SettingsInForce> file() {
        return state.record("settings-in-force.json", SettingsInForce.class);
    }

    private Closeable lock() throws IOException {
        return state.store().mutex(state.key("records/settings.lock"));
    }

    private boolean writable() {
        return state.store().problem().isEmpty() && state.writable();
    }
}
