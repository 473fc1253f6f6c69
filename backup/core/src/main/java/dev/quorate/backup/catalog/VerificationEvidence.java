package dev.quorate.backup.catalog;

import com.fasterxml.jackson.annotation.JsonTypeInfo;

import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;

/// The evidence for a level above `structure`, or for a HashKV mismatch. It is stored unencrypted
/// and therefore contains no hashes: two hashes would let an attacker confirm a guess of the writes
/// between them.
@JsonTypeInfo(use = JsonTypeInfo.Id.DEDUCTION)
public sealed interface VerificationEvidence {
    /// Returns false for [Sampled#unknown].
    default boolean known() {
        return !(this instanceof Sampled sampled && sampled.members().isEmpty());
    }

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

        /// Stands for the samples of a record that cannot be read.
        static Sampled unknown(Manifest manifest, Instant at) {
            return new Sampled(List.of(), manifest.revision(), -1, at);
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
}
