package dev.quorate.restore.simulation;

import dev.quorate.certs.SigningKey;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;

/// A managed cluster with its machine, signing key and actual store contents.
record SourceCluster(Cluster cluster, Machine machine, SigningKey key, StoreContents contents) {
    static SourceCluster of(Cluster cluster, Machine machine, Bucket bucket) throws IOException {
        var key = cluster.pki().signer();
        return new SourceCluster(
                cluster,
                machine,
                key,
                new StoreContents(bucket, cluster.name(), key.verifyingKey()));
    }

    String name() {
        return cluster.name();
    }
}
