package dev.quorate.nodes.kubeadm;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.recovery.FileRebuild.Choice;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.repository.ControlPlaneFiles.Version;
import dev.quorate.backup.repository.NodeFiles;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Selects the saved files for empty nodes, and finds those that need the operator's consent.
///
/// A node decides which files are saved, so an intruder's files are signed like any others. Root
/// writes a file without consent only if it is in kubeadm's directories, and was the same at the
/// restored point.
public final class FileReview {
    private static final List<String> KUBEADM_DIRECTORIES =
            List.of("/etc/kubernetes/", "/var/lib/kubelet/");
    private static final Pattern KUBELET_LINK =
            Pattern.compile("/var/lib/kubelet/pki/kubelet-(client|server)-current\\.pem");
    private static final int WRITABLE_BY_OTHERS = 0022;
    private static final int VERSIONS_SHOWN = 10;

    private final Choice choice;
    private final AgeIdentities identities;
    private final SortedSet<String> unaccepted = new TreeSet<>();

    /// The times of the versions from the restored point, for nodes that would get later ones.
    private final SortedSet<Instant> alternatives = new TreeSet<>();

    FileReview(Choice choice, AgeIdentities identities) {
        this.choice = choice;
        this.identities = identities;
    }

    /// Returns the version that a node gets.
    ///
    /// @param versions of one node, oldest first; at least one
    /// @throws OperatorException if all are later than the chosen time
    Version select(List<Version> versions) {
        var time = choice.at().orElse(Instant.MAX);
        var first = versions.getFirst();
        return lastUntil(versions, time)
                .orElseThrow(() ->
                        ErrorCode.NOT_FOUND.error(
                                "no control plane files of node %s were saved until %s"
                                        .formatted(first.node(), time),
                                Remedy.repeat()
                                        .with("--files-at", first.savedAt())
                                        .comment("the oldest version")));
    }

    static Optional<Version> lastUntil(List<Version> versions, Instant time) {
        return versions.reversed().stream()
                .filter(version -> !version.savedAt().isAfter(time))
                .findFirst();
    }

    /// Reviews the selected version of a node, and returns the notes for the plan.
    ///
    /// @param receiver the node that gets the files
    /// @param versions of one node, oldest first; at least one
    /// @param point the time of the restored data; the epoch if it is unknown
    /// @param written tests whether the rebuild writes a saved path
    List<String> review(
            String receiver, List<Version> versions, Instant point, Predicate<String> written)
            throws IOException {
        var selected = select(versions);
        var atPoint = lastUntil(versions, point);
        var baseline = atPoint.orElse(versions.getFirst());
        var files = selected.open(identities);
        var notes = new ArrayList<String>();
        if (versions.size() > 1) {
            notes.add(describe(versions));
        }
        if (atPoint.isEmpty()) {
            notes.add(
                    "The files that node %s had at this point are unknown, so changes count from its oldest version."
                            .formatted(selected.node()));
        }
        var before = Optional.of(files);
        if (selected.savedAt().isAfter(baseline.savedAt())) {
            before = Optional.empty();
            if (baseline.opensWith(identities)) {
                before = Optional.of(baseline.open(identities));
                atPoint.ifPresent(version -> alternatives.add(version.savedAt()));
            }
        }
        for (var file : files.entries().entrySet()) {
            var path = file.getKey();
            if (!written.test(path) || isRootDirectory(path, file.getValue())) {
                continue;
            }
            var reasons = new ArrayList<String>();
            if (before.isEmpty()) {
                reasons.add("not compared, because the earlier version needs another --identity");
            } else if (!before.get().entries().containsKey(path)) {
                reasons.add("added after this point");
            } else if (!file.getValue().equals(before.get().entries().get(path))) {
                reasons.add("changed after this point");
            }
            reasons.addAll(reasons(path, file.getValue()));
            if (atPoint.isEmpty() && isOtherStaticPod(path)) {
                reasons.add("a static pod that is not kubeadm's");
            }
            if (reasons.isEmpty()) {
                continue;
            }
            var accepted = choice.accepted().contains(path);
            if (!accepted) {
                unaccepted.add(path);
            }
            notes.add(
                    Text.printable(
                            "Node %s gets %s: %s (%s)."
                                    .formatted(
                                            receiver,
                                            path,
                                            String.join(", ", reasons),
                                            accepted ? "accepted" : "needs --accept-file")));
        }
        return notes;
    }

    /// Describes a node's saved versions. The times have milliseconds, so that each selects its own
    /// version.
    private static String describe(List<Version> versions) {
        return "Node %s has %s. Select one with --files-at. The newest are from %s."
                .formatted(
                        versions.getFirst().node(),
                        Text.count(versions.size(), "saved version"),
                        versions.reversed().stream()
                                .limit(VERSIONS_SHOWN)
                                .map(version -> version.savedAt().toString())
                                .collect(Collectors.joining(", ")));
    }

    private static List<String> reasons(String path, NodeFiles.Entry entry) {
        var reasons = new ArrayList<String>();
        if (KUBEADM_DIRECTORIES.stream().noneMatch(path::startsWith)) {
            reasons.add("outside kubeadm's directories");
        }
        if (!entry.link().isEmpty() && !isKubeletLink(path, entry)) {
            // Files below a link would be written elsewhere than their paths say.
            reasons.add("a link to " + entry.link());
        }
        return reasons;
    }

    private static boolean isKubeletLink(String path, NodeFiles.Entry entry) {
        return KUBELET_LINK.matcher(path).matches()
                && entry.link().matches("(/var/lib/kubelet/pki/)?[\\w-]+\\.pem");
    }

    /// Returns whether the entry is a directory that root owns and others cannot write. Creating
    /// such a directory gives no other account any access.
    private static boolean isRootDirectory(String path, NodeFiles.Entry entry) {
        return path.endsWith("/")
                && entry.link().isEmpty()
                && entry.user() == 0
                && (entry.mode() & WRITABLE_BY_OTHERS) == 0;
    }

    private static boolean isOtherStaticPod(String path) {
        return path.startsWith(KubeadmNode.MANIFESTS + "/")
                && !path.endsWith("/")
                && KubeadmNode.whenStopped(path).equals(path);
    }

    /// @throws OperatorException with `UNCONFIRMED` if a reviewed file lacks consent
    void requireConsent() {
        if (unaccepted.isEmpty()) {
            return;
        }
        Remedy remedy = Remedy.NONE;
        if (!alternatives.isEmpty()) {
            remedy =
                    Remedy.repeat()
                            .with("--files-at", alternatives.last())
                            .comment("without the later changes");
        }
        List<String> accept =
                unaccepted.stream().flatMap(path -> Stream.of("--accept-file", path)).toList();
        remedy =
                remedy.then(
                                Remedy.check(
                                        "check that no intruder has added or changed these files,"
                                                + " and only then run:"))
                        .then(Remedy.repeat().withAll(accept));
        throw ErrorCode.UNCONFIRMED.error(
                "the rebuild needs consent to write %s as root: %s"
                        .formatted(
                                Text.count(unaccepted.size(), "file"),
                                Text.printable(String.join(", ", unaccepted))),
                remedy);
    }
}
