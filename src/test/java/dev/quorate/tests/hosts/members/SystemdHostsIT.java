package dev.quorate.tests.hosts.members;

import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.hosts.SystemdEtcd;

import org.junit.jupiter.api.AutoClose;

/// Runs the contract on systemd units with a separate log directory.
class SystemdHostsIT extends NodeHostsContract {
    @SuppressWarnings("NullAway.Init")
    @AutoClose
    private SystemdEtcd etcd;

    @Override
    protected void start() throws Exception {
        etcd = SystemdEtcd.start(SystemdEtcd.Style.YAML, AdoptedRelease.VERSION);
        etcd.adopt(quorate);
    }

    @Override
    protected void tryToStart(String host) {
        etcd.hosts().host(1).run("systemctl restart " + etcd.style().unit);
    }
}
