package dev.quorate.backup.catalog;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.Problem;
import dev.quorate.Text;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.Versioned;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The result and timing of a restore drill, stored as
/// `verifications/<lineage>/drills/<time>.json`.
///
/// @param base the snapshot that the restore started from
/// @param revision the restored revision
/// @param target the restore target as requested
/// @param etcdVersion the version of the temporary cluster
/// @param members the size of the temporary cluster
/// @param keys the number of keys compared
/// @param hashKv the HashKV that all members reported; 0 if the drill failed earlier or backups are
///   encrypted
/// @param problem why the drill failed; empty if it passed
/// @param kubernetes empty unless the restored data has Kubernetes objects
/// @param storedBytes the number of bytes downloaded
/// @param at when the drill started
@Versioned(
        format = 1,
        positive = {"revision", "members"})
public record DrillRecord(
        String cluster,
        LineageId lineage,
        BackupId base,
        long revision,
        String target,
        String etcdVersion,
        int members,
        long keys,
        long hashKv,
        Optional<Problem> problem,
        Optional<Kubernetes> kubernetes,
        @JsonProperty("milliseconds") Timing timing,
        long storedBytes,
        String toolVersion,
        Instant at) {

    /// The result of reading every Kubernetes object. Each object is counted as one of `decoded`,
    /// `undecodable`, `kms`, `unchecked` and `undecryptable`.
    ///
    /// @param decrypted the decoded objects that were encrypted at rest
    /// @param retired the decrypted objects whose key is in no node's newest files
    /// @param undecodable malformed objects, and those in an encoding that Quorate does not know
    /// @param kms encrypted objects whose key is in a key management service
    /// @param unchecked encrypted objects for which there were no saved files, or no identity
    /// @param undecryptable encrypted objects that no saved key decrypts
    /// @param files the newest saved files of each control plane node
    public record Kubernetes(
            long objects,
            long decoded,
            long decrypted,
            long retired,
            long undecodable,
            long kms,
            long unchecked,
            long undecryptable,
            List<SavedFiles> files) {
        /// Describes the objects that were not shown to be readable, unless they fail the drill.
        public List<String> limitations() {
            var lines = new ArrayList<String>();
            if (unchecked > 0) {
                lines.add(
                        Text.count(unchecked, "encrypted object")
                                + " not checked: "
                                + (files.isEmpty()
                                        ? "no control plane files are saved"
                                        : "no identity opens the saved keys"));
            }
            if (kms > 0) {
                lines.add(
                        Text.count(kms, "encrypted object")
                                + " not checked: only the API server can use a KMS key");
            }
            if (retired > 0) {
                lines.add(
                        Text.count(retired, "object")
                                + " can be decrypted only with a key that the newest saved files no"
                                + " longer have");
            }
            if (undecodable > 0) {
                lines.add(Text.count(undecodable, "object") + " cannot be decoded");
            }
            return lines;
        }
    }

    /// @param savedAt when the node's files were last seen to change
    public record SavedFiles(String node, Instant savedAt) {}

    /// @param compare the duration of the key comparison, which a real restore skips
    public record Timing(@JsonUnwrapped Phases phases, Duration compare) {}

    /// The duration of each restore phase; zero for phases that were not reached.
    public record Phases(
            Duration fetch, Duration rebuild, Duration install, Duration start, Duration verify) {
        /// Truncates to the stored precision, so that the total is the same after reading the
        /// record back.
        public Phases {
            fetch = fetch.truncatedTo(ChronoUnit.MILLIS);
            rebuild = rebuild.truncatedTo(ChronoUnit.MILLIS);
            install = install.truncatedTo(ChronoUnit.MILLIS);
            start = start.truncatedTo(ChronoUnit.MILLIS);
            verify = verify.truncatedTo(ChronoUnit.MILLIS);
        }

        /// Returns the recovery time.
        public Duration total() {
            return fetch.plus(rebuild).plus(install).plus(start).plus(verify);
        }

        /// Returns the durations by their stored phase names.
        public Map<String, Long> millis() {
            return Map.of(
                    "fetch", fetch.toMillis(),
                    "rebuild", rebuild.toMillis(),
                    "install", install.toMillis(),
                    "start", start.toMillis(),
                    "verify", verify.toMillis());
        }
    }

    public boolean passed() {
        return problem.isEmpty();
    }

    public Phases phases() {
        return timing.phases();
    }
}
