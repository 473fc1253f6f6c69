package dev.quorate.tests.local.restores;

import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Volume;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Runs the contract on a local cluster.
class ManagedDriverIT extends InPlaceDriverContract {
    @Override
    protected void start() {
        quorate.create("prod", 1, "3.6.18");
    }

    @Override
    protected InPlaceDriver open(Cluster cluster) throws IOException {
        var managed = (ManagedCluster) cluster;
        return new ManagedDriver(managed.context(), managed.spec(), OPTIONS);
    }

    @Override
    protected List<Obstacle> obstacles() {
        return List.of();
    }

    @Override
    protected List<Obstacle> stopEtcd() throws Exception {
        quorate.memberProcesses().forEach(MemberProcess::kill);
        if (!Volume.isSupported()) {
            return List.of();
        }
        Path data = quorate.cluster("prod", "3.6.18").dataDirectory("local-1");
        return List.of(
                Obstacle.of("is not writable", () -> Volume.readOnly(data.resolve("member"))));
    }
}
