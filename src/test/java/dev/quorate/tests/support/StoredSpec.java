package dev.quorate.tests.support;

import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Changes a cluster's `cluster.yaml` without the checks of `cluster apply`.
public final class StoredSpec {
    private StoredSpec() {}

    /// Writes the file, and confirms whatever it weakens. A plain edit would stay unconfirmed.
    public static void writeConfirmed(Path file, String yaml) throws IOException {
        ClusterSpec spec = SpecReader.readPublished(yaml).orElseThrow();
        SettingsGate gate = new SettingsGate(new StoredClusterState(file.resolveSibling("")));
        gate.store(spec, SettingsConfirmation.of(gate.weakenings(spec)));
        // Later edits look for this text.
        Files.writeString(file, yaml);
    }
}
