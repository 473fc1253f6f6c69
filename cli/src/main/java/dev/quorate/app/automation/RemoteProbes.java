package dev.quorate.app.automation;

import dev.quorate.app.Errors;
import dev.quorate.app.status.LiveStatus.Probe;
import dev.quorate.manager.control.CertificateValidity;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.directory.StateDirectory;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Probes, on request and in the background, the clusters that this daemon does not monitor.
public final class RemoteProbes {
    /// The age after which a result is too old to act on or to show without probing again.
    public static final Duration FRESH = Duration.ofSeconds(5);

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final StateDirectory directory;
    private final InstantSource clock;
    private final Map<String, Result> results = new ConcurrentHashMap<>();
    private final Set<String> inProgress = ConcurrentHashMap.newKeySet();

    /// @param problem why this machine cannot use the cluster
    public record Result(Optional<Probe> probe, Optional<String> problem, long nanos) {
        boolean newerThan(Duration age) {
            return System.nanoTime() - nanos < age.toNanos();
        }
    }

    public RemoteProbes(StateDirectory directory, InstantSource clock) {
        this.directory = directory;
        this.clock = clock;
    }

    /// Returns the last result without waiting, and starts a probe if the result is too old.
    public Optional<Result> last(String cluster, Duration maxAge) {
        var last = Optional.ofNullable(results.get(cluster));
        if (last.filter(result -> result.newerThan(maxAge)).isEmpty() && inProgress.add(cluster)) {
            Thread.ofVirtual().name("probe-" + cluster).start(() -> refresh(cluster));
        }
        return last;
    }

    private void refresh(String name) {
        try {
            results.put(name, probe(name));
        } catch (IOException | RuntimeException failed) {
            var problem = Optional.of(Errors.toOperatorException(failed).problem());
            results.put(name, new Result(Optional.empty(), problem, System.nanoTime()));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            inProgress.remove(name);
        }
    }

    /// A member responds only if the credential files are readable.
    private Result probe(String name) throws IOException, InterruptedException {
        try (var cluster = Cluster.open(directory, directory.clusterDirectory(name), clock)) {
            var view = cluster.observeForStatus(TIMEOUT);
            var certificates = CertificateValidity.read(cluster.spec(), cluster.pki(), view.at());
            return new Result(
                    Optional.of(new Probe(view, certificates)),
                    view.answers().isEmpty()
                            ? Optional.of("no member is responding" + view.endpointProblem())
                            : Optional.empty(),
                    System.nanoTime());
        }
    }
}
