package dev.quorate.cli.cluster;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.adoption.Baseline;
import dev.quorate.app.adoption.StoreRequirement;
import dev.quorate.app.backup.EscrowService;
import dev.quorate.app.backup.FirstBackup;
import dev.quorate.app.backup.RecoveryCommand;
import dev.quorate.app.cluster.ChangeResult;
import dev.quorate.app.cluster.ClusterCreator;
import dev.quorate.app.cluster.DryRunResult;
import dev.quorate.app.cluster.KitUpdate;
import dev.quorate.app.host.HostTrust;
import dev.quorate.app.host.ServerSpec;
import dev.quorate.app.host.Servers;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.command.FirstBackupView;
import dev.quorate.cli.command.KitWriterOption;
import dev.quorate.cli.command.PlanView;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.host.HostKeyPrompt;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.EscrowOption;
import dev.quorate.cli.option.EtcdVersionOption;
import dev.quorate.cli.option.NoEncryptionOption;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.option.SshOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/// Implements `quorate cluster create`.
@Command(
        name = "create",
        description = {
            "Create a cluster",
            "Downloads etcd if needed, issues TLS certificates, starts the members and waits until"
                + " each one serves a linearizable read. On servers, or with --store, it tries the"
                + " store first, and ends with a verified backup. If the command is interrupted,"
                + " run it again to resume.",
            "With --ssh, 3 servers get a member, or 5 if there are that many, and the others are"
                + " spares. Unknown host keys are shown and need confirmation; nothing else does."
                + " --yes does not confirm them, so a script runs `host trust --ssh` first.",
            "The name has up to 57 lowercase letters, digits and hyphens. It is optional with -f.",
            "A spec with an `external` section adopts an existing cluster instead, like `cluster"
                    + " adopt`."
        },
        footer = {
            "  quorate cluster create -c prod --ssh ops@a,ops@b,ops@c --store s3://etcd-backups"
                    + " --recovery-kit prod.kit",
            "  quorate cluster create -f prod.yaml",
            "  quorate cluster create -c prod -f prod.yaml --dry-run",
            "  quorate cluster create -c dev --local 3"
        })
@OverrideOptions.Checks(SafetyCheck.LOST_KIT)
public final class ClusterCreateCommand extends ChangeCommand {

    @Mixin private ClusterArgument option;

    @Mixin private SshOptions ssh;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "Cluster spec in YAML.")
    private @Nullable Path file;

    @Option(
            names = "--local",
            paramLabel = "N",
            description = "Run N members on this machine: 1, 3, 5 or 7.")
    private @Nullable Integer local;

    @Option(
            names = "--save-spec",
            paramLabel = "FILE",
            description =
                    "With --ssh, only write the spec to a new file, to change it and use it with"
                            + " -f.")
    private @Nullable Path specCopy;

    @Option(
            names = "--etcd-version",
            paramLabel = "VERSION",
            description = "etcd version for --ssh and --local (default: the newest 3.6).")
    private @Nullable String version;

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description =
                    "Cluster name, to confirm a spec that weakens the protection of an adopted"
                            + " cluster.")
    private @Nullable String confirm;

    @Option(
            names = "--ca-dir",
            paramLabel = "DIR",
            description =
                    "Use the CAs in peer-ca/ and client-ca/ of this directory instead of creating"
                            + " self-signed ones.")
    private @Nullable Path caDirectory;

    @Mixin private StoreOptions store;
    @Mixin private EscrowOption escrow;
    @Mixin private KitWriterOption kitOption;

    @Mixin private NoEncryptionOption noEncryption;
    @Mixin OverrideOptions override;

    private KitUpdate kit = KitUpdate.NONE;

    /// A finished creation.
    record Created(@JsonUnwrapped ChangeResult change, @JsonUnwrapped FirstBackup.Taken first) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        noEncryption.validate();
        String name = option.name();
        if (name != null) {
            checkName(name);
        }
        List<SshTarget> targets = ssh.targets(spec.commandLine());
        if (Collections.frequency(List.of(!targets.isEmpty(), file != null, local != null), true)
                != 1) {
            throw usageError("pass one of --ssh, -f and --local");
        }
        if (specCopy != null && (targets.isEmpty() || change.dryRun)) {
            throw usageError("--save-spec requires --ssh, and cannot be used with --dry-run");
        }
        List<String> escrowKeys = escrow.recipients(spec.commandLine());
        Optional<StoreAddress> address = store.addressForWriting(spec.commandLine());
        if (file != null) {
            if (address.isPresent() || version != null) {
                throw usageError("with -f, the store and the etcd version come from the spec");
            }
            return createFromFile(file, escrowKeys);
        }
        if (name == null) {
            throw usageError("%s requires -c NAME".formatted(local == null ? "--ssh" : "--local"));
        }
        Optional<EtcdVersion> wanted =
                Optional.ofNullable(version)
                        .map(text -> EtcdVersionOption.parse(text, spec.commandLine()));
        if (local != null) {
            UnaryOperator<ManagedSpec> keys = additions(name, escrowKeys);
            return create(
                    new ClusterCreator.Request(
                            name,
                            Optional.empty(),
                            local,
                            wanted,
                            given -> keys.apply(address.map(given::withStore).orElse(given)),
                            address.isPresent(),
                            Optional.ofNullable(caDirectory)));
        }
        ManagedSpec generated =
                ServerSpec.of(
                                name,
                                wanted.orElse(EtcdVersion.DEFAULT),
                                ServerSpec.resolve(clusters(), targets))
                        .withEscrow(escrowKeys);
        ManagedSpec complete =
                noEncryption.applyTo(address.map(generated::withStore).orElse(generated));
        var request =
                ClusterCreator.Request.of(
                        complete, additions(name, escrowKeys), Optional.ofNullable(caDirectory));
        return specCopy == null ? create(request) : save(complete, specCopy);
    }

    private int createFromFile(Path specFile, List<String> escrowKeys)
            throws IOException, InterruptedException {
        ClusterSpec read =
                services()
                        .creator()
                        .read(option.name(), specFile, terminal())
                        .withEscrow(escrowKeys);
        checkName(read.name());
        return switch (read) {
            case ManagedSpec managed ->
                    create(
                            ClusterCreator.Request.of(
                                    managed,
                                    additions(managed.name(), escrowKeys),
                                    Optional.ofNullable(caDirectory)));
            case AdoptedSpec adopted -> adopt(adopted, specFile);
        };
    }

    private int save(ManagedSpec generated, Path copy) throws IOException {
        ServerSpec.save(generated, copy);
        terminal()
                .print(
                        Map.of("file", copy.toString()),
                        output.format,
                        _ ->
                                terminal()
                                        .data(
                                                "Wrote %s. The cluster was not created."
                                                        .formatted(copy)));
        terminal()
                .next(
                        Remedy.check("edit " + copy)
                                .then(
                                        Subcommand.CLUSTER_CREATE
                                                .on(generated.name())
                                                .with("-f", copy)
                                                .withAll(
                                                        caDirectory == null
                                                                ? List.of()
                                                                : List.of(
                                                                        "--ca-dir",
                                                                        caDirectory.toString()))
                                                .withAll(kit.arguments())));
        return ExitCode.DONE;
    }

    private int adopt(AdoptedSpec read, Path specFile) throws IOException, InterruptedException {
        if (caDirectory != null) {
            throw usageError(
                    "--ca-dir does not apply to an adopted cluster, whose owner issues its"
                            + " certificates");
        }
        kit = kitOption.forAdoption(this, read.name(), /* replacesKey= */ false).update();
        kit.requireOwn();
        AdoptedSpec wanted = kit.protect(noEncryption.applyToFile(read));
        Baseline baseline = services().adoptionPlanner().baselineOf(wanted, specFile, terminal());
        try {
            return new AdoptionFlow(services(), terminal(), change, output.format, caller(), kit)
                    .adopt(baseline, wanted, Map.of(), confirm, Terminal.Prompt.NONE);
        } catch (OperatorException refused) {
            throw refused.code() == ErrorCode.STORE_REQUIRED
                    ? refused.withRemedy(StoreRequirement.IN_SPEC)
                    : refused;
        }
    }

    private int create(ClusterCreator.Request request) throws IOException, InterruptedException {
        Terminal terminal = terminal();
        ClusterCreator creator = services().creator();
        String name = request.name();
        if (creator.lacksOnlyBackup(request)) {
            return resumeAtBackup(request);
        }
        ClusterCreator.Plan plan = creator.plan(request, change.lockTimeout(), terminal);
        creator.tryStores(plan, change.dryRun, terminal);
        kit.check(plan.spec(), terminal);
        checkHosts(plan.spec());

        if (change.dryRun) {
            kit.announce(List.of(), terminal);
            return printDryRun(plan);
        }
        ChangeResult result = creator.apply(plan, kit, change.timeouts(), caller(), terminal);
        if (!request.endsWithBackup() || !output.format.document()) {
            print(result, "Cluster \"%s\" created".formatted(name));
        }
        reportKit(request);
        if (request.endsWithBackup()) {
            return backUp(result);
        }

        if (!kit.isGiven()) {
            try (Cluster cluster = clusters().open(name)) {
                RecoveryCommand.of(cluster).lines().forEach(terminal::note);
            }
        }
        warnOfMissingEscrow(plan.spec());
        terminal.next(
                Remedy.shell(
                        "eval \"$(quorate cluster env -c %s)\"; etcdctl member list"
                                .formatted(name)));
        return ExitCode.DONE;
    }

    private void checkHosts(ManagedSpec desired) throws IOException, InterruptedException {
        Terminal terminal = terminal();
        List<SshTarget> targets = ssh.targets(spec.commandLine());
        if (targets.isEmpty()) {
            services()
                    .serverCheck(new Servers(desired, file))
                    .requireForNewCluster(desired, terminal);
            return;
        }
        printHosts("Members    ", desired.hosts().subList(0, desired.members()));
        printHosts("Spares     ", desired.hosts().subList(desired.members(), targets.size()));
        HostTrust trust = HostTrust.of(clusters(), targets);
        new HostKeyPrompt(terminal, change, trust).trustUnknownKeys();
        try {
            services()
                    .serverCheck(new Servers(desired, trust.command()))
                    .requireAll(desired.version(), terminal);
        } catch (OperatorException failed) {
            // Host keys may have been recorded.
            OperatorException refused = failed.withUnchanged("The cluster was not created.");
            if (failed.code() != ErrorCode.HOST_CHECK_FAILED
                    || failed.failure() == Failure.HOST_ACCESS) {
                throw refused;
            }
            // Some fixes are fields of the spec, for which there is no file yet.
            Remedy save =
                    terminal.realRun()
                            .with("--save-spec", desired.name() + ".yaml")
                            .comment(
                                    "writes the spec, to change an address, a port or a directory");
            throw refused.withRemedy(failed.remedy().or(save));
        }
    }

    private void printHosts(String label, List<HostSpec> hosts) {
        if (!hosts.isEmpty()) {
            terminal()
                    .note(
                            label
                                    + hosts.stream()
                                            .map(host ->
                                                    "%s (%s)"
                                                            .formatted(host.name(), host.address()))
                                            .collect(Collectors.joining(", ")));
        }
    }

    private int printDryRun(ClusterCreator.Plan plan) throws IOException, InterruptedException {
        Terminal terminal = terminal();
        ClusterCreator.DryRun dryRun = services().creator().dryRun(plan);
        String summary =
                "Would create cluster \"%s\": %s, etcd %s, on %s. Nothing was changed."
                        .formatted(
                                plan.spec().name(),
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
        return ExitCode.DONE;
    }

    private int resumeAtBackup(ClusterCreator.Request request)
            throws IOException, InterruptedException {
        String name = request.name();
        Terminal terminal = terminal();
        terminal.remark("an earlier run has created the cluster, but has not backed it up");
        if (change.dryRun) {
            terminal.print(
                    new DryRunResult(
                            Optional.empty(), name, List.of(), List.of(), "already created"),
                    output.format,
                    _ -> terminal.data("Would take the first backup. Nothing was changed."));
            return ExitCode.DONE;
        }

        // The earlier run may have ended before it completed the kit.
        ClusterSpec stored = clusters().registry().readableSpec(name).orElseThrow();
        ChangeResult created =
                kit.around(
                        stored,
                        terminal,
                        () ->
                                new ChangeResult(
                                        null, name, List.of(), "already created", Duration.ZERO));
        reportKit(request);
        return backUp(created);
    }

    private void reportKit(ClusterCreator.Request request) {
        kit.report(terminal());
        if (file != null) {
            kit.reportNewRecipients(request.file().orElseThrow(), terminal());
        }
    }

    private int backUp(ChangeResult created) throws IOException, InterruptedException {
        Terminal terminal = terminal();
        String name = created.cluster();
        FirstBackup.Taken first =
                services().firstBackup().take(name, "The cluster is running", caller(), terminal);
        var view = new FirstBackupView(services(), terminal, name, first, kit);
        terminal.print(new Created(created, first), output.format, _ -> view.print("backed up"));
        try (Cluster cluster = clusters().open(name)) {
            if (file == null) {
                terminal.note(
                        "To keep the spec in Git: " + Subcommand.CLUSTER_SPEC.on(name).text());
            }
            warnOfMissingEscrow(cluster.spec());
        }
        return view.finish();
    }

    private void warnOfMissingEscrow(ClusterSpec created) {
        if (EscrowService.missing(created)) {
            terminal().warning("without an escrow, the CAs are lost if this machine is lost");
            terminal().next(RecoveryKits.issue(created));
        }
    }

    private UnaryOperator<ManagedSpec> additions(String name, List<String> escrowKeys)
            throws IOException {
        kit = kitOption.forCluster(this, name);
        return given -> kit.protect(noEncryption.applyToFile(given).withEscrow(escrowKeys));
    }

    private void checkName(String given) {
        try {
            DnsLabel.ofNewCluster(given);
        } catch (IllegalArgumentException malformed) {
            throw usageError("NAME: " + malformed.getMessage());
        }
    }

    @Override
    protected boolean storesSpec() {
        return true;
    }
}
