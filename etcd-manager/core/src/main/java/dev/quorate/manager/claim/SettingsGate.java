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
import dev.quorate.manager.spec.value.StoreAddress;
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
import java.util.stream.Stream;

/// Stores a cluster's spec, and releases its settings for upload. No other class does either, so
/// protection is weakened only on purpose (ADR 12).
///
/// The gate compares the stored spec, called `own`, with the [SettingsInForce]: the specs whose
/// protection the cluster must keep. [SpecDiff] defines what *weakens* protection. The gate acts at
/// three points:
///
/// - **Storing a spec.** A command shows the [#weakenings], and [#store] refuses those that the
///   operator has not confirmed. A weaker spec can still get past: the daemon's file omits a field,
///   the stored file is edited, or the backup store is unreachable. It is then [#unconfirmed].
/// - **Adding a backup.** This stays allowed, but only for the [#recipients]. If row 2 concerns
///   `backup.secondary`, no other store receives a backup.
/// - **Uploading settings, or deleting.** The caller reads the signed settings from a backup store,
///   and passes them to [#release] or [#compare]. The first row that applies decides:
///
/// | # | Case | Backup store | Upload settings | Delete |
/// |---|---|---|---|---|
/// | 1 | This machine only restores | any | no | no |
/// | 2 | Unknown successor, and the spec weakens or adds readers | any | no | no |
/// | 3 | The stored file was edited to be weaker | any | no | no |
/// | 4 | The spec weakens an earlier one, unconfirmed | any | no | no |
/// | 5 | The spec weakens the configured store's, unconfirmed | any | no | no |
/// | 6 | A new state cannot read the configured store's, unconfirmed | any | no | no |
/// | 7 | The spec weakens this store's newer settings, unconfirmed | other | no | no |
/// | 8 | Any version of this store's settings is unreadable | configured | yes | no |
/// | 9 | All versions of this store's settings are unreadable | other | yes | no |
/// | 10 | Anything else | any | yes | yes |
///
/// The *configured* store is the primary store in the spec. An *other* store is the secondary one,
/// or one that an option names. A *new state* has never uploaded settings. A manager has an
/// *unknown successor* if an untrusted key says that it has replaced the signing key. Another
/// manager may then have taken over, so no confirmation counts until this one takes over again. A
/// *reader* is a key or a store that receives the data; see [SpecDiff#newReaders]. "Upload" means
/// this manager's own settings: another store may still receive a copy of signed ones.
///
/// `SettingsGateTest` reads this table, and runs each row. A "yes" is only the gate's answer:
/// `FencedStore` also refuses a manager with an outdated fencing token or an unknown successor.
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
    /// @param settingsRefusal why the settings in that store must stay as they are. For a store
    ///   other than the configured one, this covers only row 7, because that store may still
    ///   receive a copy of signed settings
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
        if (hasSpecToProtect()) {
            found.addAll(readInForce().unconfirmed(desired));
        }
        return SpecDiff.oncePerField(found);
    }

    /// Returns the part of the [#weakenings] without whose confirmation a spec is not stored.
    public List<SpecDiff.Change> weakeningsOfStoredSpec(ClusterSpec desired) throws IOException {
        return specToProtect()
                .map(stored -> SpecDiff.weakenings(stored, desired))
                .orElse(List.of());
    }

    /// Requires a confirmation for each of the [#weakeningsOfStoredSpec].
    ///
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

    /// Refuses a spec that no confirmation can allow.
    ///
    /// @throws OperatorException if this manager has an unknown successor, and the spec weakens its
    ///   policies or adds readers
    public void requirePermitted(ClusterSpec desired) throws IOException {
        List<SpecDiff.Change> forbidden = forbiddenBySuccessor(desired);
        if (!forbidden.isEmpty()) {
            throw unknownSuccessorError(forbidden);
        }
    }

    /// Returns the changes that an unknown successor rules out, whatever is confirmed. The settings
    /// in the store are unreadable for this manager, so it compares with its own earlier ones.
    private List<SpecDiff.Change> forbiddenBySuccessor(ClusterSpec desired) throws IOException {
        if (!hasUnknownSuccessor()) {
            return List.of();
        }
        SettingsInForce inForce = readInForce();
        ClusterSpec accepted = acceptedSpec(inForce);
        var found = new ArrayList<>(SpecDiff.weakenedPolicies(accepted, desired));
        found.addAll(inForce.unconfirmed(desired));
        // An unknown retention (row 6) can still be confirmed.
        found.removeIf(SpecDiff.Change::isFromUnknown);
        for (SpecDiff.Change reader : SpecDiff.newReaders(accepted, desired)) {
            boolean startsEncryption = reader.concernsEncryption() && reader.before().isEmpty();
            if (!startsEncryption) {
                found.add(reader);
            }
        }
        return SpecDiff.oncePerField(found);
    }

    private OperatorException unknownSuccessorError(List<SpecDiff.Change> forbidden) {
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
        return new ClaimState(state).unknownSuccessor().isPresent() && hasSpecToProtect();
    }

    /// Returns the spec that the gate stored last, or the stored file if there is no record of it.
    private ClusterSpec acceptedSpec(SettingsInForce inForce) throws IOException {
        Optional<ClusterSpec> accepted = inForce.acceptedSpec();
        return accepted.isPresent() ? accepted.get() : storedSpec();
    }

    /// Returns the primary store of the spec that the gate stored last, if that spec names one. It
    /// also works for a retired state.
    public Optional<StoreAddress> acceptedStore() throws IOException {
        return inForceFile()
                .readIfValid()
                .flatMap(SettingsInForce::acceptedSpec)
                .flatMap(spec -> spec.backup().store());
    }

    /// Replaces the stored spec.
    ///
    /// @throws OperatorException see [#requirePermitted] and [#requireConfirmed]
    public void store(ClusterSpec desired, SettingsConfirmation confirmation) throws IOException {
        try (var _ = lock()) {
            // The repair of a member writes the stored policies again, even if they were edited. It
            // may do so despite an unknown successor, as long as it confirms no forbidden change.
            boolean keepsPolicies =
                    specToProtect()
                            .filter(own -> !SpecDiff.policiesDiffer(own, desired))
                            .isPresent();
            List<SpecDiff.Change> forbidden = forbiddenBySuccessor(desired);
            boolean confirmsForbidden = !confirmation.missingFrom(forbidden).equals(forbidden);
            if (!keepsPolicies || confirmsForbidden) {
                requirePermitted(desired);
            }
            requireConfirmed(desired, confirmation);
            accept(desired, confirmation, readInForce().fromFile());
        }
    }

    /// Replaces the stored spec for a takeover. It ignores an unknown successor, and leaves that
    /// record to the caller.
    ///
    /// @throws OperatorException see [#requireConfirmed]
    public void storeForTakeover(ClusterSpec desired, SettingsConfirmation confirmation)
            throws IOException {
        try (var _ = lock()) {
            requireConfirmed(desired, confirmation);
            SettingsInForce inForce = readInForce();
            write(
                    desired,
                    inForce.accepting(specToProtect(), desired, confirmation, inForce.fromFile()));
        }
    }

    /// Stores the file of `daemon run --spec`. That command cannot ask, and must start. A weakening
    /// that the file does not state therefore stays [#unconfirmed].
    ///
    /// @param written the result of [SpecDiff#writtenFields]
    public void storeFile(ClusterSpec desired, Set<String> written) throws IOException {
        try (var _ = lock()) {
            accept(desired, new SettingsConfirmation(written), /* fromFile= */ true);
        }
    }

    /// Puts back the spec from before a failed change of the members. The policies stay, because
    /// they have already taken effect.
    public void revert(ManagedSpec before) throws IOException {
        try (var _ = lock()) {
            ManagedSpec reverted = before.withPolicies(storedSpec().policies());
            accept(reverted, SettingsConfirmation.NONE, /* fromFile= */ false);
        }
    }

    /// Writes a spec, and records it as the accepted one. A spec with changes that are
    /// [#forbiddenBySuccessor] is written but not accepted, so it counts as an edit of the file.
    private void accept(ClusterSpec desired, SettingsConfirmation confirmation, boolean fromFile)
            throws IOException {
        SettingsInForce inForce = readInForce();
        if (forbiddenBySuccessor(desired).isEmpty()) {
            write(desired, inForce.accepting(specToProtect(), desired, confirmation, fromFile));
            return;
        }
        ClusterSpec stillAccepted = acceptedSpec(inForce);
        write(
                desired,
                inForce.accepting(
                        Optional.empty(), stillAccepted, SettingsConfirmation.NONE, fromFile));
    }

    /// Writes the settings in force, and then the spec. A crash in between makes the old spec look
    /// edited. In the other order, it would lose the settings that the new spec replaces.
    private void write(ClusterSpec desired, SettingsInForce inForce) throws IOException {
        rememberFormerStore(desired);
        inForceFile().write(inForce);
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
        Optional<ClusterSpec> accepted = readInForce().acceptedSpec();
        if (accepted.isPresent()
                && hasSpecToProtect()
                && new ClaimState(state).published().isPresent()) {
            state.formerStores().recordChange(accepted.get(), next);
        }
    }

    /// Remembers the primary store of the settings that a new state continues, before it replaces
    /// them. They name another store if this one was the secondary or a copy.
    ///
    /// A leaked key can sign any address, so a server that the own spec does not use is left out.
    /// It would receive the manager's credentials.
    private void inheritFormerStore(SignedSettings signed, ClusterSpec own) throws IOException {
        Optional<StoreAddress> former =
                signed.newest().flatMap(version -> version.spec().backup().store());
        if (former.isEmpty()
                || former.get().id().equals(state.backupStore(own).id())
                || new ClaimState(state).published().isPresent()
                || onlyRestores()
                || !writable()) {
            return;
        }
        List<StoreAddress> known =
                Stream.concat(own.backup().store().stream(), own.backup().secondary().stream())
                        .toList();
        if (former.get().hasNoOtherServerThan(known)) {
            state.formerStores().inherit(former.get());
        }
    }

    /// Returns what the stored spec weakens without confirmation, as of the last [#compare].
    ///
    /// @param own the stored spec
    public Optional<UnconfirmedSettings> unconfirmed(ClusterSpec own) throws IOException {
        return unconfirmed(readInForce(), own);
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
                        inForce.weakensOnlySigned(own)));
    }

    /// Returns the recipients of new backups, as of the last [#compare]; empty for plain text.
    ///
    /// @param own the stored spec
    public List<String> recipients(ClusterSpec own) throws IOException {
        List<String> kept = keptRecipients(readInForce(), own);
        return kept.isEmpty() ? own.backup().recipients() : kept;
    }

    /// Returns whether data with these recipients may be uploaded, as of the last [#compare].
    public boolean admitsRecipients(List<String> recipients) throws IOException {
        SettingsInForce inForce = readInForce();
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

    /// Returns the recipients that apply instead of the spec's, or none if the spec's apply.
    private List<String> keptRecipients(SettingsInForce inForce, ClusterSpec own)
            throws IOException {
        // A machine that only restores follows the manager.
        if (onlyRestores()) {
            return inForce.signedSpec().map(spec -> spec.backup().recipients()).orElse(List.of());
        }
        if (hasUnknownSuccessor()) {
            return recipientsBeforeSuccession(inForce, own);
        }
        if (own.backup().recipients().isEmpty()) {
            return inForce.droppedRecipients(own);
        }
        return List.of();
    }

    /// Returns the [#keptRecipients] of a manager with an unknown successor. It may start to
    /// encrypt, but may neither change its recipients nor drop them.
    private List<String> recipientsBeforeSuccession(SettingsInForce inForce, ClusterSpec own)
            throws IOException {
        List<String> wanted = own.backup().recipients();
        List<String> accepted = acceptedSpec(inForce).backup().recipients();
        if (!accepted.isEmpty()) {
            return accepted.equals(wanted) ? List.of() : accepted;
        }
        if (!wanted.isEmpty()) {
            return List.of();
        }
        // A confirmation that the store has never received may be from after the succession.
        return inForce.withoutConfirmation().droppedRecipients(own);
    }

    /// Returns whether a state that lacks newer settings still encrypts only for the recipients in
    /// them.
    ///
    /// @param newer a fencing token that names those recipients
    boolean hasRecipientsOf(FencingToken newer, ClusterSpec own) throws IOException {
        SettingsInForce inForce = readInForce();
        List<String> kept = keptRecipients(inForce, own);
        return !kept.isEmpty()
                && inForce.signedSpec()
                        .map(ClusterSpec::backup)
                        .filter(signed -> signed.recipients().equals(kept))
                        .filter(signed -> signed.escrow().containsAll(own.backup().escrow()))
                        .map(SettingsFiles::recipientsId)
                        .equals(Optional.of(newer.settings().recipients()));
    }

    /// Compares the stored spec with the settings that were just read from a store; see the table
    /// in the class comment. Those of the configured store become part of the settings in force.
    ///
    /// @param configured whether this is the store in the spec
    public Comparison compare(SignedSettings signed, boolean configured) throws IOException {
        ClusterSpec own = storedSpec();
        if (configured) {
            return compareWithConfiguredStore(signed, own);
        }
        return compareWithOtherStore(signed, own);
    }

    private Comparison compareWithConfiguredStore(SignedSettings signed, ClusterSpec own)
            throws IOException {
        inheritFormerStore(signed, own);
        SettingsInForce inForce = recordSignedSettings(signed, own);
        Optional<OperatorException> refusal = refusal(inForce, own);
        if (refusal.isPresent()) { // Rows 1 to 6
            return new Comparison(refusal, refusal, keptRecipients(inForce, own));
        }

        inheritPublishedToken(signed, own);
        Optional<OperatorException> deletionRefusal = Optional.empty();
        if (signed.unreadable()) { // Row 8
            deletionRefusal = Optional.of(unreadableError(Subcommand.BACKUP_NOW));
        }
        return new Comparison(Optional.empty(), deletionRefusal, keptRecipients(inForce, own));
    }

    /// Compares the spec with the signed settings in a store other than the configured one. Such a
    /// store may receive a copy of signed settings, whatever the own spec says. It may also be the
    /// configured one under another address.
    ///
    /// @throws OperatorException in row 2, if a forbidden change concerns the secondary store
    private Comparison compareWithOtherStore(SignedSettings signed, ClusterSpec own)
            throws IOException {
        // This may be a secondary store that an edit has added, which must not even get backups.
        List<SpecDiff.Change> forbidden = forbiddenBySuccessor(own);
        if (forbidden.stream().anyMatch(change -> change.field().startsWith("backup.secondary."))) {
            throw unknownSuccessorError(forbidden);
        }

        SettingsInForce inForce = readInForce();
        Optional<ClusterSpec> theirs = Optional.empty();
        if (!isSuperseded(signed, /* configured= */ false)) {
            theirs = signed.spec(own);
        }
        List<SpecDiff.Change> weakenings =
                theirs.map(spec -> SpecDiff.weakenedPolicies(spec, own)).orElse(List.of());
        List<SpecDiff.Change> unconfirmed = inForce.confirmation().missingFrom(weakenings);

        Optional<OperatorException> settingsRefusal = Optional.empty();
        if (!unconfirmed.isEmpty() && signed.newest().isPresent()) {
            settingsRefusal = Optional.of(newerInOtherStoreError(unconfirmed));
        }

        Optional<OperatorException> deletionRefusal = refusal(inForce, own); // Rows 1 to 6
        if (deletionRefusal.isEmpty()) {
            deletionRefusal = settingsRefusal; // Row 7
        }
        if (deletionRefusal.isEmpty() && signed.unreadable() && signed.newest().isEmpty()) {
            deletionRefusal = Optional.of(unreadableError(Subcommand.BACKUP_COPY)); // Row 9
        }

        // A spec without recipients must not put plain text into a store that has encrypted data.
        List<String> kept = keptRecipients(inForce, own);
        if (kept.isEmpty()
                && mayKeepRecipients(own)
                && unconfirmed.stream().anyMatch(SpecDiff.Change::concernsEncryption)) {
            kept = theirs.orElseThrow().backup().recipients();
        }
        return new Comparison(settingsRefusal, deletionRefusal, kept);
    }

    /// Returns why this state may only add backups, as of the last [#compare]. These are rows 1 to
    /// 6, which apply to every store.
    public Optional<OperatorException> refusal() throws IOException {
        return refusal(readInForce(), storedSpec());
    }

    private Optional<OperatorException> refusal(SettingsInForce inForce, ClusterSpec own)
            throws IOException {
        if (onlyRestores()) { // Row 1
            return Optional.of(notManager(state.name()));
        }
        List<SpecDiff.Change> forbidden = forbiddenBySuccessor(own);
        if (!forbidden.isEmpty()) { // Row 2
            return Optional.of(unknownSuccessorError(forbidden));
        }
        return unconfirmed(inForce, own).map(UnconfirmedSettings::error); // Rows 3 to 6
    }

    /// Adds the configured store's settings to those in force, and saves the result if it can.
    private SettingsInForce recordSignedSettings(SignedSettings signed, ClusterSpec own)
            throws IOException {
        SettingsInForce before = readInForce();
        SettingsInForce after = withSignedSettings(before, signed, own);
        if (after.equals(before) || !writable()) {
            return after;
        }
        try (var _ = lock()) {
            // Another process may have stored a spec in the meantime.
            SettingsInForce latest = withSignedSettings(readInForce(), signed, storedSpec());
            inForceFile().write(latest);
            return latest;
        }
    }

    /// Decides which signed spec is in force (row 5), and whether it is unreadable (row 6).
    private SettingsInForce withSignedSettings(
            SettingsInForce inForce, SignedSettings signed, ClusterSpec own) throws IOException {
        // A state that has uploaded settings before knows those that the store has lost.
        boolean newState = new ClaimState(state).published().isEmpty();
        boolean lostByStore = signed.newest().isEmpty() && !newState;
        if (isSuperseded(signed, /* configured= */ true) || lostByStore) {
            return inForce.withSigned(inForce.signed(), /* unreadable= */ false);
        }

        boolean unreadable = signed.unreadable() && newState;
        Optional<ClusterSpec> theirs = signed.spec(own);
        if (theirs.isEmpty() || (inForce.signed().isPresent() && wasPutBack(signed))) {
            // The store has nothing newer than the signed spec that is already in force.
            return inForce.withSigned(inForce.signed(), unreadable);
        }
        if (!onlyRestores() && SpecDiff.weakenedPolicies(theirs.get(), own).isEmpty()) {
            // The own spec protects at least as much.
            return inForce.withSigned(Optional.empty(), unreadable);
        }
        var found = new SettingsInForce.Signed(SpecWriter.yaml(theirs.get()), signingKey());
        return inForce.withSigned(Optional.of(found), unreadable);
    }

    /// Returns whether this state has already uploaded a later version of a store's settings. Such
    /// settings do not count, so a secondary store that lags blocks nothing.
    private boolean isSuperseded(SignedSettings signed, boolean configured) throws IOException {
        Optional<FencingToken> published = new ClaimState(state).published();
        if (published.isEmpty() || signed.newest().isEmpty()) {
            return false;
        }
        SignedSettings.Version version = signed.newest().get();
        if (!version.uid().equals(state.record().uid())) {
            // These are the settings of an earlier cluster with this name. Another store has only a
            // copy of them, and the gate has already compared those in the configured store.
            return !configured;
        }
        FencingToken token = version.token();
        return FencingToken.ORDER.compare(token, published.get()) < 0
                && new ClaimState(state).recorded().descendsFrom(token.settings());
    }

    /// Returns whether older settings were put back into the store: this machine only restores, and
    /// has already seen a later fencing token.
    private boolean wasPutBack(SignedSettings signed) throws IOException {
        FencingToken followed = new ClaimState(state).recorded().token();
        return onlyRestores()
                && signed.token()
                        .filter(token -> FencingToken.ORDER.compare(token, followed) < 0)
                        .isPresent();
    }

    /// Records the store's fencing token as published, if a new state continues the store's
    /// settings, as that of a restarted pod does. If the pod's spec has other policies, they get a
    /// new version, so that the daemon uploads them and the old pod stops pruning.
    private void inheritPublishedToken(SignedSettings signed, ClusterSpec own) throws IOException {
        ClaimState claims = new ClaimState(state);
        Optional<SignedSettings.Version> version = signed.newest();
        Optional<FencingToken> token = signed.token();
        ClaimRecord record = claims.current();
        if (token.isEmpty() || version.isEmpty()) {
            return;
        }
        boolean continuesStore =
                version.get().uid().equals(state.record().uid())
                        && record.descendsFrom(token.get().settings());
        if (!continuesStore || claims.published().isPresent() || !writable()) {
            return;
        }

        if (token.get().equals(record.token())
                && SpecDiff.policiesDiffer(version.get().spec(), own)) {
            claims.advance();
        }
        claims.recordPublished(token.get());
    }

    private OperatorException newerInOtherStoreError(List<SpecDiff.Change> weakened) {
        return ErrorCode.SETTINGS_UNCONFIRMED.error(
                "this store has newer settings than the configured one, so "
                        + UnconfirmedSettings.warning(state.name(), weakened),
                "The backups are unchanged.",
                Subcommand.CLUSTER_APPLY
                        .on(state.name())
                        .with("-f", "SPEC")
                        .comment("with the earlier values"));
    }

    private OperatorException unreadableError(Subcommand repair) {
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
    /// Returns empty if they must not be uploaded there (rows 1 to 7).
    public Optional<Released> release(SignedSettings signed, boolean configured)
            throws IOException {
        if (compare(signed, configured).settingsRefusal().isPresent()) {
            return Optional.empty();
        }

        // The fencing token comes first, so that the spec is never older.
        FencingToken token = new ClaimState(state).current().token();
        ClusterSpec own = storedSpec();
        if (refusal(readInForce(), own).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(new Released(token, own));
    }

    /// Records that the configured store has the settings. Their confirmations are then used up.
    public void recordPublished(Released settings) throws IOException {
        new ClaimState(state).recordPublished(settings.token());
        SettingsInForce inForce = readInForce();
        if (inForce.equals(inForce.afterUpload(settings.spec()))) {
            return;
        }
        try (var _ = lock()) {
            if (storedSpec().equals(settings.spec())) {
                // The stored file may have been edited.
                rememberFormerStore(settings.spec());
                inForceFile().write(readInForce().afterUpload(settings.spec()));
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
                inForceFile().stamp(),
                state.store().stamp(state.key(StoredClusterState.CLAIM)),
                state.store().stamp(state.key(StoredClusterState.UNKNOWN_SUCCESSOR)));
    }

    /// Returns whether this machine was registered only to restore the cluster.
    public boolean onlyRestores() throws IOException {
        return new ClaimState(state).recorded().role() == ClaimRecord.Role.RESTORE_ONLY;
    }

    /// Returns whether the stored spec is one whose protection must be kept. A cluster that is
    /// being created has nothing to protect yet.
    private boolean hasSpecToProtect() throws IOException {
        return state.exists()
                && state.record().state() != ClusterRecord.State.BOOTSTRAPPING
                && !onlyRestores();
    }

    /// Returns the stored spec, if its protection must be kept. For a damaged file, it returns the
    /// spec that the gate stored last.
    private Optional<ClusterSpec> specToProtect() throws IOException {
        if (!hasSpecToProtect()) {
            return Optional.empty();
        }
        try {
            return Optional.of(storedSpec());
        } catch (OperatorException _) {
            return readInForce().acceptedSpec();
        }
    }

    private ClusterSpec storedSpec() throws IOException {
        return new SettingsFiles(state).spec();
    }

    /// Reads the settings in force. A damaged record counts as none; the comparison with the store
    /// still applies. A signed spec is dropped once the signing key has changed, because the old
    /// key may have leaked.
    private SettingsInForce readInForce() throws IOException {
        SettingsInForce inForce = inForceFile().readIfValid().orElse(SettingsInForce.NONE);
        if (inForce.signed().isPresent()
                && !inForce.signed().get().trustedBy().equals(signingKey())) {
            return inForce.withSigned(Optional.empty(), inForce.unreadable());
        }
        return inForce;
    }

    private String signingKey() throws IOException {
        return ClusterPki.open(state.pki()).signer().verifyingKey().toBase64();
    }

    private StateRecord<SettingsInForce> inForceFile() {
        return state.record("settings-in-force.json", SettingsInForce.class);
    }

    private Closeable lock() throws IOException {
        return state.store().mutex(state.key("records/settings.lock"));
    }

    private boolean writable() {
        return state.store().problem().isEmpty() && state.writable();
    }
}
