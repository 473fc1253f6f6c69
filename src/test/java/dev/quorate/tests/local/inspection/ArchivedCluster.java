package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.Clock;
import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.archiver.ChangeListener;
import dev.quorate.backup.archiver.ClusterArchiver;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.EtcdProcesses;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.InProcessCli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// Runs a cluster created through the CLI, with an in-process archiver.
final class ArchivedCluster implements AutoCloseable {
    static final String NAME = "dev";
    private static final String VERSION = "3.6.18";
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    final InProcessCli quorate;
    final Cluster cluster;
    final KeyValueClient keys;
    final BackupStore store;
    private final ClusterArchiver archiver;
    private final Thread thread;

    private ArchivedCluster(
            InProcessCli quorate,
            Cluster cluster,
            KeyValueClient keys,
            BackupStore store,
            ClusterArchiver archiver) {
        this.quorate = quorate;
        this.cluster = cluster;
        this.keys = keys;
        this.store = store;
        this.archiver = archiver;
        this.thread = Thread.ofVirtual().start(this::run);
    }

    static ArchivedCluster start(Path stateRoot) throws Exception {
        return start(stateRoot, "--local", "1", "--etcd-version", VERSION);
    }

    /// @param create options for `cluster create`
    static ArchivedCluster start(Path stateRoot, String... create) throws Exception {
        var quorate = new InProcessCli(stateRoot);
        var command = new ArrayList<>(List.of("cluster", "create", NAME));
        command.addAll(List.of(create));
        quorate.succeed(command.toArray(String[]::new));
        var manager = ManagerState.open(stateRoot);
        var cluster =
                ClusterConnector.system(InstantSource.system())
                        .open(manager, manager.cluster(NAME).orElseThrow());
        var keys =
                KeyValueClient.of(
                        cluster.spec().hosts().stream().map(Observer::endpoint).toList(),
                        ManagedCluster.tls(cluster.pki()),
                        DEADLINE);
        var address =
                cluster.spec().backup().store().orElse(new StoreAddress.Directory(manager.store()));
        var store = Stores.openOrCreate(address, StoreSettings.DEFAULT);
        var place =
                new ClusterArchiver.Context(
                        store, address, "test", "test", () -> {}, Clock.of(InstantSource.system()));
        var settings = ArchiveSettings.DEFAULT.withFlush(Duration.ofMillis(100), 64 << 10);
        var fixture =
                new ArchivedCluster(
                        quorate,
                        cluster,
                        keys,
                        store,
                        ClusterArchiver.of(cluster, place, settings, ChangeListener.NONE));
        fixture.awaitStreaming();
        return fixture;
    }

    /// Waits for the first snapshot. Changes made before it have no timestamps in the archive.
    private void awaitStreaming() {
        await("the archiver is streaming")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(50))
                .until(() -> archiver.archiver().status().state() == State.STREAMING);
    }

    private void run() {
        try {
            archiver.archiver().run();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /// Runs etcdctl against the first member.
    String etcdctl(String... arguments) throws Exception {
        var endpoint = Observer.endpoint(cluster.spec().hosts().getFirst());
        var tls = EtcdProcesses.tls(cluster.pki().client(ClusterPki.OWN_CLIENT));
        return new Etcdctl(EtcdTestBinaries.of(VERSION), tls).run(endpoint, "", arguments);
    }

    /// Waits until all changes up to a revision are in the backup store.
    void awaitArchived(long revision) {
        await("revision %d archived".formatted(revision))
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(50))
                .until(() -> archiver.archiver().status().archivedRevision() >= revision);
        assertThat(archiver.archiver().status().archivedRevision())
                .isGreaterThanOrEqualTo(revision);
    }

    /// Stops the archiver after it has uploaded all received changes.
    void stopArchiver() throws InterruptedException {
        archiver.archiver().stop();
        thread.join();
    }

    @Override
    public void close() throws Exception {
        stopArchiver();
        archiver.close();
        store.close();
        keys.close();
        cluster.close();
        quorate.run("cluster", "destroy", NAME, "--confirm", NAME);
    }
}
