package dev.quorate.tests.support;

import dev.quorate.manager.simulation.TestTier;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

/// The etcd release of adopted clusters. A real cluster rarely runs the patch release that Quorate
/// has, so this one is kept in a cache that Quorate does not search.
public final class AdoptedRelease {
    /// The release that Quorate has.
    public static final String QUORATE_VERSION = "3.6.18";

    /// The quick tiers have no time to compile a second release. The stored data of earlier Quorate
    /// releases is from this one too.
    public static final String VERSION =
            TestTier.current().isThorough() ? "3.6.16" : QUORATE_VERSION;

    /// Variables with which Quorate can neither download nor compile a release.
    public static final Map<String, String> OFFLINE =
            Map.of(
                    "QUORATE_ETCD_MIRROR",
                    "file:///nonexistent",
                    "GOPROXY",
                    "off",
                    "GOMODCACHE",
                    Path.of("target", "no-go-modules").toAbsolutePath().toString());

    private AdoptedRelease() {}

    /// Returns the binaries of [#VERSION], and installs them on first use.
    public static synchronized EtcdTestBinaries binaries() throws IOException {
        if (VERSION.equals(QUORATE_VERSION)) {
            return EtcdTestBinaries.of(VERSION);
        }
        var cache = TestCache.directory("adopted");
        var installer =
                new InProcessCli(
                        cache.resolve("state"),
                        InstantSource.system(),
                        Map.of("QUORATE_CACHE", cache.toString()));
        var installed = installer.succeed("etcd", "install", VERSION, "-o", "json").json();
        return new EtcdTestBinaries(VERSION, Path.of(installed.findPath("directory").asString()));
    }

    /// Returns the binaries of [#VERSION] or of a release that Quorate has.
    public static EtcdTestBinaries binaries(String version) throws IOException {
        return version.equals(VERSION) ? binaries() : EtcdTestBinaries.of(version);
    }
}
