package dev.quorate.cli;

import dev.quorate.cli.HelpPage.Row;
import dev.quorate.cli.HelpPage.Section;

import picocli.CommandLine.Model.CommandSpec;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Renders the help of all commands as an index and a page for each noun.
final class CommandReference {
    /// An option that at least this many commands have is described only once.
    private static final int COMMON_MIN = 6;

    private final List<HelpPage> pages;
    private final List<Row> optionUses;
    private final List<String> blocks = new ArrayList<>();

    private CommandReference(CommandSpec root) {
        pages = pages(root).toList();
        optionUses =
                pages.stream()
                        .flatMap(page -> rows(page.options()))
                        .filter(row -> row.label().startsWith("-"))
                        .toList();
    }

    /// Returns the generated part of `docs/reference/cli.md`.
    static String index(CommandSpec root) {
        var reference = new CommandReference(root);
        reference.add(new HelpPage(root));
        reference.addStableCommands();
        reference.addCommonOptions();
        return reference.text();
    }

    /// Returns the pages in `docs/reference/cli` by file name.
    static Map<String, String> nounPages(CommandSpec root) {
        var reference = new CommandReference(root);
        var files = new TreeMap<String, String>();
        for (HelpPage page : reference.pages) {
            if (depth(page) == 1) {
                reference.blocks.clear();
                pages(page.command()).forEach(reference::add);
                reference.blocks.add(
                        "<!-- CommandDocumentationTest generates this page when run with"
                                + " -Dformat=apply. -->");
                files.put(page.command().name() + ".md", reference.text());
            }
        }
        return files;
    }

    private String text() {
        return String.join("\n\n", blocks) + "\n";
    }

    /// Returns the number of words after `quorate`.
    private static int depth(HelpPage page) {
        return page.command().qualifiedName().split(" ").length - 1;
    }

    /// Returns the help of a command and of all commands below it, in the order of the help.
    static Stream<HelpPage> pages(CommandSpec command) {
        var page = new HelpPage(command);
        return Stream.concat(
                Stream.of(page),
                rows(page.subcommands())
                        .map(row -> Objects.requireNonNull(command.subcommands().get(row.label())))
                        .flatMap(subcommand -> pages(subcommand.getCommandSpec())));
    }

    private void addStableCommands() {
        blocks.add("## Stable commands");
        blocks.add(
                "Later releases [keep](compatibility.md) these commands. All others are advanced.");
        var stable = new ArrayList<Row>();
        for (HelpPage page : pages) {
            String name = page.command().qualifiedName().replaceFirst("quorate ", "");
            if (StableCommands.NAMES.contains(name)) {
                stable.add(link("quorate", new Row(name, page.description().getFirst())));
            }
        }
        blocks.add(table("Command", stable.stream()));
    }

    private void addSubcommands(HelpPage page, String heading, boolean advanced) {
        List<Section> sections =
                page.subcommands().stream()
                        .filter(section -> section.heading().equals(HelpPage.ADVANCED) == advanced)
                        .toList();
        if (!sections.isEmpty()) {
            blocks.add(
                    table(
                            heading,
                            rows(sections).map(row -> link(page.command().qualifiedName(), row))));
        }
    }

    private void addCommonOptions() {
        blocks.add("## Common options");
        blocks.add(
                table(
                        "Option",
                        pages.stream()
                                .flatMap(page -> rows(page.options()))
                                .filter(this::isCommon)
                                .distinct()
                                .map(CommandReference::code)));
    }

    private void add(HelpPage page) {
        var name = page.command().qualifiedName();
        blocks.add("%s `%s`".formatted(depth(page) == 0 ? "##" : "#".repeat(depth(page)), name));
        var description = page.description();
        blocks.add(escape(description.getFirst().replaceFirst("\\.?$", ".")));
        blocks.add("```\n" + page.synopsis() + "\n```");
        description.stream().skip(1).map(CommandReference::escape).forEach(blocks::add);
        if (!page.subcommands().isEmpty()) {
            addSubcommands(page, "Command", false);
            addSubcommands(page, "Advanced command", true);
        } else {
            addOptions(rows(page.options()).toList());
        }
        blocks.add("```sh\n" + String.join("\n", page.examples()) + "\n```");
    }

    private void addOptions(List<Row> options) {
        if (!options.stream().allMatch(this::isCommon)) {
            blocks.add(
                    table(
                            "Option",
                            options.stream()
                                    .filter(row -> !isCommon(row))
                                    .map(CommandReference::code)));
        }
        blocks.add(
                options.stream()
                        .filter(this::isCommon)
                        .map(row -> "`" + row.label().split("[, ]")[0] + "`")
                        .collect(
                                Collectors.joining(
                                        ", ",
                                        "[Common options](../cli.md#common-options): ",
                                        ". Examples:")));
    }

    private boolean isCommon(Row option) {
        int uses = Collections.frequency(optionUses, option);
        if (uses < COMMON_MIN) {
            return false;
        }
        // A command's page names a common option, so the name of a value must have one meaning.
        boolean hasValue = option.label().matches(".* [A-Z]+");
        return !hasValue
                || optionUses.stream()
                        .filter(other -> other.label().equals(option.label()))
                        .distinct()
                        .allMatch(other -> Collections.frequency(optionUses, other) <= uses);
    }

    private static Stream<Row> rows(List<Section> sections) {
        return sections.stream().flatMap(section -> section.rows().stream());
    }

    private static Row code(Row row) {
        return new Row("`" + row.label() + "`", row.description());
    }

    private static Row link(String parent, Row row) {
        String file = parent.equals("quorate") ? "cli/" + row.label().split(" ")[0] + ".md" : "";
        String anchor = (parent + " " + row.label()).replace(' ', '-');
        return new Row("[`%s`](%s#%s)".formatted(row.label(), file, anchor), row.description());
    }

    private static String table(String heading, Stream<Row> rows) {
        return rows.map(row ->
                        "| %s | %s |"
                                .formatted(
                                        row.label().replace("|", "\\|"),
                                        escape(row.description()).replace("|", "\\|")))
                .collect(
                        Collectors.joining(
                                "\n", "| " + heading + " | Description |\n|---|---|\n", ""));
    }

    /// Escapes Markdown syntax in plain text, and sets option names as code.
    private static String escape(String text) {
        return text.contains("`")
                ? text
                : text.replaceAll("[\\\\<*]", "\\\\$0")
                        .replaceAll("(?<![\\w-])--[a-z][a-z0-9-]*", "`$0`");
    }
}
