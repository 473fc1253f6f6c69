package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/// Zeroes pages in the database of a stopped member.
public record DatabasePages(Path dataDirectory) {
    private static final int PAGE_SIZE_OFFSET = 24;

    public Path file() {
        return dataDirectory.resolve("member/snap/db");
    }

    /// Zeroes every page that contains one of the texts, including unreferenced copies. Texts may
    /// share a page.
    public void zeroContaining(String... texts) throws IOException {
        var bytes = Files.readAllBytes(file());
        var content = new String(bytes, StandardCharsets.ISO_8859_1);
        int size = pageSize(bytes);
        for (var text : texts) {
            assertThat(content.indexOf(text)).as("the offset of " + text).isPositive();
            for (int at = content.indexOf(text); at >= 0; at = content.indexOf(text, at + 1)) {
                Arrays.fill(bytes, at / size * size, (at / size + 1) * size, (byte) 0);
            }
        }
        Files.write(file(), bytes);
    }

    /// Zeroes both meta pages. Call this last, because they store the page size.
    public void zeroMeta() throws IOException {
        var bytes = Files.readAllBytes(file());
        Arrays.fill(bytes, 0, 2 * pageSize(bytes), (byte) 0);
        Files.write(file(), bytes);
    }

    private static int pageSize(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder()).getInt(PAGE_SIZE_OFFSET);
    }
}
