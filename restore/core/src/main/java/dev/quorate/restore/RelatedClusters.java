package dev.quorate.restore;

import dev.quorate.OperatorException;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.rebuild.RevisionBump;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// A cluster and all clusters, running or destroyed, that are linked to it by restores. The same
/// clients may have used any of them.
public record RelatedClusters(List<StoredClusterState> clusters) {
    private static final Logger LOG = LoggerFactory.getLogger(RelatedClusters.class);

    public RelatedClusters {
        clusters = List.copyOf(clusters);
    }

    private record Link(String name, String from) {}

    /// @param cluster the cluster name, which need not exist in the state directory
    public static RelatedClusters of(ManagerState managerState, String cluster) throws IOException {
        var known = new ArrayList<StoredClusterState>();
        for (var name : managerState.clusters()) {
            managerState.cluster(name).ifPresent(known::add);
            known.addAll(managerState.retired(name));
        }
        var links = new ArrayList<Link>();
        for (var each : known) {
            origin(each).ifPresent(origin -> links.add(new Link(each.name(), origin.cluster())));
        }
        var names = related(cluster, links);
        return new RelatedClusters(
                known.stream().filter(each -> names.contains(each.name())).toList());
    }

    /// Reads a cluster's origin. An unreadable record is skipped, so that it does not block the
    /// restore of other clusters.
    private static Optional<LineageOrigin> origin(StoredClusterState cluster) {
        try {
            return LineageOrigin.parse(cluster.record().origin());
        } catch (OperatorException | IOException unreadable) {
            LOG.atWarn()
                    .addKeyValue("cluster", cluster.name())
                    .log("cannot read the origin of the cluster: {}", unreadable.getMessage());
            return Optional.empty();
        }
    }

    private static Set<String> related(String cluster, List<Link> links) {
        var names = new HashSet<>(Set.of(cluster));
        boolean grown = true;
        while (grown) {
            grown = false;
            for (var link : links) {
                if (names.contains(link.name()) || names.contains(link.from())) {
                    grown |= names.addAll(List.of(link.name(), link.from()));
                }
            }
        }
        return names;
    }

    /// Returns the highest revision that local records show for any of the clusters, or 0. Each
    /// unreadable checkpoint adds one revision bump, because that cluster may have started that far
    /// ahead.
    public long highestRevision() throws IOException {
        long highest = 0;
        long ahead = 0;
        for (var cluster : clusters) {
            var served = Optional.<Long>empty();
            try {
                highest =
                        Math.max(
                                highest,
                                cluster.record()
                                        .inPlace()
                                        .map(ClusterRecord.InPlace::served)
                                        .orElse(0L));
                served = RestoreCheckpoint.read(cluster).map(RestoreCheckpoint::served);
            } catch (OperatorException corrupt) {
                ahead += RevisionBump.REVISIONS;
                LOG.atWarn()
                        .addKeyValue("cluster", cluster.name())
                        .log("cannot read the restore checkpoint: {}", corrupt.problem());
            }
            for (var known :
                    List.of(
                            served,
                            LatestBackup.read(cluster).map(LatestBackup::revision),
                            ArchiveWatermark.read(cluster).map(ArchiveWatermark::revision))) {
                highest = Math.max(highest, known.orElse(0L));
            }
        }
        return highest + ahead;
    }
}
