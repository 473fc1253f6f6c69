package dev.quorate.app.takeover;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.StoreClaims;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.HostClaims;
import dev.quorate.manager.claim.SignedSettings;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.claim.model.SettingsVersion;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The evidence on the hosts and in the store about the other managers of a cluster.
///
/// @param spec the newest signed spec in the store
/// @param signed what the settings gate compares with
/// @param successor present if an untrusted key says that it has replaced the signing key
/// @param notCompared each source that could not be read, with the cause
/// @param inherited the fencing token of the earlier manager whose settings an adoption continues
record TakeoverEvidence(
        List<ObservedToken> tokens,
        Optional<StoreClaims.Stored> spec,
        SignedSettings signed,
        Optional<UnknownSuccessor> successor,
        List<String> notCompared,
        Optional<FencingToken> inherited) {
    /// Reads the evidence as it is now.
    interface Reader {
        TakeoverEvidence read() throws IOException, InterruptedException;
    }

    static TakeoverEvidence inStore(
            BackupRepository repository, ManagerState directory, VerifyingKey key, String uid)
            throws IOException {
        StoreClaims claims = repository.claims(key, uid);
        return new TakeoverEvidence(
                claims.newestToken().map(ObservedToken::inStore).stream().toList(),
                claims.newestSpec()
                        .filter(stored ->
                                new SpecReader(directory.store())
                                                .readStored("claim.json", stored.spec())
                                        instanceof SpecResult.Valid),
                claims.settings(),
                UnknownSuccessor.find(repository, key),
                List.of(),
                Optional.empty());
    }

    static TakeoverEvidence withoutStore(String problem) {
        return new TakeoverEvidence(
                List.of(),
                Optional.empty(),
                SignedSettings.NONE,
                Optional.empty(),
                List.of(ObservedToken.STORE + ": " + problem),
                Optional.empty());
    }

    /// Returns the evidence without the store's spec and settings. A leaked key can have signed any
    /// spec.
    TakeoverEvidence withoutSpec() {
        return new TakeoverEvidence(
                tokens, Optional.empty(), SignedSettings.NONE, successor, notCompared, inherited);
    }

    boolean contradicts(ClaimRecord record) {
        return !tokens.stream().map(ObservedToken::token).allMatch(record::admits);
    }

    /// Adds the fencing token of the manager whose backups were the newest before this state's.
    TakeoverEvidence withInherited(BackupRepository repository, VerifyingKey key, String uid)
            throws IOException {
        Optional<Backup> newest =
                repository.catalog().backups().stream()
                        .filter(backup ->
                                backup.selectable() && !backup.manifest().clusterUid().equals(uid))
                        .max(Comparator.comparing(Backup::id));
        if (newest.isEmpty()) {
            return this;
        }
        Optional<FencingToken> token =
                repository.claims(key, newest.get().manifest().clusterUid()).newestToken();
        return new TakeoverEvidence(tokens, spec, signed, successor, notCompared, token);
    }

    /// Returns the fencing tokens with settings that the manager has neither had nor inherited.
    ///
    /// @param leaked whether to ignore the store, where a leaked key can have signed any token
    List<ObservedToken> newerThan(ClaimRecord own, boolean leaked) {
        return tokens.stream()
                .filter(seen -> !(leaked && seen.fromStore()))
                .filter(seen -> !own.descendsFrom(seen.token().settings()))
                .filter(seen -> !isInherited(seen.token().settings()))
                .toList();
    }

    private boolean isInherited(SettingsVersion settings) {
        if (inherited.isEmpty()) {
            return false;
        }
        FencingToken earlier = inherited.get();
        return new ClaimRecord(earlier.claim(), List.of(earlier.settings()), "")
                .descendsFrom(settings);
    }

    /// Returns the fencing tokens that a new claim must exceed.
    List<ObservedToken> tokensToExceed() {
        return Stream.concat(tokens.stream(), inherited.map(ObservedToken::inStore).stream())
                .toList();
    }

    /// Returns where another manager has acted since the earlier evidence was read, if one has.
    /// Further changes by a successor that the plan has shown do not count. Any writer of the store
    /// could otherwise prevent a takeover.
    Optional<String> changedSince(TakeoverEvidence earlier, ClaimRecord own, boolean leaked) {
        if (successor.isPresent() && earlier.successor.isEmpty() && !leaked) {
            return Optional.of(ObservedToken.STORE);
        }
        List<FencingToken> known = earlier.tokens.stream().map(ObservedToken::token).toList();
        return tokens.stream()
                .filter(seen -> !(leaked && seen.fromStore()))
                .filter(seen -> !known.contains(seen.token()) && !own.admits(seen.token()))
                .map(ObservedToken::source)
                .findFirst();
    }

    TakeoverEvidence withHosts(List<HostClaims.Reply> replies) {
        var missing = new ArrayList<>(notCompared);
        for (HostClaims.Reply reply : replies) {
            if (reply.problem().isPresent() && reply.replaceKey().isEmpty()) {
                missing.add("host %s: %s".formatted(reply.host(), reply.problem().get()));
            }
        }
        HostClaims.changedKeys(replies).ifPresent(missing::add);
        return new TakeoverEvidence(tokens, spec, signed, successor, missing, inherited)
                .withTokens(HostClaims.tokens(replies));
    }

    /// Adds what a state has seen earlier, which may be unreachable now.
    TakeoverEvidence withKnown(StoredClusterState state) throws IOException {
        return withTokens(knownTo(state));
    }

    static List<ObservedToken> knownTo(StoredClusterState state) throws IOException {
        return new ClaimState(state).conflict().map(ClaimConflict::tokens).orElse(List.of());
    }

    private TakeoverEvidence withTokens(List<ObservedToken> more) {
        return new TakeoverEvidence(
                Stream.concat(tokens.stream(), more.stream()).toList(),
                spec,
                signed,
                successor,
                notCompared,
                inherited);
    }

    /// Returns the stored spec if it follows the manager's settings. After a takeover during an
    /// outage, the manager has the higher claim, but the store still refuses its settings.
    Optional<StoreClaims.Stored> specAfter(ClaimRecord own) {
        return spec.filter(stored ->
                !own.descendsFrom(stored.fencingToken().settings())
                        && (FencingToken.ORDER.compare(stored.fencingToken(), own.token()) >= 0
                                || (!own.admits(stored.fencingToken())
                                        && isNewestInStore(stored.fencingToken()))));
    }

    private boolean isNewestInStore(FencingToken token) {
        return tokens.stream()
                .filter(ObservedToken::fromStore)
                .allMatch(seen -> FencingToken.ORDER.compare(seen.token(), token) <= 0);
    }

    /// Returns the spec with which the manager continues. The store has no hooks, so they are kept.
    ClusterSpec newestSpec(ClaimRecord own, ClusterSpec known, ManagerState directory) {
        if (own.role() == ClaimRecord.Role.RESTORE_ONLY
                && signed.newest().isPresent()
                && known instanceof AdoptedSpec adopted) {
            // This machine has its own paths, but its policies have never been in force.
            ClusterSpec manager = signed.newest().get().spec();
            return new AdoptedSpec(
                            known.name(), adopted.access(), manager.policies(), known.replacement())
                    .withStores(known.backup().store(), manager.backup().secondary());
        }

        return specAfter(own)
                .map(stored ->
                        new SpecReader(directory.store())
                                .readStored("claim.json", stored.spec())
                                .orThrow()
                                .withEndpointsHook(known.endpointsHook()))
                .orElse(known);
    }
}
