package dev.quorate.manager.observe;

import dev.quorate.manager.observe.ProbeResult.Answered;

import java.net.URI;
import java.util.Optional;

/// The result of probing one client URL of an adopted cluster.
///
/// @param superseded whether a member that a restore has left out responds there
/// @param separate the status of a known node that serves another cluster, which has its own quorum
public record EndpointView(
        URI url, ProbeResult probe, boolean superseded, Optional<Answered> separate) {
    public EndpointView(URI url, ProbeResult probe) {
        this(url, probe, false, Optional.empty());
    }

    /// Returns the view of a known node whose response is not from the observed cluster.
    static EndpointView ofSeparate(URI url, Answered status, long clusterId) {
        ProbeResult probe =
                status.clusterId() == clusterId
                        ? new ProbeResult.NoResponse(
                                url + " serves a separate cluster with the same ID")
                        : new ProbeResult.ForeignCluster(status.clusterId(), clusterId);
        return new EndpointView(url, probe, false, Optional.of(status));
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
