package dev.quorate.backup.snapshot;

import java.util.List;

/// The authentication settings, users and roles in a snapshot.
///
/// @param revision the auth revision, which each change to users or roles increments
public record AuthState(boolean enabled, long revision, List<User> users, List<Role> roles) {

    public record User(String name, PasswordHash password, List<String> roles) {}

    public record Role(String name, List<Permission> permissions) {}

    /// A role's permission for a key range.
    ///
    /// @param rangeEnd empty for a single key
    public record Permission(Access access, String key, String rangeEnd) {}

    /// etcd's permission types, in the order of their protobuf numbers.
    public enum Access {
        READ,
        WRITE,
        READWRITE
    }
}
