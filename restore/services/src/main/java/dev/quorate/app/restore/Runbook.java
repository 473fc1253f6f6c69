package dev.quorate.app.restore;

import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Provides the values for the runbook's templates in `src/main/jte`. Every command in a runbook
/// can be run as printed. A group of options is empty or starts with a space.
record Runbook(RunbookFacts facts) {
    /// Renders the disaster recovery runbook of one cluster in Markdown.
    static List<String> lines(RunbookFacts facts) {
        return Templates.RUNBOOK.lines("runbook", Map.of("book", new Runbook(facts)));
    }

    String name() {
        return facts.spec().name();
    }

    /// Describes the cluster in one line.
    String etcd() {
        return switch (facts.spec()) {
            case AdoptedSpec(_, var external, _, _) ->
                    "adopted (%s), %s"
                            .formatted(
                                    external.installation().label(),
                                    external.endpoints().stream()
                                            .map(URI::toString)
                                            .collect(Collectors.joining(", ")));
            case ManagedSpec spec ->
                    "%s, %s, quorum %d"
                            .formatted(
                                    spec.version(),
                                    Text.count(spec.members(), "voter"),
                                    spec.members() / 2 + 1);
        };
    }

    boolean onServers() {
        return facts.spec().onServers();
    }

    boolean savesFiles() {
        return ControlPlaneBackup.enabled(facts.spec());
    }

    boolean hasEscrow() {
        return !facts.spec().backup().escrow().isEmpty();
    }

    OwnerProcedure owner(AdoptedSpec spec) {
        return OwnerProcedure.of(spec.access(), facts.known(), facts.at());
    }

    String store() {
        return facts.backups().store().map(StoreAddress::toString).orElse("unknown");
    }

    String fingerprint() {
        return ShellText.quoted(facts.fingerprint());
    }

    /// Returns the options that select a store other than the one in the spec.
    String storeOverride() {
        return ShellText.arguments(facts.storeArguments());
    }

    /// Returns the options that select the store on a machine that does not know the cluster.
    private String storeOptions() {
        return ShellText.arguments(
                facts.backups()
                        .store()
                        .map(Stores::complete)
                        .map(StoreAddress::arguments)
                        .orElse(facts.storeArguments()));
    }

    /// Returns the name that stands for the recovery kit. Quorate does not keep the real path.
    String kit() {
        return name() + ".kit";
    }

    private String kitOption() {
        return " --recovery-kit " + kit();
    }

    /// Returns the option that decrypts the backups.
    String identity() {
        if (!facts.encrypted()) {
            return "";
        }
        return facts.hasKit() ? kitOption() : " --identity FILE";
    }

    /// Returns the option of `daemon install`. Only scheduled drills need a key on the manager.
    String daemonOptions() {
        return facts.spec().drills().isPresent() ? identity() : "";
    }

    /// Returns the options of a command that reads the backups and the escrow on the manager.
    String rebuildOptions() {
        return facts.hasKit()
                ? storeOverride() + kitOption()
                : readOptions() + " --identity ESCROW_IDENTITY";
    }

    /// Returns the options of a command that reads the escrow on any machine.
    String escrowOptions() {
        return facts.hasKit()
                ? storeOverride() + kitOption()
                : storeOptions() + " --identity ESCROW_IDENTITY --trust " + fingerprint();
    }

    /// Returns the options of a command that reads keys and values on the manager.
    String readOptions() {
        return storeOverride() + identity();
    }

    /// Returns the options of a command that reads keys and values on any machine.
    String newMachineOptions() {
        return facts.hasKit()
                ? storeOverride() + kitOption()
                : storeOptions() + " --trust " + fingerprint() + identity();
    }

    /// Lists what a new machine needs to read the backups.
    String needed() {
        var needed = new ArrayList<String>();
        needed.add("access to `%s`".formatted(store()));
        needed.addAll(facts.storePrerequisites());
        if (facts.hasKit()) {
            needed.add("and the recovery kit `%s`".formatted(kit()));
        } else if (facts.encrypted()) {
            needed.add("and the age identity of a recipient in `FILE`");
        }
        return String.join(", ", needed);
    }

    /// Returns the name of the replacement cluster.
    String successor() {
        return DnsLabel.withSuffix(name(), "-new");
    }

    /// Returns the option that places the members of the replacement cluster.
    String successorHosts() {
        return onServers() ? " -f SPEC" : " --local " + facts.spec().membersForNewCluster();
    }

    /// Names the private SSH keys in the spec, which no backup contains.
    String sshKeys() {
        String files =
                facts.spec().hosts().stream()
                        .flatMap(host -> host.ssh().flatMap(SshTarget::identityFile).stream())
                        .distinct()
                        .map("`%s`"::formatted)
                        .collect(Collectors.joining(", "));
        return files.isEmpty() ? "the one that OpenSSH uses for the hosts" : files;
    }
}
