package dev.quorate.backup.snapshot;

import dev.quorate.backup.snapshot.AuthState.Access;
import dev.quorate.backup.snapshot.AuthState.Permission;
import dev.quorate.backup.snapshot.AuthState.Role;
import dev.quorate.backup.snapshot.AuthState.User;
import dev.quorate.backup.snapshot.bolt.BoltBuckets;
import dev.quorate.backup.snapshot.bolt.BucketHeader;
import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.OffHeapBitSet;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.ProtobufReader;

import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Reads the `authUsers` and `authRoles` buckets (`api/authpb/auth.proto`, the same in etcd 3.4 to
/// 3.7).
final class AuthReader {

    /// Far above any real cluster's needs, but low enough that a crafted file cannot fill the heap.
    private static final long BYTES_MAX = 8L * 1024 * 1024;

    private static final int ITEMS_MAX = 100_000;

    private final BoltBuckets contents;
    private final FileBytes bytes;
    private long bytesLeft = BYTES_MAX;
    private int itemsLeft = ITEMS_MAX;

    AuthReader(BoltBuckets contents) {
        this.contents = contents;
        this.bytes = contents.bytes();
    }

    AuthState read(SnapshotState state, Arena arena) throws SnapshotException {
        var reached = contents.pageSet(arena);
        var buckets = contents.buckets(reached);
        var users = new ArrayList<User>();
        var roles = new ArrayList<Role>();
        Optional<BucketHeader> usersBucket = buckets.find(BucketName.AUTH_USERS);
        if (usersBucket.isPresent()) {
            forEach(
                    usersBucket.get(),
                    reached,
                    (offset, length) -> users.add(user(offset, length)));
        }
        Optional<BucketHeader> rolesBucket = buckets.find(BucketName.AUTH_ROLES);
        if (rolesBucket.isPresent()) {
            forEach(
                    rolesBucket.get(),
                    reached,
                    (offset, length) -> roles.add(role(offset, length)));
        }
        return new AuthState(
                state.authEnabled(), state.authRevision(), List.copyOf(users), List.copyOf(roles));
    }

    private User user(long offset, long length) throws SnapshotException {
        var name = "";
        var hash = "";
        var roles = new ArrayList<String>();
        var reader = reader(offset, length);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> name = text(reader);
                case 2 -> hash = text(reader);
                case 3 -> {
                    itemsLeft--;
                    roles.add(text(reader));
                }
                default -> reader.skip();
            }
        }
        return new User(name, new PasswordHash(hash), List.copyOf(roles));
    }

    private Role role(long offset, long length) throws SnapshotException {
        var name = "";
        var permissions = new ArrayList<Permission>();
        var reader = reader(offset, length);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> name = text(reader);
                case 2 -> {
                    long start = reader.bytes();
                    permissions.add(permission(start, reader.length()));
                }
                default -> reader.skip();
            }
        }
        return new Role(name, List.copyOf(permissions));
    }

    private Permission permission(long offset, long length) throws SnapshotException {
        long access = 0;
        var key = "";
        var rangeEnd = "";
        var reader = reader(offset, length);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> access = reader.number();
                case 2 -> key = text(reader);
                case 3 -> rangeEnd = text(reader);
                default -> reader.skip();
            }
        }
        if (access < 0 || access >= Access.values().length) {
            throw new SnapshotException(
                    Kind.RECORD_INVALID, offset, "unknown permission type %d".formatted(access));
        }
        return new Permission(Access.values()[(int) access], key, rangeEnd);
    }

    private String text(ProtobufReader reader) throws SnapshotException {
        long offset = reader.bytes();
        return new String(bytes.copy(offset, (int) reader.length()), StandardCharsets.UTF_8);
    }

    private ProtobufReader reader(long offset, long length) throws SnapshotException {
        itemsLeft--;
        if (itemsLeft < 0) {
            throw new SnapshotException(
                    Kind.RECORD_INVALID,
                    offset,
                    "more than %d users, roles and permissions".formatted(ITEMS_MAX));
        }
        var reader = new ProtobufReader(bytes, Kind.RECORD_INVALID);
        reader.start(offset, length);
        return reader;
    }

    private void forEach(BucketHeader bucket, OffHeapBitSet reached, RecordReader consumer)
            throws SnapshotException {

        var tree = contents.tree(reached, bucket);
        var leaf = tree.leaf();
        while (tree.next()) {
            for (int i = 0; i < leaf.count(); i++) {
                bytesLeft -= leaf.valueLength(i);
                if (bytesLeft < 0) {
                    throw new SnapshotException(
                            Kind.RECORD_INVALID,
                            leaf.elementOffset(i),
                            "more than %d bytes of users and roles".formatted(BYTES_MAX));
                }
                consumer.read(leaf.valueOffset(i), leaf.valueLength(i));
            }
        }
    }

    private interface RecordReader {
        void read(long offset, long length) throws SnapshotException;
    }
}
