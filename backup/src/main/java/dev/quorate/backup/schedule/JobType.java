package dev.quorate.backup.schedule;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.VerificationSettings;
import dev.quorate.manager.spec.cron.Cron;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.state.LockManager.Role;

import java.time.ZoneId;
import java.util.Locale;
import java.util.Optional;

/// What can be done by the clock.
public enum JobType {
    SNAPSHOT("a snapshot is taken") {
        @Override
        public Optional<CronSchedule> timetable(ClusterSpec spec) {
            return spec.backup().snapshots();
        }
    },
    RETENTION("what the rules of retention no longer need is removed") {
        @Override
        public Optional<CronSchedule> timetable(ClusterSpec spec) {
            var grows =
                    spec.backup().snapshots().isPresent() || spec.backup().archive().isPresent();
            return grows ? Optional.of(DAILY) : Optional.empty();
        }
    },
    VERIFICATION("a share of what is stored is looked at again") {
        @Override
        public Optional<CronSchedule> timetable(ClusterSpec spec) {
            return spec.backup().verification().map(VerificationSettings::timetable);
        }
    },
    DRILL("a restore is tried out in a scratch cluster") {
        @Override
        public Optional<CronSchedule> timetable(ClusterSpec spec) {
            return spec.drills();
        }
    };

    /// Away from the full hours, at which snapshots are mostly due.
    private static final CronSchedule DAILY =
            new CronSchedule(Cron.parse("15 5 * * *"), ZoneId.of("UTC"));

    private final String meaning;

    JobType(String meaning) {
        this.meaning = meaning;
    }

    /// When it is due for a cluster; empty when never.
    public abstract Optional<CronSchedule> timetable(ClusterSpec spec);

    /// What its work holds of the cluster.
    public Role role() {
        return switch (this) {
            case SNAPSHOT, RETENTION -> Role.BACKUP;
            case VERIFICATION, DRILL -> Role.REVIEW;
        };
    }

    /// As it is typed, shown and stored.
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /// What happens, in a few words.
    public String meaning() {
        return meaning;
    }
}
