package dev.quorate.app.kube;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectFilter;
import dev.quorate.backup.kubernetes.ObjectFilter.Kind;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.keys.BackupKeys;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Refuses a filter that names a kind, a namespace or an object that the data does not have. An
/// empty result would read as "nothing has changed", even after a typing error.
final class SelectionCheck {
    private final ObjectFilter filter;
    private final ObjectDecoder decoder;
    private final List<String> sourceOptions;
    private final Set<Kind> kinds = new HashSet<>();
    private final Set<Kind> namespacedKinds = new HashSet<>();
    private boolean anyObject;
    private boolean namespaceExists;
    private boolean anyMatch;

    /// @param sourceOptions the options that select the backups, for suggested commands
    SelectionCheck(ObjectFilter filter, ObjectDecoder decoder, List<String> sourceOptions) {
        this.filter = filter;
        this.decoder = decoder;
        this.sourceOptions = sourceOptions;
    }

    /// Records that the data has an object.
    void add(ResourceKey key) {
        anyObject = true;
        namespaceExists |=
                key.namespace().equals(filter.namespace())
                        || key.equals(new ResourceKey("", "namespaces", "", filter.namespace()));
        for (Kind kind : filter.kinds()) {
            if (kind.matches(key)) {
                kinds.add(kind);
                if (!key.namespace().isEmpty()) {
                    namespacedKinds.add(kind);
                }
            }
        }
        anyMatch |= filter.matches(key);
    }

    /// Throws unless every part of the filter exists. A kind that exists only in other namespaces
    /// is a valid, empty selection.
    ///
    /// @param where names the data that was read, such as `at this point`
    /// @param points those whose selected objects have been added
    void requireExists(String where, List<BackupKeys> points)
            throws IOException, InterruptedException {
        if (anyMatch && kinds.containsAll(filter.kinds())) {
            return;
        }
        for (BackupKeys point : points) {
            point.forEachName(name -> decoder.key(name).ifPresent(this::add));
        }
        if (!anyObject) {
            throw notFound(
                    "no Kubernetes object exists " + where,
                    Remedy.check("check that --etcd-prefix matches the API server's"));
        }
        if (!filter.name().isEmpty() && !anyMatch) {
            throw notFound(
                    filter.text() + " does not exist " + where,
                    Subcommand.KUBE_HISTORY
                            .run()
                            .withAll(filter.arguments())
                            .withAll(sourceOptions)
                            .comment("shows when it existed"));
        }
        for (Kind kind : filter.kinds()) {
            requireKind(kind, where);
        }
        if (!filter.namespace().isEmpty() && !namespaceExists) {
            throw notFound(
                    "namespace \"%s\" does not exist %s".formatted(filter.namespace(), where),
                    listing());
        }
    }

    private void requireKind(Kind kind, String where) {
        if (!kinds.contains(kind)) {
            throw notFound(
                    "no object of kind \"%s\" exists %s".formatted(kind.text(), where), listing());
        }
        if (!filter.namespace().isEmpty() && !namespacedKinds.contains(kind)) {
            throw notFound(
                    "kind \"%s\" is cluster-scoped, and does not exist in namespace \"%s\""
                            .formatted(kind.text(), filter.namespace()),
                    Remedy.check("run the command without -n"));
        }
    }

    private Remedy listing() {
        return Subcommand.KUBE_LIST
                .run()
                .withAll(sourceOptions)
                .comment("shows the kinds and namespaces");
    }

    private static OperatorException notFound(String problem, Remedy remedy) {
        return ErrorCode.NO_SUCH_OBJECT.error(Text.printable(problem), remedy);
    }
}
