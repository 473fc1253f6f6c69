package dev.quorate.tests.simulation;

import dev.quorate.manager.simulation.MemberImage;
import dev.quorate.tests.local.gameday.Site;
import dev.quorate.tests.support.CommandRun;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// What the model knows about a cluster, without any of the manager's observations.
///
/// @param serving whether clients can write
/// @param complete whether every member serves, and no other etcd runs
/// @param backedUp whether the store has a snapshot of the cluster that serves
/// @param unarchivedWrites the writes that the store lacks, if a daemon was ever started
/// @param daemonStopped whether a daemon has used this state, and none runs
record Truth(
        boolean serving,
        boolean complete,
        boolean backedUp,
        long unarchivedWrites,
        boolean daemonStopped) {
    /// The application writes this many in three minutes.
    private static final long UNARCHIVED_WRITES_MAX = 250;

    private static final Pattern HEALTHY =
            Pattern.compile("Status +HEALTHY|\"health\" ?: ?\"healthy");
    private static final Pattern OUTAGE =
            Pattern.compile("quorum is lost|no member is responding|(reads|writes) fail");

    /// The name of a segment ends in its last revision, and that of a snapshot has its revision.
    private static final Pattern REVISION =
            Pattern.compile("(\\d+)-(?:[0-9a-f]+\\.qlog|[^/]+/manifest)");

    static Truth of(Deployment deployment) throws IOException {
        List<Integer> serving = deployment.serving();
        if (serving.isEmpty()) {
            return new Truth(false, false, false, 0, false);
        }
        MemberImage member = deployment.site.served(serving.getFirst());
        long running = Site.HOSTS.stream().filter(deployment.site::runs).count();
        List<String> objects = objects(deployment, "%016x".formatted(member.clusterId()));
        long stored =
                objects.stream()
                        .flatMap(name -> REVISION.matcher(name).results())
                        .mapToLong(found -> Long.parseLong(found.group(1)))
                        .max()
                        .orElse(0);
        boolean daemon = deployment.timedDaemon || deployment.manager.daemon().isPresent();
        boolean hadDaemon =
                Files.exists(deployment.home().resolve("clusters/prod/records/archiver.json"));
        return new Truth(
                true,
                serving.size() == member.members().size() && running == serving.size(),
                objects.stream().anyMatch(name -> name.endsWith("manifest.json")),
                daemon ? member.keys().writes().tailMap(stored, false).size() : 0,
                hadDaemon && !daemon);
    }

    /// A store that is not mounted still has its objects.
    private static List<String> objects(Deployment deployment, String clusterId)
            throws IOException {
        Path store =
                Stream.of("store", "offline", "unmounted")
                        .map(deployment.root::resolve)
                        .filter(Files::exists)
                        .findFirst()
                        .orElseThrow();
        try (var files = Files.walk(store)) {
            return files.map(Path::toString).filter(name -> name.contains(clusterId)).toList();
        }
    }

    /// Returns whether the output of `cluster status` is compatible with this truth.
    boolean allows(CommandRun status) {
        String text = status.out().replaceAll("\\s+", " ");
        if (HEALTHY.matcher(text).find()) {
            return complete
                    && backedUp
                    && !daemonStopped
                    && unarchivedWrites <= UNARCHIVED_WRITES_MAX;
        }
        return !serving || !OUTAGE.matcher(text).find();
    }
}
