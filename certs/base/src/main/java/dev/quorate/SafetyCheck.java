package dev.quorate;

import java.util.Locale;

/// A check that an operator can pass with `--override NAME --reason TEXT`. There is no general
/// `--force`.
public enum SafetyCheck {
    /// A step would cost the cluster its quorum.
    QUORUM_MARGIN,
    /// A member cannot be stopped, because its host is unreachable.
    UNREACHABLE_HOSTS,
    /// A majority of the members runs, and does not respond to this machine.
    SILENT_MEMBERS,
    /// The cluster has keys in the v2 store, which no backup contains.
    V2_KEYS,
    /// The cluster has authentication, and the restored data has none.
    AUTH_OFF,
    /// The restored Secrets may need an encryption key that the API servers no longer have.
    RETIRED_KEYS,
    /// The running cluster does not continue the backups that a plan was made from.
    DIFFERENT_DATA,
    /// A known fault would keep a stopped member from starting again.
    PREFLIGHT,
    /// The keys belong to Kubernetes objects.
    KUBERNETES_KEYS,
    /// The escrow cannot be updated.
    OUTDATED_ESCROW,
    /// The store or the hosts have newer settings than this manager.
    NEWER_SETTINGS,
    /// The cluster or its backups already have a recovery kit, and the given file does not exist.
    LOST_KIT;

    /// Returns the name on the command line, such as `quorum-margin`.
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
