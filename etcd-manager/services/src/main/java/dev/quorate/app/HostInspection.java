package dev.quorate.app;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// The member record found on a host.
///
/// @param problem the reason if it is unknown which member the host has
/// @param timedOut whether the inspection timed out
public record HostInspection(
        HostSpec host,
        Optional<MemberRecord> memberRecord,
        Optional<Problem> problem,
        boolean timedOut) {
    /// Inspects all hosts at once, so that an unusable host neither hides nor delays the others.
    public static List<HostInspection> all(ManagedCluster cluster)
            throws IOException, InterruptedException {
        var all =
                cluster.context()
                        .fanOut()
                        .map(cluster.spec().hosts(), host -> inspect(cluster, host));
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return all;
    }

    private static HostInspection inspect(ManagedCluster cluster, HostSpec host) {
        try {
            var facts = cluster.hosts().inspect(host, Cluster.PROBE_TIMEOUT);
            if (facts.isEmpty()) {
                return new HostInspection(
                        host,
                        Optional.empty(),
                        Optional.of(new Problem(cluster.hosts().timeoutCause(host))),
                        true);
            }
            var memberRecord = facts.get().memberRecord();
            var unexplained =
                    memberRecord.isEmpty()
                            && !(facts.get().process() instanceof MemberProcess.None);
            Optional<Problem> doubt = Optional.empty();
            if (unexplained) {
                doubt = Optional.of(new Problem("etcd is running there without a member record"));
            }
            return new HostInspection(host, memberRecord, doubt, false);
        } catch (IOException | OperatorException | InterruptedException failed) {
            return new HostInspection(
                    host,
                    Optional.empty(),
                    Optional.of(new Problem(String.valueOf(failed.getMessage()))),
                    false);
        }
    }
}
