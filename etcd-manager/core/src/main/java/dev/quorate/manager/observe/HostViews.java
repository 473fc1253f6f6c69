package dev.quorate.manager.observe;

import dev.quorate.manager.host.FailureClassifier;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.HostView.Diagnostics;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// Turns the facts from a host's inspection into its [HostView].
public final class HostViews {
    private final ExpectedFlags expected;
    private final ServerInspections inspections;

    /// Caches the drift of each host's command line.
    private final Map<HostSpec, Compared> compared = new ConcurrentHashMap<>();

    private record Compared(String member, List<String> commandLine, List<String> drift) {}

    HostViews(ExpectedFlags expected, ServerInspections inspections) {
        this.expected = expected;
        this.inspections = inspections;
    }

    static HostView uninspected(
            HostSpec host, Data data, Optional<String> why, ProbeResult answer) {
        return new HostView(
                host,
                false,
                Optional.empty(),
                Optional.empty(),
                data,
                why.map(text -> new ExitCause(false, false, text)),
                answer);
    }

    /// Describes a read error. Some exceptions omit the cause or the path from their message.
    static String describe(HostSpec host, IOException unreadable) {
        return switch (unreadable) {
            case AccessDeniedException denied -> denied.getFile() + ": permission denied";
            case FileSystemException file -> String.valueOf(file.getMessage());
            default ->
                    host.local()
                            ? "%s: %s".formatted(host.dataDir(), unreadable.getMessage())
                            : String.valueOf(unreadable.getMessage());
        };
    }

    HostView view(HostSpec host, ExpectedOwner owner, HostFacts facts, ProbeResult answer) {
        var dataOwner = dataOwner(owner, facts.record());
        return new HostView(
                host,
                true,
                dataOwner,
                runningSince(facts),
                data(facts.data()),
                trouble(facts),
                answer,
                new Diagnostics(
                        facts.logEnd(),
                        facts.otherVolume(),
                        dataOwner
                                .filter(DataOwner::ours)
                                .map(record ->
                                        Stream.concat(
                                                        drift(host, record, facts).stream(),
                                                        facts.unit().stream()
                                                                .flatMap(unit ->
                                                                        unit.drift().stream()))
                                                .toList())
                                .orElse(List.of()),
                        facts.freeBytes() >= 0
                                ? OptionalLong.of(facts.freeBytes())
                                : OptionalLong.empty(),
                        facts.readOnly(),
                        inspections.recentRestarts(host),
                        facts.token(),
                        facts.returned(),
                        facts.files(),
                        Optional.empty()));
    }

    private List<String> drift(HostSpec host, DataOwner dataOwner, HostFacts facts) {
        // The command line is empty while systemd is about to restart the member.
        if (!(facts.process() instanceof MemberProcess.Running running)
                || running.commandLine().isEmpty()) {
            return List.of();
        }
        var runs = running.commandLine();
        var known = compared.get(host);
        if (known != null
                && known.member().equals(dataOwner.member())
                && known.commandLine().equals(runs)) {
            return known.drift();
        }
        var drift = Drift.between(runs, expected.of(host, dataOwner.member()));
        compared.put(host, new Compared(dataOwner.member(), runs, drift));
        return drift;
    }

    /// Returns the cause of the member's exit; being stopped or killed does not count. If the
    /// member has never started, or the host has neither a record nor data, the log is its
    /// predecessor's and is ignored.
    static Optional<ExitCause> trouble(HostFacts facts) {
        var failure = facts.failure();
        var begun =
                facts.memberRecord()
                        .map(record ->
                                switch (record.state()) {
                                    case PERMITTED, PLACED -> false;
                                    case STARTED, JOINED -> true;
                                })
                        .orElse(facts.data() == HostFacts.Data.PRESENT);
        // The start guard can miss only the data or the record of a member that has had them.
        boolean refusedThisMember =
                failure.cause() == MemberFailure.Cause.REFUSED
                        && (facts.memberRecord().isEmpty()
                                || !FailureClassifier.refusesLostMember(failure));
        if (!begun && !refusedThisMember) {
            return Optional.empty();
        }
        return exitCause(failure);
    }

    public static Optional<ExitCause> exitCause(MemberFailure failure) {
        return switch (failure.cause()) {
            case NONE -> Optional.empty();
            case ROLLED_BACK -> Optional.of(new ExitCause(true, false, text(failure)));
            // etcd reads its flags and files and opens its ports before it opens its data
            // (server/embed/etcd.go, StartEtcd).
            case PORT_TAKEN, TLS_FILES, CONFIG ->
                    Optional.of(new ExitCause(false, true, text(failure)));
            case DISK_FULL -> Optional.of(ExitCause.ofFullDisk(text(failure)));
            case REMOVED -> Optional.of(ExitCause.ofRemoval(text(failure)));
            case PERMISSION, CLUSTER_MISMATCH, PEERS_UNREACHABLE, REFUSED, UNKNOWN ->
                    Optional.of(new ExitCause(false, false, text(failure)));
        };
    }

    private static String text(MemberFailure failure) {
        return failure.cause().name().toLowerCase(Locale.ROOT).replace('_', ' ')
                + ": "
                + failure.evidence();
    }

    private static Optional<Instant> runningSince(HostFacts facts) {
        return switch (facts.process()) {
            case MemberProcess.None _ -> Optional.empty();
            case MemberProcess.Running running -> Optional.of(running.startedAt());
        };
    }

    private static Data data(HostFacts.Data data) {
        return switch (data) {
            case NONE -> Data.NONE;
            case PRESENT -> Data.PRESENT;
            case PARTIAL -> Data.PARTIAL;
            case UNREADABLE -> Data.UNREADABLE;
        };
    }

    private static Optional<DataOwner> dataOwner(ExpectedOwner owner, RecordReading record) {
        return switch (record) {
            case RecordReading.Absent _ -> Optional.empty();
            case RecordReading.Present(var found) ->
                    Optional.of(
                            owner.ownsAsOther(found)
                                    ? dataOwner(owner, found).besides(owner.incarnation())
                                    : dataOwner(owner, found));
            case RecordReading.Corrupt(var problem) ->
                    Optional.of(DataOwner.foreign("an unreadable member record: " + problem));
            case RecordReading.Newer(var format) ->
                    Optional.of(
                            DataOwner.foreign(
                                    "a member record from a newer Quorate version (format %d)"
                                            .formatted(format)));
        };
    }

    private static DataOwner dataOwner(ExpectedOwner owner, MemberRecord found) {
        return new DataOwner(
                owner.owns(found),
                "member "
                        + found.member()
                        + " of cluster "
                        + found.cluster()
                        + (found.managerUid().equals(owner.managerUid())
                                ? ""
                                : ", managed by another Quorate instance"),
                found.incarnation(),
                found.member(),
                found.memberId(),
                Stage.of(found.state()));
    }
}
