package dev.quorate.app.restore;

import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.adoption.EtcdDiscovery;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Path;

/// Finds etcd binaries for the data of an external cluster. It may run any release, on a machine
/// that can download nothing. So any installed release of its minor version will do, and the last
/// resort is a copy of the etcd that runs on this machine.
public record ExternalBinaries(AppContext app, Cluster cluster) {
    /// @param source finds or downloads one exact version
    public EtcdBinaries of(EtcdVersion version, ClusterReconciler.Binaries source)
            throws IOException, InterruptedException {
        var releases = app.releases();
        var installed = releases.findMinor(version);
        try {
            return installed.isPresent() ? installed.get() : source.of(version);
        } catch (OperatorException unavailable) {
            var ports = cluster.endpoints().stream().map(Endpoint::port).toList();
            for (var directory : new EtcdDiscovery(Path.of("/")).runningBinaries(ports)) {
                var copied = releases.importRunning(version, directory);
                if (copied.isPresent()) {
                    return copied.get();
                }
            }
            throw unavailable;
        }
    }
}
