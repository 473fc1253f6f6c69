package dev.quorate.backup.store.s3;

/// The S3 operations in use, with the permission that each requires.
enum S3Operation {
    LIST("s3:ListBucket", false),
    GET("s3:GetObject", false),
    HEAD("s3:GetObject", false),
    LIST_VERSIONS("s3:ListBucketVersions", false),
    GET_VERSION("s3:GetObjectVersion", false),
    PUT("s3:PutObject", true),
    ABORT("s3:AbortMultipartUpload", true),
    LIST_UPLOADS("s3:ListBucketMultipartUploads", false),
    DELETE("s3:DeleteObject", true);

    private final String permission;
    private final boolean writes;

    S3Operation(String permission, boolean writes) {
        this.permission = permission;
        this.writes = writes;
    }

    /// Returns the policy action to grant, on the bucket or on its objects.
    String permission() {
        return permission;
    }

    boolean writes() {
        return writes;
    }

    boolean onBucket() {
        return this == LIST || this == LIST_UPLOADS || this == LIST_VERSIONS;
    }
}
