package dev.quorate.cli.command;

import dev.quorate.OperatorException;
import dev.quorate.app.Errors;
import dev.quorate.ShellText;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.manager.plan.RestoreSuggestion;

import picocli.CommandLine;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Completes suggested commands with what only the command line knows: the arguments of the running
/// command, and its identity files.
record CommandSuggester(CommandLine commandLine, Environment environment) {
    /// The phrase with which lower layers ask for the running command with one more option.
    private static final Pattern REPEAT =
            Pattern.compile("(?m)^run the same command with (sudo|(--\\S+).*?)(?=$|  #)");

    /// Matches a command that reads a given store and names no key, up to its comment.
    private static final Pattern READS_STORE =
            Pattern.compile(
                    "(?m)^(?:next:)? *quorate (?:restore|kube|dr status|backup"
                            + " (?:list|show|log|find|window|verify|export|archive))(?=.* -c )(?=.*"
                            + " --store )(?!.* --trust[ =]).*?(?=$|  #)");

    private static final String IDENTITY = "--identity";
    private static final String TRUST = "--trust";

    /// The options whose suggested value replaces the given one.
    private static final Set<String> REPLACED = Set.of(IDENTITY, TRUST, "--files-at");

    /// Returns the quoted arguments without the options that answer or suppress a prompt. A
    /// suggested command may run much later, when its plan has changed, so it must ask again.
    String arguments() {
        return argumentsWithout("--confirm");
    }

    /// @param option an option with a value to omit as well
    private String argumentsWithout(String option) {
        var kept = new ArrayList<String>();
        var words = commandLine.getParseResult().originalArgs().iterator();
        while (words.hasNext()) {
            var word = words.next();
            var name = word.split("=", 2)[0];
            if (word.equals("--")) {
                kept.add(word);
                words.forEachRemaining(kept::add);
            } else if (name.equals("--confirm") || name.equals(option)) {
                if (word.equals(name) && words.hasNext()) {
                    words.next();
                }
            } else if (!name.matches("--yes|-y|--no-input")) {
                // Short options can be combined, as in -vy.
                kept.add(word.replaceFirst("^(-v*)y", "$1"));
            }
        }
        return ShellText.arguments(kept).strip();
    }

    /// Returns the remedy with commands that run as printed.
    String complete(String remedy) {
        var identities = given(IDENTITY);
        var inherited = environment.variables().getOrDefault(IdentityOption.VARIABLE, "");
        if (identities.isEmpty() && !inherited.isEmpty()) {
            identities = List.of(IDENTITY, inherited);
        }
        var completed =
                identities.isEmpty()
                        ? RestoreSuggestion.withIdentity(remedy, this::encrypted)
                        : RestoreSuggestion.withIdentity(remedy, ShellText.arguments(identities));
        var trust =
                commandLine.getCommand() instanceof BaseCommand command && command.unverified()
                        ? List.of(TRUST, "FINGERPRINT")
                        : given(TRUST);
        completed =
                READS_STORE
                        .matcher(completed)
                        .replaceAll("$0" + Matcher.quoteReplacement(ShellText.arguments(trust)));
        return REPEAT.matcher(completed)
                .replaceAll(phrase -> Matcher.quoteReplacement(repeat(phrase)));
    }

    private List<String> given(String option) {
        var given = commandLine.getParseResult().matchedOption(option);
        return (given == null ? List.<String>of() : given.originalStringValues())
                .stream().flatMap(value -> List.of(option, value).stream()).toList();
    }

    private String repeat(MatchResult phrase) {
        var option = phrase.group(2);
        if (option == null) {
            return environment.services().machine().container()
                    ? Errors.CONTAINER_USER
                    : "sudo quorate " + arguments();
        }
        var spec = commandLine.getCommandSpec().findOption(option);
        return spec == null || (spec.arity().max() == 0 && !spec.originalStringValues().isEmpty())
                ? "quorate " + arguments()
                : "quorate %s %s"
                        .formatted(
                                REPLACED.contains(option) ? argumentsWithout(option) : arguments(),
                                phrase.group(1));
    }

    private boolean encrypted(String name) {
        var services = environment.services();
        try (var cluster = services.clusters().open(name)) {
            return !cluster.spec().backup().recipients().isEmpty();
        } catch (OperatorException | IOException _) {
            // The suggested command asks for an identity if it needs one.
            return false;
        } finally {
            services.clusters().close();
        }
    }
}
