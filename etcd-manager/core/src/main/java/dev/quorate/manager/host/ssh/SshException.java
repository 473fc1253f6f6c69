package dev.quorate.manager.host.ssh;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import java.io.IOException;
import java.util.Optional;

/// An SSH failure that does not show that the machine is down, and so never leads to its
/// replacement.
public final class SshException extends IOException {
    private final OperatorException error;

    SshException(OperatorException error) {
        super(error.problem(), error);
        this.error = error;
    }

    /// Returns whether the call waited for a host that did not answer.
    boolean isTimeout() {
        return error.code() == ErrorCode.SSH_TIMEOUT || error.code() == ErrorCode.SSH_LOGIN_TIMEOUT;
    }

    /// Returns whether the login or sudo was denied.
    boolean isRejection() {
        return error.code() == ErrorCode.SSH_LOGIN_FAILED
                || error.code() == ErrorCode.SSH_SUDO_FAILED;
    }

    /// Returns the steps that fix the login, or empty unless the host answered.
    public Optional<Remedy> refusalRemedy() {
        boolean refused =
                isRejection()
                        || error.code() == ErrorCode.SSH_HOST_KEY_CHANGED
                        || error.code() == ErrorCode.SSH_HOST_KEY_UNKNOWN
                        || error.code() == ErrorCode.SSH_REFUSED;
        if (!refused) {
            return Optional.empty();
        }
        return Optional.of(error.remedy().without(Remedy.RETRY.steps()::contains));
    }

    /// Returns the error that a command shows.
    public OperatorException error() {
        return error;
    }
}
