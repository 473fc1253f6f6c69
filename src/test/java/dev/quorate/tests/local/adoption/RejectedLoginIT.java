package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.TestServices;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;

/// Tests the wait for restored nodes and pods, whose data may have another password than the spec.
class RejectedLoginIT {
    private static final Duration WAIT = Duration.ofSeconds(30);

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir Path directory;

    /// etcd 3.4 returns its status without a login, and 3.6 does not.
    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.6.18"})
    void endsTheWaitForTheMembers(String version) throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(version, directory.resolve("etcd"), 1, Transport.PLAIN)
                        .enableAuth()) {
            quorate.run(
                            AdoptedEtcd.adopt(
                                    etcd.adoptFlags(),
                                    Files.createDirectories(directory.resolve("store"))))
                    .expect(0);
            Files.writeString(etcd.passwordFile(), "outdated\n");
            var services = TestServices.system(quorate.environment(), InstantSource.system());

            try (AdoptedCluster cluster = (AdoptedCluster) services.clusters().open("prod")) {
                var options =
                        new ManagedDriver.Options(
                                "restore run", "test", WAIT, false, ProgressListener.NONE.steps());
                var steps =
                        new AdoptedSteps(cluster, options, cluster.clock(), ProgressListener.NONE);

                assertThatThrownBy(() -> steps.awaitMembers(Deadline.after(WAIT)))
                        .hasMessageContainingAll(
                                "is running, but Quorate cannot use it", "authentication failed")
                        .isInstanceOfSatisfying(
                                OperatorException.class,
                                rejected ->
                                        assertThat(rejected.remedy().toString())
                                                .contains(etcd.passwordFile().toString()));
            }
        }
    }
}
