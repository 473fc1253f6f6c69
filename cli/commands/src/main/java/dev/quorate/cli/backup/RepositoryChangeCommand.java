package dev.quorate.cli.backup;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.StoreChoice;

import java.io.IOException;

/// The base class of commands that change a repository. They trust only the cluster's own key, and
/// therefore have no `--trust`.
abstract class RepositoryChangeCommand extends StoreCommand {
    /// Opens the repository of a cluster in the state directory.
    final BackupScope.Writable openForWriting() throws IOException {
        return services()
                .repositories()
                .openForWriting(
                        option.required(),
                        store.addressForWriting(spec.commandLine())
                                .map(StoreChoice::of)
                                .orElse(StoreChoice.CONFIGURED));
    }
}
