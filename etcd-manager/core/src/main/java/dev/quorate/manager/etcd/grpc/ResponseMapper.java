package dev.quorate.manager.etcd.grpc;

import dev.quorate.Text;
import dev.quorate.manager.etcd.Alarm;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.proto.HashKVResponse;
import dev.quorate.manager.etcd.proto.Member;
import dev.quorate.manager.etcd.proto.MemberListResponse;
import dev.quorate.manager.etcd.proto.StatusResponse;
import dev.quorate.manager.spec.value.MemberId;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Converts etcd's protobuf responses to records.
final class ResponseMapper {
    private static final Pattern UNSAFE_IN_URL = Pattern.compile("[^\\w.:/\\[\\]%@-]");

    private static final HexFormat PERCENT = HexFormat.of().withPrefix("%").withUpperCase();

    private ResponseMapper() {}

    static EndpointProbe.Status status(StatusResponse response) {
        var leader = response.getLeader();
        return new EndpointProbe.Status(
                response.getHeader().getClusterId(),
                new MemberId(response.getHeader().getMemberId()),
                leader == 0 ? Optional.empty() : Optional.of(new MemberId(leader)),
                response.getIsLearner(),
                response.getRaftTerm(),
                response.getRaftIndex(),
                response.getRaftAppliedIndex(),
                response.getHeader().getRevision(),
                response.getVersion(),
                response.getStorageVersion(),
                response.getDbSize(),
                response.getDbSizeInUse(),
                response.getErrorsList());
    }

    /// Returns the alarms that apply to the responding member. They are taken from its status,
    /// which is local. The Alarm call would append a Raft entry for each probe and fail without
    /// quorum.
    static List<String> alarms(EndpointProbe.Status status) {
        return Alarm.parseAll(status.errors()).stream()
                .filter(alarm -> alarm.appliesTo(status.member()))
                .map(Alarm::name)
                .distinct()
                .sorted()
                .toList();
    }

    static MemberList members(MemberListResponse response, boolean confirmed) {
        return new MemberList(
                response.getHeader().getClusterId(),
                new MemberId(response.getHeader().getMemberId()),
                response.getHeader().getRaftTerm(),
                confirmed,
                response.getMembersList().stream().map(ResponseMapper::member).toList());
    }

    private static MemberList.EtcdMember member(Member member) {
        return new MemberList.EtcdMember(
                new MemberId(member.getID()),
                // A member chooses its own name, which is printed in commands.
                Text.printable(member.getName()),
                encoded(member.getPeerURLsList()),
                encoded(member.getClientURLsList()),
                member.getIsLearner());
    }

    /// Percent-encodes the unsafe characters in URLs. etcd accepts URLs with characters that a
    /// shell interprets, and URLs are printed in commands.
    private static List<String> encoded(List<String> urls) {
        return urls.stream()
                .map(url ->
                        UNSAFE_IN_URL
                                .matcher(url)
                                .replaceAll(found ->
                                        PERCENT.formatHex(
                                                found.group().getBytes(StandardCharsets.UTF_8))))
                .toList();
    }

    static MemberHash hash(HashKVResponse response, long revision) {
        return new MemberHash(
                new MemberId(response.getHeader().getMemberId()),
                revision == 0 ? response.getHeader().getRevision() : revision,
                response.getCompactRevision(),
                response.getHash());
    }
}
