package dev.quorate.app.kube;

import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.keys.BackupKeys;
import dev.quorate.restore.keys.KeyPosition;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;

/// An object that differs between two points.
///
/// @param earlier null if it was created
/// @param later null if it was deleted
record ChangedObject(ResourceKey key, @Nullable KeyPosition earlier, @Nullable KeyPosition later) {
    /// Returns the selected objects that differ, in order.
    ///
    /// @throws dev.quorate.OperatorException if the selection exists at neither point
    static List<ChangedObject> between(ObjectQuery query, BackupKeys from, BackupKeys to)
            throws IOException, InterruptedException {
        SelectionCheck check = query.newCheck();
        var remaining = new HashMap<ResourceKey, KeyPosition>();
        query.forEach(from, remaining::put);
        remaining.keySet().forEach(check::add);

        var changed = new ArrayList<ChangedObject>();
        query.forEach(
                to,
                (key, later) -> {
                    check.add(key);
                    KeyPosition earlier = remaining.remove(key);
                    if (earlier == null || !earlier.hasValueOf(later)) {
                        changed.add(new ChangedObject(key, earlier, later));
                    }
                });
        check.requireExists("at either point", List.of(from, to));

        remaining.forEach((key, earlier) -> changed.add(new ChangedObject(key, earlier, null)));
        changed.sort(Comparator.comparing(ChangedObject::key, ObjectQuery.ORDER));
        return changed;
    }
}
