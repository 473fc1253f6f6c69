package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.DataDirectory;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.HostAddress;
import dev.quorate.manager.spec.value.HostPath;
import dev.quorate.manager.spec.yaml.Section;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// A partially decoded host, and the checks for conflicting names, ports and directories. An empty
/// value does not apply, or was invalid and has already been reported.
record HostDraft(
        Section section,
        Optional<String> name,
        Optional<HostAddress> address,
        String zone,
        Optional<Integer> clientPort,
        Optional<Integer> peerPort,
        Optional<DataDirectory> dataDir,
        Optional<SshTarget> ssh,
        boolean draining) {
    static final String LOCAL_ADDRESS_REMEDY =
            "use a plain IP address of this machine, for example 10.0.1.11";

    HostSpec toSpec() {
        return new HostSpec(
                name.orElseThrow(),
                address.orElseThrow().text(),
                zone,
                ssh,
                clientPort.orElseThrow(),
                peerPort.orElseThrow(),
                new HostPath(dataDir.orElseThrow().path().toString()),
                draining);
    }

    HostSpec toExternal() {
        return AdoptedAccess.host(name.orElseThrow(), address.orElseThrow().text(), ssh);
    }

    /// Rejects DNS names for this machine: `checkBindURLs` in etcd's `embed/config.go` requires an
    /// IP address.
    void rejectDnsName() {
        var text = address.filter(mine -> mine.ip().isEmpty()).map(HostAddress::text);
        if (ssh.isEmpty() && text.isPresent() && !text.get().equals("localhost")) {
            var problem = " is a DNS name, but etcd can only listen on an IP address or localhost";
            section.refuse("address", Excerpt.of(text.get()) + problem, LOCAL_ADDRESS_REMEDY);
        }
    }

    /// @param store the backup store, if it is a directory
    void check(List<HostDraft> earlier, Optional<Path> store, boolean external) {
        if (clientPort.isPresent() && clientPort.equals(peerPort)) {
            section.refuse(
                    section.has("peerPort") ? "peerPort" : "clientPort",
                    "port %d is used as both clientPort and peerPort".formatted(clientPort.get()),
                    "use two different ports");
        }
        if (ssh.isEmpty() && store.filter(this::dataDirOverlaps).isPresent()) {
            section.refuse(
                    "dataDir",
                    "overlaps the backup store " + store.orElseThrow(),
                    "use separate directories for data and backups");
        }
        refuseFirst(
                "name",
                earlier.stream().filter(other -> name.isPresent() && name.equals(other.name)),
                other ->
                        label()
                                + " is already the name of the host on line "
                                + other.section.line(),
                "give each host a unique name");
        var neighbors = earlier.stream().filter(this::onSameMachine).toList();
        if (external || ssh.isPresent()) {
            var problem = ssh.isPresent() ? "is also the address of " : "is the same machine as ";
            refuseFirst(
                    "address",
                    neighbors.stream(),
                    other -> problem + other.label(),
                    "list each server once");
            return;
        }
        clientPort.ifPresent(port -> checkPort("clientPort", port, neighbors));
        peerPort.ifPresent(port -> checkPort("peerPort", port, neighbors));
        var path = dataDir.map(DataDirectory::path);
        refuseFirst(
                "dataDir",
                neighbors.stream().filter(other -> path.filter(other::dataDirOverlaps).isPresent()),
                other -> path.orElseThrow() + " overlaps the data directory of " + other.label(),
                "give each host on the same machine its own directory");
    }

    private void checkPort(String key, int port, List<HostDraft> neighbors) {
        var origin = section.has(key) ? "" : " (the default)";
        refuseFirst(
                key,
                neighbors.stream().filter(other -> other.mayListenOn(port, this)),
                other -> "port %d%s is already used by %s".formatted(port, origin, other.label()),
                "give each host on the same machine its own clientPort and peerPort");
    }

    private void refuseFirst(
            String key,
            Stream<HostDraft> others,
            Function<HostDraft, String> problem,
            String remedy) {
        others.findFirst().ifPresent(other -> section.refuse(key, problem.apply(other), remedy));
    }

    /// Returns whether both hosts are this machine, or have the same address.
    private boolean onSameMachine(HostDraft other) {
        return (ssh.isEmpty() && other.ssh.isEmpty())
                || (address.isPresent() && address.equals(other.address));
    }

    /// Returns the label for this host in messages about other hosts.
    private String label() {
        return name.orElse("the host on line " + section.line());
    }

    /// Returns true if this host may use `port` on the other host's address. Both are on this
    /// machine, and a name may resolve to any of its addresses.
    private boolean mayListenOn(int port, HostDraft other) {
        var samePort = Optional.of(port);
        var apart = address.flatMap(mine -> other.address().map(theirs -> !mine.mayBe(theirs)));
        return !apart.orElse(false) && (clientPort.equals(samePort) || peerPort.equals(samePort));
    }

    /// Returns true if either directory contains the other.
    private boolean dataDirOverlaps(Path directory) {
        return dataDir.filter(mine -> mine.overlaps(directory)).isPresent();
    }
}
