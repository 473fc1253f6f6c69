package dev.quorate.cli.command;

import dev.quorate.certs.MemberFiles;
import dev.quorate.certs.SerialNumbers;
import dev.quorate.certs.TlsCredentials;
import dev.quorate.cli.Shell;
import dev.quorate.cli.TlsListener;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/// A single-member cluster with certificates, whose ports are served by [TlsListener] instead of
/// etcd.
public record MemberWithCertificates(Shell shell, HostSpec host, MemberFiles files) {
    public static final String MEMBER = "dev-1";

    public static MemberWithCertificates in(Path stateRoot) throws IOException {
        var shell = new Shell(stateRoot);
        var spec =
                new LocalClusterSpec(TestPorts.of(stateRoot), Set.of())
                        .create("dev", 1, EtcdVersion.DEFAULT, shell.stateRoot().resolve("data"));
        var host = spec.hosts().getFirst();
        var services = shell.environment().services();
        try (var cluster = services.clusters().registry().prepare(spec, "", Optional.empty())) {
            cluster.state().write(cluster.record().in(State.ACTIVE));
            var files =
                    cluster.pki()
                            .issueMember(
                                    MEMBER,
                                    StepExecutor.certificateNames(host),
                                    spec.tls().leafValidity(),
                                    Instant.now());
            cluster.hosts()
                    .writeRecord(
                            host,
                            memberRecord(cluster, services.clusters().managerState().managerUid()));
            return new MemberWithCertificates(shell, host, files);
        }
    }

    private static MemberRecord memberRecord(Cluster cluster, String managerUid)
            throws IOException {
        return new MemberRecord(
                managerUid,
                "dev",
                cluster.record().uid(),
                cluster.record().incarnation(),
                MEMBER,
                Optional.of(MemberId.parse("8e9e05c52164694d")),
                Optional.empty(),
                MemberRecord.State.JOINED,
                Instant.now());
    }

    public TlsListener client(TlsListener.Source source) throws IOException {
        return new TlsListener(host.clientPort(), source);
    }

    public TlsListener peer(TlsListener.Source source) throws IOException {
        return new TlsListener(host.peerPort(), source);
    }

    public void reissue() throws IOException {
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            cluster.pki()
                    .issueMember(
                            MEMBER,
                            StepExecutor.certificateNames(host),
                            Duration.ofDays(90),
                            Instant.now());
        }
    }

    public static String serial(TlsCredentials memberRecord) {
        return SerialNumbers.of(memberRecord.certificate());
    }
}
