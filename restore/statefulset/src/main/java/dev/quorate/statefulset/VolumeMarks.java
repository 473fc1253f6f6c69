package dev.quorate.statefulset;

import dev.quorate.manager.host.ssh.AdoptedNode.Directory;
import dev.quorate.manager.spec.value.Incarnation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Interprets the marks on a StatefulSet's volumes with the help of its annotation. A volume shows
/// only which restore has created its data, and whether etcd has used that data.
///
/// @param found the directories that `volume.sh` has listed, by pod
/// @param podCount includes the pods whose volumes were not read
public record VolumeMarks(
        Map<String, List<Directory>> found, int podCount, Optional<RestoreAnnotation> last) {
    private static final String IN_PLACE = ".";
    private static final String STARTED = "started";
    private static final Incarnation UNMARKED = new Incarnation("-");

    /// Returns a pod's directories, without data in place that belongs to no incarnation.
    public List<Directory> directories(String pod) {
        List<Directory> listed = found.getOrDefault(pod, List.of());
        var directories = new ArrayList<Directory>();
        for (Directory data : listed) {
            if (!data.name().equals(IN_PLACE)) {
                directories.add(data);
            } else if (!mayHaveJoinedOldMembers(data) && !wasReplacedSinceStart(data, listed)) {
                directories.add(withProgress(data));
            }
        }
        return directories;
    }

    private Incarnation unfinished() {
        return last.filter(restore -> !restore.finished())
                .map(RestoreAnnotation::incarnation)
                .orElse(Incarnation.NONE);
    }

    private List<Directory> allInPlace() {
        return found.values().stream()
                .flatMap(List::stream)
                .filter(data -> data.name().equals(IN_PLACE))
                .toList();
    }

    private boolean isRestoredAndUsed(Directory data) {
        return data.mark().equals(unfinished()) && data.progress().equals(STARTED);
    }

    /// Returns whether another client has started restored data while most volumes still had their
    /// old data. Only the old members had a quorum then, and the restored one has one of their IDs.
    private boolean mayHaveJoinedOldMembers(Directory data) {
        if (!isRestoredAndUsed(data) || last.orElseThrow().started()) {
            return false;
        }
        long old = allInPlace().stream().filter(it -> !it.mark().equals(unfinished())).count();
        return 2 * old > podCount;
    }

    /// A member that was replaced since the start has no mark, but it does not have the old data.
    private boolean wasReplacedSinceStart(Directory data, List<Directory> ofItsVolume) {
        boolean started =
                allInPlace().stream()
                        .anyMatch(it -> isRestoredAndUsed(it) && !mayHaveJoinedOldMembers(it));
        boolean awaitsSwap =
                ofItsVolume.stream()
                        .anyMatch(it -> it.name().startsWith("quorate-staged-" + unfinished()));
        return data.mark().equals(UNMARKED) && started && !awaitsSwap;
    }

    /// The volumes are in use when a restore finishes, so only the annotation can say so.
    private Directory withProgress(Directory data) {
        if (data.progress().equals(STARTED) && !data.mark().equals(unfinished())) {
            return new Directory(data.name(), data.mark(), "finished");
        }
        return data;
    }
}
