package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.repository.Stores;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.AdoptedAccess.Login;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecOrigin;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.kubernetes.DeploymentFiles;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.kubernetes.Kubeconfig;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The cluster that the Helm chart's Deployment backs up, with settings that work on this machine.
///
/// Everyone who can edit the Deployment's namespace controls these settings, so they must not reach
/// anything on this machine. Each file in the spec is replaced by a copy from the pod's ConfigMaps
/// and Secrets. Hosts, the kubeconfig and directory stores are not taken over. Only a managed
/// cluster has hooks, and its spec is refused.
///
/// @param files the copies to save in the state directory, by path
public record DeployedCluster(AdoptedSpec spec, SigningKey key, Map<Path, String> files) {
    /// Names a Deployment.
    ///
    /// @param context the kubeconfig context; required if there are several
    public record Deployment(String namespace, String name, Optional<String> context) {}

    /// Reads the Deployment, its ConfigMaps and its Secrets. It saves nothing.
    ///
    /// @throws OperatorException if they cannot be read, or the spec needs a file that they lack
    public static DeployedCluster read(
            Deployment deployment, Kubeconfig config, ManagerState manager)
            throws InterruptedException {
        // The spec records the context, so that a later restore reaches the same StatefulSet.
        if (config.contexts() > 1 && deployment.context().isEmpty()) {
            throw ErrorCode.USAGE.error(
                    "the kubeconfig has several contexts, and none was chosen",
                    Remedy.shell("kubectl config get-contexts")
                            .then(Remedy.repeat().with("--context", "NAME")));
        }
        try (var client = new KubeClient(config)) {
            var pod = DeploymentFiles.open(client, deployment.namespace(), deployment.name());
            AdoptedSpec spec = readSpec(pod, manager);
            Path keyFile = pod.argument("--signing-key");
            SigningKey key = SigningKey.parseGiven(keyFile, require(pod, keyFile).content());
            var copier = new Copier(pod, manager.clusterDirectory(spec.name()), new HashMap<>());
            return new DeployedCluster(copier.copy(spec, deployment), key, copier.files());
        }
    }

    private static AdoptedSpec readSpec(DeploymentFiles pod, ManagerState manager)
            throws InterruptedException {
        Path path = pod.argument("--spec");
        DeploymentFiles.File file = require(pod, path);
        if (file.secret()) {
            // The errors of a spec quote its text.
            throw pod.invalid("its spec is in a Secret", byHand());
        }
        ClusterSpec read =
                new SpecReader(manager.store())
                        .read(Text.printable(path.toString()), file.content(), SpecOrigin.USER)
                        .orThrow();
        if (!(read instanceof AdoptedSpec spec)) {
            throw pod.invalid("its spec has no spec.external", byHand());
        }
        if (spec.backup().store().filter(StoreAddress::isRemote).isEmpty()) {
            throw pod.invalid("its backup store is a directory in the pod", byHand());
        }
        return spec;
    }

    private static DeploymentFiles.File require(DeploymentFiles pod, Path file)
            throws InterruptedException {
        return pod.read(file)
                .orElseThrow(() ->
                        pod.invalid(file + " is in none of its ConfigMaps and Secrets", byHand()));
    }

    private static Remedy byHand() {
        return Subcommand.CLUSTER_ADOPT
                .with("-f", "SPEC", "--signing-key", "FILE")
                .comment("with a copy of the spec that has the paths of this machine");
    }

    /// Points a spec at copies of the pod's files, and collects their content.
    private record Copier(DeploymentFiles pod, StoredClusterState state, Map<Path, String> files) {
        AdoptedSpec copy(AdoptedSpec spec, Deployment deployment) throws InterruptedException {
            AdoptedAccess inPod = spec.access();
            AdoptedAccess here =
                    inPod.withCredentials(caFile(inPod), client(inPod), login(inPod))
                            .withHosts(List.of())
                            .withStatefulSet(
                                    inPod.statefulSet()
                                            .map(set -> set.inContext(deployment.context())));
            Optional<StoreAddress> secondary =
                    spec.backup().secondary().filter(StoreAddress::isRemote);
            if (secondary.isPresent()) {
                secondary = Optional.of(store(secondary.get(), "secondary-ca.crt"));
            }
            StoreAddress primary = store(spec.backup().store().orElseThrow(), "store-ca.crt");
            return spec.withAccess(here)
                    .withRepair(false)
                    .withStores(Optional.of(primary), secondary);
        }

        private Optional<Path> caFile(AdoptedAccess spec) throws InterruptedException {
            if (spec.caFile().isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(save(state.copiedCaFile(), certificates(spec.caFile().get())));
        }

        private Optional<ClientCertificate> client(AdoptedAccess spec) throws InterruptedException {
            if (spec.client().isEmpty()) {
                return Optional.empty();
            }
            ClientCertificate inPod = spec.client().get();
            String pair = certificates(inPod.certFile()) + require(pod, inPod.keyFile()).content();
            Path copy = save(state.copiedClientFile(), pair);
            return Optional.of(new ClientCertificate(copy, copy));
        }

        private Optional<Login> login(AdoptedAccess spec) throws InterruptedException {
            if (spec.login().isEmpty()) {
                return Optional.empty();
            }
            Login inPod = spec.login().get();
            Path copy = save(state.passwordFile(), require(pod, inPod.passwordFile()).content());
            return Optional.of(new Login(inPod.user(), copy));
        }

        private StoreAddress store(StoreAddress inPod, String caName) throws InterruptedException {
            return Stores.complete(
                    inPod.fromAnotherMachine(
                            file -> save(state.directory().resolve(caName), certificates(file))));
        }

        private String certificates(Path file) throws InterruptedException {
            return NodeDiscovery.certificates(require(pod, file).content());
        }

        private Path save(Path file, String content) {
            files.put(file, content);
            return file;
        }
    }

    @Override
    public String toString() {
        return "DeployedCluster[%s, files redacted]".formatted(spec.name());
    }
}
