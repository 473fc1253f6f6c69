package dev.quorate.cli.cluster;

import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.adoption.Baseline;
import dev.quorate.app.backup.EscrowService;
import dev.quorate.app.backup.RecoveryCommand;
import dev.quorate.app.cluster.ClusterCreator;
import dev.quorate.app.host.Servers;
import dev.quorate.app.kit.KitUpdate;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.command.KitWriterOption;
import dev.quorate.cli.command.PlanView;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.EscrowOption;
import dev.quorate.cli.option.EtcdVersionOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// Implements `quorate cluster create`.
@Command(
        name = "create",
        description = {
            "Create a cluster",
            "Downloads etcd if needed, issues TLS certificates, starts the members and waits until"
                    + " each one serves a linearizable read. Does not ask for confirmation. If the"
                    + " command is interrupted, run it again to resume.",
            "The name has up to 57 lowercase letters, digits and hyphens. It is optional with -f.",
            "A spec with an `external` section adopts an existing cluster instead, like `cluster"
                    + " adopt`."
        },
        footer = {
            "  quorate cluster create -f prod.yaml",
            "  quorate cluster create -c prod -f prod.yaml --dry-run",
            "  quorate cluster create -c dev --local 3"
        })
public final class ClusterCreateCommand extends ChangeCommand {

    @Mixin private ClusterArgument option;

    @ArgGroup(exclusive = true, multiplicity = "1")
    private Source source = new Source();

    @Option(
            names = "--etcd-version",
            paramLabel = "VERSION",
            description = "etcd version for --local (default: the newest 3.6).")
    private @Nullable String version;

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description =
                    "Cluster name, to confirm a spec that weakens the protection of an adopted"
                            + " cluster.")
    private @Nullable String confirm;

    @Mixin private EscrowOption escrow;
    @Mixin private KitWriterOption kitOption;

    private KitUpdate kit = KitUpdate.NONE;

    static final class Source {
        @Option(
                names = "--local",
                paramLabel = "N",
                description = "Run N members on this machine: 1, 3, 5 or 7.")
        private int local;

        @Option(
                names = {"-f", "--file"},
                paramLabel = "FILE",
                description = "Cluster spec in YAML.")
        private @Nullable Path file;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        String name = option.name();
        if (name != null) {
            checkName(name);
        }
        List<String> escrowKeys = escrow.recipients(spec.commandLine());
        if (source.file == null) {
            return create(localRequest(name, escrowKeys));
        }
        ClusterSpec read =
                services().creator().read(name, source.file, terminal()).withEscrow(escrowKeys);
        checkName(read.name());
        return switch (read) {
            case ManagedSpec managed ->
                    create(
                            new ClusterCreator.Request(
                                    managed.name(),
                                    Optional.of(managed),
                                    0,
                                    Optional.empty(),
                                    additions(managed.name(), escrowKeys)));
            case AdoptedSpec adopted -> adopt(adopted, source.file);
        };
    }

    private int adopt(AdoptedSpec read, Path file) throws IOException, InterruptedException {
        kit = kitOption.forAdoption(services().kits(), read.name());
        kit.requireOwn();
        AdoptedSpec wanted = kit.protect(read);
        Baseline baseline = services().adoptionPlanner().baselineOf(wanted, file, terminal());
        return new AdoptionFlow(services(), terminal(), change, output.format, caller(), kit)
                .adopt(baseline, wanted, Map.of(), confirm, Terminal.Prompt.NONE);
    }

    private int create(ClusterCreator.Request request) throws IOException, InterruptedException {
        var terminal = terminal();
        var creator = services().creator();
        var name = request.name();
        var plan = creator.plan(request, change.lockTimeout(), terminal);
        services()
                .serverCheck(new Servers(plan.spec(), source.file))
                .requireForNewCluster(plan.spec(), terminal);
        var backup = plan.spec().backup();
        Optional<StoreAddress> remote = backup.store().filter(StoreAddress::isRemote);
        if (backup.recipients().isEmpty() && remote.isPresent()) {
            terminal.warning(
                    "backups in %s are not encrypted, and they contain every secret in etcd; add --recovery-kit FILE"
                            .formatted(remote.get()));
        }
        if (change.dryRun) {
            kit.report(terminal);
            var dryRun = creator.dryRun(plan, terminal);
            var summary =
                    "Would create cluster \"%s\": %s, etcd %s, on %s. Nothing was changed."
                            .formatted(
                                    name,
                                    Text.count(dryRun.members().size(), "member"),
                                    dryRun.version(),
                                    String.join(", ", dryRun.members()));
            terminal.print(
                    dryRun,
                    output.format,
                    _ ->
                            PlanView.printDryRun(
                                    terminal, plan.request().command(), dryRun.preview(), summary));
            requireComplete(dryRun.preview());
        } else {
            print(
                    kit.around(
                            plan.spec(),
                            () -> creator.apply(plan, change.timeouts(), caller(), terminal)),
                    "Cluster \"%s\" created".formatted(name));
            kit.report(terminal);
            request.file().ifPresent(given -> kit.reportNewRecipients(given, terminal));
            if (!kit.isGiven()) {
                try (Cluster cluster = clusters().open(name)) {
                    RecoveryCommand.of(cluster).lines().forEach(terminal::note);
                }
            }
            if (EscrowService.missing(plan.spec())) {
                terminal.warning("without an escrow, the CAs are lost if this machine is lost");
                terminal.next(RecoveryKits.issue(name));
            }
            terminal.next(
                    Remedy.shell(
                            "eval \"$(quorate cluster env -c %s)\"; etcdctl member list"
                                    .formatted(name)));
        }
        return ExitCode.DONE;
    }

    private ClusterCreator.Request localRequest(@Nullable String name, List<String> escrowKeys)
            throws IOException {
        if (name == null) {
            throw usageError("--local requires -c NAME");
        }
        return new ClusterCreator.Request(
                name,
                Optional.empty(),
                source.local,
                Optional.ofNullable(version)
                        .map(text -> EtcdVersionOption.parse(text, spec.commandLine())),
                additions(name, escrowKeys));
    }

    private UnaryOperator<ManagedSpec> additions(String name, List<String> escrowKeys)
            throws IOException {
        kit = kitOption.forCluster(services().kits(), name);
        return given -> kit.protect(given.withEscrow(escrowKeys));
    }

    private void checkName(String given) {
        try {
            DnsLabel.ofNewCluster(given);
        } catch (IllegalArgumentException malformed) {
            throw usageError("NAME: " + malformed.getMessage());
        }
    }
}
