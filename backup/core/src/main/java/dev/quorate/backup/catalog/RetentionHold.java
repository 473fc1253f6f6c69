package dev.quorate.backup.catalog;

import dev.quorate.Problem;
import dev.quorate.Text;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.Versioned;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The result of reading a backup's `hold.json`.
///
/// @param effective whether the hold counts; only retention decides whether it has expired
/// @param problem why the hold is untrusted or invalid, if it is
/// @param terms empty unless the hold is intact and signed by the backup's owner. A damaged hold
///   therefore has no name, and never expires.
public record RetentionHold(
        boolean effective, Optional<Problem> problem, Optional<HoldTerms> terms) {
    public static final RetentionHold NONE =
            new RetentionHold(false, Optional.empty(), Optional.empty());

    /// A hold whose content is not known.
    static final RetentionHold UNREAD = new RetentionHold(true, Optional.empty(), Optional.empty());

    public static RetentionHold of(HoldTerms terms) {
        return new RetentionHold(true, Optional.empty(), Optional.of(terms));
    }

    public Optional<String> name() {
        return terms.flatMap(HoldTerms::name);
    }

    public Optional<Instant> expiresAt() {
        return terms.flatMap(HoldTerms::expiresAt);
    }

    /// Returns whether the hold protects the backup until it is released.
    public boolean permanent() {
        return effective && expiresAt().isEmpty();
    }

    /// Returns whichever hold protects the backup for longer.
    public RetentionHold orLonger(RetentionHold other) {
        if (!other.effective) {
            return this;
        }
        if (!effective) {
            return other;
        }
        Instant end = expiresAt().orElse(Instant.MAX);
        return other.expiresAt().orElse(Instant.MAX).isAfter(end) ? other : this;
    }

    /// The content of `hold.json`.
    @Versioned(format = 1)
    public record Stored(
            String id,
            String reason,
            Optional<SplitBrain> splitBrain,
            Optional<String> name,
            Optional<Instant> expiresAt) {
        public static Stored of(BackupId id, HoldTerms terms) {
            return new Stored(
                    id.toString(),
                    terms.reason(),
                    Optional.empty(),
                    terms.name(),
                    terms.expiresAt());
        }

        public Stored with(SplitBrain writes) {
            return new Stored(id, reason, Optional.of(writes), name, expiresAt);
        }
    }

    /// The writes that members accepted beyond the source of an in-place restore or a quorum
    /// recovery.
    ///
    /// @param copies the quarantined data that was read, each as `HOST/DIRECTORY`
    /// @param keys the keys that were written in these revisions, and existed at the end
    /// @param deletions the deletions of keys in these revisions, unless they were compacted
    /// @param exact false if the data was damaged, so that it may lack writes
    /// @param accepted whether the operator has decided about the writes
    public record SplitBrain(
            List<String> copies,
            long firstRevision,
            long lastRevision,
            long keys,
            long deletions,
            boolean exact,
            boolean accepted) {
        public SplitBrain {
            copies = copies.stream().distinct().sorted().toList();
        }

        public SplitBrain asAccepted() {
            return new SplitBrain(
                    copies, firstRevision, lastRevision, keys, deletions, exact, true);
        }

        /// Combines two records of the same writes.
        public SplitBrain and(SplitBrain other) {
            return new SplitBrain(
                    Stream.concat(copies.stream(), other.copies.stream()).toList(),
                    firstRevision,
                    lastRevision,
                    keys,
                    deletions,
                    exact,
                    accepted || other.accepted);
        }

        /// Returns text such as `revisions 8 to 20 (12 keys, 1 deletion) from the old members on
        /// h1, h2`.
        public String describe() {
            String changes = Text.count(keys, "key");
            if (deletions > 0) {
                changes += ", " + Text.count(deletions, "deletion");
            }
            if (!exact) {
                changes += ", and possibly more in damaged data";
            }
            String hosts =
                    copies.stream()
                            .map(copy -> copy.split("/", 2)[0])
                            .distinct()
                            .collect(Collectors.joining(", "));
            return "revisions %d to %d (%s) from the old members on %s"
                    .formatted(firstRevision, lastRevision, changes, hosts);
        }
    }

    /// Reads a hold, and ignores it only if another key validly signed it. A hold with any other
    /// defect may be a corrupt copy of a real one, so it still protects the backup.
    ///
    /// @param owner the key that signed the backup
    public static RetentionHold read(
            BackupStore store, ObjectKey key, BackupId id, VerifyingKey owner) throws IOException {
        try {
            return readOrFail(store, key, id, owner);
        } catch (UnreadableException mayBeReal) {
            return UNREAD;
        }
    }

    /// Like [#read], for a caller that needs the terms.
    ///
    /// @throws UnreadableException if the store does not return the hold
    public static RetentionHold readOrFail(
            BackupStore store, ObjectKey key, BackupId id, VerifyingKey owner) throws IOException {
        try {
            var json = SignedJson.read(store, key);
            var untrusted = json.signatureStatus().problem("the hold", owner);
            if (untrusted.isPresent()) {
                if (json.signatureStatus().isRevokedBy(owner)) {
                    // The operator may have placed it after a leak.
                    return invalidButEffective(untrusted.get().text());
                }
                return json.signatureStatus() instanceof SignatureStatus.Signed
                        ? new RetentionHold(
                                false,
                                untrusted
                                        .map(why -> why + "; the hold is ignored")
                                        .map(Problem::new),
                                Optional.empty())
                        : invalidButEffective(untrusted.get().text());
            }
            Stored hold = json.as(Stored.class);
            return hold.id().equals(id.toString())
                    ? of(new HoldTerms(hold.name(), hold.reason(), hold.expiresAt()))
                    : invalidButEffective(
                            "stored under the wrong name: it is the hold of backup %s"
                                    .formatted(hold.id()));
        } catch (NoSuchFileException released) {
            return NONE;
        } catch (DocumentException damaged) {
            return invalidButEffective("cannot be read: " + damaged.getMessage());
        }
    }

    private static RetentionHold invalidButEffective(String problem) {
        return new RetentionHold(
                true,
                Optional.of(new Problem(problem + "; the backup is still treated as held")),
                Optional.empty());
    }
}
