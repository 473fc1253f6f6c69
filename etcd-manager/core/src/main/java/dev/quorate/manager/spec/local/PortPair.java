package dev.quorate.manager.spec.local;

/// The client port and peer port of a member.
public record PortPair(int client, int peer) {}
