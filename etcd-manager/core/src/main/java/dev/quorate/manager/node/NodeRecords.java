package dev.quorate.manager.node;

import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Records the last state of each node while its member served. Without it, a missing mount looks
/// like lost data, and the data that etcd creates after a loss looks like the member's own.
///
/// @param nodes by host name
/// @param obsolete the member ID in the log of each node that had no member's log
/// @param spellings by host name, of the nodes whose member has another peer URL than they
///   advertise; absent in the records of 0.1.0
/// @param incarnation the records do not apply after a restore
public record NodeRecords(
        int format,
        Incarnation incarnation,
        Instant at,
        Map<String, Served> nodes,
        Map<String, MemberId> obsolete,
        Optional<Map<String, Spelling>> spellings) {

    private static final Duration WRITE_INTERVAL = Duration.ofSeconds(10);

    public NodeRecords {
        nodes = Map.copyOf(nodes);
        obsolete = Map.copyOf(obsolete);
        spellings = spellings.filter(map -> !map.isEmpty()).map(Map::copyOf);
    }

    /// A node's peer URL in its settings and in the member list.
    public record Spelling(String advertised, String listed) {}

    /// @param mounts the mount points, which unlike device numbers outlast a reboot
    /// @param appliedIndex the last and not the highest one, because a restore keeps the member IDs
    public record Served(MemberId member, String peerUrl, List<String> mounts, long appliedIndex) {
        private boolean samePlaceAs(Served other) {
            return member.equals(other.member)
                    && peerUrl.equals(other.peerUrl)
                    && mounts.equals(other.mounts);
        }
    }

    static StateRecord<NodeRecords> file(StoredClusterState state) {
        return state.record("nodes.json", NodeRecords.class);
    }

    static NodeRecords read(StoredClusterState state) throws IOException {
        Incarnation current = state.record().incarnation();
        return file(state)
                .readIfValid()
                .filter(records -> records.incarnation.equals(current))
                .orElse(
                        new NodeRecords(
                                1, current, Instant.EPOCH, Map.of(), Map.of(), Optional.empty()));
    }

    Optional<Served> of(String host) {
        return Optional.ofNullable(nodes.get(host));
    }

    /// Returns the other spelling of a node's peer URL, unless its settings have changed since.
    Optional<String> listedUrl(String host, String advertised) {
        return spellings
                .flatMap(all -> Optional.ofNullable(all.get(host)))
                .filter(spelling -> spelling.advertised().equals(advertised))
                .map(Spelling::listed);
    }

    /// Returns the records with new observations, if those are worth a write.
    Optional<NodeRecords> updated(
            Map<String, Served> seen,
            Map<String, MemberId> nowObsolete,
            Map<String, Spelling> nowSpellings,
            Instant now) {
        var all = new HashMap<>(nodes);
        all.putAll(seen);
        boolean moved =
                seen.entrySet().stream()
                        .anyMatch(entry ->
                                of(entry.getKey()).filter(entry.getValue()::samePlaceAs).isEmpty());
        boolean due =
                !all.equals(nodes)
                        && Duration.between(at, now).abs().compareTo(WRITE_INTERVAL) >= 0;
        var next =
                new NodeRecords(
                        format, incarnation, now, all, nowObsolete, Optional.of(nowSpellings));
        return moved || due || !next.obsolete.equals(obsolete) || !next.spellings.equals(spellings)
                ? Optional.of(next)
                : Optional.empty();
    }
}
