package dev.quorate.cli;

import dev.quorate.cli.option.OverrideOptions;

import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The help of one command, with subcommands and options grouped by purpose. It is built only when
/// help is printed, and is also the source of `docs/reference/cli.md`.
record HelpPage(CommandSpec command) {
    private static final int WIDTH = 100;
    private static final int HEIGHT = 40;
    private static final Pattern SENTENCE_END = Pattern.compile("(?<=\\.)(?<!Experimental\\.) ");
    static final String ADVANCED = "Advanced commands";
    static final String ADVANCED_NOTE =
            "This is an advanced command. Its name, options and output may change in a minor"
                    + " release.";

    /// A subcommand, argument or option with its description.
    record Row(String label, String description) {}

    record Section(String heading, List<Row> rows) {}

    /// Returns the paragraphs of the description. The first is a one-line summary.
    List<String> description() {
        var paragraphs = new ArrayList<String>();
        Arrays.stream(command.usageMessage().description())
                .map(HelpPage::unescape)
                .filter(text -> !text.isBlank())
                .forEach(paragraphs::add);
        paragraphs.addAll(notes());
        return paragraphs;
    }

    /// Returns the paragraphs that say what may change in a minor release.
    private List<String> notes() {
        var notes = new ArrayList<>(ExperimentalFeature.notes(command));
        if (command.subcommands().isEmpty() && !StableCommands.includes(command)) {
            notes.add(ADVANCED_NOTE);
        }
        return notes;
    }

    List<String> examples() {
        return Arrays.stream(command.usageMessage().footer())
                .map(HelpPage::unescape)
                .collect(Collectors.joining("\n"))
                .stripIndent()
                .lines()
                .toList();
    }

    /// Returns the usage line, which names only the arguments, the cluster and required options.
    String synopsis() {
        var words = new ArrayList<>(List.of(command.qualifiedName()));
        if (!command.subcommands().isEmpty()) {
            return command.qualifiedName() + " COMMAND [OPTIONS]";
        }
        var arguments =
                new ArrayList<>(
                        command.positionalParameters().stream().map(HelpPage::usage).toList());
        if (command.findOption("-c") != null) {
            var cluster = arguments.remove("[NAME]") ? "NAME | -c NAME" : "-c NAME";
            var required = cluster.contains("|") ? "(" + cluster + ")" : cluster;
            arguments.add(HelpLayout.requiresCluster(command) ? required : "[" + cluster + "]");
        }
        words.addAll(arguments);
        command.options().stream()
                .filter(option -> option.required() && option.group() == null)
                .forEach(option -> words.add(usage(option)));
        for (var group : command.argGroups()) {
            if (group.exclusive() && group.multiplicity().min() > 0) {
                words.add(
                        group.allOptionsNested().stream()
                                .map(HelpPage::usage)
                                .collect(Collectors.joining(" | ", "(", ")")));
            }
        }
        words.add("[OPTIONS]");
        // Arguments for another program come last.
        if (words.remove("[ARGS...]")) {
            words.add("-- ARGS...");
        }
        return String.join(" ", words);
    }

    /// Returns the subcommands by group. The advanced ones come last.
    List<Section> subcommands() {
        var remaining = new LinkedHashMap<String, Row>();
        var advanced = new LinkedHashMap<String, Row>();
        for (var subcommand : command.subcommands().values()) {
            CommandSpec child = subcommand.getCommandSpec();
            var row = new Row(child.name(), new HelpPage(child).description().getFirst());
            if (StableCommands.includes(child)) {
                remaining.put(child.name(), row);
            } else {
                advanced.put(child.name(), row);
            }
        }
        var sections = new ArrayList<Section>();
        for (var group : HelpLayout.groups(command)) {
            sections.add(
                    new Section(
                            group.heading(),
                            group.commands().stream()
                                    .filter(remaining::containsKey)
                                    .map(remaining::remove)
                                    .toList()));
        }
        sections.add(new Section("Commands", List.copyOf(remaining.values())));
        sections.add(new Section(ADVANCED, List.copyOf(advanced.values())));
        return withRows(sections);
    }

    /// Returns the arguments, followed by the options by heading.
    List<Section> options() {
        return options(_ -> true);
    }

    private List<Section> options(Predicate<OptionSpec> wanted) {
        var sections = new ArrayList<Section>();
        sections.add(
                new Section(
                        "Arguments",
                        command.positionalParameters().stream()
                                .map(argument -> row(argument.paramLabel(), argument))
                                .toList()));
        var options =
                command.options().stream()
                        .filter(wanted)
                        .filter(option -> !option.hidden())
                        .toList();
        for (var heading : HelpLayout.OPTION_HEADINGS) {
            var rows =
                    options.stream()
                            .filter(option -> HelpLayout.heading(option).equals(heading))
                            .map(option ->
                                    row(String.join(", ", option.names()) + value(option), option))
                            .toList();
            sections.add(new Section(command.subcommands().isEmpty() ? heading : "Options", rows));
        }
        return withRows(sections);
    }

    /// Returns the page as `--help` prints it: the whole text if that fits on a screen, and
    /// otherwise the examples, the first paragraph and the common options.
    String screen() {
        String whole = text();
        if (whole.lines().count() <= HEIGHT) {
            return whole;
        }
        var paragraphs = new ArrayList<>(description().stream().skip(1).limit(1).toList());
        notes().stream().filter(note -> !paragraphs.contains(note)).forEach(paragraphs::add);
        StringBuilder page = opening(paragraphs);
        if (command.subcommands().isEmpty()) {
            append(page, List.of(commonOptions()));
        } else {
            appendWithAdvancedNames(page, subcommands());
        }
        return page.append(
                        "\nRun '%s --help -v' for all options and the full description.\n"
                                .formatted(command.qualifiedName()))
                .append(subcommandHint())
                .toString();
    }

    /// Returns the page as `--help -v` prints it.
    String text() {
        StringBuilder page = opening(description().stream().skip(1).toList());
        append(page, subcommands());
        append(page, options());
        if (!command.subcommands().isEmpty()) {
            page.append('\n').append(subcommandHint());
        }
        return page.toString();
    }

    /// Returns the summary, the examples, of which the first is the common use, some paragraphs and
    /// the usage line.
    private StringBuilder opening(List<String> paragraphs) {
        var page = new StringBuilder(wrap("", description().getFirst(), 0));
        page.append(command.parent() == null ? "\nGetting started:\n" : "\nExamples:\n");
        examples().forEach(line -> page.append(("  " + line).stripTrailing()).append('\n'));
        page.append('\n');
        paragraphs.forEach(paragraph -> page.append(wrap("", paragraph, 0)).append('\n'));
        return page.append("Usage:\n").append(wrap("  ", synopsis(), 6));
    }

    private String subcommandHint() {
        return command.subcommands().isEmpty()
                ? ""
                : "Run '%s COMMAND --help' for details on a command.\n"
                        .formatted(command.qualifiedName());
    }

    /// Returns the arguments and the common options, each with its first sentence.
    private Section commonOptions() {
        List<Row> rows =
                options(option -> HelpLayout.isCommon(command, option)).stream()
                        .flatMap(section -> section.rows().stream())
                        .map(row ->
                                new Row(row.label(), SENTENCE_END.split(row.description(), 2)[0]))
                        .toList();
        return new Section("Common options", rows);
    }

    private static void appendWithAdvancedNames(StringBuilder page, List<Section> subcommands) {
        append(
                page,
                subcommands.stream().filter(each -> !each.heading().equals(ADVANCED)).toList());
        for (Section section : subcommands) {
            if (section.heading().equals(ADVANCED)) {
                String names =
                        section.rows().stream().map(Row::label).collect(Collectors.joining(", "));
                page.append('\n').append(wrap(ADVANCED + ": ", names, 2));
            }
        }
    }

    private static void append(StringBuilder page, List<Section> sections) {
        var width =
                sections.stream()
                        .flatMap(section -> section.rows().stream())
                        .mapToInt(row -> row.label().length())
                        .max()
                        .orElse(0);
        for (var section : sections) {
            page.append('\n').append(section.heading()).append(":\n");
            for (var row : section.rows()) {
                var label = "  " + row.label() + " ".repeat(width - row.label().length() + 2);
                page.append(wrap(label, row.description(), label.length()));
            }
        }
    }

    /// Breaks text at spaces only. picocli's tables also break inside option names and URLs.
    private static String wrap(String prefix, String text, int indent) {
        var lines = new StringBuilder();
        var line = new StringBuilder(prefix);
        for (var word : text.split("(?<= )")) {
            if (line.length() > indent && line.length() + word.strip().length() > WIDTH) {
                lines.append(line.toString().stripTrailing()).append('\n');
                line = new StringBuilder(" ".repeat(indent));
            }
            line.append(word);
        }
        return lines.append(line).append('\n').toString();
    }

    private static List<Section> withRows(List<Section> sections) {
        return sections.stream().filter(section -> !section.rows().isEmpty()).toList();
    }

    private Row row(String label, ArgSpec argument) {
        String description = String.join(" ", argument.description());
        if (argument.equals(command.findOption("--override"))) {
            description += " " + OverrideOptions.help(command);
        }
        if (argument instanceof OptionSpec option
                && ExperimentalFeature.includes(command, option)) {
            description = "Experimental. " + description;
        }
        return new Row(label, description);
    }

    private static String usage(PositionalParamSpec argument) {
        var label = argument.paramLabel() + (argument.isMultiValue() ? "..." : "");
        return argument.arity().min() == 0 ? "[" + label + "]" : label;
    }

    private static String usage(OptionSpec option) {
        return option.shortestName() + value(option);
    }

    private static String value(OptionSpec option) {
        return option.arity().max() == 0 ? "" : " " + option.paramLabel();
    }

    /// Resolves the format escapes that picocli allows in descriptions and footers.
    private static String unescape(String text) {
        return text.replace("%n", "\n").replace("%%", "%");
    }
}
