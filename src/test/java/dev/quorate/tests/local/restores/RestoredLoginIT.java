package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.recovery.RestoredLogin;
import dev.quorate.app.wiring.Services;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.snapshot.AuthState;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.tests.local.adoption.AdoptedEtcd;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.TestServices;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// Compares the check of Quorate's login with what etcd does once it has the restored users. The
/// test installs the data itself, because a restore in place needs hosts.
@SuppressWarnings("NullAway.Init") // The steps of a test set the fields.
class RestoredLoginIT {
    private static final String VERSION = "3.6.18";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    private final List<String> warnings = new ArrayList<>();
    private UnmanagedEtcd etcd;
    private Cluster cluster;
    private Manifest backup;
    private Path snapshot;
    private int downloads;

    @AfterEach
    void close() {
        try (var _ = etcd;
                var _ = cluster) {}
    }

    @ParameterizedTest
    @FieldSource("dev.quorate.tests.local.adoption.PasswordAndTlsIT#VERSIONS")
    void refusesAChangedPasswordUntilTheOldOneIsInPlace(String version) throws Exception {
        start(version).enableAuth().etcdctl("user", "add", "app:secret");
        backUp();
        etcd.etcdctl("user", "delete", "app");
        new Etcdctl(etcd.programs(), etcd.credentials())
                .run(
                        etcd.endpoints().getFirst(),
                        "changed\n",
                        "user",
                        "passwd",
                        "root",
                        "--interactive=false");
        Files.writeString(etcd.passwordFile(), "changed");

        assertThatThrownBy(() -> plan(/* continued= */ true))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused ->
                                assertThat(refused.remedy().text())
                                        .contains(etcd.passwordFile().toString()))
                .hasMessageContaining("has another password for user root");

        Files.writeString(etcd.passwordFile(), UnmanagedEtcd.PASSWORD);
        cluster.close();
        cluster = services().clusters().open("prod");
        RestoredLogin.Planned planned = plan(/* continued= */ false);

        assertThat(planned.checked()).isTrue();
        assertThat(String.join(" ", planned.notes()))
                .contains("it had then: app, root.", "rejects Quorate's login");
        etcd.restore(snapshot);
        assertQuorateCanVerify();
    }

    @Test
    void downloadsOnlyIfTheRunningClusterMayHaveOtherUsers() throws Exception {
        start(VERSION).enableAuth();
        backUp();

        assertThat(plan(/* continued= */ true))
                .isEqualTo(new RestoredLogin.Planned(false, List.of()));
        assertThat(downloads).isZero();

        // The new installation has the same cluster ID and the same auth revision.
        etcd.recreate();
        etcd.enableAuth();
        assertThat(plan(/* continued= */ false).checked()).isTrue();
        assertThat(downloads).isOne();

        etcd.recreateWithAnotherId();
        etcd.enableAuth();
        assertThat(plan(/* continued= */ true).checked()).isTrue();
        assertThat(
                        login(/* waived= */ false)
                                .describeAddresses(cluster.observe(Cluster.PROBE_TIMEOUT), backup)
                                .orElseThrow())
                .contains(
                        "Clients need the endpoints of this installation",
                        etcd.member(1).clientUrl());
        assertThat(downloads).isEqualTo(2);
    }

    @Test
    void warnsOnceInsteadOfRefusingAnUndoOrARecovery() throws Exception {
        start(VERSION).enableAuth();
        backUp();
        Files.writeString(etcd.passwordFile(), "changed");
        RestoredLogin login = login(/* waived= */ true);

        login.plan(cluster.observe(Cluster.PROBE_TIMEOUT), backup, false, this::users);
        login.require(this::users);

        assertThat(warnings).singleElement().asString().contains("another password for user root");
    }

    @ParameterizedTest
    @FieldSource("dev.quorate.tests.local.adoption.PasswordAndTlsIT#VERSIONS")
    void needsNoLoginForABackupWithoutAuthentication(String version) throws Exception {
        start(version);
        backUp();
        etcd.enableAuth();
        quorate.succeed(
                "cluster",
                "adopt",
                "prod",
                "--yes",
                "--user=root",
                "--password-file=" + etcd.passwordFile());
        cluster.close();
        cluster = services().clusters().open("prod");

        assertThat(plan(/* continued= */ true).checked()).isFalse();
        assertThat(downloads).isZero();
        etcd.restore(snapshot);
        assertQuorateCanVerify();
    }

    private UnmanagedEtcd start(String version) throws Exception {
        etcd = UnmanagedEtcd.start(version, directory, 1, UnmanagedEtcd.Transport.PLAIN);
        return etcd;
    }

    private void backUp() throws Exception {
        var _ = new AdoptedEtcd(quorate, etcd, directory);
        snapshot = directory.resolve("backup.db");
        quorate.succeed(
                "restore", "run", "-c", "prod", "--latest", "--to-file", snapshot.toString());
        try (BackupScope scope =
                services().repositories().openForReading("prod", StoreChoice.CONFIGURED)) {
            backup = scope.catalog().backups().getFirst().manifest();
        }
        cluster = services().clusters().open("prod");
    }

    private Services services() throws IOException {
        return TestServices.system(quorate.environment(), InstantSource.system());
    }

    private RestoredLogin.Planned plan(boolean continued) throws Exception {
        return login(/* waived= */ false)
                .plan(cluster.observe(Cluster.PROBE_TIMEOUT), backup, continued, this::users);
    }

    private RestoredLogin login(boolean waived) throws IOException {
        var notices =
                new NoticeListener() {
                    @Override
                    public void warning(String message) {
                        warnings.add(message);
                    }
                };
        return new RestoredLogin(cluster, ((AdoptedSpec) cluster.spec()).access(), notices, waived);
    }

    private AuthState users() throws IOException {
        downloads++;
        try (var file = SnapshotFile.open(snapshot)) {
            return file.auth();
        }
    }

    /// Uses the client that has spoken to the replaced members, as a restore does.
    private void assertQuorateCanVerify() throws Exception {
        ClusterView view = cluster.observe(Cluster.PROBE_TIMEOUT);
        assertThat(view.voters()).singleElement().matches(MemberView::healthy);
        assertThat(MemberPreflight.rootDenied(cluster.etcd(), view, Cluster.PROBE_TIMEOUT))
                .isEmpty();
    }
}
