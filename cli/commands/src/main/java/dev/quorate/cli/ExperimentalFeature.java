package dev.quorate.cli;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

import java.util.List;
import java.util.stream.Stream;

/// The features that are new or have run little. Their interface may change in a minor release,
/// even in a stable command. `docs/reference/compatibility.md` has the same list.
@SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
enum ExperimentalFeature {
    SHARED_STATE("Shared state in etcd", "state migrate"),
    STATEFUL_SETS(
            "Repair and in-place restore of a StatefulSet",
            "member replace",
            "restore run",
            "restore undo",
            "dr recover-quorum"),
    RESTORE_FROM_ANOTHER_CLUSTER(
            "In-place restore of another cluster's backups",
            "restore plan --from-cluster",
            "restore run --from-cluster"),
    REBUILD_ON_OTHER_ADDRESSES(
            "Rebuilding a control plane on other addresses", "backup export-files --to-node"),
    HTTP_API("The JSON API", "ui --token"),
    ANSIBLE_ROLE("The Ansible role"),
    AZURE("Backups in Azure Blob Storage");

    private final String title;
    private final List<String> marks;

    /// @param marks the commands, or commands with one option, whose help has the mark
    ExperimentalFeature(String title, String... marks) {
        this.title = title;
        this.marks = List.of(marks);
    }

    /// Returns the sentences that the description of a command ends with.
    static List<String> notes(CommandSpec command) {
        return markedAt(command.qualifiedName())
                .map(feature -> feature.title + " is experimental.")
                .toList();
    }

    static boolean includes(CommandSpec command, OptionSpec option) {
        return markedAt(command.qualifiedName() + " " + option.longestName()).findAny().isPresent();
    }

    private static Stream<ExperimentalFeature> markedAt(String commandLine) {
        String mark = commandLine.replaceFirst("quorate ", "");
        return Stream.of(values()).filter(feature -> feature.marks.contains(mark));
    }

    String title() {
        return title;
    }

    List<String> marks() {
        return marks;
    }
}
