package dev.quorate.backup.catalog;

import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.JsonFields;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The evidence for a level above `structure`, or for a HashKV mismatch. It is stored unencrypted
/// and therefore contains no hashes: two hashes would let an attacker confirm a guess of the writes
/// between them.
public sealed interface VerificationEvidence {
    /// Describes the HashKV samples that the backup was compared with.
    ///
    /// @param members the members that all matched the backup, or all differed from it
    /// @param revision the revision that was hashed
    /// @param compactRevision the members' compact revision; -1 or 0 if never compacted
    record Sampled(List<MemberId> members, long revision, long compactRevision, Instant sampledAt)
            implements VerificationEvidence {
        public Sampled {
            members = List.copyOf(members);
        }
    }

    /// Describes a successful restore drill.
    ///
    /// @param etcdVersion the version of the temporary cluster
    /// @param revision the restored revision, at or after the snapshot's
    /// @param keys the number of keys compared
    /// @param millis the time from the start of the download to the first successful read
    record Restored(String etcdVersion, long revision, long keys, long millis)
            implements VerificationEvidence {}

    static Map<String, Object> fields(VerificationEvidence evidence) {
        var fields = new TreeMap<String, Object>();
        switch (evidence) {
            case Sampled(var members, var revision, var compactRevision, var sampledAt) -> {
                fields.put("members", members.stream().map(MemberId::toString).toList());
                fields.put("revision", revision);
                fields.put("compactRevision", compactRevision);
                fields.put("sampledAt", sampledAt.toString());
            }
            case Restored(var etcdVersion, var revision, var keys, var millis) -> {
                fields.put("etcdVersion", etcdVersion);
                fields.put("revision", revision);
                fields.put("keys", keys);
                fields.put("millis", millis);
            }
        }
        return fields;
    }

    static Optional<VerificationEvidence> read(VerificationLevel level, Optional<JsonFields> fields)
            throws DocumentException {
        if (fields.isEmpty()) {
            return Optional.empty();
        }
        return switch (level) {
            case HASHKV, CORRUPT -> Optional.of(sampled(fields.get()));
            case RESTORED ->
                    Optional.of(
                            new Restored(
                                    fields.get().string("etcdVersion"),
                                    fields.get().number("revision", 1),
                                    fields.get().number("keys", 0),
                                    fields.get().number("millis", 0)));
            case CHECKSUM, STRUCTURE -> Optional.empty();
        };
    }

    private static Sampled sampled(JsonFields fields) throws DocumentException {
        var members = new ArrayList<MemberId>();
        for (var text : fields.strings("members")) {
            try {
                members.add(MemberId.parse(text));
            } catch (IllegalArgumentException wrong) {
                throw new DocumentException("invalid member ID '%s'".formatted(text), wrong);
            }
        }
        return new Sampled(
                members,
                fields.number("revision", 1),
                fields.number("compactRevision", -1),
                fields.time("sampledAt"));
    }
}
