package dev.quorate.restore.rescue.read;

import com.fasterxml.jackson.annotation.JsonValue;

import java.util.List;
import java.util.Locale;

/// One finding in a data directory.
///
/// @param description one or two sentences in plain words
/// @param etcdErrors parts of the errors with which etcd 3.4 to 3.7 refuses to start because of it
public record Damage(String directory, Kind kind, String description, List<String> etcdErrors) {

    private static final String NO_SNAPSHOT_FILE = "failed to find database snapshot file";

    /// The kinds of damage. Their names are part of the JSON output.
    public enum Kind {
        DATABASE_MISSING(NO_SNAPSHOT_FILE),
        DATABASE_EMPTY(NO_SNAPSHOT_FILE),
        DATABASE_OUTDATED(NO_SNAPSHOT_FILE),
        DATABASE_META("invalid database", "checksum error", "file size too small"),
        DATABASE_TRUNCATED("unexpected fault address", "file size too small"),
        DATABASE_PAGES(
                "Page expected to be",
                "failed to get all reachable pages",
                "failed to unmarshal mvccpb.KeyValue",
                NO_SNAPSHOT_FILE),
        FILE_CHECKSUM("expected sha256"),
        LOG_MISSING("has already been bootstrapped", "wal: file not found"),
        LOG_DAMAGED("crc mismatch", "max entry size limit exceeded", "unexpected EOF"),
        LOG_TORN("unexpected EOF"),
        RAFT_SNAPSHOT("wal: file not found"),
        CORRUPT_ALARM("etcdserver: corrupt cluster");

        @SuppressWarnings("ImmutableEnumChecker")
        private final List<String> errors;

        Kind(String... errors) {
            this.errors = List.of(errors);
        }

        @JsonValue
        public String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    Damage(String directory, Kind kind, String description) {
        this(directory, kind, description, kind.errors);
    }
}
