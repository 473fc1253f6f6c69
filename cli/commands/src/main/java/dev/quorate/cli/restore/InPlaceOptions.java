package dev.quorate.cli.restore;

import dev.quorate.app.Caller;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.app.recovery.InPlacePlanner;
import dev.quorate.app.recovery.InPlaceService;
import dev.quorate.app.recovery.ReplacementOptions;
import dev.quorate.app.wiring.Services;
import dev.quorate.cli.command.SourceClusterOption;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// The options from which an in-place restore is planned. [InPlaceFlow] adds those that apply it.
class InPlaceOptions {
    @Mixin ClusterOption option;
    @Mixin StoreOptions store;
    @Mixin IdentityOption identity;
    @Mixin TrustOption trust;
    @Mixin HistoryOptions history;
    @Mixin private NodeFileOptions files;
    @Mixin private OverrideOptions override;
    @Mixin OutputOptions output;

    Timeouts timeouts() {
        return new ChangeOptions().timeouts();
    }

    InPlacePlanner planner(
            Services services,
            Cluster cluster,
            @Nullable Path specFile,
            Caller caller,
            Terminal terminal,
            CommandLine commandLine)
            throws IOException, InterruptedException {
        return planner(services.inPlace(), cluster, specFile, caller, terminal, commandLine);
    }

    InPlacePlanner planner(
            InPlaceService service,
            Cluster cluster,
            @Nullable Path specFile,
            Caller caller,
            Terminal terminal,
            CommandLine commandLine)
            throws IOException, InterruptedException {
        Optional<StoreAddress> address = store.address(commandLine);
        // Without another store and key, the cluster's own name means its own backups.
        boolean otherRepository = address.isPresent() && !trust.fingerprints().isEmpty();
        Optional<String> fromCluster =
                SourceClusterOption.of(commandLine)
                        .filter(name -> otherRepository || !name.equals(cluster.name()));
        return service.open(
                cluster,
                new ReplacementOptions(
                        fromCluster,
                        address,
                        identity.identities(),
                        trust.fingerprints(),
                        history.choice(),
                        files.choice(cluster.clock().instant(), commandLine),
                        override.overridden(commandLine),
                        Optional.ofNullable(specFile),
                        terminal.arguments(),
                        terminal.argumentsWithout(OverrideOptions.NAMES),
                        caller,
                        timeouts()),
                terminal);
    }
}
