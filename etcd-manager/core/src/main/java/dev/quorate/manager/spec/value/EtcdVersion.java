package dev.quorate.manager.spec.value;

import org.jspecify.annotations.Nullable;

import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// An etcd version, and all that Quorate knows about the differences between versions: flags,
/// files, defects and the end of support.
///
/// Other classes ask about a behavior, and never read or compare the numbers; `ArchitectureTest`
/// checks this. A minor version that is not [#known] is assumed to behave like the newest known
/// one, but that assumption must never lead to a verdict of corruption.
public record EtcdVersion(int major, int minor, int patch) implements Comparable<EtcdVersion> {
    /// The default for new clusters. 3.6 can bump the revision on restore, can add a learner while
    /// a voter is down, and can be upgraded to 3.7, which is too new to be the default.
    public static final EtcdVersion DEFAULT = new EtcdVersion(3, 6, 18);

    /// A member compares itself with its peers at startup.
    public static final CorruptionCheck INITIAL_CHECK =
            new CorruptionCheck("experimental-initial-corrupt-check", "InitialCorruptCheck");

    /// The leader compares the members' hashes of each compaction.
    private static final CorruptionCheck COMPACTION_CHECK =
            new CorruptionCheck("experimental-compact-hash-check-enabled", "CompactHashCheck");

    private static final int MAJOR = 3;

    /// Older versions lack fixes for data loss after a crash.
    private static final EtcdVersion OLDEST_SUPPORTED = new EtcdVersion(3, 4, 23);

    /// The known minor versions, oldest first.
    private static final List<Line> LINES =
            List.of(
                    new Line(4, 45, 0, LocalDate.of(2026, 6, 1)),
                    new Line(5, 37, 32, null),
                    new Line(6, 18, 11, null),
                    new Line(7, 5, 0, null));

    private static final Comparator<EtcdVersion> ORDER =
            Comparator.comparingInt(EtcdVersion::major)
                    .thenComparingInt(EtcdVersion::minor)
                    .thenComparingInt(EtcdVersion::patch);
    private static final String NUMBER = "(0|[1-9][0-9]{0,4})";
    private static final Pattern FULL = Pattern.compile(NUMBER + "\\." + NUMBER + "\\." + NUMBER);
    private static final Pattern REPORTED =
            Pattern.compile("v?" + FULL.pattern() + "(?:[^0-9].*)?");
    private static final Pattern RECORDED =
            Pattern.compile("(?<![0-9.])(3\\.[1-9][0-9]?)\\.0(?![0-9.])");
    private static final Pattern WITH_PREFIX = Pattern.compile("[vV](.+)");
    private static final Pattern WITHOUT_PATCH = Pattern.compile(NUMBER + "\\." + NUMBER);

    /// A corruption check of etcd, which is off by default (`server/embed/config.go`).
    ///
    /// @param flag the flag that enables it, without dashes
    /// @param gate the feature gate that has replaced the flag; see [#usesFeatureGates]
    public record CorruptionCheck(String flag, String gate) {}

    /// A known minor version.
    ///
    /// @param pinnedPatch the newest patch release, which Quorate installs and recommends; it is
    ///   raised together with the pinned digests and the tests
    /// @param upgradeFloor the oldest patch release from which etcd's upgrade guide allows the next
    ///   minor version
    /// @param endOfSupport the day of the last release, once the etcd project has announced it
    private record Line(
            int minor, int pinnedPatch, int upgradeFloor, @Nullable LocalDate endOfSupport) {}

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
                    "etcd %s is not supported: use %s to %s.x, for example %s"
                            .formatted(
                                    version,
                                    OLDEST_SUPPORTED,
                                    knownLines().getLast(),
                                    example(version.minor)));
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

    /// Returns the release that stands for a minor version such as `3.6`: its [#pinnedPatch], or
    /// the first release of an unknown minor version.
    ///
    /// @throws IllegalArgumentException if the text is not two numbers
    public static EtcdVersion ofLine(String line) {
        var numbers = WITHOUT_PATCH.matcher(line);
        if (!numbers.matches()) {
            throw new IllegalArgumentException(
                    "'%s' is not a minor version of etcd".formatted(line));
        }
        return of(numbers.group(1), numbers.group(2), "0").pinnedPatch();
    }

    /// Finds the minor version in text that may contain a cluster version or a storage version,
    /// such as a database record, a log entry or the JSON of a `.snap` file. Skips versions that
    /// are too old.
    public static Optional<String> lineIn(String text) {
        return RECORDED.matcher(text)
                .results()
                .map(match -> match.group(1))
                .filter(line -> ofLine(line).canBeBackedUp())
                .findFirst();
    }

    /// Returns the minor version of a database that does not record one. The database has had the
    /// Raft term since 3.5, and the storage version since 3.6.
    public static String lineOfUnmarkedData(boolean hasTerm) {
        return hasTerm ? "3.5" : "3.4";
    }

    /// Returns the minor versions that Quorate is tested with, oldest first.
    public static List<String> knownLines() {
        return LINES.stream().map(line -> MAJOR + "." + line.minor()).toList();
    }

    /// Returns whether Quorate knows the files, hashes and flags of this minor version.
    public boolean known() {
        return knownLine().isPresent();
    }

    /// Returns true for the known minor versions and all later ones.
    public boolean canBeBackedUp() {
        return isAtLeast(MAJOR, LINES.getFirst().minor(), 0);
    }

    /// Returns true for versions that may run a member of a managed cluster.
    public boolean supported() {
        return known() && compareTo(OLDEST_SUPPORTED) >= 0;
    }

    /// Returns the day after which the etcd project fixes nothing in this minor version. Empty if
    /// no such day is known.
    public Optional<LocalDate> endOfSupport() {
        return knownLine().map(Line::endOfSupport);
    }

    /// Returns the version to run on a backup of this one: itself or, if it is too old or
    /// defective, the pinned patch of its minor version.
    public EtcdVersion runnable() {
        return !supported() || dataLossBug().isPresent() ? pinnedPatch() : this;
    }

    /// Returns the minor version, such as `3.6`.
    public String line() {
        return major + "." + minor;
    }

    public boolean sameLineAs(EtcdVersion other) {
        return major == other.major && minor == other.minor;
    }

    public boolean newerLineThan(EtcdVersion other) {
        return !sameLineAs(other) && compareTo(other) > 0;
    }

    /// Returns the release of this minor version that Quorate installs unless it is told otherwise.
    /// For an unknown minor version, that is this release.
    public EtcdVersion pinnedPatch() {
        return knownLine().map(line -> withPatch(line.pinnedPatch())).orElse(this);
    }

    /// Returns the newest known release of this minor version, to recommend to a cluster's owner.
    public EtcdVersion newestKnownPatch() {
        return withPatch(Math.max(patch, pinnedPatch().patch));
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

    /// Returns the known defects that lose data or bypass authorization.
    public List<String> defects() {
        var defects = new ArrayList<String>();
        dataLossBug().ifPresent(defects::add);
        // etcd-io/etcd#14370
        defect("a single-member cluster can lose an acknowledged write in a crash", "3.4.21")
                .ifPresent(defects::add);
        // etcd-io/etcd#18089
        defect(
                        "a watch can miss a deletion at the compaction revision, which affects the"
                                + " archive",
                        "3.4.34",
                        "3.5.16")
                .ifPresent(defects::add);
        // etcd-io/etcd#20659, #20653 and #20650
        defect(
                        "a defragmentation while a member receives a snapshot can corrupt data",
                        "3.4.38",
                        "3.5.23",
                        "3.6.5")
                .ifPresent(defects::add);
        // etcd-io/etcd#22472, #22401 and #22378
        defect(
                        "a power loss can lose the snapshot that a member has just received",
                        "3.5.35",
                        "3.6.15",
                        "3.7.2")
                .ifPresent(defects::add);
        // etcd-io/etcd#22646
        defect(
                        "--force-new-cluster after a crash can leave the data directory unusable",
                        "3.5.36",
                        "3.6.17",
                        "3.7.4")
                .ifPresent(defects::add);
        // etcd-io/etcd#22998
        defect(
                        "a power loss after a defragmentation can lose a member's later writes",
                        "3.5.37",
                        "3.6.18",
                        "3.7.5")
                .ifPresent(defects::add);
        // etcd-io/etcd#22386
        defect("a NOSPACE or CORRUPT alarm turns off authorization checks", "3.5.36")
                .ifPresent(defects::add);
        // The last of several such defects is etcd-io/etcd#23026, #22867 and #23024. The earlier
        // ones (CVE-2026-33343, CVE-2026-33413, GHSA-xg4h-6gfc-h4m8) need the same upgrade. The
        // last one that 3.4 has fixed is #21683.
        defect(
                        "a user can reach keys that its roles do not allow",
                        "3.4.44",
                        "3.5.37",
                        "3.6.18",
                        "3.7.5")
                .ifPresent(defects::add);
        return List.copyOf(defects);
    }

    /// Describes a defect, if this version is older than the fix in its minor version.
    ///
    /// @param fixes the first release without the defect, for each minor version that had it
    private Optional<String> defect(String description, String... fixes) {
        for (String text : fixes) {
            EtcdVersion fix = reported(text).orElseThrow();
            if (sameLineAs(fix) && patch < fix.patch) {
                return Optional.of("%s (fixed in %s)".formatted(description, fix));
            }
        }
        return Optional.empty();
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

    /// Returns true if a compaction keeps a tombstone at its own revision (`mvcc/key_index.go`).
    public boolean keepsTombstoneAtCompactRevision() {
        if (isLine(4)) {
            return patch >= 34;
        }
        return isLine(5) ? patch >= 16 : isAtLeast(3, 6, 0);
    }

    /// Returns true if different HashKV values of the two versions prove different data.
    public boolean hashesLike(EtcdVersion other) {
        return sameLineAs(other)
                && keepsTombstoneAtCompactRevision() == other.keepsTombstoneAtCompactRevision();
    }

    /// Returns true if the database records its storage version.
    public boolean recordsStorageVersion() {
        return isAtLeast(3, 6, 0);
    }

    /// Returns true if etcd needs a `.snap` file to start from a Raft snapshot. 3.7 still writes
    /// these files, but reads the log's record instead (`recoverSnapshot` in
    /// `etcdserver/bootstrap.go`). 3.8 writes none.
    public boolean readsSnapFiles() {
        return !isAtLeast(3, 7, 0);
    }

    /// Returns true if a member can have keys of the v2 API. Later versions do not start with such
    /// keys.
    public boolean hasV2Store() {
        return !isAtLeast(3, 6, 0);
    }

    /// Returns the flags that set what later versions do by default. Without them, a member that
    /// returns from a partition disrupts the leader, and the log is unstructured.
    public List<String> flagsForLaterDefaults() {
        return isAtLeast(3, 5, 0) ? List.of() : List.of("--pre-vote=true", "--logger=zap");
    }

    public List<CorruptionCheck> corruptionChecks() {
        return isAtLeast(3, 5, 0)
                ? List.of(INITIAL_CHECK, COMPACTION_CHECK)
                : List.of(INITIAL_CHECK);
    }

    /// Returns true if feature gates enable the corruption checks. 3.6 also accepts their flags.
    public boolean usesFeatureGates() {
        return isAtLeast(3, 6, 0);
    }

    /// Returns true if snapshots are restored with `etcdutl` rather than `etcdctl`.
    public boolean restoresWithEtcdutl() {
        return isAtLeast(3, 5, 0);
    }

    /// Returns true if `etcdctl` can restore snapshots. In 3.5, both programs can.
    public boolean etcdctlRestores() {
        return !isAtLeast(3, 6, 0);
    }

    /// Returns true if the etcd image that kubeadm runs is known to have `etcdutl`. Kubernetes
    /// built the earlier images itself, with only `etcd` and `etcdctl`
    /// (`cluster/images/etcd/Makefile`).
    public boolean kubeadmImageHasEtcdutl() {
        return isAtLeast(3, 6, 5);
    }

    /// Returns true if this version can start on data from `other`, which must have the same or the
    /// previous minor version. etcd refuses a newer storage version and cannot skip a minor
    /// version.
    public boolean canStartOnDataFrom(EtcdVersion other) {
        return major == other.major && (minor == other.minor || minor == other.minor + 1);
    }

    /// Returns the patch release that this version must reach before an upgrade to the target's
    /// minor version. Empty if it has reached it, or the target is no later minor version.
    public Optional<EtcdVersion> floorForUpgradeTo(EtcdVersion target) {
        int floor = knownLine().map(Line::upgradeFloor).orElse(0);
        return target.newerLineThan(this) && patch < floor
                ? Optional.of(withPatch(floor))
                : Optional.empty();
    }

    /// Returns one release of each minor version between this version and the target, in the order
    /// in which a cluster passes them.
    public List<EtcdVersion> linesOnTheWayTo(EtcdVersion target) {
        var between = new ArrayList<EtcdVersion>();
        int direction = Integer.signum(target.minor - minor);
        for (int next = minor + direction; next != target.minor; next += direction) {
            between.add(new EtcdVersion(major, next, 0).pinnedPatch());
        }
        return between;
    }

    /// Returns true if a running cluster can be downgraded to this minor version.
    public boolean acceptsOnlineDowngrade() {
        return isAtLeast(3, 5, 0);
    }

    /// Returns true if authentication must be disabled during an upgrade to the target. 3.5 changed
    /// the log entries of authentication ("Upgrade etcd from 3.4 to 3.5" in etcd's manual).
    public boolean needsAuthDisabledToReach(EtcdVersion target) {
        return isLine(4) && target.isLine(5);
    }

    /// Returns true if the target refuses to start on this version's data if that has v2 keys.
    ///
    /// @param flags the target's flags, without dashes
    public boolean needsV2CheckToReach(EtcdVersion target, Map<String, String> flags) {
        return hasV2Store()
                && !target.hasV2Store()
                && !"write-only-skip-check".equals(flags.get("v2-deprecation"));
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
        return major == MAJOR && minor == wantedMinor;
    }

    private Optional<Line> knownLine() {
        return LINES.stream().filter(line -> isLine(line.minor())).findFirst();
    }

    private EtcdVersion withPatch(int other) {
        return new EtcdVersion(major, minor, other);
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
                    + example(Integer.parseInt(shortened.group(2)));
        }
        var suffixed = REPORTED.matcher(text);
        if (suffixed.matches()) {
            return "only released versions are supported, for example "
                    + example(Integer.parseInt(suffixed.group(2)));
        }
        return "use three numbers, for example " + DEFAULT;
    }

    private static EtcdVersion example(int minor) {
        var wanted = new EtcdVersion(MAJOR, minor, 0);
        return wanted.known() ? wanted.pinnedPatch() : DEFAULT;
    }
}
