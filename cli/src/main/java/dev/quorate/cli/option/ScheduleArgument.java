package dev.quorate.cli.option;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/// The schedule that a person names.
public final class ScheduleArgument {
    public static final String NAMES = "snapshot, retention, verification or drill";

    private ScheduleArgument() {}

    /// @throws OperatorException when there is no such schedule, or the cluster does not have it
    public static Schedule of(Cluster cluster, String name) throws IOException {
        var kind =
                Arrays.stream(JobType.values())
                        .filter(each -> each.text().equals(name.toLowerCase(Locale.ROOT)))
                        .findFirst()
                        .orElseThrow(() ->
                                new OperatorException(
                                        Failure.BAD_INPUT,
                                        ErrorCode.NO_SUCH_SCHEDULE,
                                        "no schedule is called '%s', only %s"
                                                .formatted(name, names()),
                                        "Nothing was changed.",
                                        "quorate backup schedule list -c " + cluster.name()));
        return new ScheduleRecords(cluster.state())
                .schedule(kind, cluster.spec())
                .orElseThrow(() ->
                        new OperatorException(
                                Failure.NOT_FOUND,
                                ErrorCode.NOT_SCHEDULED,
                                "the specification of %s schedules no %s"
                                        .formatted(cluster.name(), kind.text()),
                                "Nothing was changed.",
                                "add it to a copy of %s, then: quorate cluster apply -c %s -f COPY"
                                        .formatted(cluster.state().specFile(), cluster.name())));
    }

    private static String names() {
        return Arrays.stream(JobType.values()).map(JobType::text).collect(Collectors.joining(", "));
    }
}
