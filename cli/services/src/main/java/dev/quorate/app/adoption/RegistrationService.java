package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.Remedy;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.StoreAdmission;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.UserText;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.state.ClusterEvent;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Registers an adopted cluster with a given signing key, for a daemon in a pod or for a machine
/// that only restores. It contacts no member, and takes no backup.
public final class RegistrationService {
    private final Clusters clusters;
    private final SpecLoader loader;
    private final StoreOpener stores;
    private final InstantSource clock;

    public RegistrationService(
            Clusters clusters, SpecLoader loader, StoreOpener stores, InstantSource clock) {
        this.clusters = clusters;
        this.loader = loader;
        this.stores = stores;
        this.clock = clock;
    }

    /// Says why a cluster is registered from a spec file.
    public enum Purpose {
        /// The daemon of this state is the cluster's manager.
        MANAGE,
        /// Another machine's daemon is the manager.
        RESTORE
    }

    /// A cluster that was registered from a spec file.
    ///
    /// @param signer the fingerprint of the key that signs the backups
    public record Registered(String name, String store, String signer) {}

    /// Registers adopted clusters with a given signing key, even if etcd or a store is down. All
    /// files are checked first. A dry run contacts no store, because the Helm chart runs one
    /// without credentials.
    public List<Registered> register(
            List<Path> files,
            Path keyFile,
            Purpose purpose,
            boolean dryRun,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var key = SigningKey.loadGiven(keyFile);
        var registered = new ArrayList<Registered>();
        for (SpecFile file : readAll(files, progress)) {
            if (!dryRun) {
                try (AdoptedCluster cluster = save(file, key, purpose)) {
                    cluster.state()
                            .append(
                                    ClusterEvent.of(
                                            clock.instant(),
                                            "adopt",
                                            "registered from a spec file",
                                            caller.user()));
                }
                admission(progress).advise(file.spec(), /* dryRun= */ false);
            }
            registered.add(registered(file.spec(), key));
        }
        return registered;
    }

    /// @param written the fields to which the file gives a value
    private record SpecFile(AdoptedSpec spec, Set<String> written) {}

    private Collection<SpecFile> readAll(List<Path> files, ProgressListener progress)
            throws IOException, InterruptedException {
        var byName = new LinkedHashMap<String, SpecFile>();
        for (Path file : files) {
            AdoptedSpec spec = requireEndpointsAndStore(loader.readAny(file, progress), file);
            RepairOptIn.requirePossible(spec);
            var read = new SpecFile(spec, SpecDiff.writtenFields(UserText.read(file)));
            if (byName.put(spec.name(), read) != null) {
                throw ErrorCode.USAGE.error(
                        "several specs describe cluster \"%s\"".formatted(spec.name()),
                        Remedy.check("pass one spec for each cluster"));
            }
        }
        return byName.values();
    }

    private static AdoptedSpec requireEndpointsAndStore(ClusterSpec read, Path file) {
        if (!(read instanceof AdoptedSpec spec) || spec.backup().store().isEmpty()) {
            throw ErrorCode.SPEC_NOT_APPLICABLE
                    .error(
                            "%s must have spec.external and spec.backup.store to be used with --signing-key"
                                    .formatted(file),
                            Remedy.check(
                                    "add the endpoints of an existing cluster and a backup store to"
                                            + " the spec"))
                    .as(Failure.BAD_INPUT);
        }
        return spec;
    }

    private AdoptedCluster save(SpecFile file, SigningKey key, Purpose purpose) throws IOException {
        AdoptedSpec spec = file.spec();
        return switch (purpose) {
            case MANAGE -> clusters.registry().register(spec, key, file.written());
            case RESTORE -> clusters.registry().registerToRestore(spec, key, Map.of());
        };
    }

    /// Like [#register] for [Purpose#RESTORE], with the settings of a pod.
    public Registered register(
            DeployedCluster deployed, boolean dryRun, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        AdoptedSpec spec = deployed.spec();
        if (!dryRun) {
            try (AdoptedCluster cluster =
                    clusters.registry().registerToRestore(spec, deployed.key(), deployed.files())) {
                cluster.state()
                        .append(
                                ClusterEvent.of(
                                        clock.instant(),
                                        "adopt",
                                        "registered from a Deployment",
                                        caller.user()));
            }
            admission(progress).advise(spec, /* dryRun= */ false);
        }
        return registered(spec, deployed.key());
    }

    private Registered registered(AdoptedSpec spec, SigningKey key) throws IOException {
        return new Registered(
                spec.name(),
                clusters.managerState().storeOf(spec) + "/" + spec.name(),
                key.verifyingKey().fingerprint());
    }

    private StoreAdmission admission(ProgressListener progress) throws IOException {
        return new StoreAdmission(stores, clusters.managerState(), progress);
    }
}
