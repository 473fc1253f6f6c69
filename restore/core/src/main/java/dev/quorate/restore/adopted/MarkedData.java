package dev.quorate.restore.adopted;

import dev.quorate.manager.host.ssh.AdoptedNode.Directory;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.DataReport.Activity;
import dev.quorate.manager.replace.DataReport.Copy;
import dev.quorate.manager.replace.DataReport.Data;
import dev.quorate.manager.replace.DataReport.Stage;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The directories of one member of an adopted cluster.
///
/// Only restored data is marked with its incarnation. Other data belongs to the cluster as it was
/// adopted or as its owner has restored it.
public record MarkedData(Placement at, Activity activity, List<Directory> directories) {
    /// @param since the time before which a mark is ignored
    public static DataReport report(List<MarkedData> members, ClusterRecord record, Instant since) {
        var unmarked =
                record.state() == State.RESTORING
                        ? record.inPlace().orElseThrow().previous().incarnation()
                        : record.incarnation();
        var hosts = new ArrayList<Copy>();
        var quarantined = new ArrayList<Copy>();
        var staged = new HashMap<String, Incarnation>();
        for (var member : members) {
            var inPlace = member.inPlace(Incarnation.NONE, Stage.EMPTY);
            for (var data : member.directories) {
                var marked = data.mark().beganSince(since);
                Stage stage;
                if (!marked || data.progress().equals("finished")) {
                    stage = Stage.FINISHED;
                } else if (data.progress().equals("started")) {
                    stage = Stage.STARTED;
                } else {
                    stage = Stage.PLACED;
                }
                if (data.name().equals(".")) {
                    inPlace = member.inPlace(marked ? data.mark() : unmarked, stage);
                } else if (data.name().startsWith("quorate-staged-")) {
                    staged.put(member.at.host(), data.mark());
                } else {
                    var incarnation =
                            new Incarnation(data.name().replaceAll("^quarantine-|\\.[0-9]+$", ""));
                    if (incarnation.beganSince(since) || isRecorded(record, incarnation)) {
                        quarantined.add(member.quarantined(incarnation, stage, data.name()));
                    }
                }
            }
            hosts.add(inPlace);
        }
        return new DataReport(hosts, quarantined, staged);
    }

    private Copy inPlace(Incarnation incarnation, Stage stage) {
        return new Copy(
                at.host(),
                at.member(),
                Optional.empty(),
                incarnation,
                stage,
                stage == Stage.EMPTY ? Data.MISSING : Data.INTACT,
                activity,
                Optional.empty());
    }

    private Copy quarantined(Incarnation incarnation, Stage stage, String directory) {
        return new Copy(
                at.host(),
                at.member(),
                Optional.empty(),
                incarnation,
                stage,
                Data.INTACT,
                Activity.STOPPED,
                Optional.of(directory));
    }

    private static boolean isRecorded(ClusterRecord record, Incarnation incarnation) {
        return incarnation.equals(record.incarnation())
                || record.inPlace().stream()
                        .flatMap(last ->
                                Stream.concat(Stream.of(last.previous()), last.source().stream()))
                        .anyMatch(state -> state.incarnation().equals(incarnation));
    }
}
