package dev.quorate.manager.spec.value;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;

/// An etcd cluster ID: 64 bits, shown in hexadecimal.
///
/// etcd derives the ID from the IDs of the first members (`genID` in
/// `server/etcdserver/api/membership/cluster.go`). Two clusters with the same peer URLs and cluster
/// token therefore have the same ID.
public record ClusterId(long value) {
    /// The value that etcd and imported snapshot files use for an unknown cluster.
    public static final ClusterId NONE = new ClusterId(0);

    /// @throws IllegalArgumentException if `text` is not a hexadecimal number of at most 64 bits
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public static ClusterId parse(String text) {
        return new ClusterId(Long.parseUnsignedLong(text, 16));
    }

    /// Returns 16 hexadecimal digits. Many JSON parsers would round a number of this size.
    @JsonValue
    @Override
    public String toString() {
        return "%016x".formatted(value);
    }
}
