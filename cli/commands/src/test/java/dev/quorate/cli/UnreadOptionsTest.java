package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.command.KitInput;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.HelpOption;
import dev.quorate.cli.option.QuietOption;
import dev.quorate.cli.option.TrustOption;

import org.junit.jupiter.api.Test;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.lang.reflect.Member;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/// Keeps a command from accepting an option that has no effect on it.
class UnreadOptionsTest {
    /// These only answer or forbid prompts. A script may pass them to a change that has none.
    private static final Set<String> FOR_PROMPTS = Set.of("--yes", "--no-input");

    /// The classes whose options `Main` applies to every command that has them.
    private static final Set<Class<?>> APPLIED_BY_MAIN =
            Set.of(
                    QuorateCommand.class,
                    HelpOption.class,
                    KitInput.class,
                    QuietOption.class,
                    DiskReserveOption.class);

    @Test
    void everyCommandReadsAllItsOptions() {
        List<CommandSpec> commands =
                CommandReference.pages(Commands.tree(Environment.ofProcess()).getCommandSpec())
                        .map(HelpPage::command)
                        .filter(command -> command.parent() != null)
                        .toList();

        assertThat(commands).hasSizeGreaterThan(90);
        assertThat(commands.stream().flatMap(command -> unread(command).stream())).isEmpty();
    }

    @Test
    void findsOwnInheritedAndMixedInOptionsThatAreNotRead() {
        assertThat(unread(new CommandLine(new Careless()).getCommandSpec()))
                .map(finding -> finding.replace("careless ", ""))
                .containsExactlyInAnyOrder(
                        "--unused",
                        "--inherited",
                        "--timeout",
                        "--wait",
                        "--trust",
                        "--help",
                        "--version");
    }

    private static List<String> unread(CommandSpec command) {
        return OptionReads.unread(command).stream()
                .filter(argument -> !isAppliedByMain(argument))
                .filter(argument -> !FOR_PROMPTS.contains(name(argument)))
                .map(argument -> command.qualifiedName() + " " + name(argument))
                .toList();
    }

    private static boolean isAppliedByMain(ArgSpec argument) {
        return argument.userObject() instanceof Member member
                && APPLIED_BY_MAIN.contains(member.getDeclaringClass());
    }

    private static String name(ArgSpec argument) {
        return argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
    }

    abstract static class Parent extends BaseCommand {
        @Option(names = "--inherited")
        boolean inherited;

        boolean neverCalled() {
            return inherited;
        }
    }

    @Command(name = "careless", mixinStandardHelpOptions = true)
    static final class Careless extends Parent {
        @Option(names = "--unused")
        boolean unused;

        @Option(names = "--used")
        boolean used;

        @Mixin ChangeOptions change;
        @Mixin TrustOption trust;

        @Override
        public Integer call() throws IOException {
            terminal().confirm(change, "Repeat " + trust.arguments());
            Supplier<Boolean> later = () -> used && change.dryRun;
            return later.get() ? 0 : 1;
        }
    }
}
