package dev.quorate.restore;

import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.DrillRecord.Phases;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.restore.plan.RestoreChain;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// Estimates restore times from earlier restores on this machine. Default rates apply until a
/// restore has been measured.
///
/// @param phases the rates by phase name; fetching has one rate per backup store
public record RestoreRates(int format, Map<String, PhaseRate> phases) {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreRates.class);
    private static final int FORMAT = 1;
    private static final double MEGABYTE = 1e6;
    private static final Duration BACKUP_FIXED = Duration.ofSeconds(1);
    private static final String FETCH = "fetch ";
    private static final String REBUILD = "rebuild";
    private static final String INSTALL = "install";
    private static final String START = "start";
    private static final String VERIFY = "verify";

    /// For all uploads together, which share this machine's link of 1 Gbit/s.
    private static final PhaseRate UPLOAD = PhaseRate.guess(0, 100 * MEGABYTE);

    private static final Map<String, PhaseRate> DEFAULTS =
            Map.of(
                    FETCH, PhaseRate.guess(0.2, 100 * MEGABYTE),
                    REBUILD, PhaseRate.guess(0.5, 200 * MEGABYTE),
                    INSTALL, PhaseRate.guess(0.5, 250 * MEGABYTE),
                    START, PhaseRate.guess(1.5, 250 * MEGABYTE),
                    VERIFY, PhaseRate.guess(0.5, 600 * MEGABYTE));

    /// The ways in which a restore in place saves the old or the new state.
    public enum BackupKind {
        /// The cluster has no quorum.
        NONE(0),

        /// The restored file is uploaded.
        INSTALLED(70),
        /// A snapshot is downloaded, and then stored or compared with the archive.
        SNAPSHOT(220);

        /// The duration relative to fetching and rebuilding, measured with `src/test/bench
        /// recovery`.
        private final int percent;

        BackupKind(int percent) {
            this.percent = percent;
        }
    }

    /// The expected duration of a restore.
    ///
    /// @param firstGuess whether default rates were used because no similar restore has been
    ///   measured
    public record Estimate(Phases phases, boolean firstGuess) {
        /// Returns the expected time for one backup of a restore in place.
        public Duration backup(BackupKind kind) {
            if (kind == BackupKind.NONE) {
                return Duration.ZERO;
            }
            return phases.fetch()
                    .plus(phases.rebuild())
                    .multipliedBy(kind.percent)
                    .dividedBy(100)
                    .plus(BACKUP_FIXED);
        }

        /// Adds waits that a new cluster does not have.
        public Estimate withWaits(Duration install, Duration start) {
            return new Estimate(
                    new Phases(
                            phases.fetch(),
                            phases.rebuild(),
                            phases.install().plus(install),
                            phases.start().plus(start),
                            phases.verify()),
                    firstGuess);
        }
    }

    public RestoreRates {
        phases = phases == null ? Map.of() : phases;
    }

    /// Reads the rates. A missing or unreadable file yields the defaults and never blocks a
    /// restore.
    ///
    /// @param stateRoot the state directory
    public static RestoreRates read(Path stateRoot) {
        try {
            return file(stateRoot).read().orElseGet(() -> new RestoreRates(FORMAT, Map.of()));
        } catch (IOException _) {
            return new RestoreRates(FORMAT, Map.of());
        }
    }

    /// Saves the rates if the state directory is writable. A failure, such as a full disk, does not
    /// fail the restore.
    public void write(Path stateRoot) {
        try (var _ = ManagerState.open(stateRoot).lock()) {
            file(stateRoot).write(this);
        } catch (IOException | OperatorException refused) {
            LOG.atDebug().setCause(refused).log("cannot save restore rates");
        }
    }

    private static RecordFile<RestoreRates> file(Path stateRoot) {
        return new RecordFile<>(stateRoot.resolve("restore-rates.json"), RestoreRates.class);
    }

    /// @param store the address of the backup store
    /// @param members 0 for a restore to a file
    public Estimate estimate(RestoreChain chain, String store, int members) {
        return estimate(chain, store, members, copiesForNewCluster(members));
    }

    /// Like [#estimate(RestoreChain, String, int)], without the uploads. The rebuilt file is kept,
    /// so each local member needs a copy. The members on other machines share one.
    ///
    /// @param uploads the number of members on other machines
    public Estimate estimateInPlace(RestoreChain chain, String store, int members, long uploads) {
        return estimate(chain, store, members, members - uploads + Math.min(uploads, 1));
    }

    /// The rebuilt file becomes the database of the first member.
    private static long copiesForNewCluster(int members) {
        return members - 1L;
    }

    private Estimate estimate(RestoreChain chain, String store, int members, long copies) {
        long raw = chain.rawBytes();
        var fetch = rate(FETCH, store);
        var rebuild = rate(REBUILD, "");
        boolean known = fetch.measured(chain.storedBytes()) && rebuild.measured(raw);
        if (members == 0) {
            return new Estimate(
                    new Phases(
                            fetch.estimate(chain.storedBytes()),
                            rebuild.estimate(raw),
                            Duration.ZERO,
                            Duration.ZERO,
                            Duration.ZERO),
                    !known);
        }
        var install = rate(INSTALL, "");
        var start = rate(START, "");
        var verify = rate(VERIFY, "");
        // A drill of one member copies nothing, so that rate may be the default.
        return new Estimate(
                new Phases(
                        fetch.estimate(chain.storedBytes()),
                        rebuild.estimate(raw),
                        install.estimate(copies * raw),
                        start.estimate(raw).multipliedBy(startFactor(members)),
                        verify.estimate(raw)),
                !known || !start.measured(raw) || !verify.measured(raw));
    }

    /// Returns the expected time to send the data to members on other machines. A drill cannot
    /// measure it.
    public static Duration upload(RestoreChain chain, long members) {
        return UPLOAD.estimate(members * chain.rawBytes());
    }

    /// Returns the rates updated with the durations of one restore.
    public RestoreRates learn(RestoreChain chain, String store, int members, Phases took) {
        long raw = chain.rawBytes();
        var learned = new TreeMap<>(phases);
        learned.put(FETCH + store, rate(FETCH, store).learn(chain.storedBytes(), took.fetch()));
        learned.put(REBUILD, rate(REBUILD, "").learn(raw, took.rebuild()));
        if (members > 0) {
            learned.put(
                    INSTALL,
                    rate(INSTALL, "").learn(copiesForNewCluster(members) * raw, took.install()));
            learned.put(
                    START,
                    rate(START, "").learn(raw, took.start().dividedBy(startFactor(members))));
            learned.put(VERIFY, rate(VERIFY, "").learn(raw, took.verify()));
        }
        return new RestoreRates(FORMAT, learned);
    }

    /// Returns the start time of a cluster as a multiple of one member's. Members load their data
    /// at the same time, but they are launched and compared in turn. Two more members take about as
    /// long as the first.
    private static int startFactor(int members) {
        return (members + 1) / 2;
    }

    private PhaseRate rate(String phase, String store) {
        var known = phases.get(phase + store);
        return known == null ? Objects.requireNonNull(DEFAULTS.get(phase), phase) : known;
    }
}
