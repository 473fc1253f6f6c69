package dev.quorate.app.doctor;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.app.Errors;
import dev.quorate.app.host.CheckResult;
import dev.quorate.app.host.CheckStatus;
import dev.quorate.app.host.Thresholds;
import dev.quorate.app.jobs.DaemonIdentities;
import dev.quorate.app.status.StatusService;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.Health;
import dev.quorate.backup.format.CompressionLibrary;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.local.PortChooser;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/// Checks whether this machine can run etcd clusters. Makes no lasting changes.
public final class Doctor {
    /// The programs that a member's start guard script runs.
    private static final List<String> PROGRAMS =
            List.of(
                    "sh",
                    "setsid",
                    "flock",
                    "sha256sum",
                    "grep",
                    "sed",
                    "sync",
                    "mv",
                    "mkdir",
                    "dirname");

    private static final int MEMBERS_MAX = 7;
    private static final Path PROCESS_LIMITS = Path.of("/proc/self/limits");

    private final Clusters clusters;
    private final Machine machine;
    private final PortChooser ports;
    private final InstantSource clock;
    private final DaemonIdentities identities;
    private final StoreOpener stores;
    private final StatusService statuses;

    public Doctor(
            Clusters clusters,
            Machine machine,
            PortChooser ports,
            InstantSource clock,
            DaemonIdentities identities,
            StoreOpener stores,
            StatusService statuses) {
        this.statuses = statuses;
        this.stores = stores;
        this.clusters = clusters;
        this.machine = machine;
        this.ports = ports;
        this.clock = clock;
        this.identities = identities;
    }

    /// The results of all checks, and the worst status among them.
    public record Report(List<CheckResult> items, CheckStatus verdict) {
        /// Returns this report with further results.
        public Report and(List<CheckResult> more) {
            var all = new ArrayList<>(items);
            all.addAll(more);
            return new Report(all, CheckStatus.worst(all));
        }
    }

    /// Returns the verdict of a cluster's status and, if it is adopted, checks its CA and its etcd
    /// versions.
    public List<CheckResult> outlook(String name) throws IOException, InterruptedException {
        var results = new ArrayList<CheckResult>();
        results.add(health(name));
        try (var cluster = clusters.open(name)) {
            if (cluster instanceof AdoptedCluster adopted) {
                results.addAll(OutlookCheck.run(adopted));
            }
        }
        return results;
    }

    private CheckResult health(String name) throws IOException, InterruptedException {
        ClusterStatus status;
        try {
            status = statuses.status(name, Cluster.STATUS_TIMEOUT);
        } catch (OperatorException failed) {
            // The other checks may show the cause.
            return new CheckResult(
                    "cluster status",
                    CheckStatus.FAILED,
                    failed.problem(),
                    "healthy",
                    failed.remedy());
        }
        if (status.health() == Health.HEALTHY) {
            return CheckResult.ok("cluster status", "healthy", "healthy");
        }
        String health = status.health().name().toLowerCase(Locale.ROOT);
        return new CheckResult(
                "cluster status",
                status.health() == Health.DEGRADED ? CheckStatus.WARNING : CheckStatus.FAILED,
                health + ": " + status.incidents().getFirst().summary(),
                "healthy",
                Subcommand.CLUSTER_STATUS.on(name));
    }

    /// Returns the items of the [ProductionChecklist] that apply to a cluster.
    public List<CheckResult> checklist(String name) throws IOException {
        try (var cluster = clusters.open(name)) {
            return new ProductionChecklist(cluster, identities, stores).run();
        }
    }

    /// Runs all checks. The state directory does not have to exist.
    public Report run() throws IOException, InterruptedException {
        var releases = EtcdReleases.on(machine);

        var results = new ArrayList<CheckResult>();
        var version = Runtime.version();
        results.add(
                Thresholds.java(
                        version.feature(),
                        "%s, %s".formatted(version, System.getProperty("java.vendor"))));
        results.add(nativeLibrary());
        results.add(EtcdCheck.run(releases));
        results.addAll(new StateDirectoryCheck(clusters.stateRoot(), clock).run());
        results.add(freePorts(ports));
        results.add(openFiles());
        results.add(
                Thresholds.programs(
                        PROGRAMS, PROGRAMS.stream().filter(name -> !present(name)).toList()));
        results.addAll(StoreCheck.run(clusters, stores));
        return new Report(results, CheckStatus.worst(results));
    }

    private static CheckResult nativeLibrary() {
        try {
            return CheckResult.ok("native library", CompressionLibrary.load(), "loads");
        } catch (LinkageError e) {
            var failure = Errors.toOperatorException(e);
            return new CheckResult(
                    "native library",
                    CheckStatus.FAILED,
                    failure.problem(),
                    "loads",
                    failure.remedy().first());
        }
    }

    private static CheckResult freePorts(PortChooser ports) throws IOException {
        var limit = "%d free pairs".formatted(MEMBERS_MAX);
        try {
            var pairs = ports.choose(MEMBERS_MAX, Set.of());
            return CheckResult.ok(
                    "ports",
                    "%d to %d".formatted(pairs.getFirst().client(), pairs.getLast().peer()),
                    limit);
        } catch (OperatorException exhausted) {
            return new CheckResult(
                    "ports", CheckStatus.FAILED, exhausted.problem(), limit, exhausted.remedy());
        }
    }

    private static CheckResult openFiles() throws IOException {
        var soft = OpenFileLimit.in(Files.readAllLines(PROCESS_LIMITS));
        return soft.isPresent()
                ? Thresholds.openFiles(soft.getAsLong())
                : new CheckResult(
                        "open files",
                        CheckStatus.WARNING,
                        "not listed in " + PROCESS_LIMITS,
                        "",
                        Remedy.shell("ulimit -n").comment("shows the limit"));
    }

    private boolean present(String program) {
        return Arrays.stream(machine.environment().getOrDefault("PATH", "").split(":", -1))
                .filter(directory -> !directory.isEmpty())
                .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
    }
}
