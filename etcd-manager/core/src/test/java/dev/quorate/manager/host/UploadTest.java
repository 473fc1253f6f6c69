package dev.quorate.manager.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.FanOut;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;

class UploadTest {
    private static final int DATABASE_BYTES = 2_500_001;

    @TempDir private Path directory;

    @Test
    void hostAcceptsOnlyTheFilesThatWereHashedWhileTheyWereSent() throws Exception {
        Path member = Files.createDirectory(directory.resolve("member"));
        Files.writeString(member.resolve("db"), "restored");
        send(Upload.of(member, "member"), "upload");

        assertThat(unpack("intact", "cat upload")).isZero();
        assertThat(directory.resolve("intact/member/db")).hasContent("restored");
        assertThat(unpack("altered", "sed s/restored/replaced/ upload")).isOne();
        assertThat(unpack("unlisted", "{ echo gzip; tar -cz member; }")).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void hostsGetTheSharedDatabaseAndTheirOwnLog(boolean compressible) throws Exception {
        List<String> members = List.of("a", "b", "c");
        for (String name : members) {
            member(name, database(compressible));
        }

        try (var database = PackedFile.shared()) {
            FanOut.onAll(
                    members,
                    name ->
                            send(
                                    new Upload(directory.resolve(name), "member", database),
                                    name + ".upload"));
        }

        for (String name : members) {
            assertThat(unpack(name + ".host", "cat " + name + ".upload")).isZero();
            Path host = directory.resolve(name + ".host");
            assertThat(host.toFile().list()).containsExactly("member");
            for (String file : List.of("snap/db", "wal/0.wal")) {
                assertThat(
                                Files.mismatch(
                                        host.resolve("member").resolve(file),
                                        directory.resolve(name).resolve(file)))
                        .isEqualTo(-1);
            }
            assertThat(Files.size(directory.resolve(name + ".upload")))
                    .isLessThan(compressible ? DATABASE_BYTES / 2 : DATABASE_BYTES + 100_000);
        }
    }

    /// The second copy differs, which shows whether it is read.
    @Test
    void laterUploadNeitherCompressesNorHashesTheDatabase() throws Exception {
        Path first = member("a", database(true));
        Path second = member("b", new byte[DATABASE_BYTES]);

        try (var database = PackedFile.shared()) {
            send(new Upload(first, "member", database), "a.upload");
            send(new Upload(second, "member", database), "b.upload");
        }

        assertThat(unpack("host", "cat b.upload")).isZero();
        assertThat(directory.resolve("host/member/snap/db")).hasBinaryContent(database(true));
        assertThat(first.resolve("snap").toFile().list()).containsExactly("db");
    }

    private static byte[] database(boolean compressible) {
        var content = new byte[DATABASE_BYTES];
        new Random(1).nextBytes(content);
        for (int i = 0; compressible && i < content.length; i++) {
            content[i] &= 1;
        }
        return content;
    }

    private Path member(String name, byte[] database) throws IOException {
        Path member = directory.resolve(name);
        Files.write(Files.createDirectories(member.resolve("snap")).resolve("db"), database);
        Path log = Files.createDirectory(member.resolve("wal")).resolve("0.wal");
        try (var file = new RandomAccessFile(log.toFile(), "rw")) {
            file.writeBytes("the log of " + name);
            file.setLength(4_000_000);
        }
        return member;
    }

    private void send(Upload upload, String file) throws IOException {
        upload.writeTo(Files.newOutputStream(directory.resolve(file)));
    }

    private int unpack(String target, String input) throws Exception {
        String script =
                HostScript.of(
                        "%s | unpack \"$PWD/%s\" %s"
                                .formatted(input, target, Upload.TRAILING_CHECKSUMS));
        return new ProcessBuilder("sh", "-ec", script)
                .directory(directory.toFile())
                .start()
                .waitFor();
    }
}
