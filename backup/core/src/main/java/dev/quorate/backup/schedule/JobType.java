package dev.quorate.backup.schedule;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.VerificationSettings;
import dev.quorate.manager.spec.cron.Cron;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.state.LockManager.Role;

import java.time.ZoneId;
import java.util.Optional;

/// The types of scheduled job.
public enum JobType {
    SNAPSHOT("snapshot", "take a snapshot") {
        @Override
        public Optional<CronSchedule> schedule(ClusterSpec spec) {
            return spec.backup().snapshots();
        }
    },
    RETENTION("retention", "prune expired backups") {
        @Override
        public Optional<CronSchedule> schedule(ClusterSpec spec) {
            var grows =
                    spec.backup().snapshots().isPresent() || spec.backup().archive().isPresent();
            return grows ? Optional.of(DAILY) : Optional.empty();
        }
    },
    VERIFICATION("verification", "verify a share of the stored backups") {
        @Override
        public Optional<CronSchedule> schedule(ClusterSpec spec) {
            return spec.backup().verification().map(VerificationSettings::schedule);
        }
    },
    DRILL("drill", "test a restore in a temporary cluster") {
        @Override
        public Optional<CronSchedule> schedule(ClusterSpec spec) {
            return spec.drills();
        }
    },
    DEFRAG("defrag", "defragment members with unused space") {
        @Override
        public Optional<CronSchedule> schedule(ClusterSpec spec) {
            return spec.defrag().map(ClusterSpec.DefragSettings::schedule);
        }
    };

    /// Avoids the top of the hour, when most snapshots run.
    private static final CronSchedule DAILY =
            new CronSchedule(Cron.parse("15 5 * * *"), ZoneId.of("UTC"));

    private final String text;
    private final String description;

    JobType(String text, String description) {
        this.text = text;
        this.description = description;
    }

    /// Returns the cluster's schedule for this job, or empty if it has none.
    public abstract Optional<CronSchedule> schedule(ClusterSpec spec);

    /// Returns the role of the lock that the job takes.
    public Role role() {
        return switch (this) {
            case SNAPSHOT, RETENTION -> Role.BACKUP;
            case VERIFICATION, DRILL -> Role.VERIFY;
            case DEFRAG -> Role.OPERATION;
        };
    }

    /// Returns the name used in commands, output and stored records.
    public String text() {
        return text;
    }

    /// Returns a short description of the job.
    public String description() {
        return description;
    }
}
