package dev.quorate.manager.observe;

import dev.quorate.manager.observe.ProbeResult.Answered;

import java.net.URI;
import java.util.Optional;

/// The result of probing one client URL of an external cluster.
///
/// @param superseded whether a member that a restore has left out responds there
public record EndpointView(URI url, ProbeResult probe, boolean superseded) {
    public EndpointView(URI url, ProbeResult probe) {
        this(url, probe, false);
    }

    public Optional<Answered> answered() {
        return probe instanceof Answered status ? Optional.of(status) : Optional.empty();
    }

    /// Returns why this endpoint did not respond as the expected member.
    public String problem() {
        return switch (probe) {
            case ProbeResult.NoResponse(var reason, var _) -> reason;
            case ProbeResult.ForeignCluster other -> url + ": " + other.describe();
            case Answered status -> "%s is served by member %s".formatted(url, status.member());
        };
    }
}
