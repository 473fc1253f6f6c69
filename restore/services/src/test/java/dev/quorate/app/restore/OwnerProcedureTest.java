package dev.quorate.app.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.spec.AdoptedAccess;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

class OwnerProcedureTest {
    /// kubeadm's images have `etcdutl` only since 3.6.5, and `etcdctl` restores only up to 3.5.
    @ParameterizedTest
    @CsvSource({
        "3.4.13, /root/usr/local/bin/etcdctl",
        "3.5.21 3.5.24, /root/usr/local/bin/etcdctl",
        "3.6.4, tar -xzOf ARCHIVE",
        "3.5.24 3.6.5, tar -xzOf ARCHIVE",
        "3.6.5, /root/usr/local/bin/etcdutl"
    })
    void kubeadmNodesGetTheRestoreToolFromWhereItExists(String versions, String source) {
        var access =
                new AdoptedAccess(
                        List.of(URI.create("http://192.0.2.1:2379")),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        AdoptedAccess.InstallationKind.KUBEADM);
        var members = Stream.of(versions.split(" ")).map(OwnerProcedureTest::member).toList();

        List<String> steps =
                new OwnerProcedure(access, members, Instant.EPOCH).numbered("prod", "true");

        assertThat(steps)
                .filteredOn(
                        line -> line.contains("/root/usr/local/bin/") || line.contains("tar -x"))
                .singleElement()
                .asString()
                .contains(source);
    }

    private static KnownMembers.Member member(String version) {
        return new KnownMembers.Member(
                "a1",
                "m" + version,
                List.of("https://192.0.2.1:2380"),
                Optional.empty(),
                Optional.of(version));
    }
}
