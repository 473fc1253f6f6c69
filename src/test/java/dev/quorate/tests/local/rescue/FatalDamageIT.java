package dev.quorate.tests.local.rescue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.data.DataCheck;
import dev.quorate.restore.rescue.read.FatalDamage;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.file.Path;
import java.util.Optional;

/// Tests the diagnosis for automatic replacement against etcd: data is corrupt exactly if etcd
/// cannot start on it.
class FatalDamageIT {
    @TempDir private Path scratch;

    @ParameterizedTest
    @EnumSource
    void agreesWithEtcd(Damage kind) throws Exception {
        expectAgreement(Workload.AGED, "3.6.18", kind);
    }

    @ParameterizedTest
    @EnumSource(names = {"DB_MISSING", "SNAP_EMPTY", "WAL_TORN"})
    void agreesWithEtcdIfTheLogIsWhole(Damage kind) throws Exception {
        expectAgreement(Workload.YOUNG, "3.6.18", kind);
    }

    @Tag("explore")
    @ParameterizedTest
    @MethodSource("dev.quorate.tests.local.rescue.RescueVerdictIT#versionsAndKinds")
    void matchesEachVersion(String version, Damage kind) throws Exception {
        expectAgreement(Workload.AGED, version, kind);
    }

    private void expectAgreement(Workload workload, String version, Damage kind) throws Exception {
        var directory = DamagedDirectory.of(KilledCluster.of(workload, version), scratch, kind);
        Optional<DataCheck.Finding> before = FatalDamage.find(directory.path());

        Optional<String> failure = directory.failedStart();

        if (failure.isPresent()) {
            assertThat(FatalDamage.find(directory.path()))
                    .as("%s: %s", directory, failure.get())
                    .isPresent();
        } else if (kind != Damage.DB_LOST_WRITE) {
            // etcd does not notice every stale page, and then serves wrong data.
            assertThat(before).as("%s", directory).isEmpty();
        }
    }
}
