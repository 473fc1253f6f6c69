package dev.quorate.restore.simulation;

import dev.quorate.restore.simulation.Step.Action;

/// Corrupts or deletes a cluster's objects in the store.
record ObjectDamage(World world) {
    private static final int SCATTER = 7_919;

    /// @param size selects the object
    void inject(Action deed, int size) {
        var folder = world.currentCluster().name();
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
        world.log("%s %s", deed, key);
        world.change(
                key,
                deed == Action.DELETE_OBJECT
                        ? null
                        : World.corrupted(world.bucket().find(key).orElseThrow().bytes()));
    }
}
