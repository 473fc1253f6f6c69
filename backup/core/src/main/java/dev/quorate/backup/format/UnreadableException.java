package dev.quorate.backup.format;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.store.ObjectKey;

/// Signals that a store responds, but does not return one object. This says nothing about the
/// object's content, so it never counts as damage or loss.
///
/// It is not an `IOException`, so that no handler of damaged data can catch it by accident. Code
/// that does not name it fails with the store's error, as it does in an outage.
public final class UnreadableException extends OperatorException {
    private static final long serialVersionUID = 1;

    private final transient ObjectKey key;

    private UnreadableException(
            ObjectKey key, ErrorCode code, String problem, Remedy remedy, Exception cause) {
        super(code, problem, "The object is not known to be damaged.", remedy, cause);
        this.key = key;
    }

    static UnreadableException of(ObjectKey key, long atByte, Exception cause) {
        var place = atByte == 0 ? key.text() : "%s at byte %d".formatted(key, atByte);
        var problem = "cannot read %s: %s".formatted(place, cause.getMessage());
        if (cause instanceof OperatorException refusal) {
            var code = isCold(refusal) ? refusal.code() : ErrorCode.OBJECT_UNREADABLE;
            return new UnreadableException(key, code, problem, refusal.remedy(), cause);
        }
        return new UnreadableException(
                key,
                ErrorCode.OBJECT_UNREADABLE,
                problem,
                Remedy.check("check the backup store and its disks, then run the command again"),
                cause);
    }

    static boolean isCold(Exception failure) {
        return failure instanceof OperatorException refusal
                && refusal.code() == ErrorCode.OBJECT_IN_COLD_STORAGE;
    }

    /// Returns whether the object is in an archive storage class, such as Glacier.
    public boolean cold() {
        return isCold(this);
    }

    public ObjectKey key() {
        return key;
    }
}
