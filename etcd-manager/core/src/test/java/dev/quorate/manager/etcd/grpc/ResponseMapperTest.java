package dev.quorate.manager.etcd.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.proto.HashKVResponse;
import dev.quorate.manager.etcd.proto.Member;
import dev.quorate.manager.etcd.proto.MemberListResponse;
import dev.quorate.manager.etcd.proto.ResponseHeader;
import dev.quorate.manager.etcd.proto.StatusResponse;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.util.List;

class ResponseMapperTest {
    /// Above 2^63, so negative as a signed long.
    private static final MemberId LARGE = MemberId.parse("ffb52c7a0274129c");

    private static final ResponseHeader HEADER =
            ResponseHeader.newBuilder()
                    .setClusterId(0xf982100000000001L)
                    .setMemberId(LARGE.value())
                    .setRevision(7)
                    .setRaftTerm(3)
                    .build();

    @Test
    void mapsStatusWithoutLeader() {
        var status = ResponseMapper.status(StatusResponse.newBuilder().setHeader(HEADER).build());

        assertThat(status.leader()).isEmpty();
        assertThat(status.member()).isEqualTo(LARGE);
        assertThat(status.storageVersion()).isEmpty();
    }

    @Test
    void returnsOnlyAlarmsOfRespondingMember() {
        var status =
                ResponseMapper.status(
                        StatusResponse.newBuilder()
                                .setHeader(HEADER)
                                .addErrors("etcdserver: no leader")
                                .addErrors("memberID:18425682352995046044 alarm:NOSPACE ")
                                .addErrors("memberID:18425682352995046044  alarm:CORRUPT")
                                .addErrors("memberID:1 alarm:NOSPACE ")
                                .build());

        assertThat(ResponseMapper.alarms(status)).containsExactly("CORRUPT", "NOSPACE");
    }

    /// Go's text form omits a member ID of 0.
    @Test
    void appliesAlarmWithoutMemberIdToEveryMember() {
        var status =
                ResponseMapper.status(
                        StatusResponse.newBuilder()
                                .setHeader(HEADER)
                                .addErrors("alarm:CORRUPT ")
                                .build());

        assertThat(ResponseMapper.alarms(status)).containsExactly("CORRUPT");
        assertThat(Alarm.parseAll(status.errors()))
                .containsExactly(new Alarm(MemberId.NONE, "CORRUPT"));
    }

    @Test
    void keepsNameOfUnknownAlarmType() {
        var status =
                ResponseMapper.status(
                        StatusResponse.newBuilder()
                                .setHeader(HEADER)
                                .addErrors("memberID:18425682352995046044 alarm:3")
                                .build());

        assertThat(ResponseMapper.alarms(status)).containsExactly("3");
    }

    @Test
    void mapsUnstartedMemberWithoutName() {
        var answer =
                MemberListResponse.newBuilder()
                        .setHeader(HEADER)
                        .addMembers(
                                Member.newBuilder()
                                        .setID(LARGE.value())
                                        .addPeerURLs("https://10.0.0.1:2380")
                                        .setIsLearner(true))
                        .build();

        var list = ResponseMapper.members(answer, true);

        assertThat(list.raftTerm()).isEqualTo(3);
        assertThat(list.members())
                .containsExactly(
                        new MemberList.EtcdMember(
                                LARGE, "", List.of("https://10.0.0.1:2380"), List.of(), true));
    }

    @Test
    void keepsAll32BitsOfHash() {
        var answer =
                HashKVResponse.newBuilder()
                        .setHeader(HEADER)
                        .setHash((int) 2_587_454_935L)
                        .setCompactRevision(-1)
                        .build();

        var sample = ResponseMapper.hash(answer, 5);

        assertThat(Integer.toUnsignedLong(sample.hash())).isEqualTo(2_587_454_935L);
        assertThat(sample).isEqualTo(new MemberHash(LARGE, 5, -1, (int) 2_587_454_935L));
    }

    @Test
    void usesHeaderRevisionForLatestHash() {
        var answer = HashKVResponse.newBuilder().setHeader(HEADER).build();

        assertThat(ResponseMapper.hash(answer, 0).revision()).isEqualTo(HEADER.getRevision());
    }

    @Test
    void memberCannotPutShellSyntaxIntoItsLabelOrUrls() {
        var hostile =
                Member.newBuilder()
                        .setName("a; touch X #")
                        .addPeerURLs("http://[::1]:2380")
                        .addClientURLs("http://a:1?$(id);'");

        var member =
                ResponseMapper.members(
                                MemberListResponse.newBuilder().addMembers(hostile).build(), true)
                        .members()
                        .getFirst();

        assertThat(member.peerUrls()).containsExactly("http://[::1]:2380");
        assertThat(member.clientUrls()).containsExactly("http://a:1%3F%24%28id%29%3B%27");
        assertThat(Membership.label(member.name(), "1f")).isEqualTo("1f");
        assertThat(Membership.label("node-1.example", "1f")).isEqualTo("node-1.example");
    }
}
