package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.proto.AlarmRequest;
import dev.quorate.manager.etcd.proto.AlarmType;
import dev.quorate.manager.etcd.proto.HashRequest;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.manager.etcd.proto.StatusRequest;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.Volume;

import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.util.concurrent.TimeUnit;

/// Tests when quorum recovery must not choose between a survivor and an older backup by revision.
class SurvivorChoiceIT {
    private static final String PLAN = "dr recover-quorum -c dev --dry-run -o json";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @Test
    void usesSurvivorWithCorruptAlarmOnlyOnRequest() throws Exception {
        var cluster = createWithOlderBackup();
        declareCorrupt(cluster);
        cluster.process("local-1").kill();

        var plan = run(PLAN).expect(0).json();

        assertThat(plan.path("source").asString()).isEqualTo("backup");
        var survivor = SurvivorIT.source(plan, "dev-1");
        assertThat(survivor.path("problem").asString()).contains("CORRUPT alarm", "--from");
        assertThat(survivor.path("verdict").asString()).isEqualTo("unproven");
        assertThat(run(PLAN + " --from dev-1").expect(0).json().path("notes").toString())
                .contains("the data of this member differs");
        run("dr rescue %s --to-file %s/out.db"
                        .formatted(cluster.dataDirectory("local-1"), quorate.stateRoot()))
                .expect(3);
    }

    @Test
    void stopsIfThisMachineHasNoRoomForTheSurvivors() throws Exception {
        var cluster = createWithOlderBackup();
        cluster.process("local-1").kill();

        try (var _ = Volume.empty(cluster.directory().resolve("scratch"), 16 << 20)) {
            run("dr recover-quorum -c dev --dry-run").expectRefusal(6, "not enough space");
            run(PLAN + " --from backup").expect(0);
        }

        assertThat(run(PLAN).expect(0).json().path("source").asString()).isEqualTo("dev-1");
    }

    private CreatedCluster createWithOlderBackup() throws Exception {
        var cluster = quorate.create("dev", 1, "3.6.18");
        run("backup now -c dev").expect(0);
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "after", "backup");
        return cluster;
    }

    /// Raises the alarm as the leader's corruption check does, which etcdctl cannot do.
    private static void declareCorrupt(CreatedCluster cluster) throws IOException {
        var tls = cluster.tls();
        var client = tls.client().orElseThrow();
        var context =
                GrpcSslContexts.forClient()
                        .trustManager(tls.caFile().orElseThrow().toFile())
                        .keyManager(client.certFile().toFile(), client.keyFile().toFile());
        var channel =
                NettyChannelBuilder.forTarget(cluster.endpoints().getFirst().toString())
                        .sslContext(context.build())
                        .build();
        try {
            var etcd =
                    MaintenanceGrpc.newBlockingStub(channel).withDeadlineAfter(1, TimeUnit.MINUTES);
            long id = etcd.status(StatusRequest.getDefaultInstance()).getHeader().getMemberId();
            var _ =
                    etcd.alarm(
                            AlarmRequest.newBuilder()
                                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                                    .setAlarm(AlarmType.CORRUPT)
                                    .setMemberID(id)
                                    .build());
            // Hash forces a commit of the database.
            var _ = etcd.hash(HashRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
    }

    private CommandRun run(String command) {
        return quorate.run(command.split(" "));
    }
}
