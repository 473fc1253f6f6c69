package dev.quorate.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;

class UserTextTest {
    @TempDir private Path directory;

    private String read(byte[] content) throws IOException {
        return UserText.read(Files.write(directory.resolve("file"), content));
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
    void readsTheEncodingOfTheByteOrderMark(String encoding) throws IOException {
        for (String text : new String[] {"pä🔑\r\nb", "x", ""}) {
            assertThat(read(("\uFEFF" + text).getBytes(Charset.forName(encoding)))).isEqualTo(text);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a", "ab", "abc", "pä🔑\n"})
    void readsShortTextWithoutAMark(String text) throws IOException {
        assertThat(UserText.read(Files.writeString(directory.resolve("file"), text)))
                .isEqualTo(text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\nb\nä hunter2", "a\nbb\nä hunter2", "a\nb\nhunter2 ä\n"})
    void namesTheLineOfAnotherEncodingWithoutQuotingIt(String text) {
        assertThatThrownBy(() -> read(text.getBytes(ISO_8859_1)))
                .hasMessageStartingWith(directory.resolve("file") + " is not text in UTF-8")
                .hasMessageContaining("line 3")
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void appliesTheLimitToContentFromAnotherMachine() {
        byte[] content = "a".repeat(UserText.BYTES_MAX + 1).getBytes(ISO_8859_1);

        assertThatThrownBy(() -> UserText.decode("/etc/default/etcd", content))
                .hasMessageContaining("/etc/default/etcd is larger than 4");
    }

    @Test
    void refusesUtf16WithoutAMark() {
        assertThatThrownBy(() -> read("name: a".getBytes(UTF_16LE)))
                .hasMessageEndingWith("line 1 has a zero byte");
    }

    @Test
    void refusesADirectoryAndStopsReadingAtTheLimit() {
        assertThatThrownBy(() -> UserText.read(directory))
                .hasMessage(directory + " is a directory");
        assertThatThrownBy(() -> UserText.read(Path.of("/dev/zero")))
                .hasMessageContaining("larger than 4 MiB");
    }
}
