package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.StatementTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;

import dev.quorate.Checkout;
import dev.quorate.Subcommand;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

/// Finds every [Remedy] in the main code, and parses its command with the real command line.
class RemedyCommandsTest {
    /// Stands for a value that is filled in at run time.
    private static final String VALUE = "3";

    @TempDir Path directory;

    /// @param command empty if the arguments are added to a remedy from elsewhere
    /// @param partial whether more arguments may be added at run time
    private record Suggestion(Optional<Subcommand> command, List<String> words, boolean partial) {}

    @Test
    void everyRemedyParses() throws IOException {
        var sources = new ArrayList<Path>();
        for (Path main : Checkout.mainDirectories()) {
            try (var files = Files.walk(main.resolve("java"))) {
                for (Path file : files.filter(each -> each.toString().endsWith(".java")).toList()) {
                    String text = Files.readString(file);
                    assertThat(text)
                            .as("%s must use a Subcommand", file)
                            .doesNotContainPattern("Remedy\\s*\\.(check|shell)\\(\\s*\"quorate ");
                    assertThat(text)
                            .as("%s quotes an argument twice", file)
                            .doesNotContainPattern("\\.with\\([^()]*quoted\\(");
                    if (text.contains("Remedy") || text.contains("Subcommand.")) {
                        sources.add(file);
                    }
                }
            }
        }

        Set<Suggestion> found = suggestionsIn(sources);

        assertThat(found).hasSizeGreaterThan(100);
        assertThat(problems(found)).isEmpty();
    }

    @Test
    void findsWrongOptionsMissingArgumentsAndSkippedPrompts() throws IOException {
        Path source =
                Files.writeString(
                        directory.resolve("Wrong.java"),
                        """
                        class Wrong { void all() {
                            next(Subcommand.BACKUP_NOW.on(name).with("--force"));
                            next(Remedy.check("wait").then(Subcommand.CLUSTER_SCALE.on(name)));
                            next(Subcommand.MEMBER_REPLACE.on(name).with(member, "--yes"));
                            next(Subcommand.MEMBER_STOP.on(name).with("--override", "x", "--reason", "lost"));
                            next(Remedy.repeat().with("--no-such-option"));
                        } }
                        """);

        assertThat(problems(suggestionsIn(List.of(source)))).hasSize(5);
    }

    @ParameterizedTest
    @EnumSource
    void commandExistsAndTakesTheOptionsThatTheRendererAdds(Subcommand command) {
        List<String> added =
                switch (command.storeUse()) {
                    case NONE -> List.of();
                    case WRITES -> List.of("-c", "--store");
                    case READS -> List.of("-c", "--store", "--store-time", "--trust");
                    case DECRYPTS ->
                            List.of("-c", "--store", "--store-time", "--trust", "--identity");
                };

        assertThat(find(command).getSubcommands()).isEmpty();
        assertThat(find(command).getCommandSpec().optionsMap().keySet()).containsAll(added);
    }

    private CommandLine find(Subcommand command) {
        String[] path = command.text().split(" ");
        CommandLine found = Main.commandLine(new Shell(directory).environment(), path);
        for (String name : path) {
            found = Objects.requireNonNull(found.getSubcommands().get(name), command.text());
        }
        return found;
    }

    private List<String> problems(Set<Suggestion> suggestions) {
        var options = new HashSet<String>();
        for (Subcommand command : Subcommand.values()) {
            options.addAll(find(command).getCommandSpec().optionsMap().keySet());
        }
        return suggestions.stream()
                .flatMap(each -> problem(each, options).map(found -> each + ": " + found).stream())
                .toList();
    }

    private Optional<String> problem(Suggestion suggestion, Set<String> options) {
        List<String> words = suggestion.words();
        if (words.contains("--yes") || words.contains("--confirm")) {
            return Optional.of("it skips the prompt");
        }
        if (words.contains("--override") && !words.contains("REASON")) {
            return Optional.of("it invents a reason");
        }
        if (suggestion.command().isEmpty()) {
            return words.stream()
                    .filter(word -> word.startsWith("--") && !options.contains(word))
                    .findFirst();
        }
        CommandLine command = find(suggestion.command().get());
        command.getCommandSpec().parser().collectErrors(true);
        String[] line =
                Stream.concat(
                                Stream.of(suggestion.command().get().text().split(" ")),
                                words.stream())
                        .toArray(String[]::new);
        command.getCommandSpec().root().commandLine().parseArgs(line);
        for (Exception error : command.getParseResult().errors()) {
            boolean invalidValue =
                    !(error instanceof CommandLine.UnmatchedArgumentException)
                            && String.valueOf(error.getMessage()).contains("'" + VALUE + "'");
            boolean addedLater = suggestion.partial() && error instanceof MissingParameterException;
            if (!invalidValue && !addedLater) {
                return Optional.of(error.toString());
            }
        }
        return Optional.empty();
    }

    private static Set<Suggestion> suggestionsIn(List<Path> sources) throws IOException {
        var found = new LinkedHashSet<Suggestion>();
        var scanner =
                new TreePathScanner<@Nullable Void, @Nullable Void>() {
                    @Override
                    public @Nullable Void visitMethodInvocation(
                            MethodInvocationTree call, @Nullable Void unused) {
                        var parent = getCurrentPath().getParentPath().getLeaf();
                        boolean continued =
                                parent instanceof MemberSelectTree next && addsArguments(next);
                        if (!continued) {
                            read(call, isAssigned(getCurrentPath())).ifPresent(found::add);
                        }
                        return super.visitMethodInvocation(call, null);
                    }
                };
        var compiler = ToolProvider.getSystemJavaCompiler();
        try (var files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            var task =
                    (JavacTask)
                            compiler.getTask(
                                    null,
                                    files,
                                    null,
                                    List.of("-proc:none"),
                                    null,
                                    files.getJavaFileObjectsFromPaths(sources));
            task.parse().forEach(unit -> scanner.scan(unit, null));
        }
        return found;
    }

    /// A remedy in a variable may get more arguments later.
    private static boolean isAssigned(TreePath call) {
        for (Tree outer : call) {
            if (outer instanceof StatementTree) {
                return outer instanceof VariableTree;
            }
        }
        return false;
    }

    private static boolean addsArguments(MemberSelectTree method) {
        return method.getIdentifier().toString().matches("on|run|with|withAll");
    }

    /// Reads a chain such as `Subcommand.MEMBER_LOGS.on(cluster).with(member)` from its end.
    private static Optional<Suggestion> read(MethodInvocationTree last, boolean assigned) {
        var words = new ArrayList<String>();
        boolean partial = assigned;
        ExpressionTree receiver = last;
        while (receiver instanceof MethodInvocationTree call
                && call.getMethodSelect() instanceof MemberSelectTree method
                && addsArguments(method)) {
            switch (method.getIdentifier().toString()) {
                case "on" -> words.addAll(0, List.of("-c", "prod"));
                case "with" ->
                        words.addAll(
                                0,
                                call.getArguments().stream()
                                        .map(RemedyCommandsTest::word)
                                        .toList());
                case "withAll" -> partial = true;
                default -> {}
            }
            receiver = method.getExpression();
        }
        if (receiver instanceof MemberSelectTree constant
                && constant.getExpression().toString().equals("Subcommand")) {
            return Optional.of(
                    new Suggestion(
                            Optional.of(Subcommand.valueOf(constant.getIdentifier().toString())),
                            words,
                            partial));
        }
        boolean addsOption = !words.isEmpty() && words.getFirst().startsWith("-");
        if (addsOption && !receiver.toString().startsWith("Remedy.shell")) {
            return Optional.of(new Suggestion(Optional.empty(), words, true));
        }
        return Optional.empty();
    }

    private static String word(ExpressionTree argument) {
        return argument instanceof LiteralTree literal ? String.valueOf(literal.getValue()) : VALUE;
    }
}
