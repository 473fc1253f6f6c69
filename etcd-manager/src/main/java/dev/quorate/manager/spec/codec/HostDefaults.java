package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.DataDirectory;
import dev.quorate.manager.spec.yaml.IntegerText;
import dev.quorate.manager.spec.yaml.Section;

import java.util.Optional;
import java.util.function.Supplier;

/// The default ports and data directory for hosts, from `spec.etcd`.
///
/// @param dataDirInvalid true if an invalid directory was already reported, so that hosts do not
///   also report it as missing
/// @param portsSet true if `spec.etcd` sets a port
record HostDefaults(
        Optional<Integer> clientPort,
        Optional<Integer> peerPort,
        Optional<DataDirectory> dataDir,
        boolean dataDirInvalid,
        boolean portsSet) {
    static final String PORT_REMEDY = "use 1 to 65535, for example 2379";
    static final String DATA_DIR_REMEDY =
            "use the absolute path of a dedicated directory, for example /var/lib/etcd/prod";

    /// etcd's IANA-registered ports.
    private static final int CLIENT_PORT = 2379;

    private static final int PEER_PORT = 2380;

    static final HostDefaults NONE =
            new HostDefaults(
                    Optional.of(CLIENT_PORT),
                    Optional.of(PEER_PORT),
                    Optional.empty(),
                    false,
                    false);

    static HostDefaults read(Section etcd) {
        var dataDir = dataDir(etcd);
        return new HostDefaults(
                port(etcd, "clientPort", Optional.of(CLIENT_PORT)),
                port(etcd, "peerPort", Optional.of(PEER_PORT)),
                dataDir,
                dataDir.isEmpty() && etcd.has("dataDir"),
                setsPort(etcd));
    }

    private static boolean setsPort(Section section) {
        return section.has("clientPort") || section.has("peerPort");
    }

    /// Fills in what neither `spec.etcd` nor a local host sets. A host with its own address keeps
    /// etcd's standard ports.
    HostDefaults completed(Section host, Supplier<HostSpec> chosen) {
        var keepPorts = portsSet || setsPort(host) || host.has("address");
        return new HostDefaults(
                keepPorts ? clientPort : Optional.of(chosen.get().clientPort()),
                keepPorts ? peerPort : Optional.of(chosen.get().peerPort()),
                dataDir.isPresent() || dataDirInvalid || host.has("dataDir")
                        ? dataDir
                        : Optional.of(DataDirectory.parse(chosen.get().dataDir().toString())),
                dataDirInvalid,
                portsSet);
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
