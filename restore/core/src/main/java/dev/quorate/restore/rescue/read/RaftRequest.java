package dev.quorate.restore.rescue.read;

import java.util.ArrayList;
import java.util.List;

/// A decoded request of a log entry (`raft_internal.proto` and `rpc.proto`, the same in etcd 3.4 to
/// 3.7). Only etcd can tell whether it succeeded.
///
/// @param number the lease ID of a grant or revocation, or the revision of a compaction
/// @param puts those of both branches of a transaction; likewise `deletes`
/// @param guards the comparisons of a transaction that expect one exact number for one key
public record RaftRequest(
        Kind kind, long number, List<Put> puts, List<Delete> deletes, List<Guard> guards) {

    private static final int HEADER = 100;
    private static final int AUTH_FIRST = 1000;
    private static final int CLUSTER_FIRST = 1300;
    private static final int OPERATIONS_MAX = 100_000;
    private static final int DEPTH_MAX = 32;

    /// Authenticate, AuthStatus, and getting or listing users and roles.
    private static final List<Integer> AUTH_READS = List.of(1012, 1013, 1102, 1106, 1107, 1202);

    /// The kinds of request that a rescue tells apart.
    public enum Kind {
        /// Membership, versions, the v2 store, or the empty entry of a new leader.
        NOT_REPLAYED,
        KEYS,
        COMPACTION,
        GRANT,
        REVOKE,
        ALARM,
        AUTH_CHANGE,
        OTHER
    }

    /// @param plain whether it depends on no comparison, lease or existing key
    public record Put(Bytes key, Bytes value, long lease, boolean plain) {}

    /// @param end empty for a single key
    public record Delete(Bytes key, Bytes end) {}

    /// A key's expected version or revision. 0 means that the key does not exist.
    public record Guard(Bytes key, Target target, long expected) {}

    /// The numbers that a guard compares, in the order of `Compare.CompareTarget`.
    public enum Target {
        VERSION,
        CREATE_REVISION,
        MOD_REVISION
    }

    static RaftRequest of(Bytes data) {
        var fields = new Message(data);
        int highest = fields.highest();
        if (!fields.has(HEADER) || highest >= CLUSTER_FIRST) {
            return of(Kind.NOT_REPLAYED, 0);
        }
        if (highest >= AUTH_FIRST) {
            return of(AUTH_READS.contains(highest) ? Kind.OTHER : Kind.AUTH_CHANGE, 0);
        }
        if (fields.has(4) || fields.has(5) || fields.has(6)) {
            var request =
                    new RaftRequest(
                            Kind.KEYS, 0, new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
            request.addOperation(fields, 4, 0);
            return request;
        }
        if (fields.has(7)) {
            return of(Kind.COMPACTION, fields.message(7).number(1));
        }
        if (fields.has(8)) {
            return of(Kind.GRANT, fields.message(8).number(2));
        }
        if (fields.has(9)) {
            return of(Kind.REVOKE, fields.message(9).number(1));
        }
        return of(fields.message(10).number(1) > 0 ? Kind.ALARM : Kind.OTHER, 0);
    }

    private static RaftRequest of(Kind kind, long number) {
        return new RaftRequest(kind, number, List.of(), List.of(), List.of());
    }

    /// @param put the field of a put. Those of a delete and a transaction follow it.
    private void addOperation(Message operation, int put, int depth) {
        if (depth > DEPTH_MAX || puts.size() + deletes.size() + guards.size() > OPERATIONS_MAX) {
            return;
        }
        if (operation.has(put)) {
            var fields = operation.message(put);
            puts.add(
                    new Put(
                            fields.bytes(1),
                            fields.bytes(2),
                            fields.number(3),
                            depth == 0
                                    && (fields.number(3) | fields.number(5) | fields.number(6))
                                            == 0));
        } else if (operation.has(put + 1)) {
            var fields = operation.message(put + 1);
            deletes.add(new Delete(fields.bytes(1), fields.bytes(2)));
        } else if (operation.has(put + 2)) {
            var transaction = operation.message(put + 2);
            transaction.repeated(1).forEach(compare -> addGuard(new Message(compare)));
            for (int branch = 2; branch <= 3; branch++) {
                transaction
                        .repeated(branch)
                        .forEach(each -> addOperation(new Message(each), 2, depth + 1));
            }
        }
    }

    private void addGuard(Message compare) {
        long target = compare.number(2);
        if (compare.number(1) == 0 && target >= 0 && target <= 2 && !compare.has(64)) {
            guards.add(
                    new Guard(
                            compare.bytes(3),
                            Target.values()[(int) target],
                            compare.number(4 + (int) target)));
        }
    }

    /// Returns whether the request creates a revision if it succeeds and finds its keys.
    public boolean writes() {
        return kind == Kind.REVOKE || !puts.isEmpty() || !deletes.isEmpty();
    }

    /// Returns whether the request could have produced a record.
    public boolean explains(KeyRecord record) {
        var key = record.key();
        if (!record.tombstone()) {
            // A put with `ignore_value` has no value.
            return puts.stream()
                    .filter(put -> put.key().sameAs(key))
                    .anyMatch(
                            put -> put.value().length() == 0 || put.value().sameAs(record.value()));
        }
        return kind == Kind.REVOKE
                || deletes.stream()
                        .anyMatch(delete ->
                                delete.end().length() == 0
                                        ? delete.key().sameAs(key)
                                        : delete.key().compareTo(key) <= 0);
    }
}
