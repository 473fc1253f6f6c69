package dev.quorate.app.revert;

import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.restore.keys.OnConflict;
import dev.quorate.restore.revert.RevertWindow;

import java.util.List;

/// A request to revert changes.
///
/// @param values whether the plan keeps the cluster's current values too
/// @param accessArguments the store, identity and trust options needed to repeat the command
public record RevertRequest(
        ChangeSelection selection,
        RevertWindow window,
        OnConflict policy,
        boolean values,
        List<String> accessArguments) {
    public RevertRequest {
        accessArguments = List.copyOf(accessArguments);
    }
}
