package dev.quorate.manager.host.ssh;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.spec.SshTarget;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class SshFailuresTest {
    private static OperatorException failure(boolean local, String log) {
        var target =
                new SshTarget(
                        "h1",
                        Optional.empty(),
                        Optional.of("ops"),
                        Optional.empty(),
                        Optional.empty());
        return ((SshException)
                        new SshFailures(target, local, "h1", Remedy.RETRY, Path.of("/known"))
                                .notStarted(log))
                .error();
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
}
