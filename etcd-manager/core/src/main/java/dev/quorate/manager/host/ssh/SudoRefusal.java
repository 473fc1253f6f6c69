package dev.quorate.manager.host.ssh;

import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The reasons for which sudo and sudo-rs refuse a command, with the advice for each.
enum SudoRefusal {
    TERMINAL(
            "must have a tty",
            "turn off requiretty for this user: add \"Defaults:%s !requiretty\" with visudo"),
    NOT_INSTALLED(
            "sudo: (command )?not found",
            "install sudo, and allow %s to use it without a password"),
    NOT_ALLOWED(
            "not in the sudoers|is not allowed to (execute|run)|may not run sudo|afraid I can't do"
                    + " that",
            "allow all commands: add \"%s ALL=(ALL) NOPASSWD:ALL\" with visudo"),
    NO_PRIVILEGES(
            "no new privileges|effective uid is not 0|setuid bit",
            "let %s run sudo as a setuid program: check NoNewPrivileges, nosuid mounts and the"
                    + " file's mode"),
    EXPIRED(
            "[Aa]ccount .*(expired|locked)|[Pp]assword expired",
            "renew or unlock the account of %s"),
    PASSWORD(
            "password is required|authentication is required|no tty present and no askpass",
            "allow sudo without a password: add \"%s ALL=(ALL) NOPASSWD:ALL\" with visudo");

    private final Pattern answer;
    private final String advice;

    SudoRefusal(String answer, String advice) {
        this.answer = Pattern.compile(answer);
        this.advice = advice;
    }

    /// Returns the refusal that a line of sudo's output states.
    static Optional<SudoRefusal> in(String line) {
        return Stream.of(values())
                .filter(refusal -> refusal.answer.matcher(line).find())
                .findFirst();
    }

    String advice(String user) {
        return advice.formatted(user);
    }
}
