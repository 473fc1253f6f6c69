package dev.quorate.manager.claim;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.OperatorException;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.ClaimRecord.Role;
import dev.quorate.manager.claim.model.Claimant;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.claim.model.SettingsVersion;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// Keeps a manager's [ClaimRecord], and the fencing tokens that contradict it. Daemons that share
/// the state share both.
///
/// A contradicting token is kept until a takeover, so that a manager stays deposed when the
/// evidence becomes unreachable.
public record ClaimState(StoredClusterState state) implements Claimant {

    record NewerTokens(int format, List<ObservedToken> tokens) {}

    /// The fencing token that the escrow and the configured store have received.
    record Published(int format, FencingToken token) {}

    private StateRecord<ClaimRecord> file() {
        return new StateRecord<>(
                state.store(), state.key(StoredClusterState.CLAIM), ClaimRecord.class);
    }

    private StateRecord<NewerTokens> newerFile() {
        return state.record("newer-tokens.json", NewerTokens.class);
    }

    private StateRecord<Published> publishedFile() {
        return state.record("published.json", Published.class);
    }

    private Closeable lock() throws IOException {
        return state.store().mutex(state.key("records/claim.lock"));
    }

    private boolean writable() {
        return state.store().problem().isEmpty() && state.writable();
    }

    /// Returns the record without checking for changed settings. A damaged record counts as
    /// outdated, which a takeover repairs.
    public ClaimRecord recorded() throws IOException {
        return file().readIfValid().orElse(ClaimRecord.NONE);
    }

    @Override
    public ClaimRecord current() throws IOException {
        ClaimRecord recorded = recorded();
        ClaimRecord updated = withChangedSettings(recorded);
        if (updated.equals(recorded) || !writable()) {
            return updated;
        }
        try (var _ = lock()) {
            ClaimRecord latest = withChangedSettings(recorded());
            file().write(latest);
            return latest;
        }
    }

    private ClaimRecord withChangedSettings(ClaimRecord record) throws ClosedByInterruptException {
        if (record.role() == Role.RESTORE_ONLY) {
            return record;
        }

        var files = new SettingsFiles(state);
        try {
            String digest = files.digest();
            if (digest.equals(record.digest())) {
                return record;
            }
            SettingsVersion last = record.settings();
            return record.withVersion(files.version(last.number() + 1, last.id() + digest), digest);
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (IOException | UncheckedIOException | OperatorException _) {
            // A damaged file is not a new version. The code that needs the file reports it.
            return record;
        }
    }

    @Override
    public void require(ObservedToken recorded) throws IOException {
        refuseIf(compare(List.of(recorded)));
    }

    /// @throws OperatorException if this manager is known to be replaced or outdated
    public void requireCurrent() throws IOException {
        refuseIf(conflict());
    }

    private static void refuseIf(Optional<ClaimConflict> conflict) {
        if (conflict.isPresent()) {
            throw conflict.get().error();
        }
    }

    /// Returns the conflict that earlier comparisons have found.
    public Optional<ClaimConflict> conflict() throws IOException {
        return compare(List.of());
    }

    /// Compares with the fencing tokens on the hosts of a managed cluster.
    public Optional<ClaimConflict> compare(ClusterView view) throws IOException {
        var tokens = new ArrayList<ObservedToken>();
        for (HostView host : view.hosts()) {
            host.diagnostics()
                    .token()
                    .ifPresent(token -> tokens.add(ObservedToken.onHost(host.name(), token)));
        }
        return compare(tokens);
    }

    /// Compares with these and all earlier fencing tokens, and keeps those that contradict this
    /// manager.
    public Optional<ClaimConflict> compare(List<ObservedToken> observed) throws IOException {
        if (!observed.isEmpty() && recorded().role() != Role.MANAGER && writable()) {
            inherit(
                    observed.stream()
                            .map(ObservedToken::token)
                            .max(FencingToken.ORDER)
                            .orElseThrow());
        }
        List<ObservedToken> known =
                newerFile().readIfValid().map(NewerTokens::tokens).orElse(List.of());
        List<ObservedToken> all = Stream.concat(known.stream(), observed.stream()).toList();
        if (contradicting(recorded(), all).isEmpty()) {
            return Optional.empty();
        }
        ClaimRecord own = current();
        List<ObservedToken> newer = contradicting(own, all);
        if (newer.isEmpty()) {
            return Optional.empty();
        }
        if (!newer.equals(known) && writable()) {
            newerFile().write(new NewerTokens(1, newer), StateStore.Durability.DEFERRED);
        }
        return Optional.of(conflictWith(own, newer));
    }

    /// Refuses like [#require], but keeps no fencing token. That on an adopted node may be from an
    /// unrelated manager, which must not stop this one's backups.
    public void requireAdmitted(List<ObservedToken> observed) throws IOException {
        ClaimRecord own = current();
        List<ObservedToken> newer = contradicting(own, observed);
        if (!newer.isEmpty()) {
            throw conflictWith(own, newer).error();
        }
    }

    private ClaimConflict conflictWith(ClaimRecord own, List<ObservedToken> newer)
            throws IOException {
        ClusterSpec spec = new SettingsFiles(state).spec();
        boolean hasEscrow = !spec.backup().escrow().isEmpty();
        boolean keepsRecipients = true;
        for (ObservedToken seen : newer) {
            keepsRecipients &= new SettingsGate(state).hasRecipientsOf(seen.token(), spec);
        }
        return new ClaimConflict(state.name(), own, newer, hasEscrow, keepsRecipients);
    }

    /// Returns the newest such fencing token of each source.
    private static List<ObservedToken> contradicting(ClaimRecord own, List<ObservedToken> tokens) {
        BinaryOperator<ObservedToken> newer =
                BinaryOperator.maxBy(
                        Comparator.comparing(ObservedToken::token, FencingToken.ORDER));
        var bySource = new TreeMap<String, ObservedToken>();
        for (ObservedToken seen : tokens) {
            if (!own.admits(seen.token())) {
                bySource.merge(seen.source(), seen, newer);
            }
        }
        return List.copyOf(bySource.values());
    }

    /// Raises the claim above these fencing tokens. If they have settings that this state lacks,
    /// the state's settings become the successor of all of them.
    public void raise(List<ObservedToken> observed, RandomGenerator random, String machine)
            throws IOException {
        try (var _ = lock()) {
            // A state that has only restored gets settings of its own here.
            ClaimRecord before = recorded();
            ClaimRecord own =
                    withChangedSettings(
                            new ClaimRecord(before.claim(), before.versions(), before.digest()));
            List<FencingToken> tokens =
                    Stream.concat(
                                    Stream.of(own.token()),
                                    observed.stream().map(ObservedToken::token))
                            .toList();
            Claim claim = Collections.max(tokens, FencingToken.ORDER).claim().next(random, machine);
            List<SettingsVersion> versions = own.versions();
            if (!tokens.stream().map(FencingToken::settings).allMatch(own::descendsFrom)) {
                long highest =
                        tokens.stream()
                                .mapToLong(token -> token.settings().number())
                                .max()
                                .orElseThrow();
                versions =
                        List.of(
                                new SettingsFiles(state)
                                        .version(highest + 1, claim.id() + own.digest()));
            }
            file().write(new ClaimRecord(claim, versions, own.digest()));
        }
    }

    /// Replaces [Claim#FIRST], which adopted nodes do not record, with this manager's own claim. It
    /// exceeds no token, so it is no takeover.
    public void raiseFirst(RandomGenerator random, String machine) throws IOException {
        if (!recorded().claim().replaces(Claim.FIRST)) {
            raise(List.of(), random, machine);
        }
    }

    /// Starts a new settings version although no file has changed, so that earlier copies of the
    /// state become outdated.
    public void advance() throws IOException {
        try (var _ = lock()) {
            ClaimRecord own = recorded();
            file().write(withChangedSettings(new ClaimRecord(own.claim(), own.versions(), "")));
        }
    }

    /// Makes a new state continue with the fencing token that it finds, as a restarted pod must.
    public void inheritNextToken(Role role) throws IOException {
        file().write(new ClaimRecord(1, Claim.FIRST, List.of(SettingsVersion.NONE), "", role));
    }

    private void inherit(FencingToken token) throws IOException {
        try (var _ = lock()) {
            ClaimRecord own = withChangedSettings(recorded());
            if (own.role() == Role.RESTORE_ONLY && !own.admits(token)) {
                file().write(
                                new ClaimRecord(
                                        1,
                                        token.claim(),
                                        List.of(token.settings()),
                                        "",
                                        own.role()));
            } else if (own.role() == Role.NEW_MANAGER) {
                // Paths differ between machines, so only other recipients make this spec a new
                // version.
                boolean sameRecipients =
                        token.settings().recipients().equals(own.settings().recipients());
                file().write(
                                new ClaimRecord(
                                        token.claim(),
                                        List.of(token.settings()),
                                        sameRecipients ? own.digest() : ""));
            }
        }
    }

    /// Returns the fencing token that was last uploaded, with the escrow if there is one.
    public Optional<FencingToken> published() throws IOException {
        return publishedFile().readIfValid().map(Published::token);
    }

    public boolean isPublished() throws IOException {
        return published().equals(Optional.of(current().token()));
    }

    public void recordPublished(FencingToken token) throws IOException {
        if (!published().equals(Optional.of(token))) {
            publishedFile().write(new Published(1, token), StateStore.Durability.DEFERRED);
        }
    }

    /// Returns whether the escrow lacks the current CAs. A host that recorded them would make the
    /// escrow look outdated.
    public boolean casAwaitEscrow(ClusterSpec spec) throws IOException {
        if (!(spec instanceof ManagedSpec managed) || managed.backup().escrow().isEmpty()) {
            return false;
        }
        return !published()
                .map(token -> token.settings().cas())
                .equals(Optional.of(current().settings().cas()));
    }

    /// Returns the object in which an untrusted key says that it has replaced the signing key.
    public Optional<String> unknownSuccessor() throws IOException {
        return state.store()
                .read(state.key(StoredClusterState.UNKNOWN_SUCCESSOR))
                .map(bytes -> new String(bytes, UTF_8));
    }

    /// @param object empty if the configured store has no such object
    public void recordUnknownSuccessor(Optional<String> object) throws IOException {
        if (object.equals(unknownSuccessor()) || !writable()) {
            return;
        }
        if (object.isPresent()) {
            state.store()
                    .write(
                            state.key(StoredClusterState.UNKNOWN_SUCCESSOR),
                            object.get().getBytes(UTF_8),
                            StateStore.Durability.SYNC);
        } else {
            state.store().delete(state.key(StoredClusterState.UNKNOWN_SUCCESSOR));
        }
    }
}
