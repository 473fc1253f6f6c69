package dev.quorate.app.rescue;

import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.data.DataCheck;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.rescue.read.FatalDamage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// Copies a member's files to the cluster's scratch directory, checks them for corruption, and
/// deletes the copy.
public record CopiedDataReader(StoredClusterState state) implements DataDiagnosis.DataReader {
    @Override
    public Optional<DataCheck.Finding> read(
            DataDiagnosis.Source hosts, HostSpec host, DataFiles files)
            throws IOException, InterruptedException {
        try (var work = new TemporaryDirectory(ScratchDirectory.at(state.scratch()))) {
            // A server sends an archive, which is unpacked next to itself.
            Path copy = work.resolve("member", 2 * files.bytes());
            hosts.copy(host, copy);
            // A copy omits symbolic links, and such a file must not count as lost.
            for (String file : files.versions().keySet()) {
                if (!Files.isRegularFile(copy.resolve(file))) {
                    throw new IOException("the copy lacks member/" + file);
                }
            }
            return FatalDamage.find(copy);
        }
    }
}
