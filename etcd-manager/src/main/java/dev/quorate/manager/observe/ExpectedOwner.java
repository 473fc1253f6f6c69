package dev.quorate.manager.observe;

/// The manager and cluster that an identity record must name to count as ours.
public record ExpectedOwner(String managerUid, String clusterUid) {}
