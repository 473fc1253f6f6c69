package dev.quorate.manager.claim.model;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A manager's claim and the history of its settings. [#admits] is the one rule that tells a
/// current manager from an earlier one; `claim.sh` applies it on servers.
///
/// @param versions oldest first, and never empty. Any lower number counts as an ancestor
/// @param digest of the files that the last version stands for
public record ClaimRecord(
        int format, Claim claim, List<SettingsVersion> versions, String digest, Role role) {

    /// Says where a state gets its fencing token.
    public enum Role {
        /// The state derives the fencing token from its settings.
        MANAGER,
        /// The state was made from a spec file and a signing key, and has yet to learn its fencing
        /// token from the store.
        NEW_MANAGER,
        /// The state has no fencing token of its own, and always uses the manager's.
        RESTORE_ONLY
    }

    public static final ClaimRecord NONE =
            new ClaimRecord(Claim.FIRST, List.of(SettingsVersion.NONE), "");

    private static final int VERSIONS_MAX = 50;

    public ClaimRecord {
        if (versions.isEmpty()) {
            throw new IllegalArgumentException("a claim needs a settings version");
        }
        versions =
                List.copyOf(
                        versions.subList(
                                Math.max(0, versions.size() - VERSIONS_MAX), versions.size()));
    }

    public ClaimRecord(Claim claim, List<SettingsVersion> versions, String digest) {
        this(1, claim, versions, digest, Role.MANAGER);
    }

    public SettingsVersion settings() {
        return versions.getLast();
    }

    public FencingToken token() {
        return new FencingToken(claim, settings());
    }

    /// Returns whether this manager may change a host or a store that has recorded the fencing
    /// token. A predecessor that has kept changing its spec in isolation does not outrank its
    /// successor. Its new CAs or recipients do.
    public boolean admits(FencingToken recorded) {
        if (recorded.claim().replaces(claim)) {
            return false;
        }
        boolean knownKeys =
                versions.stream().anyMatch(own -> own.keys().equals(recorded.settings().keys()));
        return descendsFrom(recorded.settings())
                || (claim.number() > recorded.claim().number() && knownKeys);
    }

    /// Returns whether the settings are the current ones or an ancestor of them.
    public boolean descendsFrom(SettingsVersion other) {
        return other.number() < versions.getFirst().number()
                || versions.stream().anyMatch(own -> own.label().equals(other.label()));
    }

    /// Returns whether the fencing token shows that a part of this manager's settings was retired.
    ///
    /// @param part [SettingsVersion#cas] or [SettingsVersion#recipients]
    public boolean lacks(FencingToken recorded, Function<SettingsVersion, String> part) {
        String theirs = part.apply(recorded.settings());
        if (descendsFrom(recorded.settings()) || theirs.equals(part.apply(settings()))) {
            return false;
        }
        boolean predecessorLags =
                claim.replaces(recorded.claim())
                        && versions.stream().map(part).anyMatch(theirs::equals);
        return !predecessorLags;
    }

    public ClaimRecord withVersion(SettingsVersion next, String nextDigest) {
        return new ClaimRecord(
                format,
                claim,
                Stream.concat(versions.stream(), Stream.of(next)).toList(),
                nextDigest,
                role);
    }

    /// Returns the assignments that precede `claim.sh`.
    public String shellVariables() {
        String ancestors =
                versions.stream()
                        .map(version -> version.label() + ":" + version.keys())
                        .collect(Collectors.joining(" "));
        return "token='%s' ancestors='%s'\n".formatted(token().text(), ancestors);
    }
}
