package dev.quorate.app.maintenance;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.ClusterSpec;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/// Runs load tests. All keys of a test have one lease, so etcd deletes them even if the test is
/// killed.
public final class LoadTestService {
    /// The database growth per put: the value, its key and the unused part of its page.
    private static final int PUT_BYTES = 2 * Workload.VALUE_BYTES;

    private static final int QUOTA_PERCENT_MAX = 80;

    private final ChangeService changes;

    public LoadTestService(ChangeService changes) {
        this.changes = changes;
    }

    /// A load test that has passed the safety checks.
    ///
    /// @param rate the requests per second
    /// @param growthBytes the estimated growth of the database until the next compaction
    /// @param stoppedLeader the member to stop during the test
    public record Plan(
            String cluster,
            String prefix,
            int rate,
            @JsonProperty("seconds") Duration duration,
            long growthBytes,
            Optional<String> stoppedLeader) {}

    /// @param externalQuota the quota of an adopted cluster, which only its owner knows
    public Plan plan(
            Cluster cluster, int rate, Duration duration, boolean failover, long externalQuota)
            throws IOException, InterruptedException {
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        var status = Subcommand.CLUSTER_STATUS.on(cluster.name());
        if (view.leader().isEmpty()) {
            throw ErrorCode.NO_QUORUM
                    .error(
                            "cannot run a load test: no member with quorum responds"
                                    + view.endpointProblem(),
                            status)
                    .as(view.answers().isEmpty() ? Failure.CLUSTER_UNREACHABLE : Failure.REFUSED);
        }
        if (!view.alarms().isEmpty()) {
            throw refused(
                    ErrorCode.ALARM,
                    "etcd rejects writes (%s alarm)".formatted(view.alarms().firstKey()),
                    status);
        }
        var growth = (Workload.KEYS + rate * duration.toSeconds() / 2) * PUT_BYTES;
        var quota =
                cluster.spec()
                        .desiredSettings()
                        .map(ClusterSpec.EtcdSettings::quotaBytes)
                        .orElse(externalQuota);
        var size =
                view.answers().stream()
                        .mapToLong(
                                member -> Math.max(member.dbSize(), member.dbSizeInUse() + growth))
                        .max()
                        .orElseThrow();
        if (size > quota / 100 * QUOTA_PERCENT_MAX) {
            throw refused(
                    ErrorCode.UNSAFE,
                    "the database could reach %s, more than %d%% of its quota of %s"
                            .formatted(Text.size(size), QUOTA_PERCENT_MAX, Text.size(quota)),
                    Remedy.check(
                                    "lower --rate or --duration%s"
                                            .formatted(
                                                    switch (cluster) {
                                                        case ManagedCluster _ -> "";
                                                        case AdoptedCluster _ ->
                                                                ", or give the real quota with"
                                                                        + " --quota";
                                                    }))
                            .or(
                                    Subcommand.CLUSTER_DEFRAG
                                            .on(cluster.name())
                                            .with("--compact")
                                            .comment("free space first")));
        }
        Optional<String> leader = Optional.empty();
        if (failover) {
            MemberView stopped = stoppableLeader(cluster, view);
            requireRestartable(cluster, stopped, view);
            leader = Optional.of(stopped.member().label());
        }
        return new Plan(
                cluster.name(),
                "/quorate-loadtest/%s/".formatted(UUID.randomUUID()),
                rate,
                duration,
                growth,
                leader);
    }

    /// Fails if the member has a known fault that could keep it from starting again. A test is
    /// never a reason to risk a member, so there is no override.
    private static void requireRestartable(Cluster cluster, MemberView member, ClusterView view)
            throws IOException, InterruptedException {
        String host = member.host().orElseThrow().name();
        var stop = new PlanStep.StopMember(host, member.member().label());
        List<Refuse> faults =
                cluster.preflight()
                        .check(new Intent.Restart(List.of(host), true), List.of(stop), view)
                        .faults();
        if (!faults.isEmpty()) {
            throw faults.getFirst().error();
        }
    }

    private static MemberView stoppableLeader(Cluster cluster, ClusterView view) {
        var quorum = view.quorum();
        if (quorum.healthy() < quorum.voters()
                || quorum.faultTolerance() < 1
                || view.leader().isEmpty()) {
            throw refused(
                    ErrorCode.QUORUM_MARGIN,
                    "--failover needs at least 3 voters, all healthy (%s)".formatted(quorum),
                    Subcommand.CLUSTER_STATUS.on(cluster.name()));
        }
        return view.leader().get();
    }

    private static OperatorException refused(ErrorCode code, String cause, Remedy remedy) {
        return code.error("cannot run a load test: " + cause, remedy).as(Failure.REFUSED);
    }

    /// Runs the test and deletes its keys.
    public LoadTestResult run(
            Cluster cluster, Plan plan, Timeouts timeouts, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        var expiry =
                "The keys of the test expire within %s."
                        .formatted(Text.duration(Workload.LEASE_TTL));
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        var healthy =
                view.voters().stream()
                        .filter(MemberView::healthy)
                        .map(MemberView::endpoint)
                        .toList();
        try (var client =
                        KeyValueClient.of(
                                healthy.isEmpty() ? cluster.endpoints() : healthy,
                                cluster.credentials(),
                                Workload.DEADLINE);
                var _ = progress.interruptible(expiry)) {
            var lease = client.grantLease(Workload.LEASE_TTL);
            var workload = new Workload(client, plan.prefix(), lease);
            var load = new FutureTask<>(() -> workload.send(plan.rate(), plan.duration()));
            try (var _ = workload.start()) {
                var sender = Thread.ofPlatform().daemon().name("load-test").start(load);
                var stopped = Optional.<String>empty();
                if (plan.stoppedLeader().isPresent()
                        && !sender.join(plan.duration().dividedBy(3))) {
                    stopped = Optional.of(restartLeader(cluster, timeouts, caller, progress));
                    if (load.isDone()) {
                        progress.warning(
                                "the load ended before the member was healthy again; use a"
                                        + " longer --duration");
                    }
                }
                var result = workload.verify(plan, load.get(), stopped);
                client.revokeLease(lease);
                return result;
            } catch (ExecutionException bug) {
                throw new IllegalStateException(bug);
            } finally {
                load.cancel(true);
            }
        } catch (EtcdException failed) {
            throw ErrorCode.FAILED.error(
                    "the load test did not finish: " + failed.getMessage(),
                    expiry,
                    Subcommand.CLUSTER_STATUS.on(cluster.name()),
                    failed);
        }
    }

    /// Restarts the leader in a journaled operation. Accepting an outage keeps the planner from
    /// transferring leadership first, so quorum is checked here.
    private String restartLeader(
            Cluster cluster, Timeouts timeouts, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        var leader = stoppableLeader(cluster, cluster.observe(Cluster.PROBE_TIMEOUT));
        var restart = new Intent.Restart(List.of(leader.host().orElseThrow().name()), true);
        // Waiting for another operation would make the quorum check stale.
        changes.apply(
                changes.plan(cluster, restart, "cluster loadtest --failover -c " + cluster.name()),
                new Timeouts(timeouts.operation(), Duration.ZERO),
                caller,
                progress);
        return leader.member().label();
    }
}
