package dev.quorate.tests.support;

import java.io.IOException;

/// Installs a program from conda-forge into the cache on first use.
public final class CondaProgram {
    private CondaProgram() {}

    /// Returns the program's path, or skips the test if micromamba is missing.
    public static String install(String program, String packageName, String version)
            throws IOException, InterruptedException {
        return TestCache.program("conda-program", program, packageName, version);
    }
}
