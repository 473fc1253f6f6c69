package dev.quorate.tests.hosts.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.io.Sha256;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.release.ReleaseRecord;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;

/// Runs clusters on servers with IPv6 addresses, DNS names and another architecture.
class HostVarietyIT {
    private static final Path FILES =
            Path.of("target", "host-variety-" + ProcessHandle.current().pid()).toAbsolutePath();

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @RegisterExtension
    static final Quorate WITH_NAMES =
            Quorate.forTheClass(
                    Map.of("QUORATE_JAVA_OPTS", "-Djdk.net.hosts.file=" + FILES.resolve("hosts")));

    @RegisterExtension
    static final Quorate WITH_CACHE =
            Quorate.forTheClass(
                    Map.of(
                            "QUORATE_CACHE",
                            FILES.toString(),
                            "QUORATE_ETCD_MIRROR",
                            FILES.toUri().toString(),
                            "QUORATE_ETCD_BIN",
                            "",
                            "GOPROXY",
                            "off",
                            "GOMODCACHE",
                            FILES.resolve("go").toString()));

    private Fleet fleet;

    @BeforeEach
    void resetFleet() throws Exception {
        fleet = Fleet.shared().reset();
        Files.createDirectories(FILES);
    }

    @AfterEach
    void deleteFiles() throws IOException {
        Directories.delete(FILES);
    }

    @Test
    void managesClusterWithIpv6Addresses() throws Exception {
        assumeTrue(
                fleet.host(1).succeed("ip address").contains(fleet.host(1).ipv6Address()),
                "this kernel has no IPv6");
        var spec =
                fleet.spec("prod", 3, 4).replace(", knownHosts: " + fleet.hosts().knownHosts(), "");
        for (var host : fleet.hosts().all()) {
            spec = spec.replace(host.address(), '"' + host.ipv6Address() + '"');
        }
        // etcd and Java spell this address differently.
        spec = spec.replace("::12", ":0:0:0:0012");
        var file = Fleet.file(quorate, spec);
        quorate.succeed("host", "trust", "-f", file, "--yes");

        createBackUpAndReplace(
                quorate, file, "https://[%s]:2379".formatted(fleet.host(4).ipv6Address()));
        quorate.succeedInSubprocess("etcdctl", "-c", "prod", "--", "put", "key", "value");
    }

    @Test
    void managesClusterWithDnsNames() throws Exception {
        var spec = fleet.spec("prod", 3, 4);
        var names = new StringBuilder();
        for (var host : fleet.hosts().all()) {
            names.append("%s %s.example.com\n".formatted(host.address(), host.name()));
            spec =
                    spec.replace(
                            host.address(),
                            "%s.example.com, ssh: {host: %s}"
                                    .formatted(host.name(), host.address()));
        }
        Files.writeString(FILES.resolve("hosts"), names);
        try {
            fleet.hosts()
                    .all()
                    .forEach(host -> host.succeed("printf '%s' >>/etc/hosts".formatted(names)));
            // Debian's installer gives a host's own name this address.
            fleet.host(2)
                    .succeed("sed -i 's/.* h2.example.com/127.0.1.1 h2.example.com/' /etc/hosts");

            createBackUpAndReplace(
                    WITH_NAMES, Fleet.file(WITH_NAMES, spec), "https://h4.example.com:2379");
        } finally {
            fleet.hosts().all().forEach(host -> host.succeed("sed -i /example.com/d /etc/hosts"));
        }
    }

    private static void createBackUpAndReplace(Quorate manager, String file, String newUrl)
            throws Exception {
        manager.succeedInSubprocess("cluster", "create", "-f", file);

        manager.succeedInSubprocess("backup", "now", "-c", "prod");
        manager.succeedInSubprocess(
                "member", "replace", "prod-1", "--with", "h4", "-c", "prod", "--yes");

        var status = manager.succeedInSubprocess("cluster", "status", "prod", "-o", "json").json();
        assertThat(CreatedCluster.each(status, "state"))
                .containsExactly("healthy", "healthy", "healthy");
        assertThat(CreatedCluster.each(status, "clientUrl")).contains(newUrl);

        manager.succeedInSubprocess("certs", "status", "-c", "prod");
    }

    @Test
    void uploadsTheBinaryForEachArchitecture() throws Exception {
        var own = Machine.current().platform();
        var other = own.equals(Platform.LINUX_AMD64) ? Platform.LINUX_ARM64 : Platform.LINUX_AMD64;
        var host = fleet.host(2);
        var file = Fleet.file(WITH_CACHE, fleet.spec("prod", 3, 3));
        var ownDigest = cache(own);
        host.succeed(
                """
                rm -rf /opt/quorate
                printf '#!/bin/sh\\n[ "$1" = -m ] && echo %s || /usr/bin/uname "$@"\\n' | install /dev/stdin /usr/local/bin/uname
                """
                        .formatted(other.equals(Platform.LINUX_ARM64) ? "aarch64" : "x86_64"));
        try {
            WITH_CACHE.run("cluster", "create", "-f", file).expectRefusal(5, "--platform " + other);
            assertThat(WITH_CACHE.stateRoot().resolve("clusters/prod")).doesNotExist();
            var otherDigest = cache(other);

            WITH_CACHE.succeedInSubprocess("cluster", "create", "-f", file);

            var running = "sha256sum /proc/$(pgrep -x etcd)/exe";
            assertThat(fleet.host(1).succeed(running)).startsWith(ownDigest.hex());
            assertThat(host.succeed(running)).startsWith(otherDigest.hex());
        } finally {
            fleet.reset()
                    .hosts()
                    .all()
                    .forEach(each -> each.succeed("rm -rf /usr/local/bin/uname /opt/quorate"));
        }
    }

    /// Caches this machine's etcd under a platform's name. A suffix gives each copy its own digest.
    private static Sha256 cache(Platform platform) throws IOException {
        var directory =
                Files.createDirectories(
                        FILES.resolve("etcd").resolve(Fleet.VERSION).resolve(platform.toString()));
        var digests = new EnumMap<EtcdBinary, Sha256>(EtcdBinary.class);
        for (var binary : EtcdBinary.values()) {
            var copy =
                    Files.copy(
                            EtcdTestBinaries.of(Fleet.VERSION)
                                    .etcd()
                                    .resolveSibling(binary.fileName()),
                            directory.resolve(binary.fileName()));
            Files.writeString(copy, platform.toString(), StandardOpenOption.APPEND);
            digests.put(binary, Sha256.of(copy));
        }
        var binaries =
                new EtcdBinaries(
                        EtcdVersion.parse(Fleet.VERSION),
                        directory,
                        ReleaseOrigin.IMPORTED,
                        "test",
                        digests);
        ReleaseRecord.file(directory).write(ReleaseRecord.of(binaries, platform, Instant.now()));
        return binaries.digest(EtcdBinary.ETCD);
    }
}
