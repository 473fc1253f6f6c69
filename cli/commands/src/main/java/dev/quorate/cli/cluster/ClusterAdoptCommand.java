package dev.quorate.cli.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.adoption.AdoptionPlanner;
import dev.quorate.app.adoption.Baseline;
import dev.quorate.app.adoption.ConnectionSettings;
import dev.quorate.app.adoption.DeployedCluster;
import dev.quorate.app.adoption.NodeDiscovery;
import dev.quorate.app.adoption.RegistrationService;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.cluster.KitUpdate;
import dev.quorate.app.host.HostTrust;
import dev.quorate.app.kit.AdoptionKit;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.command.KitWriterOption;
import dev.quorate.cli.host.HostKeyPrompt;
import dev.quorate.cli.option.ClusterArgument;
import dev.quorate.cli.option.ConnectionOptions;
import dev.quorate.cli.option.EscrowOption;
import dev.quorate.cli.option.LeakOption;
import dev.quorate.cli.option.NoEncryptionOption;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.AgeRecipient;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.kubernetes.Kubeconfig;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Implements `quorate cluster adopt`.
@Command(
        name = "adopt",
        description = {
            "Back up an existing etcd cluster",
            "Checks access to etcd and the backup store, registers the cluster, and takes and"
                + " verifies a first backup. The daemon then takes hourly snapshots and archives"
                + " every change. Quorate writes nothing to the cluster, and changes its members"
                + " only by command or with --repair.",
            "A new cluster needs --store. S3 and Azure also need --recovery-kit or"
                    + " --no-encryption.",
            "--ssh finds the endpoints and certificates on the nodes, and records the nodes as"
                    + " hosts. The name has up to 57 lowercase letters, digits and hyphens.",
            "If the store has backups from a manager that was lost, their --recovery-kit takes them"
                    + " over with the signing key from the escrow. --trust with their fingerprint"
                    + " continues them under a new signing key instead.",
            "With -f and --signing-key, the command registers the cluster of `daemon run --spec` on"
                + " another machine, only to restore it, even while etcd is down. That machine"
                + " prunes nothing and changes no settings. --deployment does the same for the Helm"
                + " chart, and reads the spec and the keys from Kubernetes.",
            "Run the command again to complete it or to change the cluster's settings. It updates"
                + " what you pass and what it discovers, shows the difference, and keeps everything"
                + " else. --ssh adds hosts and copies renewed certificates.",
            "After a disaster, adopt the new, empty etcd under the old name. Its nodes replace the"
                + " lost ones, the earlier backups stay the latest, and the command prints how to"
                + " restore them."
        },
        footer = {
            "  quorate cluster adopt -c prod --discover --store s3://etcd-backups --recovery-kit"
                    + " prod.kit",
            "  quorate cluster adopt -c prod --ssh ops@192.0.2.11,ops@192.0.2.12,ops@192.0.2.13"
                    + " --store /mnt/backups",
            "  quorate cluster adopt -c prod --endpoints https://192.0.2.11:2379 --cacert ca.crt"
                    + " --cert c.crt --key c.key --store /mnt/backups",
            "  quorate cluster adopt -c pg --endpoints 192.0.2.21:2379 --user root --password-file"
                    + " password.txt --store /mnt/backups",
            "  quorate cluster adopt -f prod.yaml --signing-key key.pem",
            "  quorate cluster adopt --deployment shop/prod-quorate"
        })
@OverrideOptions.Checks(SafetyCheck.LOST_KIT)
public final class ClusterAdoptCommand extends ChangeCommand {
    @Mixin private ClusterArgument option;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description =
                    "Register the cluster in this spec without connecting to etcd. Requires"
                            + " --signing-key.")
    private @Nullable Path file;

    @Option(
            names = "--signing-key",
            paramLabel = "FILE",
            description = "With -f, the key that signs the cluster's backups.")
    private @Nullable Path signingKey;

    @Option(
            names = "--deployment",
            paramLabel = "NAMESPACE/NAME",
            description =
                    "Register the cluster of the Helm chart's Deployment, only to restore it."
                            + " Copies the spec, the signing key and etcd's credentials from its"
                            + " ConfigMap and Secrets.")
    private @Nullable String deployment;

    @Option(
            names = "--context",
            paramLabel = "NAME",
            description =
                    "With --deployment, the kubeconfig context. Required if there are several.")
    private @Nullable String context;

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description =
                    "Cluster name, to confirm a takeover with a kit, settings that weaken"
                            + " protection, or endpoints of another etcd cluster.")
    private @Nullable String confirm;

    @Mixin private ConnectionOptions connection;
    @Mixin private StoreOptions store;
    @Mixin private TrustOption trust;
    @Mixin private LeakOption leak;
    @Mixin private EscrowOption escrow;
    @Mixin private KitWriterOption kitOption;

    @Mixin private NoEncryptionOption noEncryption;
    @Mixin OverrideOptions override;

    @Option(
            names = "--recipient",
            paramLabel = "AGE_KEY",
            description =
                    "Encrypt backups for this age public key, instead of any earlier"
                            + " ones. Can be repeated.")
    private List<String> recipients = List.of();

    @Option(
            names = "--installation",
            paramLabel = "KIND",
            description =
                    "kubeadm, kubespray, k3s, rke2, debian, systemd or other. Selects how the"
                            + " cluster is restored (default: as discovered, as before, or other).")
    private @Nullable String installation;

    @Option(
            names = "--repair",
            description =
                    "Let the daemon replace members whose data is lost or corrupt. Needs SSH access"
                            + " to every kubeadm or systemd node. Alone, it turns this on for an"
                            + " adopted cluster.")
    private boolean repair;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (deployment != null) {
            return register(deployment);
        }
        if (context != null) {
            throw usageError("--context requires --deployment");
        }
        if (file != null && signingKey != null) {
            return register(file, signingKey);
        }
        String name = option.name();
        if (name == null || file != null || signingKey != null) {
            throw usageError("pass either -c NAME, or -f and --signing-key");
        }
        if (repair
                && hasOnlyOptions(
                        "--(repair|cluster|wait|timeout|dry-run|yes|no-input|output|verbose)")) {
            try (var cluster = services().adoptedSpecs().openForRepair(name)) {
                return flow(KitUpdate.NONE).turnOnRepair(cluster);
            }
        }
        return adopt(name);
    }

    private boolean hasOnlyOptions(String pattern) {
        return spec.commandLine().getParseResult().matchedOptions().stream()
                .allMatch(given -> given.longestName().matches(pattern));
    }

    private AdoptionFlow flow(KitUpdate kit) {
        return new AdoptionFlow(services(), terminal(), change, output.format, caller(), kit);
    }

    private int register(Path specFile, Path key) throws IOException, InterruptedException {
        var allowed = "--(file|signing-key|dry-run|yes|no-input|output|verbose)";
        if (option.name() != null || !hasOnlyOptions(allowed)) {
            throw usageError("with -f, the name and all settings come from the spec");
        }
        var terminal = terminal();
        var registered =
                services()
                        .registration()
                        .register(
                                List.of(specFile),
                                key,
                                RegistrationService.Purpose.RESTORE,
                                change.dryRun,
                                caller(),
                                terminal)
                        .getFirst();
        return print(registered);
    }

    private int register(String label) throws IOException, InterruptedException {
        if (option.name() != null
                || !hasOnlyOptions("--(deployment|context|dry-run|yes|no-input|output|verbose)")) {
            throw usageError("with --deployment, the name and all settings come from Kubernetes");
        }
        if (!label.matches("[a-z0-9-]+/[a-z0-9][a-z0-9.-]*")) {
            throw usageError("--deployment must be NAMESPACE/NAME, such as shop/prod-quorate");
        }
        String[] parts = label.split("/", 2);
        var source =
                new DeployedCluster.Deployment(parts[0], parts[1], Optional.ofNullable(context));
        Kubeconfig config =
                Kubeconfig.find(
                        new Kubeconfig.Selection(Optional.empty(), source.context()),
                        environment().variables(),
                        "rbac.restoreObjects");
        DeployedCluster deployed = DeployedCluster.read(source, config, clusters().managerState());
        printTargets(deployed.spec(), config.server());
        return print(
                services().registration().register(deployed, change.dryRun, caller(), terminal()));
    }

    /// Shows what a restore would use and change, because the Deployment has chosen it.
    private void printTargets(AdoptedSpec deployed, String server) {
        AdoptedAccess external = deployed.access();
        var lines = new ArrayList<String>();
        lines.add("Endpoints  " + endpoints(external));
        external.statefulSet()
                .ifPresent(set -> {
                    lines.add("Restores   StatefulSet %s at %s".formatted(set.label(), server));
                    set.image().ifPresent(image -> lines.add("Image      " + image));
                });
        lines.add("Store      " + deployed.backup().store().orElseThrow().id());
        lines.forEach(line -> terminal().note(Text.printable(line)));
    }

    private static String endpoints(AdoptedAccess external) {
        return external.endpoints().stream().map(URI::toString).collect(Collectors.joining(", "));
    }

    private int print(RegistrationService.Registered registered) throws IOException {
        var terminal = terminal();
        var result =
                change.dryRun
                        ? "Would register cluster \"%s\". Nothing was changed."
                        : "Cluster \"%s\" registered; etcd was not contacted";
        terminal.print(
                registered,
                output.format,
                _ -> {
                    terminal.data(result.formatted(registered.name()));
                    terminal.data("Signing key: " + registered.signer());
                });
        if (change.dryRun) {
            terminal.remark("this dry run did not contact etcd or the backup store");
        } else {
            terminal.next(Subcommand.BACKUP_LIST.on(registered.name()));
        }
        return ExitCode.DONE;
    }

    private int adopt(String name) throws IOException, InterruptedException {
        noEncryption.validate();
        List<String> keys;
        try {
            DnsLabel.ofNewCluster(name);
            keys = recipients.stream().map(AgeRecipient::parse).distinct().toList();
        } catch (IllegalArgumentException malformed) {
            throw usageError(String.valueOf(malformed.getMessage()));
        }
        Optional<Instant> leakedSince =
                leak.since(spec.commandLine(), services().clock().instant());
        var given = new AdoptionPlanner.Trust(trust.fingerprints(), leakedSince);
        AdoptionKit adoptionKit = kitOption.forAdoption(this, name, given.replacesKey());
        KitUpdate kit = adoptionKit.update();
        var escrowKeys = escrow.recipients(spec.commandLine());
        Baseline baseline = baseline(name, adoptionKit, given);
        if (baseline.store().isEmpty() && !trust.fingerprints().isEmpty()) {
            throw usageError("--trust requires --store, the location of the existing backups");
        }
        var nodes = new NodeDiscovery(clusters(), baseline);
        discover(nodes);
        ConnectionSettings.Resolved resolved = resolve(baseline, nodes);
        var found = resolved.spec();
        var kind =
                installation == null
                        ? found.installation()
                        : Stream.of(InstallationKind.values())
                                .filter(each -> each != InstallationKind.STATEFULSET)
                                .filter(each -> each.label().equals(installation))
                                .findFirst()
                                .orElseThrow(() ->
                                        usageError(
                                                "--installation must be kubeadm, kubespray, k3s,"
                                                        + " rke2, debian, systemd or other"));
        var external = found.withInstallation(kind, found.unit());
        print(resolved);
        Map<Path, String> secrets = secrets(resolved, nodes, terminal());
        try {
            AdoptedSpec wanted =
                    kit.protect(
                            noEncryption.applyTo(
                                    baseline.with(external, keys, escrowKeys, repair)));
            String question =
                    baseline.active()
                            ? "Update cluster \"%s\" and take a backup"
                            : "Adopt the cluster as \"%s\" and take a first backup";
            return flow(kit)
                    .adopt(baseline, wanted, secrets, confirm, prompt(question.formatted(name)));
        } catch (OperatorException refused) {
            var takeover =
                    Remedy.repeat()
                            .with("--trust", "FINGERPRINT")
                            .comment("continues them under a new signing key");
            throw refused.code() == ErrorCode.STORE_OF_ANOTHER_CLUSTER
                            && baseline.trust().fingerprints().isEmpty()
                    ? refused.withRemedy(refused.remedy().then(takeover))
                    : refused;
        }
    }

    /// Finds the settings in force. The kit of another manager supplies the store. It stands for
    /// `--trust` only if the operator has asked for a new signing key.
    private Baseline baseline(String name, AdoptionKit adoptionKit, AdoptionPlanner.Trust given)
            throws IOException, InterruptedException {
        AdoptionPlanner planner = services().adoptionPlanner();
        Optional<StoreAddress> address = store.incompleteAddressForWriting(spec.commandLine());
        if (adoptionKit.ofAnotherManager().isEmpty()) {
            if (given.leakedSince().isPresent() && given.fingerprints().isEmpty()) {
                throw usageError(
                        "--leaked-since requires --trust, the fingerprint of the leaked key");
            }
            StoreChoice choice = address.map(StoreChoice::of).orElse(StoreChoice.CONFIGURED);
            return planner.baseline(name, choice, given, terminal());
        }

        RecoveryKit kit = adoptionKit.ofAnotherManager().get();
        StoreAddress location;
        if (address.isPresent()) {
            location = address.get();
            services().kitStore().warnIfMoved(kit, location, given.fingerprints(), terminal());
        } else {
            location = services().kitReader().store(kit);
            services().kitStore().requireCurrent(kit, location, given.fingerprints(), terminal());
        }
        if (!given.replacesKey()) {
            return planner.baselineOf(kit, location, terminal());
        }
        return planner.baseline(
                name, StoreChoice.of(location), given.and(kit.fingerprint()), terminal());
    }

    /// Runs the discovery, and asks about unknown host keys if someone can compare them. A script
    /// runs `host trust` first, so that it trusts no host in passing.
    private void discover(NodeDiscovery nodes) throws IOException, InterruptedException {
        try {
            connection.discover(nodes, spec.commandLine());
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.SSH_HOST_KEY_UNKNOWN
                    || change.dryRun
                    || !terminal().isInteractive(change)) {
                throw failed;
            }
            HostTrust hosts = HostTrust.of(clusters(), connection.sshTargets(spec.commandLine()));
            new HostKeyPrompt(terminal(), change, hosts).trustUnknownKeys();
            connection.discover(nodes, spec.commandLine());
        }
    }

    /// Combines the options with the connection in force. If they name other nodes, and those run
    /// another etcd, the nodes and endpoints of the lost cluster are dropped.
    private ConnectionSettings.Resolved resolve(Baseline baseline, NodeDiscovery nodes)
            throws IOException, InterruptedException {
        AdoptionPlanner planner = services().adoptionPlanner();
        Map<String, String> variables = environment().variables();
        Path password = planner.passwordFile(baseline.name());
        if (baseline.connection().isPresent()) {
            ConnectionSettings.Resolved alone =
                    connection.resolve(
                            nodes.foundAlone(),
                            variables,
                            baseline.connectionWithoutNodes(),
                            password);
            if (baseline.lacksNodeOf(alone.spec())
                    && planner.isAnotherEtcd(
                            baseline, alone.spec(), secrets(alone, nodes, ProgressListener.NONE))) {
                return alone;
            }
        }
        return connection.resolve(nodes.found(), variables, baseline.connection(), password);
    }

    /// Returns the credentials to save in the state directory, by file.
    private static Map<Path, String> secrets(
            ConnectionSettings.Resolved resolved, NodeDiscovery nodes, ProgressListener progress) {
        var secrets = new HashMap<>(nodes.copies(resolved.spec(), progress));
        resolved.password()
                .ifPresent(password ->
                        secrets.put(
                                resolved.spec().login().orElseThrow().passwordFile(), password));
        return secrets;
    }

    private void print(ConnectionSettings.Resolved resolved) {
        var terminal = terminal();
        var external = resolved.spec();
        resolved.source()
                .ifPresent(source ->
                        terminal.note(
                                "Found      "
                                        + source.lines()
                                                .map(Text::printable)
                                                .collect(Collectors.joining("\n           "))));
        terminal.note("Endpoints  " + endpoints(external));
        if (!external.hosts().isEmpty()) {
            terminal.note(
                    "Hosts      "
                            + external.hosts().stream()
                                    .map(host ->
                                            "%s (%s)"
                                                    .formatted(
                                                            host.name(),
                                                            host.ssh()
                                                                    .map(SshTarget::host)
                                                                    .orElse("this machine")))
                                    .collect(Collectors.joining(", ")));
        }
        external.caFile().ifPresent(file -> terminal.note("CA         " + file));
        external.client()
                .ifPresent(client ->
                        terminal.note(
                                "Cert       %s%nKey        %s"
                                        .formatted(client.certFile(), client.keyFile())));
        external.login()
                .ifPresent(login ->
                        terminal.note(
                                "User       %s (password in %s)"
                                        .formatted(login.user(), login.passwordFile())));
        resolved.notes().forEach(this::note);
    }

    /// Notes contain paths that a node has chosen.
    private void note(String text) {
        terminal().remark(Text.printable(text));
    }

    @Override
    protected boolean storesSpec() {
        return true;
    }
}
