package dev.quorate.app.cluster;

import dev.quorate.NoticeListener;
import dev.quorate.manager.spec.ClusterSpec;

import java.io.IOException;
import java.util.List;

/// Writes or updates the recovery kit that a command was given. It comes from `RecoveryKits`.
public interface KitUpdate {
    /// The update of a command without a kit. It changes nothing.
    KitUpdate NONE = new KitUpdate() {};

    /// The part of a command that stores the spec or replaces the signing key.
    interface Change<T> {
        T run() throws IOException, InterruptedException;
    }

    default boolean isGiven() {
        return false;
    }

    /// Returns the spec with the kit's recipients added for the backups and the escrow.
    default <S extends ClusterSpec> S protect(S spec) {
        return spec;
    }

    /// Fails if this state lacks the kit's key, for a command that takes nothing over.
    default void requireOwn() {}

    /// Refuses a kit that must not be written for a spec, before the confirmation. [#around] checks
    /// again.
    default void check(ClusterSpec desired, NoticeListener notices) throws IOException {}

    /// Runs a change. Before it, the identities are synced to the kit, because the change may
    /// encrypt for them. After it, even after a failure, the kit gets the signing key and the store
    /// that are then in force.
    ///
    /// @param desired the spec that the change stores
    /// @param notices learns of a kit that was written although the change failed
    default <T> T around(ClusterSpec desired, NoticeListener notices, Change<T> change)
            throws IOException, InterruptedException {
        return change.run();
    }

    /// Gives the kit the signing key and the store in force, if the cluster encrypts for it. A
    /// change calls this as soon as it has registered the cluster, because another command may
    /// finish its work without the kit.
    default void complete() throws IOException {}

    /// Says what would be written, before the confirmation.
    ///
    /// @param earlierRecipients those for which the existing backups are encrypted
    default void announce(List<String> earlierRecipients, NoticeListener notices) {}

    /// Says what was written.
    default void report(NoticeListener notices) {}

    /// Names the recipients that the operator's own copy of the spec lacks, once the kit is
    /// written.
    default void reportNewRecipients(ClusterSpec given, NoticeListener notices) {}

    /// Returns the option that names the kit, for suggested commands; empty without a kit.
    default List<String> arguments() {
        return List.of();
    }
}
