package dev.quorate.restore.adopted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Deadline;
import dev.quorate.NoticeListener;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

class AdoptedStepsTest {
    private Cluster cluster;
    private AdoptedSteps steps;

    @BeforeEach
    void prepareAStoppedCluster(@TempDir Path root) throws IOException {
        var spec =
                new LocalClusterSpec((_, _) -> List.of(new PortPair(20_000, 21_000)), Set.of())
                        .create("prod", 1, EtcdVersion.DEFAULT, root.resolve("data"));
        var clock = InstantSource.system();
        cluster =
                new ClusterRegistry(
                                ManagerState.open(root.resolve("home")),
                                ClusterConnector.system(clock),
                                new Random(1))
                        .prepare(spec, "prod/x@40", Optional.empty());
        var options =
                new ManagedDriver.Options(
                        "restore run",
                        "jane",
                        Duration.ofMinutes(1),
                        false,
                        OperationListener.none());
        steps = new AdoptedSteps(cluster, options, clock, new NoticeListener() {});
    }

    @AfterEach
    void closeTheCluster() {
        cluster.close();
    }

    /// The last case is the copy of a member's binaries, of a release that Quorate does not
    /// install.
    @ParameterizedTest
    @CsvSource({
        "3.6.16, 3.6.16",
        "3.6.16, 3.6.14",
        "3.6.4, 3.6.14",
        "3.5.16, 3.5.4",
        "3.5.4, 3.5.4"
    })
    void acceptsAnyPatchReleaseOfTheMembersMinorVersion(String installed, String running) {
        assertThatCode(() ->
                        steps.requireVersion(
                                EtcdVersion.parse(installed), EtcdVersion.parse(running)))
                .doesNotThrowAnyException();
    }

    @Test
    void refusesABackupThatNeedsAnotherEtcd() {
        assertThatThrownBy(() ->
                        steps.requireVersion(EtcdVersion.DEFAULT, EtcdVersion.parse("3.4.23")))
                .hasMessageContaining("the oldest etcd installed for a member is 3.4.23");
    }

    @Test
    void reportsMembersThatDoNotStart() throws Exception {
        assertThat(steps.awaitMembers(Deadline.after(Duration.ZERO)).orElseThrow().text())
                .startsWith("etcd did not become healthy in time");
    }

    @Test
    void finishesTheOtherHostsBeforeItReportsAFailure() {
        var failure = new IOException("no space left");
        var finished = ConcurrentHashMap.<String>newKeySet();
        FanOut.Each<String> action =
                host -> {
                    if (host.equals("h1")) {
                        throw failure;
                    }
                    finished.add(host);
                };

        assertThatThrownBy(() -> FanOut.onAll(List.of("h1", "h2", "h3"), action)).isSameAs(failure);
        assertThat(finished).containsExactlyInAnyOrder("h2", "h3");
    }
}
