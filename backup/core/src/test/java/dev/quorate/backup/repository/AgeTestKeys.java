package dev.quorate.backup.repository;

import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Provides age keys for tests.
public final class AgeTestKeys {
    public static final String RECIPIENT =
            "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj";
    static final String RIGHT =
            "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX";
    static final String WRONG =
            "AGE-SECRET-KEY-15RQHCLQ9TE9UAJNAVPVM4D0JNEWPQXQZQS3Z2TLDNKR8SXA3EWLQ6WHRKS";
    public static final AgeRecipients RECIPIENTS = new AgeRecipients(List.of(RECIPIENT));

    private AgeTestKeys() {}

    public static AgeIdentities right(Path directory) throws IOException {
        return AgeIdentities.read(Files.writeString(directory.resolve("right"), RIGHT));
    }

    public static AgeIdentities wrong(Path directory) throws IOException {
        return AgeIdentities.read(Files.writeString(directory.resolve("wrong"), WRONG));
    }
}
