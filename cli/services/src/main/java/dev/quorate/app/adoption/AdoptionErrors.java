package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/// Builds the errors for connection settings that cannot be used.
final class AdoptionErrors {
    static final String UNCHANGED = "Nothing was registered.";

    private AdoptionErrors() {}

    static OperatorException badInput(ErrorCode code, String problem, Remedy remedy) {
        return code.error(problem, UNCHANGED, remedy).as(Failure.BAD_INPUT);
    }

    /// @param what names the file, for example `the key file`
    static OperatorException unreadable(String what, Path file, IOException cause) {
        var problem = "cannot read %s %s: ".formatted(what, file);
        if (cause instanceof AccessDeniedException) {
            return badInput(
                    ErrorCode.CREDENTIALS_INVALID,
                    problem
                            + "permission denied for user "
                            + System.getProperty("user.name")
                            + owner(file),
                    Remedy.repeatAsRoot());
        }
        return badInput(
                ErrorCode.CREDENTIALS_INVALID,
                problem
                        + (cause instanceof NoSuchFileException
                                ? "no such file"
                                : cause.getMessage()),
                Remedy.check("check the path"));
    }

    /// Names the owner of the file, or of the closed directory that hides it.
    private static String owner(Path file) {
        try {
            return " (%s is owned by %s)".formatted(file, Files.getOwner(file).getName());
        } catch (IOException e) {
            var parent = file.getParent();
            return parent == null ? "" : owner(parent);
        }
    }
}
