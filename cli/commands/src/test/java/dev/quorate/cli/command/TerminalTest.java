package dev.quorate.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.cli.Shell;
import dev.quorate.cli.output.Format;
import dev.quorate.manager.spec.codec.SpecDiff;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class TerminalTest {
    private static final String OLD =
            "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj";
    private static final String NEW =
            "age10v8ufq9ynzcw53r0xkcf67k0qw7g4tvwy4v0kfg5s3mw9juh3fqq7rhkk3";
    private static final List<SpecDiff.Change> CHANGES =
            List.of(
                    new SpecDiff.Change(
                            "backup.encryption.recipients",
                            Optional.of(OLD),
                            Optional.of(NEW),
                            true));

    @TempDir Path directory;
    private final StringWriter output = new StringWriter();

    private Terminal terminal() {
        var writer = new PrintWriter(output);
        var line =
                new CommandLine(CommandLine.Model.CommandSpec.create())
                        .setErr(writer)
                        .setOut(writer);
        line.parseArgs();
        return new Terminal(line, new Shell(directory).environment());
    }

    @Test
    void planShortensKeysAndShowsEachAddedRecipientWholeOnce() {
        Terminal terminal = terminal();

        PlanView.printChanges(terminal, CHANGES);
        terminal.warnOfWeakening("prod", CHANGES);

        assertThat(output.toString())
                .contains("age1zvkyg2lq…equnujwj -> age10v8ufq9y…qq7rhkk3")
                .doesNotContain(OLD)
                .containsOnlyOnce(NEW);
    }

    @Test
    void warningAloneShowsEachAddedRecipientWhole() {
        terminal().warnOfWeakening("prod", CHANGES);

        assertThat(output.toString()).contains("new recipient " + NEW).doesNotContain(OLD);
    }

    @Test
    void keysWithTheSameShortFormStayWhole() {
        String similar = OLD.replace("32nk", "qqqq");

        terminal().warning(OLD + " and " + similar);

        assertThat(output.toString()).contains(OLD, similar);
    }

    @Test
    void commandsAndJsonKeepKeysWhole() {
        Terminal terminal = terminal();

        terminal.warning("add --recipient " + OLD);
        terminal.warning("set `recipients: [%s]`".formatted(OLD));
        terminal.next(Remedy.shell("echo " + OLD));
        terminal.data(CHANGES.getFirst(), Format.JSON);

        assertThat(output.toString()).contains(OLD, NEW).doesNotContain("…", "newRecipients");
    }

    @Test
    void printsANoteOrWarningOnlyOnce() {
        Terminal terminal = terminal();

        for (int i = 0; i < 2; i++) {
            terminal.remark("a");
            terminal.warning("b");
            terminal.wrappedWarning("c");
        }

        assertThat(output.toString().lines())
                .containsExactly("note:  a", "warning: b", "warning: c");
    }
}
