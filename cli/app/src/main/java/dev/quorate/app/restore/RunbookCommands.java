package dev.quorate.app.restore;

import dev.quorate.backup.inspect.ShellText;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.HostPath;
import dev.quorate.manager.spec.value.StoreAddress;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Builds the commands of a runbook. For encrypted backups, [#IDENTITY] is a placeholder for the
/// identity file.
record RunbookCommands(RunbookFacts facts) {
    static final String IDENTITY = "FILE";
    static final String RECOVERY = "ESCROW_IDENTITY";

    /// Builds `quorate NOUN VERB ... -c NAME`.
    String cluster(String command) {
        return "quorate %s -c %s".formatted(command, name());
    }

    /// Builds a command that reads the backup store but no keys or values.
    String withStore(String command) {
        return line(cluster(command), List.of(facts.storeArguments()));
    }

    /// Builds a command that reads keys and values.
    String withIdentity(String command) {
        return line(cluster(command), List.of(facts.storeArguments(), identity()));
    }

    /// Builds a restore command for the manager that knows the cluster.
    String restore(String verb, String target, String as, int members) {
        return line(
                restored(verb, target, as, members), List.of(facts.storeArguments(), identity()));
    }

    /// Builds the commands to restore on a machine that does not know the cluster.
    List<String> elsewhere() {
        var store =
                facts.backups().store().map(StoreAddress::arguments).orElse(facts.storeArguments());
        var trust = List.of("--trust", facts.fingerprint());
        return List.of(
                line(cluster("backup list"), List.of(store)),
                elsewhere("plan", store, trust),
                elsewhere("run", store, trust));
    }

    /// Builds the command that recovers the state from the escrow, on any machine.
    String recoverManager() {
        var store =
                facts.backups().store().map(StoreAddress::arguments).orElse(facts.storeArguments());
        return line(
                cluster("dr recover-manager"),
                List.of(store, List.of("--identity", RECOVERY, "--trust", facts.fingerprint())));
    }

    /// Builds the commands that recover the state and then the cluster on empty hosts.
    List<String> recoverAll() {
        var quorum = line(cluster("dr recover-quorum"), List.of(identity()));
        return onServers()
                ? List.of(recoverManager(), cluster("host trust"), quorum)
                : List.of(recoverManager(), quorum);
    }

    /// Builds the command that restores the latest point in place.
    String inPlace() {
        return withIdentity("restore run --latest --in-place");
    }

    /// Builds the command that restores the latest point to a file, on any machine.
    String toFile(String verb) {
        var store =
                facts.backups().store().map(StoreAddress::arguments).orElse(facts.storeArguments());
        return line(
                "quorate restore %s -c %s --latest --to-file %s"
                        .formatted(verb, name(), OwnerProcedure.SNAPSHOT),
                List.of(store, List.of("--trust", facts.fingerprint()), identity()));
    }

    private String elsewhere(String verb, List<String> store, List<String> trust) {
        return line(
                restored(verb, "--latest", successor(), members()),
                List.of(store, trust, identity()));
    }

    /// Returns the name of the replacement cluster.
    String successor() {
        return beside("-new");
    }

    /// Returns a valid name for a cluster that is restored next to this one.
    String beside(String ending) {
        return DnsLabel.withSuffix(name(), ending);
    }

    /// Returns the size of the replacement cluster.
    int members() {
        return facts.spec().membersForNewCluster();
    }

    private String restored(String verb, String target, String as, int members) {
        var where = onServers() ? "-f " + successorFile() : "--local " + members;
        return "quorate restore %s -c %s %s --as %s %s".formatted(verb, name(), target, as, where);
    }

    /// Returns whether any member runs on a server.
    boolean onServers() {
        return facts.spec().onServers();
    }

    String successorFile() {
        return successor() + ".yaml";
    }

    /// Builds the command that writes the spec of the replacement cluster. It has other ports and
    /// data directories, so that it fits next to the old members, and no hook or extra names, so
    /// that no client moves to it by accident.
    List<String> writeSuccessorSpec() {
        var spec = facts.spec().requireManaged();
        var hosts =
                spec.hosts().stream()
                        .filter(host -> !host.draining())
                        .map(host ->
                                new HostSpec(
                                        host.name(),
                                        host.address(),
                                        host.zone(),
                                        host.ssh(),
                                        otherPort(host.clientPort()),
                                        otherPort(host.peerPort()),
                                        new HostPath(host.dataDir() + "-new"),
                                        false))
                        .toList();
        var tls = new ClusterSpec.TlsSettings(spec.tls().leafValidity(), spec.tls().caValidity());
        var next =
                new ManagedSpec(
                        successor(),
                        spec.version(),
                        members(),
                        hosts,
                        spec.etcd(),
                        tls,
                        List.of(),
                        spec.replacement(),
                        spec.policies());
        return List.of(
                "cat > %s <<'EOF'".formatted(successorFile()),
                SpecWriter.yaml(next).strip(),
                "EOF");
    }

    private static int otherPort(int port) {
        return port < 65_000 ? port + 100 : port - 100;
    }

    private List<String> identity() {
        return facts.encrypted() ? List.of("--identity", IDENTITY) : List.of();
    }

    private String name() {
        return facts.spec().name();
    }

    /// Appends shell-quoted arguments to a command.
    private static String line(String begin, List<List<String>> words) {
        return Stream.concat(
                        Stream.of(begin),
                        words.stream().flatMap(List::stream).map(ShellText::quoted))
                .collect(Collectors.joining(" "));
    }
}
