package dev.quorate.app.recovery;

import dev.quorate.OperatorException;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.app.cluster.IncompleteLifecycle;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Opens the [InPlaceTarget] of a cluster, and updates the cluster's record from its hosts. The
/// rest of a replacement is the same for managed members and every [Installation].
public final class InPlaceDrivers {
    private static final Logger LOG = LoggerFactory.getLogger(InPlaceDrivers.class);

    private final ChangeService changes;
    private final SpecLoader specs;
    private final Repositories repositories;
    private final Installations installations;
    private final Map<String, String> variables;

    /// @param variables the environment, which may name a kubeconfig
    public InPlaceDrivers(
            ChangeService changes,
            SpecLoader specs,
            Repositories repositories,
            Installations installations,
            Map<String, String> variables) {
        this.changes = changes;
        this.specs = specs;
        this.repositories = repositories;
        this.installations = installations;
        this.variables = variables;
    }

    /// Waits until no other command is changing the cluster, and updates its record from the hosts.
    InPlaceCluster open(Cluster cluster, ReplacementOptions options, ProgressListener progress)
            throws IOException, InterruptedException {
        return connect(cluster, options, progress, /* readData= */ true);
    }

    /// Like [#open], but leaves the members' data unread, because that may take Jobs.
    InPlaceCluster openForPreflight(
            Cluster cluster, ReplacementOptions options, ProgressListener progress)
            throws IOException, InterruptedException {
        return connect(cluster, options, progress, /* readData= */ false);
    }

    private InPlaceCluster connect(
            Cluster cluster,
            ReplacementOptions options,
            ProgressListener progress,
            boolean readData)
            throws IOException, InterruptedException {
        cluster.managerState().sharing().requireStoppable(cluster.spec());
        ClusterRecord found = cluster.record();
        changes.awaitReady(cluster, options.timeouts().lock(), progress);

        ClusterSpec stored = cluster.spec();
        var context = new InPlaceContext(options, repositories, variables, progress);
        InPlaceTarget target =
                switch (cluster) {
                    case ManagedCluster managed -> members(managed, context);
                    case AdoptedCluster adopted -> ofOwner(adopted, context);
                };
        InPlaceDriver driver = target.driver();

        InPlaceCluster opened = null;
        try {
            driver.catchUp(/* resuming= */ readData);
            ClusterView view = target.view();
            // The planner reads the data of members with blocks, after a recovery has blocked them.
            if (readData && target.blocks().isEmpty()) {
                // Without quorum, the hosts may have lost every trace of a replacement.
                Set<Incarnation> backedUp =
                        QuorumStarter.hasQuorum(view) ? Set.of() : backedUp(cluster, options);
                if (DataReplacement.catchUp(
                        cluster.state(), driver.report(view), driver::report, backedUp)) {
                    view = InPlaceCluster.observe(cluster, target.renewing());
                }
            }
            if (cluster.record().state() != State.RESTORING) {
                Optional<Refuse> incomplete = IncompleteLifecycle.of(cluster);
                if (incomplete.isPresent()) {
                    throw incomplete.get().error();
                }
            }
            opened =
                    new InPlaceCluster(
                            cluster,
                            options,
                            progress,
                            target,
                            found,
                            cluster.record(),
                            stored,
                            driver.version(),
                            view);
            return opened;
        } finally {
            if (opened == null) {
                driver.close();
            }
        }
    }

    private InPlaceTarget ofOwner(AdoptedCluster cluster, InPlaceContext context)
            throws IOException, InterruptedException {
        if (context.options().specFile().isPresent()) {
            throw cluster.notManaged();
        }
        return installations.require(cluster.spec().access()).open(cluster, context);
    }

    private InPlaceTarget members(ManagedCluster cluster, InPlaceContext context)
            throws IOException, InterruptedException {
        ClusterView view = context.observe(cluster, /* renewing= */ false);
        var relocation = new Relocation(specs, cluster, view, context.progress());
        Optional<Path> specFile = context.options().specFile();
        ManagedSpec spec =
                specFile.isPresent() ? relocation.spec(specFile.get()) : relocation.unmoved();
        if (specFile.isPresent()) {
            // The new members get their certificates only after the old ones have stopped.
            List<HostSpec> hosts = spec.hosts().stream().filter(host -> !host.draining()).toList();
            MemberCertificates.requirePermitted(cluster.pki(), hosts, spec.extraNames());
        }
        var driver = new ManagedDriver(cluster.context(), spec, context.driverOptions());
        return new InPlaceTarget(
                driver,
                spec,
                view,
                /* renewing= */ false,
                FileRebuild.NONE,
                Optional.empty(),
                Optional.empty());
    }

    /// Returns the replacements that have begun a lineage in the store.
    private Set<Incarnation> backedUp(Cluster cluster, ReplacementOptions options)
            throws IOException {
        var created = cluster.record().createdAt();
        try (var scope = repositories.openForReading(cluster.name(), options.storeChoice())) {
            return scope.repository().lineages(scope.requireTrust()).manifests().stream()
                    .map(LineageManifest::incarnation)
                    .filter(incarnation -> incarnation.beganSince(created))
                    .collect(Collectors.toSet());
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (OperatorException | IOException failed) {
            // The table of sources reports the cause.
            LOG.debug("cannot read the lineages", failed);
            return Set.of();
        }
    }
}
