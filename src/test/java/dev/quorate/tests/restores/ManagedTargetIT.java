package dev.quorate.tests.restores;

import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedTarget;
import dev.quorate.manager.replace.DataTarget;

import java.io.IOException;

/// Runs the contract on a local cluster.
class ManagedTargetIT extends DataTargetContract {
    @Override
    protected void start() {
        quorate.create("prod", 1, "3.6.16");
    }

    @Override
    protected DataTarget open(Cluster cluster) throws IOException {
        return new ManagedTarget(cluster.context(), cluster.managedSpec(), OPTIONS);
    }
}
