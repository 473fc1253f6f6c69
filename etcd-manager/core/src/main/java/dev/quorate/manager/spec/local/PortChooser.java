package dev.quorate.manager.spec.local;

import java.io.IOException;
import java.util.List;
import java.util.Set;

/// Finds ports for new members on this machine.
public interface PortChooser {
    /// Returns the requested number of pairs, avoiding `assigned`. The ports are not reserved: the
    /// caller must hold a lock until it has recorded them.
    ///
    /// @throws dev.quorate.OperatorException (failed, `PORTS_EXHAUSTED`) if there are not enough
    List<PortPair> choose(int pairs, Set<Integer> assigned) throws IOException;
}
