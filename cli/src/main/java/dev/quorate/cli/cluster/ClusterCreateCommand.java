package dev.quorate.cli.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.OperationLock;
import dev.quorate.app.cluster.ClusterOperation;
import dev.quorate.app.cluster.ClusterService;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.PlanView;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.EtcdVersionOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.plan.PlanPreview;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

@Command(
        name = "create",
        description = {
            "Create a cluster: certificates, members, quorum.",
            "It only adds, so it does not ask. Interrupted, it goes on when it is run again."
        },
        footer = {
            "  quorate cluster create dev --local 3",
            "  quorate cluster create prod -f prod.yaml"
        })
public final class ClusterCreateCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", description = "Lower-case letters, digits and hyphens.")
    private String name = "";

    @ArgGroup(exclusive = true, multiplicity = "1")
    private Places places = new Places();

    @Option(
            names = "--etcd-version",
            paramLabel = "VERSION",
            description = "With --local: the etcd to run (default: the newest 3.6).")
    private @Nullable String version;

    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    private @Nullable ClusterSpec described;

    static final class Places {
        @Option(
                names = "--local",
                paramLabel = "N",
                description = "Run N members on this machine: 1, 3, 5 or 7.")
        private @Nullable Integer local;

        @Option(
                names = {"-f", "--file"},
                paramLabel = "FILE",
                description = "The cluster's specification.")
        private @Nullable Path file;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        checkName();
        OperationLock.awaitFree(app(), name, change.lockTimeout(), terminal);
        var clusters = app().clusters();
        var interrupted = interrupted(clusters);
        var spec = interrupted.isPresent() ? interrupted.get() : specification(clusters);
        if (change.dryRun) {
            clusters.requireNoneAlive(name);
            show(terminal, spec, preview(clusters, spec, interrupted.isPresent()));
            return ExitCode.DONE;
        }
        app().binaries(spec.version(), terminal);
        try (var cluster = prepare(clusters)) {
            var record = cluster.record();
            var founding =
                    new ClusterOperation(
                            app(), terminal, cluster, intent(cluster), cluster.spec(), command());
            var report = founding.carryOut(change);
            cluster.state().write(record.in(State.ACTIVE));
            founding.print(report, output);
            new ClusterService(app()).noteBackupLocation(cluster, terminal);
            terminal.note(
                    "next:  eval \"$(quorate cluster env -c %s)\"; etcdctl member list"
                            .formatted(name));
        }
        return ExitCode.DONE;
    }

    private String command() {
        return "cluster create " + name;
    }

    private static Intent intent(Cluster cluster) throws IOException {
        return new Intent.Create(
                cluster.record().incarnation(), ClusterRegistry.placements(cluster.spec()));
    }

    /// @param begun whether some of it may be there already
    private PlanPreview preview(ClusterRegistry clusters, ClusterSpec spec, boolean begun)
            throws IOException, InterruptedException {
        if (!begun) {
            var now = app().clock().instant();
            return PlanPreview.ofNew(spec, ClusterRegistry.placements(spec), now);
        }
        try (var cluster = clusters.open(name)) {
            return cluster.preview(intent(cluster), spec);
        }
    }

    private void show(Terminal terminal, ClusterSpec spec, PlanPreview preview) {
        if (output.format.document()) {
            terminal.data(
                    PlanView.document(name, preview)
                            .with("version", spec.version().toString())
                            .with("members", founders(spec)),
                    output.format);
            return;
        }
        PlanView.show(
                terminal,
                command(),
                preview,
                "Would create %s: %d members of etcd %s on %s. Nothing was changed."
                        .formatted(
                                name,
                                spec.members(),
                                spec.version(),
                                String.join(", ", founders(spec))));
    }

    private static List<String> founders(ClusterSpec spec) {
        return spec.hosts().stream().limit(spec.members()).map(host -> host.name()).toList();
    }

    /// Ports are chosen and written down in one go: two commands that create at the same time would
    /// choose the same.
    private Cluster prepare(ClusterRegistry clusters) throws IOException, InterruptedException {
        try (var _ = app().stateDirectory().choosingPorts()) {
            var interrupted = interrupted(clusters);
            var spec = interrupted.isPresent() ? interrupted.get() : specification(clusters);
            return clusters.prepare(spec, "", Optional.empty());
        }
    }

    private void checkName() {
        try {
            DnsLabel.ofNewCluster(name);
        } catch (IllegalArgumentException malformed) {
            throw usageError("NAME: " + malformed.getMessage());
        }
    }

    /// The specification of a creation that was interrupted: it goes on as it was begun. One that
    /// was refused before its first step holds nobody to it.
    private Optional<ClusterSpec> interrupted(ClusterRegistry clusters)
            throws IOException, InterruptedException {
        var known = app().stateDirectory().cluster(name);
        if (known.isEmpty() || known.get().record().state() != State.BOOTSTRAPPING) {
            return Optional.empty();
        }
        var origin = known.get().record().origin();
        if (!origin.isEmpty()) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.RESTORE_IN_PROGRESS,
                    "'%s' is being restored from %s, and that was interrupted"
                            .formatted(name, origin),
                    "Nothing was changed.",
                    "run that restore again, or give it up: quorate cluster destroy " + name);
        }
        try (var cluster = clusters.open(name)) {
            if (!cluster.begun()) {
                return Optional.empty();
            }
            var begun = cluster.spec();
            if (!asksFor(begun)) {
                throw new OperatorException(
                        Failure.REFUSED,
                        ErrorCode.CREATE_IN_PROGRESS,
                        "'%s' is being created otherwise, with %d members of etcd %s, and that was interrupted"
                                .formatted(name, begun.members(), begun.version()),
                        "Nothing was changed.",
                        "run that command again, or give it up: quorate cluster destroy " + name);
            }
            return Optional.of(begun);
        }
    }

    /// Local members have whatever ports were free when they were first asked for.
    private boolean asksFor(ClusterSpec begun) throws IOException, InterruptedException {
        if (places.file != null) {
            return app().clusters().keepingItsPlace(read(places.file), begun).equals(begun);
        }
        return (places.local == null || places.local == begun.members())
                && (version == null || version().equals(begun.version()));
    }

    private ClusterSpec specification(ClusterRegistry clusters)
            throws IOException, InterruptedException {
        if (places.file != null) {
            return read(places.file);
        }
        return new LocalClusterSpec(
                        app().ports(), LocalClusterSpec.portsOf(clusters.specifications()))
                .create(
                        name,
                        places.local == null ? 0 : places.local,
                        version(),
                        app().stateDirectory().root().resolve("data").resolve(name));
    }

    /// What it warns of is said once.
    private ClusterSpec read(Path file) throws IOException, InterruptedException {
        var known = described;
        if (known != null) {
            return known;
        }
        var read = new SpecLoader(app(), terminal()).read(file);
        if (!read.name().equals(name)) {
            throw usageError(
                    "%s describes cluster '%s', not '%s'".formatted(file, read.name(), name));
        }
        described = read;
        return read;
    }

    private EtcdVersion version() {
        return version == null
                ? EtcdVersion.DEFAULT
                : EtcdVersionOption.parse(version, spec.commandLine());
    }
}
