package dev.quorate.manager.spec;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The discovered paths and settings of etcd on adopted nodes. Printed procedures use them, because
/// the nodes may be lost by then. An automated restore reads the nodes again.
///
/// @param supervisor the systemd unit of the program that runs etcd, such as k3s or k0s
/// @param data etcd's `--data-dir`, or that of k3s or RKE2
/// @param wal etcd's `--wal-dir`
/// @param configFile the `--config` of k3s or RKE2
/// @param joinPort the port at which the servers of k3s or RKE2 join
public record NodeLayout(
        Optional<String> supervisor,
        Directories data,
        Directories wal,
        Optional<Path> configFile,
        Optional<Integer> joinPort) {
    public static final NodeLayout UNKNOWN =
            of(Optional.empty(), Optional.empty(), Optional.empty());

    /// Returns the layout of one etcd process.
    public static NodeLayout of(
            Optional<String> supervisor, Optional<Path> data, Optional<Path> wal) {
        return new NodeLayout(
                supervisor,
                Directories.of(data),
                Directories.of(wal),
                Optional.empty(),
                Optional.empty());
    }

    /// Adds what was found on the node of one member.
    public NodeLayout with(String member, NodeLayout found) {
        return new NodeLayout(
                found.supervisor.or(() -> supervisor),
                data.with(member, found.data),
                wal.withOnly(member, found.wal.usual()),
                configFile,
                joinPort);
    }

    /// One directory of each member.
    ///
    /// @param entries the usual `PATH`, and `MEMBER=PATH` for each member that has another
    public record Directories(List<String> entries) {
        public static final String ENTRY = "([A-Za-z0-9_.:@-]+=)?/[ -~]*";

        /// Leaves out what a spec cannot hold, because the nodes choose these names.
        public Directories {
            entries = entries.stream().filter(entry -> entry.matches(ENTRY)).sorted().toList();
        }

        public static Directories of(Optional<Path> usual) {
            return new Directories(usual.map(Path::toString).stream().toList());
        }

        public Optional<Path> usual() {
            return after("");
        }

        public Optional<Path> ofMember(String member) {
            return after(member + "=").or(this::usual);
        }

        private Optional<Path> after(String prefix) {
            return entries.stream()
                    .filter(entry -> entry.startsWith(prefix + "/"))
                    .map(entry -> Path.of(entry.substring(prefix.length())))
                    .findFirst();
        }

        private Directories with(String member, Directories found) {
            if (entries.isEmpty()) {
                return found;
            }
            if (found.usual().isEmpty()) {
                return this;
            }
            return withOnly(
                    member, found.usual().equals(usual()) ? Optional.empty() : found.usual());
        }

        /// Changes the entry of one member, and assumes nothing about the others.
        private Directories withOnly(String member, Optional<Path> own) {
            var changed = new ArrayList<>(entries);
            changed.removeIf(entry -> entry.startsWith(member + "="));
            own.ifPresent(path -> changed.add(member + "=" + path));
            return new Directories(changed);
        }
    }
}
