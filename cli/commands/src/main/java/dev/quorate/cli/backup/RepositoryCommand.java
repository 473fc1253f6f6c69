package dev.quorate.cli.backup;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.cli.option.TrustOption;

import picocli.CommandLine.Mixin;

import java.io.IOException;

/// The base class of commands that read a repository, which may be that of a cluster outside the
/// state directory.
abstract class RepositoryCommand extends StoreCommand {
    @Mixin TrustOption trust;

    /// Opens the repository of any cluster, including one that exists only in the store.
    final BackupScope openForReading() throws IOException {
        var scope = openTrusted();
        markIfUnverified(scope);
        return scope;
    }

    /// Opens the repository for a service that refuses to work without a trusted key.
    final BackupScope openTrusted() throws IOException {
        return trust.open(services().repositories(), option.name, store.choice(spec.commandLine()));
    }
}
