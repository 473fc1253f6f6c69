package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Tests `bin/quorate` with a fake JRE, which has no compiler.
class LauncherTest {
    @TempDir Path directory;

    private Path jre = Path.of("");

    @BeforeEach
    void unpackJre() throws IOException {
        jre = directory.resolve("jre");
        var java = Files.createDirectories(jre.resolve("bin")).resolve("java");
        writeProgram(java, "echo started $(locale charmap) \"$@\"");
        Files.writeString(jre.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
    }

    private static void writeProgram(Path file, String line) throws IOException {
        Files.writeString(file, "#!/bin/sh\n" + line + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "C", "POSIX", "xx_XX.UTF-8", "C.UTF-8"})
    void packageRunsOnAJreWithUtf8(String language) throws Exception {
        assertThat(launch(unpackPackage(), language, "version")).contains("started UTF-8 ");
    }

    /// C1 starts fastest, but only C2 uses the processor's SHA-256 instructions.
    @ParameterizedTest
    @CsvSource({
        "backup list -c dev, 1",
        "backup schedule list -c dev, 1",
        "backup show 20260102T0304 -c dev, 4",
        "backup schedule run drill -c dev, 4",
        "restore keys --prefix / --latest -c dev, 4",
        "restore run --latest --as again --local 3 -c dev, 4",
        "dr drill -c dev, 4",
        "-v dr drill -c dev, 4",
        "daemon --verbose run, 4"
    })
    void enablesC2ForCommandsThatReadWholeDatabases(String command, int level) throws Exception {
        assertThat(launch(unpackPackage(), "", command))
                .containsPattern("TieredStopAtLevel=" + level + "(?!.*TieredStopAtLevel)");
    }

    private Path unpackPackage() throws IOException {
        var stateRoot = directory.resolve("package");
        Files.createFile(Files.createDirectories(stateRoot.resolve("lib")).resolve("quorate.jar"));
        return stateRoot.resolve("bin");
    }

    @Test
    void checkoutRequiresAJdk() throws Exception {
        var cli = Files.createDirectories(directory.resolve("checkout/cli"));
        Files.createFile(cli.resolveSibling("pom.xml"));

        assertThat(launch(cli.resolve("bin"), "", "version")).contains("bin/javac is missing");
    }

    @Test
    void firstBuildShowsEachModuleAndThenRunsTheCommand() throws Exception {
        var output =
                build(
                        """
                        echo '[INFO] Building Quorate: etcd-manager/core 0.1.0-SNAPSHOT     [3/9]'
                        echo '[INFO] Building jar: quorate.jar'
                        """);

        assertThat(output)
                .containsSubsequence("for the first time", " [3/9] etcd-manager/core\n", "started")
                .doesNotContain("INFO", "jar:");
    }

    @Test
    void failedBuildShowsTheErrorAndRunsNothing() throws Exception {
        var output = build("echo '[ERROR] cannot find symbol'; exit 1");

        assertThat(output)
                .contains("cannot find symbol", "the build failed")
                .doesNotContain("started");
    }

    /// A module that the launcher overlooks would run its old code without a message.
    @Test
    void changeInAnyModuleCausesABuildOnTheJdkThatWasFound() throws Exception {
        String maven = "echo \"[INFO] Building Quorate: $JAVA_HOME 1.0 [1/1]\"";
        var inputs = new ArrayList<Path>();
        for (String module : Checkout.modules()) {
            Path copy = directory.resolve("checkout").resolve(module);
            inputs.add(Files.createFile(Files.createDirectories(copy).resolve("pom.xml")));
            inputs.add(
                    Files.createFile(
                            Files.createDirectories(copy.resolve("src/main")).resolve("A.java")));
        }
        Path lib = Files.createDirectories(directory.resolve("checkout/cli/dist/target/lib"));
        Instant built = Instant.now().plus(Duration.ofDays(1));
        Files.setLastModifiedTime(Files.createFile(lib.resolve(".stamp")), FileTime.from(built));
        Files.createFile(lib.resolve("quorate.jar"));
        assertThat(build(maven)).doesNotContain("building");

        for (Path input : inputs) {
            Files.writeString(lib.resolve("quorate.jar"), "");
            Files.setLastModifiedTime(input, FileTime.from(built.plusSeconds(1)));
            assertThat(build(maven))
                    .as(input.toString())
                    .contains("the sources have changed", "[1/1] " + jre);
            Files.setLastModifiedTime(input, FileTime.from(built));
        }
    }

    /// Runs a command in a checkout, with a script in place of Maven.
    private String build(String maven) throws IOException, InterruptedException {
        var bin = Files.createDirectories(directory.resolve("checkout/cli/bin"));
        Files.writeString(directory.resolve("checkout/pom.xml"), "");
        for (var script :
                List.of("quorate", "find-java.sh", "build-checkout.sh", "install-package.sh")) {
            Files.copy(
                    Checkout.file("cli/bin").resolve(script),
                    bin.resolve(script),
                    StandardCopyOption.REPLACE_EXISTING);
        }
        writeProgram(jre.resolve("bin/javac"), "");
        writeProgram(jre.resolve("bin/mvn"), maven);
        var path = jre.resolve("bin") + ":" + System.getenv("PATH");
        return run(
                bin,
                "version",
                Map.of(
                        "PATH",
                        path,
                        "QUORATE_JDK",
                        jre.toString(),
                        "TMPDIR",
                        directory.toString()));
    }

    /// The script is patched to require a Java version that does not exist, and fake `id` and
    /// `apt-get` programs simulate root on Debian.
    @ParameterizedTest
    @CsvSource({"'', true", "/opt/chosen, false"})
    void checkoutInstallsMissingJdkUnlessJavaHomeIsSet(String chosen, boolean installed)
            throws Exception {
        var bin = Files.createDirectories(directory.resolve("checkout/cli/bin"));
        Files.createFile(directory.resolve("checkout/pom.xml"));
        for (var script : new String[] {"quorate", "install-package.sh"}) {
            Files.copy(Checkout.file("cli/bin").resolve(script), bin.resolve(script));
        }
        var finder = Files.readString(Checkout.file("cli/bin").resolve("find-java.sh"));
        Files.writeString(
                bin.resolve("find-java.sh"),
                finder.replaceFirst("java_wanted=\\d+", "java_wanted=99"));
        var programs = Files.createDirectory(directory.resolve("programs"));
        writeProgram(programs.resolve("id"), "echo 0");
        writeProgram(programs.resolve("apt-get"), "exit 100");
        var path = programs + ":" + System.getenv("PATH");

        var output =
                run(bin, "version", Map.of("PATH", path, "QUORATE_JDK", "", "JAVA_HOME", chosen));

        assertThat(output).contains("no JDK 99 found");
        assertThat(output.contains("running \"apt-get install openjdk-99-jdk-headless\""))
                .isEqualTo(installed);
    }

    private String launch(Path bin, String language, String command)
            throws IOException, InterruptedException {
        Files.createDirectories(bin);
        for (var script : new String[] {"quorate", "find-java.sh"}) {
            Files.copy(Checkout.file("cli/bin").resolve(script), bin.resolve(script));
        }
        return run(
                bin,
                command,
                Map.of(
                        "QUORATE_JDK",
                        jre.toString(),
                        "LC_ALL",
                        "",
                        "LC_CTYPE",
                        "",
                        "LANG",
                        language));
    }

    private static String run(Path bin, String command, Map<String, String> environment)
            throws IOException, InterruptedException {
        var line = new ArrayList<>(List.of(command.split(" ")));
        line.addFirst(bin.resolve("quorate").toString());
        var builder = new ProcessBuilder(line).redirectErrorStream(true);
        builder.environment().putAll(environment);
        var process = builder.start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return output;
    }
}
