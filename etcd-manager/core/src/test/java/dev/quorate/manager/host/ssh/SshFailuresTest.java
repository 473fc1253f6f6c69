package dev.quorate.manager.host.ssh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.spec.SshTarget;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class SshFailuresTest {
    private static OperatorException failure(boolean local, String log) {
        return ((SshException) failures(local).notStarted(log)).error();
    }

    private static SshFailures failures(boolean local) {
        var target =
                new SshTarget(
                        "h1",
                        Optional.empty(),
                        Optional.of("ops"),
                        Optional.empty(),
                        Optional.empty());
        return new SshFailures(target, local, "h1", Remedy.RETRY, Path.of("/known"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "No ED25519 host key is known for h1 and you have requested strict checking. |"
                        + " SSH_HOST_KEY_UNKNOWN | is not trusted",
                "ED25519 host key for h1 was revoked and you have requested strict checking. |"
                        + " SSH_FAILED | was revoked"
            })
    void callsAHostKeyUnknownOnlyIfSshDoes(String line, ErrorCode code, String text) {
        OperatorException error = failure(false, line + "\nHost key verification failed.");

        assertThat(error.code()).isEqualTo(code);
        assertThat(error.problem()).contains(text);
    }

    @Test
    void doesNotCallAMachineSilentIfTheProxyReportsAnotherError() {
        String log =
                "debug1: Executing proxy command: exec ssh -W h1:22 jump\n%s\n"
                        + "kex_exchange_identification: Connection closed by remote host\n"
                        + "Connection closed by UNKNOWN port 65535\n";

        assertThat(
                        failure(false, log.replace("%s", "ssh: Could not resolve hostname jump"))
                                .problem())
                .endsWith("Could not resolve hostname jump");
        for (String silence :
                List.of("", "channel 0: open failed: connect failed: No route to host")) {
            assertThat(failures(false).notStarted(log.replace("%s", silence)))
                    .isInstanceOf(ConnectException.class);
        }
    }

    @Test
    void suggestsInstallingSshOnlyIfItIsMissing() {
        IOException missing = catchIOException(() -> new ProcessBuilder("/no/ssh").start());
        IOException denied = catchIOException(() -> new ProcessBuilder("/").start());

        assertThat(failures(false).notLaunched(missing).error().code())
                .isEqualTo(ErrorCode.TOOL_MISSING);
        OperatorException error = failures(false).notLaunched(denied).error();
        assertThat(error.problem()).contains("Permission denied");
        assertThat(error.remedy().text()).doesNotContain("install");
    }

    @Test
    void quotesWhySshAbortedACommand() {
        assertThat(failures(false).lost("Corrupted MAC on input.\ndebug1: Exit status -1"))
                .hasMessageEndingWith("Corrupted MAC on input");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "sudo: sorry, you must have a tty to run sudo | !requiretty",
                "sudo: a password is required | without a password",
                "sudo-rs: interactive authentication is required | without a password",
                "ops is not in the sudoers file | allow all commands",
                "Sorry, user ops is not allowed to execute /bin/sh as root | allow all commands",
                "sh: 1: exec: sudo: not found | install sudo",
                "sudo: effective uid is not 0 | nosuid",
                "sudo: Account or password is expired | unlock the account"
            })
    void adviceFollowsFromTheAnswerOfSudo(String answer, String advice) {
        String log =
                String.join(
                        "\n",
                        "Banner: a password is required",
                        SshConnection.LOGGED_IN,
                        "sudo: unable to resolve host h1",
                        answer,
                        "This incident has been reported.",
                        "debug1: Exit status 1");

        for (boolean local : List.of(false, true)) {
            OperatorException error = failure(local, log);
            assertThat(error.code()).isEqualTo(ErrorCode.SSH_SUDO_FAILED);
            assertThat(error.problem()).endsWith(answer.replace("sh: 1: ", ""));
            assertThat(error.remedy().text()).contains(advice);
        }
    }

    @Test
    void doesNotBlameAPasswordForAnUnknownAnswer() {
        OperatorException error =
                failure(false, SshConnection.LOGGED_IN + "\nsudo: error initializing audit plugin");

        assertThat(error.code()).isEqualTo(ErrorCode.SSH_SUDO_FAILED);
        assertThat(error.remedy().text()).contains("sudo -n true").doesNotContain("password");
    }

    private static OperatorException afterSkipping(Path key, String reason) {
        return failure(
                false,
                "Load key \"%s\": %s\r\nops@h1: Permission denied (publickey).\r\n"
                        .formatted(key, reason));
    }

    @Test
    void keepsTheReasonWhySshSkippedAKey(@TempDir Path directory) throws IOException {
        String text = "-----END OPENSSH PRIVATE KEY-----";
        Path cut = Files.writeString(directory.resolve("cut"), text);
        Path whole = Files.writeString(directory.resolve("whole"), text + "\n");

        OperatorException open = afterSkipping(whole, "bad permissions");
        assertThat(open.problem()).contains(whole + "\": bad permissions", "Permission denied");
        assertThat(open.remedy().text()).contains("chmod 600 " + whole);

        OperatorException unended = afterSkipping(cut, "error in libcrypto");
        assertThat(unended.problem()).contains("error in libcrypto", "last line break");
        assertThat(unended.remedy().text()).contains("echo >> " + cut);

        assertThat(afterSkipping(whole, "invalid format").problem())
                .contains("invalid format")
                .doesNotContain("line break");
    }

    @ParameterizedTest
    @CsvSource({
        "Too many authentication failures, SSH_LOGIN_FAILED",
        "Closed for maintenance, SSH_FAILED"
    })
    void keepsTheServersReasonForADisconnect(String reason, ErrorCode code) {
        OperatorException error =
                failure(
                        false,
                        "Received disconnect from h1 port 22:2: %s\nDisconnected from h1 port 22"
                                .formatted(reason));

        assertThat(error.code()).isEqualTo(code);
        assertThat(error.problem()).contains(reason);
    }
}
