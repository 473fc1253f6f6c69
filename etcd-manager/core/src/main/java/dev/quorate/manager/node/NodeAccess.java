package dev.quorate.manager.node;

import dev.quorate.manager.observe.data.DataDiagnosis;

/// The objects with which the control loop reaches the nodes of one adopted cluster.
public record NodeAccess(
        NodeHosts hosts, DataDiagnosis diagnosis, NodeObserver observer, UpcomingStops stops) {}
