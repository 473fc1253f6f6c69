package dev.quorate.tests.restores;

import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.replace.InPlaceDriver;

import java.io.IOException;

/// Runs the contract on a local cluster.
class ManagedDriverIT extends InPlaceDriverContract {
    @Override
    protected void start() {
        quorate.create("prod", 1, "3.6.16");
    }

    @Override
    protected InPlaceDriver open(Cluster cluster) throws IOException {
        return new ManagedDriver(cluster.context(), cluster.managedSpec(), OPTIONS);
    }
}
