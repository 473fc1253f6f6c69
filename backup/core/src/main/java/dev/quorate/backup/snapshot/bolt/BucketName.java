package dev.quorate.backup.snapshot.bolt;

import java.util.List;

/// The names of etcd's buckets (`server/storage/schema/bucket.go`), the same in 3.4 to 3.7.
public final class BucketName {

    public static final String ALARM = "alarm";
    public static final String AUTH = "auth";
    public static final String AUTH_ROLES = "authRoles";
    public static final String AUTH_USERS = "authUsers";
    public static final String CLUSTER = "cluster";
    public static final String KEY = "key";
    public static final String LEASE = "lease";
    public static final String MEMBERS = "members";
    public static final String MEMBERS_REMOVED = "members_removed";
    public static final String META = "meta";

    /// All buckets, in the order of their names.
    public static final List<String> ALL =
            List.of(
                    ALARM,
                    AUTH,
                    AUTH_ROLES,
                    AUTH_USERS,
                    CLUSTER,
                    KEY,
                    LEASE,
                    MEMBERS,
                    MEMBERS_REMOVED,
                    META);

    /// The buckets besides `key` that decide the outcome of a request.
    public static final List<String> STATE = List.of(LEASE, ALARM, AUTH, AUTH_USERS, AUTH_ROLES);

    /// The buckets that every etcd version creates at startup.
    static final List<String> REQUIRED = List.of(AUTH, KEY, LEASE, MEMBERS, META);

    private BucketName() {}
}
