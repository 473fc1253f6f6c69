package dev.quorate.manager.claim.model;

import java.io.IOException;

/// The manager on whose behalf a host is changed.
public interface Claimant {
    /// Returns the claim and the settings as they are now. They are durable before any host sees
    /// them, so that a crash never locks this manager out.
    ClaimRecord current() throws IOException;

    /// Compares a host's fencing token with this manager's.
    ///
    /// @throws dev.quorate.OperatorException if this or any earlier token is not
    ///   [admitted][ClaimRecord#admits]
    void require(ObservedToken recorded) throws IOException;
}
