package dev.quorate.restore.simulation;

import dev.quorate.certs.SigningKey;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;

/// A managed cluster with its machine, signing key and actual store contents.
record Site(Cluster cluster, Machine machine, SigningKey key, Ledger ledger) {
    static Site of(Cluster cluster, Machine machine, Bucket bucket) throws IOException {
        var key = cluster.pki().signer();
        return new Site(
                cluster, machine, key, new Ledger(bucket, cluster.name(), key.verifyingKey()));
    }

    String name() {
        return cluster.name();
    }
}
