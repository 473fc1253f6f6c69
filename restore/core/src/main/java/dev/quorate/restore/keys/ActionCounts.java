package dev.quorate.restore.keys;

/// The number of keys for each [KeyAction].
public record ActionCounts(
        long create, long update, long delete, long unchanged, long conflict, long leased) {
    static final ActionCounts ZERO = new ActionCounts(0, 0, 0, 0, 0, 0);

    public long total() {
        return create + update + delete + unchanged + conflict + leased;
    }

    ActionCounts plus(KeyAction action) {
        return new ActionCounts(
                action == KeyAction.CREATE ? create + 1 : create,
                action == KeyAction.UPDATE ? update + 1 : update,
                action == KeyAction.DELETE ? delete + 1 : delete,
                action == KeyAction.UNCHANGED ? unchanged + 1 : unchanged,
                action == KeyAction.CONFLICT ? conflict + 1 : conflict,
                action == KeyAction.LEASED ? leased + 1 : leased);
    }
}
