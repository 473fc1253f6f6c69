package dev.quorate.cli.kube;

import dev.quorate.backup.kubernetes.LabelSelector;
import dev.quorate.backup.kubernetes.ObjectFilter;
import dev.quorate.restore.kubernetes.ObjectScope;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// The arguments that select the changes of `kube revert`.
final class ScopeOptions {
    @Parameters(
            paramLabel = "KIND[/NAME]",
            arity = "0..*",
            description = "Kinds or objects, such as cm,secret or deployment/web (default: all).")
    private List<String> objects = new ArrayList<>();

    @Option(
            names = {"-n", "--namespace"},
            paramLabel = "NAMESPACE",
            description = "Only this namespace and its objects (default: all). Repeatable.")
    private List<String> namespaces = new ArrayList<>();

    @Option(
            names = {"-l", "--selector"},
            paramLabel = "SELECTOR",
            description = "Only objects with these labels, before or after a change.")
    private @Nullable String labels;

    @Option(
            names = "--exclude",
            paramLabel = "KIND[/NAME]",
            description = "Leave out these objects. Repeatable.")
    private List<String> excluded = new ArrayList<>();

    @Option(names = "--deleted", description = "Select only deletions.")
    private boolean deletionsOnly;

    @Option(
            names = "--by",
            paramLabel = "MANAGER",
            description = "Select only the changes of this field manager, as the plan lists it.")
    private @Nullable String writer;

    @Option(
            names = "--include-unknown",
            description =
                    "With --by: also select the changes that have no writer, such as deletions.")
    private boolean includeUnknown;

    /// @param unescaped reads `\xNN` in a name
    ObjectScope scope(UnaryOperator<String> unescaped, CommandLine commandLine) {
        if (includeUnknown && writer == null) {
            throw new ParameterException(commandLine, "--include-unknown requires --by");
        }
        if (deletionsOnly && writer != null) {
            throw new ParameterException(
                    commandLine, "--deleted cannot be used with --by: a deletion has no writer");
        }
        try {
            return new ObjectScope(
                    filters(objects, unescaped),
                    namespaces.stream().map(unescaped).toList(),
                    labels == null ? LabelSelector.ALL : LabelSelector.parse(labels),
                    filters(excluded, unescaped),
                    deletionsOnly,
                    Optional.ofNullable(writer).map(unescaped),
                    includeUnknown);
        } catch (IllegalArgumentException malformed) {
            throw new ParameterException(
                    commandLine, String.valueOf(malformed.getMessage()), malformed);
        }
    }

    private static List<ObjectFilter> filters(List<String> texts, UnaryOperator<String> unescaped) {
        return texts.stream().map(text -> ObjectFilter.parse(unescaped.apply(text), "")).toList();
    }
}
