package dev.quorate.manager.simulation;

import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.util.ArrayList;
import java.util.Map;

/// Edits the spec file directly, as an operator with a text editor would.
record SpecFile(World world) {
    int members() {
        return world.stateDirectory().spec().members();
    }

    /// Swaps the addresses and directories of two hosts.
    void swapHosts(int one, int other) {
        world.stateDirectory()
                .edit(spec -> {
                    var hosts = new ArrayList<>(spec.hosts());
                    hosts.set(one, at(spec.hosts().get(other), spec.hosts().get(one).name()));
                    hosts.set(other, at(spec.hosts().get(one), spec.hosts().get(other).name()));
                    return spec.withHosts(hosts);
                });
    }

    private static HostSpec at(HostSpec place, String name) {
        return new HostSpec(
                name,
                place.address(),
                place.zone(),
                place.local(),
                place.clientPort(),
                place.peerPort(),
                place.localDataDir());
    }

    /// @param how 0 for fewer members, 1 for more, 2 for different flags and longer grace periods
    void edit(int how) {
        world.stateDirectory()
                .edit(spec ->
                        switch (how) {
                            case 0 -> resized(spec, -2);
                            case 1 -> resized(spec, 2);
                            default -> otherwise(spec);
                        });
    }

    /// Changes the member count, if there are enough hosts.
    static ManagedSpec resized(ManagedSpec spec, int by) {
        var wanted = spec.members() + by;
        return wanted < 1 || wanted > spec.hosts().size() ? spec : spec.withMembers(wanted);
    }

    private static ManagedSpec otherwise(ManagedSpec spec) {
        var rules = spec.replacement();
        return Scenario.with(
                spec.withFlags(Map.of("heartbeat-interval", "200")),
                new ReplacementSettings(
                        rules.automatic(),
                        rules.dataLost().multipliedBy(2),
                        rules.hostLost().multipliedBy(2),
                        rules.maxPerDay()));
    }

    /// Restores the original spec, except for the member count.
    void revert(int members) {
        world.stateDirectory().edit(_ -> world.scenario().spec().withMembers(members));
    }
}
