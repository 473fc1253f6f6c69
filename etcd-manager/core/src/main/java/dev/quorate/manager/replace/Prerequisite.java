package dev.quorate.manager.replace;

import dev.quorate.OperatorException;

import java.io.IOException;

/// One condition of an in-place restore that can be checked before the restore.
///
/// @param subject names it among the checks that were left out, such as `the files on the volumes`
/// @param readOnly false if the check has to create something, such as a Job
public record Prerequisite(String subject, boolean readOnly, Check check) {
    /// A check throws the error that the restore would meet.
    public interface Check {
        void run() throws IOException, InterruptedException;
    }

    public static Prerequisite readOnly(String subject, Check check) {
        return new Prerequisite(subject, true, check);
    }

    /// Returns a prerequisite that is already known to fail with this error.
    public static Prerequisite unmet(String subject, OperatorException error) {
        return readOnly(
                subject,
                () -> {
                    throw error;
                });
    }

    public static Prerequisite withSideEffects(String subject, Check check) {
        return new Prerequisite(subject, false, check);
    }
}
