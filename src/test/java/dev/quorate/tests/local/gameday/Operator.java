package dev.quorate.tests.local.gameday;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.quorate.tests.support.CommandRun;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Runs `cluster status`, and then only the commands that Quorate prints. The operator knows
/// nothing about the disaster, and only fills in placeholders and confirms prompts.
///
/// After a command succeeds, the operator checks the status again. After a command fails, the
/// operator follows the error. Of several commands, the operator takes the first that this advice
/// has not led to before, and never an alternative (`Or:` or `# or ...`).
final class Operator {
    /// The limit for the commands other than `cluster status`.
    static final int COMMANDS_MAX = 6;

    private static final int STATUS_CHECKS_MAX = 20;

    /// The deadline allows for a busy machine.
    static final List<String> STATUS = List.of("cluster", "status", "prod");

    private static final Pattern ADVICE =
            Pattern.compile("(?m)^(?:next|Next): .*(?:\\n(?: {6}|Then: |Or: |  and ).*)*");
    private static final Pattern WORD = Pattern.compile("(?:'[^']*'|[^\\s'])+");
    private static final Pattern PROMPT = Pattern.compile("\\[y/N]|Type the cluster name");
    private static final Pattern REPEAT = Pattern.compile("same command|command again");
    private static final Pattern DAEMON_AT_WORK =
            Pattern.compile("(?m)^Operation |; waiting: replacing ");
    private static final Pattern UNHEALTHY =
            Pattern.compile("(?m)^((?:prod-|etcd-?)\\d+) (?!.* healthy )");

    /// Runs a command on a terminal.
    interface Console {
        /// Returns empty if another disaster has ended the command.
        Optional<CommandRun> run(List<String> command) throws Exception;
    }

    private final Console console;
    private final Map<String, String> knowledge;
    private final Set<String> tried = new HashSet<>();
    private int commands;
    private int statusChecks;
    private String member = "MEMBER";

    /// @param knowledge the value for each option and placeholder, such as `--store URL`
    Operator(Console console, Map<String, String> knowledge) {
        this.console = console;
        this.knowledge = knowledge;
    }

    /// Follows the advice until the cluster is healthy and its warnings suggest nothing new.
    ///
    /// @return false if another disaster interrupted the work
    boolean recover() throws Exception {
        var command = STATUS;
        var remaining = new ArrayList<List<String>>();
        while (true) {
            var result = console.run(command);
            if (result.isEmpty()) {
                return false;
            }
            var run = result.get();
            var refused = run.err().contains("error: ");
            var status = command.equals(STATUS) && !refused;
            if (status) {
                member =
                        UNHEALTHY
                                .matcher(run.out())
                                .results()
                                .map(row -> row.group(1))
                                .findFirst()
                                .orElse(member);
            } else if (!refused) {
                // An error may list a check, which does not prompt, before the change.
                var changed = PROMPT.matcher(run.err()).find();
                command = count(changed || remaining.isEmpty() ? STATUS : remaining.removeFirst());
                continue;
            }
            var advice =
                    ADVICE.matcher(run.err())
                            .results()
                            .map(block -> block.group())
                            .reduce("", (_, last) -> last);
            var offered = commandsIn(advice, command);
            remaining.clear();
            if (status && run.exitCode() == 0) {
                // Warnings stay after a command that only shows something, and no daemon is
                // installed.
                var next =
                        offered.stream()
                                .filter(each -> !each.getFirst().equals("daemon"))
                                .filter(each -> tried.add("warning" + each))
                                .findFirst();
                if (next.isEmpty()) {
                    return true;
                }
                command = next.get();
                continue;
            }
            if (offered.isEmpty() && status && DAEMON_AT_WORK.matcher(run.out()).find()) {
                offered = List.of(STATUS);
            }
            if (offered.isEmpty()) {
                fail("no way forward after `quorate %s`".formatted(run.command()));
            }
            command =
                    count(
                            offered.stream()
                                    .filter(each -> tried.add(advice + each))
                                    .findFirst()
                                    .orElse(offered.getFirst()));
            if (refused) {
                remaining.addAll(offered.subList(offered.indexOf(command) + 1, offered.size()));
            }
        }
    }

    int commands() {
        return commands;
    }

    private List<String> count(List<String> command) {
        if (command.equals(STATUS)) {
            assertThat(++statusChecks).as("status checks").isLessThanOrEqualTo(STATUS_CHECKS_MAX);
        } else if (++commands > COMMANDS_MAX) {
            fail("not healthy within %d commands; the next is %s".formatted(COMMANDS_MAX, command));
        }
        return command;
    }

    private List<List<String>> commandsIn(String advice, List<String> last) {
        var offered = new ArrayList<List<String>>();
        for (var line :
                advice.replaceAll("(?m)^([nN]ext|Then):", "").lines().map(String::strip).toList()) {
            if (line.startsWith("quorate cluster status")) {
                offered.add(STATUS);
            } else if (line.startsWith("mv ")) {
                filled(line).ifPresent(offered::add);
            } else if (line.startsWith("quorate ") && !isAlternative(line)) {
                filled(line.replaceFirst("^quorate ", "").replaceFirst("  #.*", ""))
                        .ifPresent(offered::add);
            }
            if (REPEAT.matcher(line).find()) {
                offered.add(last);
            }
        }
        return offered;
    }

    /// This operator has no recovery kit, so the form without one is the first choice.
    private static boolean isAlternative(String line) {
        return line.contains("  # or ") && !line.endsWith("  # or without a kit");
    }

    /// Returns empty if the operator has no value for a placeholder.
    private Optional<List<String>> filled(String command) {
        var words = new ArrayList<String>();
        for (var found : WORD.matcher(command).results().toList()) {
            var word = found.group().replace("'", "");
            if (word.equals("MEMBER")) {
                word = member;
            } else if (word.matches("[A-Z]+")) {
                var option = words.getLast() + " " + word;
                word =
                        knowledge.getOrDefault(
                                words.get(1) + " " + option, knowledge.getOrDefault(option, word));
            }
            if (word.matches("[A-Z]+")) {
                return Optional.empty();
            }
            words.add(word);
        }
        return Optional.of(words);
    }
}
