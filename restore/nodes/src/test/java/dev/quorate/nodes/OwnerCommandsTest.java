package dev.quorate.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OwnerCommandsTest {
    @Test
    void addsKubesprayNodesAsRootAndThenUpdatesTheOthers() {
        String options = " --limit=etcd,kube_control_plane -e ignore_assert_errors=yes";

        assertThat(OwnerCommands.addWithKubespray().text())
                .containsSubsequence(
                        "ansible-playbook --become -i INVENTORY cluster.yml"
                                + options
                                + " -e etcd_retries=10",
                        "ansible-playbook --become -i INVENTORY upgrade-cluster.yml" + options);
    }
}
