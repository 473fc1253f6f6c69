package dev.quorate.app.host;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.Clusters;
import dev.quorate.app.Errors;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Checks whether the servers of a spec can run members. Makes no lasting changes.
public final class ServerCheck {
    /// Two hosts with the same finding rarely have the same latency or free space.
    private static final String MEASUREMENT = "[\\d.]+ ?(m?s|[KMGT]iB)\\b";

    private static final int THREADS_MAX = 32;
    private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(20);

    private final Clusters clusters;
    private final EtcdInstaller installer;
    private final Servers servers;

    public ServerCheck(Clusters clusters, EtcdInstaller installer, Servers servers) {
        this.clusters = clusters;
        this.installer = installer;
        this.servers = servers;
    }

    /// The result of one check of one host.
    public record Item(String host, @JsonUnwrapped CheckResult result) {
        /// Returns the result as one line, such as `h2: ports: 2379 is in use by etcd`.
        public String describe() {
            var access = List.of(ServerRules.SSH, ServerRules.SUDO).contains(result.check());
            return host
                    + ": "
                    + (access
                            ? result.value()
                            : "%s: %s (expected: %s)"
                                    .formatted(result.check(), result.value(), result.limit()));
        }
    }

    /// The results of all checks, and the worst status among them.
    public record Report(List<Item> items, CheckStatus verdict) {
        /// Returns one item for all hosts that have the same result, with the remedies of each. A
        /// passed check has no finding, so its values may differ.
        public List<Item> grouped() {
            var groups = new LinkedHashMap<List<Object>, List<Item>>();
            for (Item item : items) {
                CheckResult result = item.result();
                String finding =
                        result.verdict() == CheckStatus.OK
                                ? ""
                                : result.value().replaceAll(MEASUREMENT, "");
                groups.computeIfAbsent(
                                List.of(result.check(), result.verdict(), finding),
                                _ -> new ArrayList<>())
                        .add(item);
            }
            return groups.values().stream().map(Report::merged).toList();
        }

        /// Returns this report with further results, which are about a whole cluster.
        public Report and(String cluster, List<CheckResult> more) {
            var all = new ArrayList<>(items);
            more.forEach(result -> all.add(new Item(cluster, result)));
            return new Report(all, CheckStatus.worst(all.stream().map(Item::result).toList()));
        }

        /// Returns the [#grouped()] results with one status.
        public List<Item> grouped(CheckStatus status) {
            return new Report(with(status), status).grouped();
        }

        private static Item merged(List<Item> alike) {
            List<CheckResult> results = alike.stream().map(Item::result).toList();
            CheckResult first = results.getFirst();
            return new Item(
                    alike.stream().map(Item::host).distinct().collect(Collectors.joining(", ")),
                    new CheckResult(
                            first.check(),
                            first.verdict(),
                            onceIfEqual(results.stream().map(CheckResult::value).toList()),
                            onceIfEqual(results.stream().map(CheckResult::limit).toList()),
                            results.stream().map(CheckResult::remedy).collect(Remedy.inOrder())));
        }

        private static String onceIfEqual(List<String> values) {
            return Set.copyOf(values).size() == 1 ? values.getFirst() : String.join("; ", values);
        }

        /// Returns the results with one status.
        public List<Item> with(CheckStatus status) {
            return items.stream().filter(item -> item.result().verdict() == status).toList();
        }

        /// Returns whether a host could not be checked, because SSH or sudo failed.
        public boolean accessFailed() {
            return with(CheckStatus.FAILED).stream()
                    .anyMatch(item ->
                            List.of(ServerRules.SSH, ServerRules.SUDO)
                                    .contains(item.result().check()));
        }

        /// Returns the distinct remedies of the results with one status.
        public Remedy remedies(CheckStatus status) {
            return with(status).stream()
                    .map(item -> item.result().remedy())
                    .collect(Remedy.inOrder());
        }
    }

    /// Checks all servers, including spares. Quorate runs no members on the hosts of an adopted
    /// cluster, so only the access to them is checked.
    public Report run() throws IOException {
        return switch (servers.spec()) {
            case ManagedSpec _ -> report(probes(host -> !host.draining(), _ -> false));
            case AdoptedSpec adopted -> checkAccess(adopted);
        };
    }

    private Report checkAccess(AdoptedSpec spec) throws IOException {
        var probes =
                spec.accessibleHosts().stream()
                        .map(host ->
                                new ServerProbe(
                                        host, servers.connect(clusters, host), spec.name(), false))
                        .toList();
        each(probes, ServerProbe::logIn);
        var items =
                probes.stream()
                        .flatMap(probe ->
                                new ServerRules(probe, List.of(), spec.name(), Optional.empty())
                                        .access().stream()
                                                .map(result ->
                                                        new Item(probe.host().name(), result)))
                        .toList();
        return new Report(items, CheckStatus.worst(items.stream().map(Item::result).toList()));
    }

    /// Checks the servers that receive the first members of a new cluster.
    ///
    /// @throws OperatorException if a check fails
    public void requireForNewCluster(ManagedSpec spec, ProgressListener progress)
            throws IOException, InterruptedException {
        var first = Placement.initial(spec).stream().map(placement -> placement.host()).toList();
        require(spec.version(), probes(host -> first.contains(host.name()), _ -> false), progress);
    }

    /// Checks all servers of a new cluster, including the spares.
    ///
    /// @throws OperatorException if a check fails
    public void requireAll(EtcdVersion version, ProgressListener progress)
            throws IOException, InterruptedException {
        require(version, probes(_ -> true, _ -> false), progress);
    }

    /// Checks the servers on which a plan places a new member, and their connections to the members
    /// that remain.
    ///
    /// @throws OperatorException if a check fails
    public void requireFor(PlanPreview plan, ProgressListener progress)
            throws IOException, InterruptedException {
        if (!(servers.spec() instanceof ManagedSpec spec)) {
            // The planner checks the nodes of an adopted cluster.
            return;
        }
        var receiving = new HashSet<String>();
        var leaving = new HashSet<String>();
        for (var proceed : plan.steps()) {
            switch (proceed.step()) {
                case PlanStep.AddLearner step -> receiving.add(step.host());
                case PlanStep.PrepareHost step -> receiving.add(step.host());
                case PlanStep.StopMember step -> leaving.add(step.host());
                case PlanStep.QuarantineData step -> leaving.add(step.host());
                default -> {}
            }
        }
        require(
                spec.version(),
                probes(
                        host -> receiving.contains(host.name()),
                        host -> !leaving.contains(host.name())),
                progress);
    }

    /// Checks that each server that is new or changed in the spec accepts a login, so that a typo
    /// does not lock Quorate out. A server that is down only causes a warning.
    ///
    /// @throws OperatorException if SSH or sudo fails
    public void requireLogins(ClusterSpec before, ProgressListener progress)
            throws InterruptedException {
        for (var host : servers.hosts()) {
            if (!host.draining()
                    && before.accessibleHosts().stream()
                            .noneMatch(old ->
                                    old.name().equals(host.name())
                                            && old.ssh().equals(host.ssh()))) {
                try {
                    var _ = servers.connect(clusters, host).run("true", List.of(), LOGIN_TIMEOUT);
                } catch (ConnectException silent) {
                    progress.warning("host %s: %s".formatted(host.name(), silent.getMessage()));
                } catch (IOException failed) {
                    throw Errors.toOperatorException(failed).withUnchanged("Nothing was changed.");
                }
            }
        }
    }

    private void require(EtcdVersion version, List<ServerProbe> probes, ProgressListener progress)
            throws IOException, InterruptedException {
        var targets = probes.stream().filter(ServerProbe::target).toList();
        if (targets.isEmpty()) {
            return;
        }
        Report report;
        try (var _ = progress.task("Checking the hosts")) {
            report = report(probes);
        }
        report.grouped(CheckStatus.WARNING)
                .forEach(item -> progress.warning(Text.printable(item.describe())));
        var failed = report.with(CheckStatus.FAILED);
        if (!failed.isEmpty()) {
            throw ErrorCode.HOST_CHECK_FAILED
                    .error(
                            Text.count(failed.size(), "host check")
                                    + " failed:"
                                    + report.grouped(CheckStatus.FAILED).stream()
                                            .map(item -> "\n  " + item.describe())
                                            .collect(Collectors.joining()),
                            report.remedies(CheckStatus.FAILED))
                    .as(report.accessFailed() ? Failure.HOST_ACCESS : Failure.REFUSED)
                    .with("checks", failed);
        }
        // A missing binary must not stop the operation after a learner was added.
        for (var platform : targets.stream().map(ServerProbe::platform).distinct().toList()) {
            if (!platform.equals(Machine.current().platform())) {
                installer.binaries(version, platform, progress);
            }
        }
        progress.note(
                "Checked "
                        + String.join(
                                ", ", targets.stream().map(probe -> probe.host().name()).toList()));
    }

    private List<ServerProbe> probes(Predicate<HostSpec> target, Predicate<HostSpec> peer) {
        return servers.hosts().stream()
                .filter(target.or(peer))
                .map(host ->
                        new ServerProbe(
                                host,
                                servers.connect(clusters, host),
                                servers.spec().name(),
                                target.test(host)))
                .toList();
    }

    private Report report(List<ServerProbe> probes) throws IOException {
        var cluster = servers.spec().name();
        var state = clusters.managerState().cluster(cluster);
        var uid =
                state.isPresent()
                        ? Optional.of(state.get().record().uid())
                        : Optional.<String>empty();
        var names =
                probes.stream()
                        .filter(ServerProbe::named)
                        .map(probe -> probe.host().address())
                        .toList();
        List<List<CheckResult>> results;
        var targets = probes.stream().filter(ServerProbe::target).toList();
        try {
            each(probes, probe -> probe.measure(names));
            // A spare or a host with a dead member must not block an operation that does not
            // involve it.
            var present =
                    probes.stream()
                            .filter(probe -> probe.failure().isEmpty())
                            .filter(probe ->
                                    probe.target()
                                            || (probe.listensOn(probe.host().peerPort())
                                                    && uid.filter(probe.one("owner")::equals)
                                                            .isPresent()))
                            .toList();
            each(
                    present,
                    from ->
                            from.connect(
                                    without(present, from).stream()
                                            .filter(to ->
                                                    (from.target() || to.target())
                                                            && to.listensOn(to.host().peerPort()))
                                            .toList()));
            results =
                    FanOut.threads(THREADS_MAX)
                            .map(
                                    targets,
                                    target ->
                                            new ServerRules(
                                                            target,
                                                            without(present, target),
                                                            cluster,
                                                            uid)
                                                    .results());
        } finally {
            each(probes, ServerProbe::finish);
        }
        var items = new ArrayList<Item>();
        for (int i = 0; i < targets.size(); i++) {
            var host = targets.get(i).host().name();
            results.get(i).forEach(result -> items.add(new Item(host, result)));
        }
        return new Report(items, CheckStatus.worst(items.stream().map(Item::result).toList()));
    }

    private static List<ServerProbe> without(List<ServerProbe> probes, ServerProbe one) {
        return probes.stream().filter(probe -> !probe.equals(one)).toList();
    }

    private static void each(List<ServerProbe> probes, Consumer<ServerProbe> action) {
        FanOut.threads(THREADS_MAX)
                .map(
                        probes,
                        probe -> {
                            action.accept(probe);
                            return probe;
                        });
    }
}
