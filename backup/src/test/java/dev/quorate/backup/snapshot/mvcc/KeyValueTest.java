package dev.quorate.backup.snapshot.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.HexFormat;

class KeyValueTest {
    /// Key `a`, revisions 2 and 300, version 1; the second also has value `b` and lease -1.
    @ParameterizedTest
    @ValueSource(
            strings = {"0a0161100218ac022001", "0a0161100218ac0220012a016230ffffffffffffffffff01"})
    void encodesTheBytesThatEtcdStores(String hex) throws Exception {
        byte[] stored = HexFormat.of().parseHex(hex);

        assertThat(KeyValue.decode(stored).encode()).isEqualTo(stored);
    }
}
