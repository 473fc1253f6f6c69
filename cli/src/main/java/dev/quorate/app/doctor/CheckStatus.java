package dev.quorate.app.doctor;

import java.util.Collection;
import java.util.Comparator;

/// How good something is, the best first.
public enum CheckStatus {
    GOOD,
    /// Clusters run, but worse or less safely than they could.
    WARNING,
    /// Clusters cannot run here, or not safely.
    BAD;

    /// The worst of all, which is that of the machine.
    public static CheckStatus worst(Collection<CheckResult> findings) {
        return findings.stream()
                .map(CheckResult::verdict)
                .max(Comparator.naturalOrder())
                .orElse(GOOD);
    }
}
