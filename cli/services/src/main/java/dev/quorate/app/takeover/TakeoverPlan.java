package dev.quorate.app.takeover;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.claim.model.SettingsVersion;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The plan by which a manager takes over a cluster, from its existing state or from an escrow.
/// Planning changes nothing.
///
/// @param changes how the spec differs from that of the state or the escrow
/// @param weakenings what the spec weakens, compared with the state, the escrow and the store
/// @param recipients for whom new backups are encrypted; empty if they are not
/// @param notCompared each source that could not be read, with the cause
/// @param abandoned the newer settings that are not available, so that the takeover needs an
///   override
/// @param newCas whether the members trust CAs that are not available
/// @param newSigningKey whether the signing key has leaked, or another key has replaced it
/// @param excluded what the new key will not endorse. Empty after a leak, where the time decides
public record TakeoverPlan(
        String cluster,
        List<SpecDiff.Change> changes,
        List<SpecDiff.Change> weakenings,
        List<String> recipients,
        List<String> escrowRecipients,
        List<String> notCompared,
        Optional<String> abandoned,
        boolean newCas,
        boolean newSigningKey,
        Optional<UncoveredBackups> excluded,
        @JsonIgnore Inputs inputs) {
    /// The settings from which a takeover starts.
    ///
    /// @param state this machine's state, read before any evidence
    /// @param known the spec of `own`
    /// @param spec the result of [TakeoverEvidence#newestSpec]
    /// @param weakensState what the spec weakens on this machine
    /// @param reader reads the evidence again, after the prompt
    record Start(
            StateVersion state,
            ClaimRecord own,
            ClusterSpec known,
            ClusterSpec spec,
            List<SpecDiff.Change> weakensState,
            TakeoverEvidence.Reader reader) {}

    /// The inputs from which the plan was made.
    public static final class Inputs {
        final Start start;
        final TakeoverEvidence evidence;

        /// The fencing tokens with settings that the state lacked.
        final List<ObservedToken> newer;

        private final Optional<Instant> leakedSince;

        private Inputs(
                Start start,
                TakeoverEvidence evidence,
                List<ObservedToken> newer,
                Optional<Instant> leakedSince) {
            this.start = start;
            this.evidence = evidence;
            this.newer = newer;
            this.leakedSince = leakedSince;
        }

        public ClusterSpec spec() {
            return start.spec();
        }

        /// Returns whether any fencing token has settings that the state lacked.
        public boolean outdated() {
            return !newer.isEmpty();
        }

        public Optional<Instant> leakedSince() {
            return leakedSince;
        }
    }

    /// Plans a takeover. After a leak, the store's fencing tokens are exceeded but not believed.
    static TakeoverPlan of(
            Start start, TakeoverEvidence evidence, ManagerTakeover.Request request) {
        Optional<Instant> leakedSince = request.leakedSince();
        ClaimRecord own = start.own();
        ClusterSpec known = start.known();
        ClusterSpec spec = start.spec();
        boolean leaked = leakedSince.isPresent();
        List<ObservedToken> newer = evidence.newerThan(own, leaked);
        ClaimRecord updated = withStoredSpec(own, evidence);
        List<ObservedToken> unavailable = unknownTo(updated, newer);
        Optional<String> abandoned = Optional.empty();
        boolean newCas = false;
        if (!unavailable.isEmpty()) {
            var conflict = new ClaimConflict(spec.name(), updated, unavailable, false, false);
            abandoned = Optional.of(conflict.missingSettings());
            newCas =
                    switch (spec) {
                        case ManagedSpec _ -> conflict.lacks(SettingsVersion::cas);
                        case AdoptedSpec _ -> false;
                    };
        } else if (evidence.successor().isPresent() && !leaked) {
            abandoned = Optional.of("an unknown key says that it has replaced the signing key");
        }

        var weakenings = new ArrayList<>(start.weakensState());
        if (own.role() != ClaimRecord.Role.RESTORE_ONLY) {
            weakenings.addAll(SpecDiff.weakenedPolicies(known, spec));
            weakenings.addAll(SpecDiff.newReaders(known, spec));
        }
        Optional<UnknownSuccessor> successor = leaked ? Optional.empty() : evidence.successor();
        if (successor.isPresent()) {
            weakenings.addAll(
                    successor.get().weakenings(evidence.signed(), !newer.isEmpty(), spec));
        } else {
            weakenings.addAll(evidence.signed().weakenings(spec));
        }
        return new TakeoverPlan(
                spec.name(),
                SpecDiff.between(known, spec),
                SpecDiff.oncePerField(weakenings),
                spec.backup().recipients(),
                spec.backup().escrow(),
                evidence.notCompared(),
                abandoned,
                newCas,
                evidence.successor().isPresent() || leaked,
                successor.map(UnknownSuccessor::uncovered),
                new Inputs(start, evidence, newer, leakedSince));
    }

    private static List<ObservedToken> unknownTo(ClaimRecord record, List<ObservedToken> tokens) {
        return tokens.stream()
                .filter(seen -> !record.descendsFrom(seen.token().settings()))
                .toList();
    }

    /// Returns the claim record that the state has once it takes the store's spec. A signed spec
    /// brings the state up to its version, unless the CAs have changed too.
    private static ClaimRecord withStoredSpec(ClaimRecord own, TakeoverEvidence evidence) {
        return evidence.specAfter(own)
                .map(stored -> stored.fencingToken().settings())
                .filter(settings -> settings.cas().equals(own.settings().cas()))
                .map(settings -> new ClaimRecord(own.claim(), List.of(settings), ""))
                .orElse(own);
    }

    /// Explains that the takeover would go back to older settings.
    ///
    /// @param source `this state` or `the escrow`
    /// @param newerSource the way to get the newer settings
    OperatorException outdated(String source, Remedy newerSource) {
        String effect =
                newCas
                        ? "issues new self-signed CAs, so every client needs a new certificate"
                        : "goes back to the settings of " + source;
        if (excluded.isPresent()) {
            effect += ", and excludes the backups since the key was replaced";
        }
        Remedy goBack =
                Remedy.repeat()
                        .overriding(SafetyCheck.NEWER_SETTINGS)
                        .comment("only if the newer settings are lost; " + effect);
        return ErrorCode.STATE_OUTDATED.error(
                "%s of cluster \"%s\" is outdated: %s"
                        .formatted(source, cluster, abandoned.orElseThrow()),
                newerSource.then(goBack));
    }
}
