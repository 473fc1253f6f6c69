package dev.quorate.tests.local.installation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.hosts.TestHost;

import org.awaitility.Awaitility;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Types the commands of a [Guide] about the clusters `prod` and `new` on a terminal, and confirms
/// each prompt. The test's log gets the transcript, from which the pages take their output.
public final class PageReader {
    private static final Pattern ASKS_FOR_THE_NAME =
            Pattern.compile("--in-place|restore undo|recover-quorum");

    private final Function<String, CommandRun> shell;
    private String exports = "";

    public PageReader(Function<String, CommandRun> shell) {
        this.shell = shell;
    }

    /// Returns a reader in root's home directory.
    public static PageReader on(TestHost host) {
        return new PageReader(command -> host.run("cd; " + command));
    }

    /// Returns a reader who has just logged in, and has exported nothing.
    public PageReader inNewShell() {
        return new PageReader(shell);
    }

    /// Runs the first command in an output that begins with a text, exactly as it is printed.
    public String followAdvice(String output, String start) {
        Matcher advice = Pattern.compile(Pattern.quote(start) + ".*").matcher(output);
        assertThat(advice.find()).as("%s in:%n%s", start, output).isTrue();
        return run(advice.group().replaceFirst("  #.*", "").strip());
    }

    /// Runs the commands of a section, and returns their output.
    public String follow(Guide page, String heading) {
        List<String> scripts = page.section(heading).scripts();
        assertThat(scripts).as(heading).isNotEmpty();
        var output = new StringBuilder();
        scripts.forEach(script -> output.append(run(script)));
        return output.toString();
    }

    /// Runs the commands of a script, which must succeed, and returns their output. Exported
    /// variables last.
    public String run(String script) {
        var output = new StringBuilder();
        // A command reads all answers that are typed ahead, so each gets its own terminal.
        for (String command : script.contains("<<") ? List.of(script) : script.lines().toList()) {
            if (command.startsWith("export ")) {
                exports += command + "\n";
                continue;
            }
            CommandRun run = confirm(command);
            // The disks of test hosts can be slow, which is a warning.
            boolean warned = command.startsWith("quorate doctor") && run.exitCode() == 3;
            output.append(run.expect(warned ? 3 : 0).out());
        }
        return output.toString();
    }

    /// Repeats a command until its output has a text, whatever its exit code, and returns that
    /// output.
    public String await(String command, String text) {
        return Awaitility.await()
                .atMost(Duration.ofMinutes(4))
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(3))
                .until(() -> confirm(command).out(), output -> output.contains(text));
    }

    private CommandRun confirm(String command) {
        String answer = "y";
        if (ASKS_FOR_THE_NAME.matcher(command).find()) {
            answer = command.contains("-c new ") ? "new" : "prod";
        }
        return type(command, answer);
    }

    /// Runs a command with the answers to its prompts, in their order.
    public CommandRun type(String command, String... answers) {
        CommandRun run =
                shell.apply(exports + Guide.onTerminal(command, String.join("\\n", answers)));
        System.out.println(run.out());
        return run;
    }
}
