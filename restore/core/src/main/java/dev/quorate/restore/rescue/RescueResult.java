package dev.quorate.restore.rescue;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.KeyText;
import dev.quorate.Text;
import dev.quorate.backup.kubernetes.ResourceKey;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Describes a rescued snapshot file.
///
/// @param hashKv the HashKV at `revision`, unsigned as etcdctl prints it
/// @param source the data that was used, in words
/// @param uncommittedEntries the replayed requests above the stored commit index
/// @param unusedEntries the readable requests that were not replayed, because a gap precedes them
/// @param notes what the operator must know, including the limits of every verdict
/// @param remarks those of the notes that describe consequences of damage
public record RescueResult(
        Verdict verdict,
        long revision,
        long keys,
        long hashKv,
        String source,
        long uncommittedEntries,
        long unusedEntries,
        Lost lost,
        Doubtful doubtful,
        List<String> notes,
        @JsonIgnore List<String> remarks) {

    /// Returns whether damage has left no key. A cluster may also have had none.
    public boolean empty() {
        return keys == 0 && verdict != Verdict.EXACT;
    }

    /// @param revisions keys that were last written in these ranges are missing, if there were any
    /// @param names the missing keys that the log mentions
    public record Lost(List<Range> revisions, @JsonUnwrapped Names names) {}

    /// The keys that come from unreferenced pages, and so may have been deleted or changed.
    public record Doubtful(boolean included, @JsonUnwrapped Names names) {}

    /// A range of revisions, including both ends.
    public record Range(long from, long to) {}

    /// @param keys up to 50,000 of them
    public record Names(long keyCount, List<Name> keys) {}

    /// @param key as [KeyText] prints it, shortened to 400 characters
    /// @param object the Kubernetes object, such as `secrets/db in namespace shop`
    public record Name(String key, Optional<String> object) {}

    /// Collects [Names].
    static final class NameList {

        private static final int NAMES_MAX = 50_000;
        private static final int LENGTH_MAX = 400;

        private final List<Name> names = new ArrayList<>();
        private long count;

        void add(byte[] key) {
            if (count++ < NAMES_MAX) {
                Optional<String> object = Optional.empty();
                if (key.length <= LENGTH_MAX) {
                    object = ResourceKey.parse(key).map(ResourceKey::text);
                }
                names.add(new Name(Text.shortened(KeyText.of(key), LENGTH_MAX), object));
            }
        }

        Names names() {
            return new Names(count, List.copyOf(names));
        }
    }
}
