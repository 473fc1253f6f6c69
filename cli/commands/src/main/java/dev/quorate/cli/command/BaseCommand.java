package dev.quorate.cli.command;

import dev.quorate.KeyText;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.FullHeap;
import dev.quorate.app.TimePoint;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.app.status.FactReader;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.app.wiring.Services;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.GivenOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.io.DiskReserve;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/// The base class of commands. A command parses its arguments, calls a service, prints the result
/// and returns the exit code.
@Command(footerHeading = "%nExamples:%n")
public abstract class BaseCommand
        implements Callable<Integer>, StoreOptions.Configured, ClusterOption.Defaulting {
    private @Nullable Terminal terminal;

    @Spec protected CommandSpec spec;

    private @Nullable Environment environment;
    private @Nullable Services services;
    private boolean unverified;
    private Optional<RecoveryKit> kit = Optional.empty();

    /// Sets the environment. The command tree calls this before the command runs.
    public final BaseCommand in(Environment environment) {
        this.environment = environment;
        return this;
    }

    protected final Environment environment() {
        return Objects.requireNonNull(environment);
    }

    protected final synchronized Services services() {
        if (services == null) {
            services = environment().services();
            // An empty state directory would not know the clusters.
            DiskReserve.register(
                    services.clusters().stateRoot(), "QUORATE_HOME (move its contents too)");
        }
        return services;
    }

    /// Returns false if the command's store options do not select an existing cluster's backups.
    protected boolean takesKit() {
        return true;
    }

    /// Returns whether a kit's store and fingerprint apply even if the state has its cluster.
    protected boolean replacesState() {
        return false;
    }

    /// Returns whether a store from which the backups have moved would give a wrong result. That is
    /// so for the latest point, which is also the default of the commands that need no target.
    protected boolean needsNewestBackups() {
        if (spec.commandLine()
                .getParseResult()
                .matchedOptionValue("--to-backup", "")
                .equals(Catalog.LATEST)) {
            return true;
        }
        return spec.findOption("--latest") != null
                && Stream.of(
                                "--to-revision",
                                "--to-time",
                                "--before-delete",
                                "--to-backup",
                                "--from-file")
                        .noneMatch(spec.commandLine().getParseResult()::hasMatchedOption);
    }

    /// Prints each time that was given without a date in full. This is called before the command
    /// runs.
    public final void printFullTimes() {
        for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
            for (String text : option.originalStringValues()) {
                if (option.paramLabel().equals("TIME") && TimePoint.lacksDate(text)) {
                    String name = option.longestName();
                    Instant at =
                            TargetOptions.time(
                                    name,
                                    text,
                                    environment().clock().instant(),
                                    spec.commandLine());
                    terminal().note("%s %s is %s".formatted(name, text, at));
                }
            }
        }
    }

    /// Reads the recovery kit, if one was given, and offers the saved identities. This is called
    /// before the command runs.
    public final void supplyKeys() throws IOException {
        KitInput.mixins(spec, IdentityOption.class)
                .forEach(option -> option.defaultTo(this::savedIdentities));
        for (KitInput option : KitInput.mixins(spec, KitInput.class).toList()) {
            kit = option.supply(this);
        }
    }

    private AgeIdentities savedIdentities() {
        OptionSpec named = spec.findOption("--cluster");
        String cluster = named == null ? null : named.getValue();
        return services()
                .daemonIdentities()
                .savedFor(SourceClusterOption.of(spec.commandLine()).orElse(cluster));
    }

    /// Returns the recovery kit that [#supplyKeys] has read.
    protected final Optional<RecoveryKit> givenKit() {
        return kit;
    }

    protected final Clusters clusters() {
        return services().clusters();
    }

    /// Returns whether this run may change a cluster's spec, record or keys. Such commands have
    /// `--dry-run`, unless they override this.
    protected boolean changesState() {
        var dryRun = spec.findOption("--dry-run");
        return dryRun != null && !dryRun.<Boolean>getValue();
    }

    /// Returns whether this run loses nothing if it selects a cluster that the operator did not
    /// mean.
    protected boolean isHarmless() {
        var dryRun = spec.findOption("--dry-run");
        return dryRun != null && dryRun.<Boolean>getValue();
    }

    @Override
    public Optional<String> defaultCluster() throws IOException {
        return isHarmless() ? Optional.of(clusters().onlyName()) : Optional.empty();
    }

    /// Returns whether the command stores a spec from the operator, whose settings may be certain
    /// to fail in the daemon.
    protected boolean storesSpec() {
        return false;
    }

    /// Reports outdated recovery kits, updates the escrows, and closes what [#services] has opened.
    /// This is called after the command has run, even if it failed.
    public final synchronized void finish() {
        if (services == null) {
            return;
        }

        try {
            if (changesState()) {
                services.clusters()
                        .openedState()
                        .ifPresent(state -> {
                            RecoveryKits.reportOutdated(state, terminal());
                            services().escrows(state).updateAll(terminal());
                        });
                if (storesSpec() && services.clusters().openedState().isPresent()) {
                    services.daemonIdentities().warnOfDrills(terminal());
                }
            }
        } finally {
            services.clusters().close();
        }
    }

    @Override
    public final StoreAddress configuredStore(@Nullable String cluster) throws IOException {
        try (var scope =
                services().repositories().openForReading(cluster, StoreChoice.CONFIGURED)) {
            return scope.address();
        }
    }

    /// Returns the local records of a cluster, which a status command prints before it opens the
    /// backup store.
    protected final Optional<BackupStatus> localRecords(@Nullable String name) throws IOException {
        try (var cluster = services().clusters().open(name)) {
            return Optional.of(FactReader.backups(cluster));
        } catch (OperatorException _) {
            // The cluster may exist only in the store. Opening the store reports any other cause.
            return Optional.empty();
        }
    }

    /// Warns if only the store attests to the signing key. The result then says so, and success
    /// exits with code 3.
    protected final void markIfUnverified(BackupScope scope) {
        if (!scope.verified()) {
            markUnverified("no signing key is trusted for cluster %s.".formatted(scope.name()));
            terminal().next(BackupScope.TRUST_REMEDY);
        }
    }

    /// @param cause completes "because", with its final period
    protected final void markUnverified(String cause) {
        unverified = true;
        terminal().warning("the result is unverified, because " + cause);
    }

    /// Returns whether the result rests on doubtful input, such as a signing key that only the
    /// store attests to.
    public final boolean unverified() {
        return unverified;
    }

    /// Returns an object's name, in which `\xNN` stands for a byte.
    protected final String unescaped(String name) {
        try {
            return new String(KeyText.parse(name), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException invalid) {
            throw usageError(String.valueOf(invalid.getMessage()));
        }
    }

    protected final Caller caller() {
        return Caller.of(environment().variables());
    }

    protected final Terminal terminal() {
        if (terminal == null) {
            terminal = new Terminal(spec.commandLine(), environment());
        }
        return terminal;
    }

    /// Renders a remedy whose commands must use the store that this command was given.
    public final Remedy forSameStore(Remedy remedy) {
        return new CommandSuggester(spec.commandLine(), environment())
                .rendererForSameStore()
                .render(remedy);
    }

    /// Returns this command with a larger heap, and with the other JVM options that it has.
    public final Remedy repeatWithLargerHeap() {
        String given = environment().variables().getOrDefault(FullHeap.VARIABLE, "");
        String options =
                (given.replaceAll("(^|\\s)-Xmx\\S+", "") + " " + FullHeap.largerHeap()).strip();
        return Remedy.shell(
                        FullHeap.VARIABLE
                                + "="
                                + ShellText.arguments(List.of(options)).strip()
                                + " quorate")
                .withAll(
                        new CommandSuggester(spec.commandLine(), environment())
                                .repeatedWith(List.of()));
    }

    protected final GivenOptions givenOptions() {
        return new GivenOptions(spec.commandLine());
    }

    /// Returns an error for bad arguments, which exits with code 2.
    protected final ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
