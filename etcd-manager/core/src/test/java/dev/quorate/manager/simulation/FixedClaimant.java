package dev.quorate.manager.simulation;

import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.Claimant;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.claim.model.SettingsVersion;

import java.util.List;
import java.util.stream.LongStream;

/// A manager whose claim and settings never change.
public record FixedClaimant(ClaimRecord current) implements Claimant {
    /// Returns a manager with the settings versions 3 to 5.
    public static FixedClaimant withClaim(long number) {
        List<SettingsVersion> versions =
                LongStream.rangeClosed(3, 5)
                        .mapToObj(at -> new SettingsVersion(at, "00000" + at, "cacaca", "eeeeee"))
                        .toList();
        return new FixedClaimant(
                new ClaimRecord(new Claim(number, "8000e0", "ops-" + number), versions, ""));
    }

    @Override
    public void require(ObservedToken recorded) {
        if (!current.admits(recorded.token())) {
            throw new ClaimConflict("prod", current, List.of(recorded), false, false).error();
        }
    }
}
