package dev.quorate.restore.keys;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.KeyText;
import dev.quorate.backup.inspect.KeyScope;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/// The counts and the first keys of a [KeyPlan], in bounded memory.
public final class KeySummary {
    private static final int FIRST_KEYS = 10;

    /// Keys below further prefixes count for the prefix of the selection.
    private static final int PREFIXES_MAX = 1000;

    private final byte[] selected;
    private final SortedMap<byte[], ActionCounts> byPrefix = new TreeMap<>(Arrays::compareUnsigned);
    private final Map<KeyAction, NavigableMap<byte[], PlannedKey>> first =
            new EnumMap<>(KeyAction.class);
    private ActionCounts counts = ActionCounts.ZERO;
    private long conflictingDeletions;

    /// @param prefix as printable text
    public record PrefixCounts(String prefix, @JsonUnwrapped ActionCounts counts) {}

    KeySummary(KeyScope scope) {
        this.selected =
                switch (scope) {
                    case KeyScope.Prefix(var prefix) -> prefix;
                    case KeyScope.Key(var key) -> key;
                };
        for (KeyAction action : KeyAction.values()) {
            first.put(action, new TreeMap<>(Arrays::compareUnsigned));
        }
    }

    void add(PlannedKey key) {
        counts = counts.plus(key.action());
        if (key.action() == KeyAction.CONFLICT && key.value().isEmpty()) {
            conflictingDeletions++;
        }

        byte[] prefix = prefixOf(key.key());
        if (byPrefix.size() >= PREFIXES_MAX && !byPrefix.containsKey(prefix)) {
            prefix = selected;
        }
        byPrefix.put(prefix, byPrefix.getOrDefault(prefix, ActionCounts.ZERO).plus(key.action()));

        NavigableMap<byte[], PlannedKey> lowest = Objects.requireNonNull(first.get(key.action()));
        lowest.put(key.key(), key.shortened());
        if (lowest.size() > FIRST_KEYS) {
            lowest.pollLastEntry();
        }
    }

    /// Returns the directory one level below the selection, or the selection for a key without one.
    private byte[] prefixOf(byte[] key) {
        for (int i = selected.length + 1; i < key.length; i++) {
            if (key[i] == '/') {
                return Arrays.copyOf(key, i + 1);
            }
        }
        return selected;
    }

    public ActionCounts counts() {
        return counts;
    }

    /// Returns the counts in the order of the prefixes. Each key counts for one prefix.
    public List<PrefixCounts> prefixes() {
        return byPrefix.entrySet().stream()
                .map(entry -> new PrefixCounts(KeyText.of(entry.getKey()), entry.getValue()))
                .toList();
    }

    /// Returns the lowest keys with an action, with the beginnings of their values.
    public List<PlannedKey> first(KeyAction action) {
        return List.copyOf(Objects.requireNonNull(first.get(action)).values());
    }

    /// Returns the number of keys that a policy puts or deletes.
    public long writes(OnConflict policy) {
        long certain = counts.create() + counts.update() + counts.delete();
        return switch (policy) {
            case FAIL -> counts.conflict() == 0 ? certain : 0;
            case SKIP -> certain;
            case OVERWRITE -> certain + counts.conflict();
        };
    }

    /// Returns how many of the [#writes] are deletions.
    public long deletions(OnConflict policy) {
        if (writes(policy) == 0) {
            return 0;
        }
        return counts.delete() + (policy == OnConflict.OVERWRITE ? conflictingDeletions : 0);
    }
}
