package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.tests.local.gameday.Application;
import dev.quorate.tests.local.gameday.Site;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// Writes to the model's members, to one after the other.
final class ModelApplication extends Application {
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(700);
    static final int FIRST_WRITE = 0;
    private static final int PROGRESS_SECONDS_MAX = 60;

    private final Deployment deployment;
    private final Map<String, Long> acknowledged = new HashMap<>();
    private int writes;
    private boolean stopped;
    private boolean emptyClusterHasWrites;

    ModelApplication(Deployment deployment) {
        this.deployment = deployment;
    }

    void start() {
        deployment.site.every(
                WRITE_INTERVAL,
                () -> {
                    List<Integer> serving = stopped ? List.of() : deployment.serving();
                    if (!serving.isEmpty()) {
                        put(serving.get(writes % serving.size()));
                    }
                });
    }

    private long put(int host) {
        int id = writes++;
        boolean counts = !hasStartedEmpty(host);
        OptionalLong revision = deployment.site.write(host, id);
        emptyClusterHasWrites |= !counts && revision.isPresent();
        if (counts) {
            revision.ifPresent(at -> acknowledged.put(MemberFiles.key(id), at));
        }
        return revision.orElse(0);
    }

    /// Returns whether a host serves in a cluster that an owner's members have formed on empty
    /// disks. The writes to such a cluster are expected to be lost.
    boolean hasStartedEmpty(int host) {
        return deployment.adopted()
                && !acknowledged.isEmpty()
                && deployment.site.serves(host)
                && !deployment.site.served(host).keys().writes().containsValue(FIRST_WRITE);
    }

    /// Returns whether such a cluster has ever accepted a write.
    boolean emptyClusterHasWrites() {
        return emptyClusterHasWrites;
    }

    @Override
    public void awaitProgress() {
        int before = acknowledged.size();
        for (int second = 0; acknowledged.size() == before; second++) {
            assertThat(second)
                    .as("seconds without an acknowledged write")
                    .isLessThan(PROGRESS_SECONDS_MAX);
            deployment.pass(1);
            writeWherePossible();
        }
    }

    @Override
    public void writeWherePossible() {
        Site.HOSTS.forEach(this::put);
    }

    @Override
    public long writeTo(List<Endpoint> hosts) {
        return hosts.stream().mapToLong(host -> put(deployment.site.hostOf(host))).max().orElse(0);
    }

    /// The model has no values of other sizes.
    @Override
    public void write(byte[] value) {
        writeWherePossible();
    }

    @Override
    public void compact() {
        deployment.site.compact(deployment.serving().getFirst());
    }

    @Override
    public Map<String, Long> acknowledged() {
        return Map.copyOf(acknowledged);
    }

    @Override
    public Map<String, Long> present() {
        return on(deployment.serving().getFirst());
    }

    /// Returns the revision of each key that a host has in place.
    Map<String, Long> on(int host) {
        var keys = new HashMap<String, Long>();
        deployment
                .site
                .logged(host, Optional.empty())
                .ifPresent(member ->
                        member.keys()
                                .writes()
                                .forEach(
                                        (revision, id) -> keys.put(MemberFiles.key(id), revision)));
        return keys;
    }

    @Override
    public void close() {
        stopped = true;
    }
}
