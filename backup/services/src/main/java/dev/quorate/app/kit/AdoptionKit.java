package dev.quorate.app.kit;

import dev.quorate.app.cluster.KitUpdate;

import java.util.Optional;

/// The recovery kit that an adoption was given.
///
/// @param ofAnotherManager the kit if this state lacks its signing key. The adoption is then a
///   takeover.
public record AdoptionKit(KitUpdate update, Optional<RecoveryKit> ofAnotherManager) {
    /// Stands for an adoption without a kit.
    public static final AdoptionKit NONE = new AdoptionKit(KitUpdate.NONE, Optional.empty());
}
