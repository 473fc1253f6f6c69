package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;

/// Installs a program from conda-forge into the cache on first use.
public final class CondaProgram {
    private CondaProgram() {}

    /// Returns the program's path, or skips the test if micromamba is missing.
    public static String install(String program, String packageName, String version)
            throws IOException, InterruptedException {
        var path = System.getProperty("quorate.root") + "/src/test/conda-program";
        var script =
                new ProcessBuilder(path, program, packageName, version)
                        .redirectErrorStream(true)
                        .start();
        var output = script.inputReader().readAllLines();
        assumeTrue(script.waitFor() != 77, String.join("\n", output));
        assertThat(script.exitValue()).as(output.toString()).isZero();
        return output.getLast();
    }
}
