package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.HostSpec;

/// Chooses the ports and the data directory of a local host that sets none.
public interface LocalDefaults {
    /// Returns the same result for the same names.
    HostSpec of(String cluster, String host);
}
