package dev.quorate.manager.release.install;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.io.Sha256;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.TestMachine;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Clock;
import java.time.ZoneOffset;
import java.util.Map;

class DigestPinsTest {
    private static final Path ETCD = Path.of("/opt/etcd/etcd");
    private static final EtcdVersion VERSION = EtcdVersion.parse("3.4.23");

    @TempDir Path cache;
    DigestPins pins;

    @BeforeEach
    void makePins() {
        pins = new DigestPins(cache, Clock.fixed(TestMachine.NOW, ZoneOffset.UTC));
    }

    @Test
    void keepsFirstPinsUntilRenewed() throws Exception {
        assertThat(pins.pin(ETCD, VERSION, digests("1"))).isEqualTo(digests("1"));
        assertThat(pins.pin(ETCD, VERSION, digests("2"))).isEqualTo(digests("1"));
        assertThat(pins.of(ETCD, VERSION)).contains(digests("1"));

        pins.renew(ETCD, VERSION, digests("2"));
        assertThat(pins.of(ETCD, VERSION)).contains(digests("2"));
    }

    @Test
    void keysPinsByPathAndVersion() throws Exception {
        pins.pin(ETCD, VERSION, digests("1"));
        pins.pin(Path.of("/elsewhere/etcd"), VERSION, digests("2"));

        assertThat(pins.of(ETCD, VERSION)).contains(digests("1"));
        assertThat(pins.of(ETCD, EtcdVersion.parse("3.4.24"))).isEmpty();
    }

    private static Map<EtcdBinary, Sha256> digests(String digit) {
        var digest = new Sha256(digit.repeat(64));
        return Map.of(EtcdBinary.ETCD, digest, EtcdBinary.ETCDCTL, digest);
    }
}
