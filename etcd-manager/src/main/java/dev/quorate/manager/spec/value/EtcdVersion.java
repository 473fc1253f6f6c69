package dev.quorate.manager.spec.value;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// An etcd version and the behavior that depends on it.
public record EtcdVersion(int major, int minor, int patch) implements Comparable<EtcdVersion> {
    /// Older versions lack fixes for data loss after a crash.
    public static final EtcdVersion OLDEST_SUPPORTED = new EtcdVersion(3, 4, 23);

    /// The default for new clusters: the newest known 3.6 patch. 3.6 can bump the revision on
    /// restore, can add a learner while a voter is down, and can be upgraded to 3.7, which is too
    /// new to be the default.
    public static final EtcdVersion DEFAULT = new EtcdVersion(3, 6, 16);

    private static final int MINOR_MAX = 7;
    private static final Comparator<EtcdVersion> ORDER =
            Comparator.comparingInt(EtcdVersion::major)
                    .thenComparingInt(EtcdVersion::minor)
                    .thenComparingInt(EtcdVersion::patch);
    private static final String NUMBER = "(0|[1-9][0-9]{0,4})";
    private static final Pattern FULL = Pattern.compile(NUMBER + "\\." + NUMBER + "\\." + NUMBER);
    private static final Pattern REPORTED =
            Pattern.compile("v?" + FULL.pattern() + "(?:[^0-9].*)?");
    private static final Pattern WITH_PREFIX = Pattern.compile("[vV](.+)");
    private static final Pattern WITHOUT_PATCH = Pattern.compile(NUMBER + "\\." + NUMBER);

    public EtcdVersion {
        if (major < 0 || minor < 0 || patch < 0) {
            throw new IllegalArgumentException(
                    "version numbers must not be negative: %d.%d.%d"
                            .formatted(major, minor, patch));
        }
    }

    /// Parses a supported version from user input: three numbers with no prefix or suffix.
    ///
    /// @throws IllegalArgumentException with the problem and a suggestion
    public static EtcdVersion parse(String text) {
        var full = FULL.matcher(text);
        if (!full.matches()) {
            throw new IllegalArgumentException(
                    "'%s' is not an etcd version: %s".formatted(text, suggestion(text)));
        }
        var version = of(full.group(1), full.group(2), full.group(3));
        if (!version.supported()) {
            throw new IllegalArgumentException(
                    "etcd %s is not supported: use %s to %d.%d.x, for example %s"
                            .formatted(
                                    version,
                                    OLDEST_SUPPORTED,
                                    DEFAULT.major,
                                    MINOR_MAX,
                                    newestKnown(version.minor)));
        }
        return version;
    }

    /// Parses a version that etcd or one of its tools reports, supported or not. A suffix such as
    /// `-rc.1` is dropped, because a pre-release behaves like its release.
    public static Optional<EtcdVersion> reported(String text) {
        var reported = REPORTED.matcher(text);
        return reported.matches()
                ? Optional.of(of(reported.group(1), reported.group(2), reported.group(3)))
                : Optional.empty();
    }

    /// Returns true for versions that may run a member: 3.4.23 to 3.7.x.
    public boolean supported() {
        return major == DEFAULT.major && minor <= MINOR_MAX && compareTo(OLDEST_SUPPORTED) >= 0;
    }

    /// Returns the version to run on a backup of this one: itself or, if it is too old or
    /// defective, the newest known patch of its minor version.
    public EtcdVersion runnable() {
        return minor <= MINOR_MAX && (!supported() || dataLossBug().isPresent())
                ? newestKnownPatch()
                : this;
    }

    /// Returns the minor version, such as `3.6`.
    public String line() {
        return major + "." + minor;
    }

    /// Returns the newest known patch of this minor version, for suggestions.
    public EtcdVersion newestKnownPatch() {
        return newestKnown(minor);
    }

    /// Returns the reason not to run this version, if it has bugs that lose or corrupt data.
    public Optional<String> dataLossBug() {
        if (!isLine(5) || patch > 5) {
            return Optional.empty();
        }
        return Optional.of(
                switch (patch) {
                    case 0, 1, 2 ->
                            "a crash under load can leave members with inconsistent data (fixed in"
                                    + " 3.5.3)";
                    case 3, 4 ->
                            "a single-member cluster can lose an acknowledged write in a crash"
                                    + " (fixed in 3.5.5)";
                    default ->
                            "a snapshot sent between members loses users and roles, and a crash"
                                    + " during defragmentation corrupts data (fixed in 3.5.6)";
                });
    }

    /// Returns the known defects that matter for a cluster that Quorate only backs up.
    public List<String> defects() {
        var defects = new ArrayList<String>();
        dataLossBug().ifPresent(defects::add);
        // etcd-io/etcd#14370
        if (isLine(4) && patch < 21) {
            defects.add(
                    "a single-member cluster can lose an acknowledged write in a crash (fixed in"
                            + " 3.4.21)");
        }
        // etcd-io/etcd#18089
        if (isLine(4) ? patch < 34 : isLine(5) && patch < 16) {
            defects.add(
                    "a watch can miss a deletion at the compaction revision, which affects the archive (fixed in %s)"
                            .formatted(isLine(4) ? "3.4.34" : "3.5.16"));
        }
        return List.copyOf(defects);
    }

    /// Returns true if etcd accepts a learner while a voter is down, provided that a quorum of the
    /// enlarged cluster is connected. Older versions require all voters to be connected
    /// (server/etcdserver/server.go, `mayAddMember`, since 3.5.30 and 3.6.11).
    public boolean addsLearnerWithAVoterDown() {
        if (isLine(5)) {
            return patch >= 30;
        }
        return isLine(6) ? patch >= 11 : isAtLeast(3, 7, 0);
    }

    /// Returns true if HashKV works at exactly the compaction revision. Older versions report that
    /// revision as compacted (`mvcc/kvstore.go`, `hashByRev`).
    public boolean hashesAtCompactRevision() {
        if (isLine(4)) {
            return patch >= 27;
        }
        return isLine(5) ? patch >= 10 : isAtLeast(3, 6, 0);
    }

    /// Returns true if snapshots are restored with `etcdutl` rather than `etcdctl`.
    public boolean restoresWithEtcdutl() {
        return isAtLeast(3, 5, 0);
    }

    /// Returns true if this version can start on data from `other`, which must have the same or the
    /// previous minor version. etcd refuses a newer storage version and cannot skip a minor
    /// version.
    public boolean canStartOnDataFrom(EtcdVersion other) {
        return major == other.major && (minor == other.minor || minor == other.minor + 1);
    }

    @Override
    public int compareTo(EtcdVersion other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return major + "." + minor + "." + patch;
    }

    private boolean isLine(int wantedMinor) {
        return major == DEFAULT.major && minor == wantedMinor;
    }

    private boolean isAtLeast(int otherMajor, int otherMinor, int otherPatch) {
        return compareTo(new EtcdVersion(otherMajor, otherMinor, otherPatch)) >= 0;
    }

    private static EtcdVersion of(String major, String minor, String patch) {
        return new EtcdVersion(
                Integer.parseInt(major), Integer.parseInt(minor), Integer.parseInt(patch));
    }

    private static String suggestion(String text) {
        var prefixed = WITH_PREFIX.matcher(text);
        if (prefixed.matches() && FULL.matcher(prefixed.group(1)).matches()) {
            return "remove the v and use " + prefixed.group(1);
        }
        var shortened = WITHOUT_PATCH.matcher(text);
        if (shortened.matches()) {
            return "use all three numbers, for example "
                    + newestKnown(Integer.parseInt(shortened.group(2)));
        }
        var suffixed = REPORTED.matcher(text);
        if (suffixed.matches()) {
            return "only released versions are supported, for example "
                    + newestKnown(Integer.parseInt(suffixed.group(2)));
        }
        return "use three numbers, for example " + DEFAULT;
    }

    private static EtcdVersion newestKnown(int minor) {
        return switch (minor) {
            case 4 -> new EtcdVersion(3, 4, 45);
            case 5 -> new EtcdVersion(3, 5, 35);
            case 7 -> new EtcdVersion(3, 7, 3);
            default -> DEFAULT;
        };
    }
}
