package dev.quorate.restore.simulation;

import dev.quorate.restore.simulation.Step.Deed;

/// Corrupts or deletes a cluster's objects in the store.
record Harm(World world) {
    private static final int SCATTER = 7_919;

    /// @param size selects the object
    void happens(Deed deed, int size) {
        var folder = world.site().name();
        var objects =
                world.bucket().keys().stream()
                        .filter(key ->
                                key.text().startsWith(folder + "/snapshots/")
                                        || key.text().startsWith(folder + "/log/"))
                        .toList();
        if (objects.isEmpty()) {
            return;
        }
        var key = objects.get(size * SCATTER % objects.size());
        world.tell("%s %s", deed, key);
        world.change(
                key,
                deed == Deed.DELETE_OBJECT
                        ? null
                        : World.rotten(world.bucket().find(key).orElseThrow().bytes()));
    }
}
