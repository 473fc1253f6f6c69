package dev.quorate.manager.host.ssh;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.host.HostScript;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

class UploadTest {
    @TempDir private Path directory;

    @Test
    void hostAcceptsOnlyTheFilesThatWereHashedWhileTheyWereSent() throws Exception {
        Path member = Files.createDirectory(directory.resolve("member"));
        Files.writeString(member.resolve("db"), "restored");
        Upload.of(member, "member").writeTo(Files.newOutputStream(directory.resolve("upload")));

        assertThat(unpack("intact", "cat upload")).isZero();
        assertThat(directory.resolve("intact/member/db")).hasContent("restored");
        assertThat(unpack("altered", "gzip -d <upload | sed s/restored/replaced/ | gzip")).isOne();
        assertThat(unpack("unlisted", "tar -cz member")).isOne();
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
