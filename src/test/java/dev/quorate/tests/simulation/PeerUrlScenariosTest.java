package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Tests nodes that advertise another spelling of their peer URL than the member list has.
@Tag("simulation")
class PeerUrlScenariosTest {
    private static final List<Integer> NODES = List.of(1, 2, 3);

    private static void advertiseNames(AdoptedStory story) {
        for (int node : NODES) {
            story.node(node).configuredPeerUrl = "https://h%d.example.com:2380".formatted(node);
        }
    }

    /// Leaves only the IDs in the data to connect a node with its member.
    private static void useNamesInAllSettings(AdoptedStory story) {
        advertiseNames(story);
        for (int node : NODES) {
            story.node(node).initialPeerUrl = Optional.of(story.node(node).configuredPeerUrl);
        }
    }

    @Test
    void memberCommandsFindTheMemberByItsDataAndKeepItsPeerUrl() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    useNamesInAllSettings(story);

                    story.run("member restart etcd3 --yes").expect(0);
                    story.deployment.pass(6);
                    story.run("member replace etcd1 --yes").expect(0);
                    story.awaitWhole();
                    story.run("member remove etcd3 --yes").expect(3);
                    story.deployment.pass(6);
                    story.run("member add h3 --yes").expect(0);

                    story.awaitWhole();
                    assertThat(story.run("member list -o json").out())
                            .doesNotContain("example.com");
                });
    }

    @Test
    void nodeThatHasLostItsDataFindsTheMemberByItsInitialCluster() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    advertiseNames(story);
                    story.empty(1);

                    story.run("member replace etcd1 --yes").expect(0);

                    story.awaitWhole();
                });
    }

    @Test
    void daemonRepairsANodeThatItHasMatchedByItsData() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    useNamesInAllSettings(story);
                    story.automate();
                    story.deployment.pass(5);

                    story.empty(1);

                    story.awaitWhole();
                });
    }

    @Test
    void nodesWithDataThatMatchesNoMemberKeepTheRefusalForASplitBrain() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.owner.remove(1);
                    story.deployment.pass(6);
                    story.owner.remove(3);
                    story.deployment.pass(6);
                    useNamesInAllSettings(story);

                    story.expectRefusal(
                            "member add h1", "may have the data of the real one: h1, h3");
                });
    }
}
