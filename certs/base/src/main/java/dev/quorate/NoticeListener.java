package dev.quorate;

/// Receives messages that are not part of a result. A message has no prefix and no indentation,
/// because only a front end knows how to show its kind.
public interface NoticeListener {
    /// The meaning of a message.
    enum Kind {
        NOTE,
        /// An item that belongs to the previous message.
        DETAIL,
        /// A side effect that the operator may not expect.
        REMARK,
        WARNING,
        /// Commands to run, one per line.
        NEXT,
        DONE,
        SKIPPED,
        WAITING
    }

    default void report(Kind kind, String message) {}

    default void note(String message) {
        report(Kind.NOTE, message);
    }

    default void remark(String message) {
        report(Kind.REMARK, message);
    }

    default void warning(String message) {
        report(Kind.WARNING, message);
    }

    default void next(Remedy remedy) {
        report(Kind.NEXT, remedy.text());
    }

    default void done(String step) {
        report(Kind.DONE, step);
    }
}
