package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.value.DataDirectory;
import dev.quorate.manager.spec.yaml.IntegerText;
import dev.quorate.manager.spec.yaml.Section;

import java.util.Optional;

/// The default ports and data directory for hosts, from `spec.etcd`.
///
/// @param dataDirInvalid true if an invalid directory was already reported, so that hosts do not
///   also report it as missing
record HostDefaults(
        Optional<Integer> clientPort,
        Optional<Integer> peerPort,
        Optional<DataDirectory> dataDir,
        boolean dataDirInvalid) {
    static final String PORT_REMEDY = "use 1 to 65535, for example 2379";
    static final String DATA_DIR_REMEDY =
            "use the absolute path of a dedicated directory, for example /var/lib/etcd/prod";

    /// etcd's IANA-registered ports.
    private static final int CLIENT_PORT = 2379;

    private static final int PEER_PORT = 2380;

    static final HostDefaults NONE =
            new HostDefaults(
                    Optional.of(CLIENT_PORT), Optional.of(PEER_PORT), Optional.empty(), false);

    static HostDefaults read(Section etcd) {
        var dataDir = dataDir(etcd);
        return new HostDefaults(
                port(etcd, "clientPort", Optional.of(CLIENT_PORT)),
                port(etcd, "peerPort", Optional.of(PEER_PORT)),
                dataDir,
                dataDir.isEmpty() && etcd.has("dataDir"));
    }

    /// Returns the section's port, `otherwise` if it is not set, or empty if it is invalid.
    static Optional<Integer> port(Section section, String key, Optional<Integer> otherwise) {
        return section.has(key) ? section.optional(key, IntegerText.PORT, PORT_REMEDY) : otherwise;
    }

    static Optional<DataDirectory> dataDir(Section section) {
        return section.optional(
                "dataDir", value -> DataDirectory.parse(value.text()), DATA_DIR_REMEDY);
    }
}
