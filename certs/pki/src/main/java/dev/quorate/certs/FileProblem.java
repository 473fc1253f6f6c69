package dev.quorate.certs;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;

/// The reasons why a certificate or key file is unusable.
enum FileProblem {
    MISSING(ErrorCode.FILE_NOT_FOUND),
    UNREADABLE(ErrorCode.IO_ERROR),
    INVALID(ErrorCode.CREDENTIALS_INVALID),
    UNSAFE(ErrorCode.CREDENTIALS_UNSAFE),
    MISMATCH(ErrorCode.KEY_MISMATCH);

    private final ErrorCode code;

    FileProblem(ErrorCode code) {
        this.code = code;
    }

    OperatorException at(Path file, String problem, Remedy remedy) {
        return at(file, problem, remedy, null);
    }

    OperatorException at(Path file, String problem, Remedy remedy, @Nullable Throwable cause) {
        return code.error(file + " " + problem, "No file was changed.", remedy, cause);
    }
}
