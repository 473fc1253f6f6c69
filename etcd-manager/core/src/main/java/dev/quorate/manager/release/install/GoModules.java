package dev.quorate.manager.release.install;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.io.DiskReserve;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ExternalCommand;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Builds etcd from its Go modules, if a Go toolchain is on the `PATH`.
///
/// `go install` fails because etcd's modules have replace directives, so the build uses its own
/// module that requires all three. Go's checksum database verifies the sources, and it is enabled
/// regardless of the user's settings.
final class GoModules implements BinarySource {
    /// An estimate for the modules, the object files and the binaries.
    private static final long BUILD_BYTES = 1L << 30;

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration TIDY_LIMIT = Duration.ofMinutes(10);
    private static final Duration BUILD_LIMIT = Duration.ofMinutes(20);

    /// Go hides the password of a URL, unless it cannot parse the URL.
    private static final Pattern UNPARSED_LOGIN = Pattern.compile("parse \".*@");

    private static final Pattern NOT_SERVED =
            Pattern.compile(
                    "unknown revision|invalid version|not found|not available|404 |410 Gone");

    private static final String TOOLS =
            """
            //go:build tools

            package tools

            import (
            	_ "go.etcd.io/etcd/etcdctl/v3"
            	_ "go.etcd.io/etcd/etcdutl/v3"
            	_ "go.etcd.io/etcd/server/v3"
            )
            """;

    private final Machine machine;
    private final Platform platform;

    GoModules(Machine machine, Platform platform) {
        this.machine = machine;
        this.platform = platform;
    }

    @Override
    public ReleaseOrigin origin() {
        return ReleaseOrigin.GO_MODULES;
    }

    @Override
    public String title() {
        return "Go modules";
    }

    @Override
    public String fetch(EtcdVersion version, Workspace workspace, ReleaseProgress progress)
            throws IOException, InterruptedException {
        if (!version.restoresWithEtcdutl()) {
            throw new IOException(
                    "etcd %s cannot be built from its modules".formatted(version.line()));
        }
        var go = machine.program("go").orElseThrow(() -> new IOException("go not found in PATH"));
        // Go treats all subdirectories as part of a module, so the module gets its own directory.
        var module = Files.createDirectory(workspace.scratch().resolve("module"));
        var build = new Build(go, module, workspace.release(), environment(workspace.scratch()));
        progress.phase("Searching the Go module proxy for etcd " + version);
        build.checkAvailable(version);
        DiskReserve.require(workspace.scratch(), BUILD_BYTES);
        progress.phase("Downloading etcd's Go modules");
        Files.writeString(module.resolve("go.mod"), goMod(version));
        Files.writeString(module.resolve("tools.go"), TOOLS);
        build.run(TIDY_LIMIT, "mod", "tidy");
        for (var binary : EtcdBinary.of(version)) {
            progress.phase("Building %s %s".formatted(binary.fileName(), version));
            build.compile(binary);
        }
        return "go.etcd.io/etcd v%s, %s".formatted(version, build.toolchain());
    }

    private static String path(EtcdBinary binary) {
        return switch (binary) {
            case ETCD -> "go.etcd.io/etcd/server/v3";
            case ETCDCTL -> "go.etcd.io/etcd/etcdctl/v3";
            case ETCDUTL -> "go.etcd.io/etcd/etcdutl/v3";
        };
    }

    private static String goMod(EtcdVersion version) {
        var requirements = new StringBuilder();
        for (var binary : EtcdBinary.of(version)) {
            requirements.append("\t%s v%s\n".formatted(path(binary), version));
        }
        return "module quorate.dev/etcd\n\ngo 1.24\n\nrequire (\n" + requirements + ")\n";
    }

    private Map<String, String> environment(Path scratch) throws IOException {
        var environment = new TreeMap<>(machine.scrubbedEnvironment());
        environment.put("GO111MODULE", "on");
        environment.put("GOWORK", "off");
        environment.put("CGO_ENABLED", "0");
        environment.put("GOOS", platform.os());
        environment.put("GOARCH", platform.arch());
        environment.put("GOTMPDIR", scratch.toString());
        environment.put("GOFLAGS", "-buildvcs=false");
        if (environment.getOrDefault("GOSUMDB", "off").equals("off")) {
            environment.put("GOSUMDB", "sum.golang.org");
        }
        // Override these instead of unsetting them, because Go also reads them from its settings
        // file.
        environment.put("GONOSUMDB", "none.invalid");
        environment.put("GOINSECURE", "none.invalid");
        if (machine.variable("HOME").isEmpty()) {
            environment.put("HOME", Files.createDirectory(scratch.resolve("home")).toString());
            // Go makes its module cache read-only, but the scratch directory must be deletable.
            environment.put("GOFLAGS", "-buildvcs=false -modcacherw");
        }
        return environment;
    }

    private record Build(Path go, Path module, Path release, Map<String, String> environment) {
        /// Fails fast if the proxy is unreachable or lacks the version. It serves only the newer
        /// patch releases of each minor version.
        void checkAvailable(EtcdVersion version) throws IOException, InterruptedException {
            var wanted = path(EtcdBinary.ETCD) + "@v" + version;
            var result = start(QUERY_TIMEOUT, "list", "-m", wanted);
            if (!result.succeeded()) {
                throw new IOException(
                        NOT_SERVED.matcher(result.output()).find()
                                ? "the module proxy does not have %s; it lacks many older patches (%s)"
                                        .formatted(wanted, result.lastLine())
                                : result.lastLine());
            }
        }

        void compile(EtcdBinary binary) throws IOException, InterruptedException {
            var output = release.resolve(binary.fileName()).toString();
            // The linker discards the debug information, so the compiler need not produce it.
            run(
                    BUILD_LIMIT,
                    "build",
                    "-trimpath",
                    "-gcflags=all=-dwarf=false",
                    "-ldflags=-s -w",
                    "-o",
                    output,
                    path(binary));
        }

        String toolchain() throws IOException, InterruptedException {
            return run(QUERY_TIMEOUT, "env", "GOVERSION").lastLine();
        }

        ExternalCommand.Result run(Duration limit, String... arguments)
                throws IOException, InterruptedException {
            var result = start(limit, arguments);
            if (!result.succeeded()) {
                throw new IOException(
                        "go %s failed: %s".formatted(arguments[0], result.lastLine()));
            }
            return result;
        }

        private ExternalCommand.Result start(Duration limit, String... arguments)
                throws IOException, InterruptedException {
            var all = new ArrayList<>(List.of(go.toString()));
            all.addAll(List.of(arguments));
            ExternalCommand.Result result =
                    new ExternalCommand(all, module, environment).run(limit);
            if (!result.succeeded() && UNPARSED_LOGIN.matcher(result.output()).find()) {
                throw ErrorCode.CONFIG_INVALID.error(
                        "GOPROXY or another setting of Go has an invalid URL",
                        "Nothing was installed or changed.",
                        Remedy.check(
                                "correct the URL, with special characters in its password"
                                        + " percent-encoded"));
            }
            return result;
        }
    }
}
