package dev.quorate.tests.local.installation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.ShellText;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.hosts.TestHost;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A page of the documentation, or a section of it, from which a test takes its commands.
public record Guide(String text) {
    public static final Path ROOT = Checkout.ROOT;

    /// @param page relative to the repository's root
    public static Guide read(String page) throws IOException {
        return new Guide(Files.readString(ROOT.resolve(page)));
    }

    /// Fills in a placeholder or an example address.
    public Guide with(String placeholder, Object value) {
        assertThat(text).contains(placeholder);
        return new Guide(text.replace(placeholder, value.toString()));
    }

    /// Fills in the public keys of a recovery kit.
    public Guide withRecipientsOf(String kit) {
        return with(
                        "BACKUP_RECIPIENT",
                        kit.replaceFirst("(?s).*# backup-recipient: (\\w+).*", "$1"))
                .with(
                        "ESCROW_RECIPIENT",
                        kit.replaceFirst("(?s).*# escrow-recipient: (\\w+).*", "$1"));
    }

    /// Returns the text from a heading to the next heading of any level.
    public Guide section(String heading) {
        return new Guide(
                Stream.of(text.split("(?m)^(?=##+ )"))
                        .filter(part -> part.replaceFirst("#+ ", "").startsWith(heading + "\n"))
                        .findFirst()
                        .orElseThrow(() -> new AssertionError("no section " + heading)));
    }

    /// Returns the first YAML block.
    public String yaml() {
        return blocks("yaml").findFirst().orElseThrow().group(2);
    }

    /// Returns each shell block as a script, without prompts and output.
    public List<String> scripts() {
        return blocks("sh|console")
                .map(block -> {
                    var lines = block.group(2).replace("\\\n", "").lines();
                    return (block.group(1).equals("sh")
                                    ? lines
                                    : lines.filter(line -> line.matches("[$#] .*"))
                                            .map(line -> line.substring(2)))
                            .collect(Collectors.joining("\n"));
                })
                .toList();
    }

    /// Returns all commands of a section.
    public String script(String heading) {
        var script = String.join("\n", section(heading).scripts());
        assertThat(script).as(heading).isNotBlank();
        return script;
    }

    private Stream<MatchResult> blocks(String languages) {
        return Pattern.compile("(?ms)^```(%s)\n(.*?)^```".formatted(languages))
                .matcher(text)
                .results();
    }

    /// Runs a script in root's home directory on a terminal, and answers each prompt with yes. The
    /// script stops at the first command that fails.
    public static CommandRun type(TestHost host, String script) {
        return host.run("cd; " + onTerminal(script));
    }

    public static String onTerminal(String script) {
        return onTerminal(script, "y");
    }

    /// @param answer the line that each prompt gets
    static String onTerminal(String script, String answer) {
        return "printf '"
                + answer
                + "\\n%.0s' {1..9} | NO_COLOR=1 SHELL=/bin/bash script -qec "
                + ShellText.quoted("stty -onlcr\nset -ev\n" + script)
                + " /dev/null";
    }
}
