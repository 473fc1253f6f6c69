package dev.quorate.tests.local.gameday;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;

import java.util.List;
import java.util.Map;

/// The cluster's client. It writes all the time, and knows the revision of each acknowledged write.
public abstract class Application implements AutoCloseable {
    private final LossAudit audit = new LossAudit();

    /// Waits for more acknowledged writes.
    public abstract void awaitProgress();

    /// Writes to each host that serves now, so that any later replacement of its data is noticed.
    public abstract void writeWherePossible() throws InterruptedException;

    /// Writes to each of these hosts, and returns the last acknowledged revision, or 0.
    public abstract long writeTo(List<Endpoint> hosts) throws InterruptedException;

    public abstract void write(byte[] value) throws EtcdException, InterruptedException;

    public abstract void compact() throws EtcdException, InterruptedException;

    /// Returns the revision of each acknowledged key.
    public abstract Map<String, Long> acknowledged();

    /// Returns the revision of each key in the cluster.
    public abstract Map<String, Long> present();

    public long revision() {
        return acknowledged().values().stream().reduce(0L, Math::max);
    }

    public LossAudit audit() {
        return audit;
    }

    /// Asserts that every acknowledged write is present, or that a confirmed plan announced its
    /// loss.
    public void verify() {
        awaitProgress();
        assertThat(audit.unannounced(acknowledged(), present()))
                .as("revisions that were lost without an announcement")
                .isEmpty();
    }

    @Override
    public abstract void close();
}
