package dev.quorate.manager.apply;

import dev.quorate.OperatorException;
import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.apply.StepOutcome.Applied;
import dev.quorate.manager.apply.StepOutcome.Failed;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.Host.LaunchSpec;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.host.InitialCheck;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.MemberSettings;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.InstallRestoredData;
import dev.quorate.manager.plan.model.PlanStep.MoveLeader;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PrepareHostForRestore;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Executes one step without making decisions or waiting. Steps are idempotent.
///
/// @param spec the spec that the step was planned for
/// @param owner the common fields of the member records
/// @param restoredData the restored data; empty for other operations
public record StepExecutor(
        ManagedSpec spec,
        MemberRecordTemplate owner,
        MembershipChanger membership,
        Host hosts,
        MemberCertificates certificates,
        StartBinaries startBinaries,
        Optional<RestoredData> restoredData,
        InstantSource clock)
        implements StepRunner {
    private static final Logger LOG = LoggerFactory.getLogger(StepExecutor.class);

    /// The evidence key for the etcd version with which a member was started.
    public static final String VERSION = "version";

    /// The evidence key for the ID of the previous member, if it was replaced outside Quorate.
    public static final String REPLACES = "replaces";

    /// The time a member may take to stop, including its leadership transfer.
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration INSPECTION_MAX = Duration.ofSeconds(10);
    private static final String QUOTA = "quota";
    private static final String FLAG = "--";

    /// Selects the binaries for a start. They differ between members during an upgrade.
    public interface StartBinaries {
        EtcdBinaries of(StartMember step, ClusterView seen)
                throws IOException, InterruptedException;
    }

    /// Checks the lock immediately before each side effect. This process may have been suspended
    /// long enough to lose the lock since the step was decided.
    public interface LockCheck {
        /// @throws dev.quorate.OperatorException if another process has taken over the lock
        void check() throws IOException;
    }

    /// @param seen the view that the step was decided on
    @Override
    public StepOutcome execute(PlanStep step, ClusterView seen, LockCheck permission)
            throws IOException, InterruptedException {
        return switch (step) {
            case PrepareHost prepareHost ->
                    prepareHost(
                            prepareHost.host(),
                            prepareHost.member(),
                            prepareHost.incarnation(),
                            prepareHost.id(),
                            MemberRecord.State.PERMITTED,
                            permission);
            case PrepareHostForRestore prepareHost ->
                    prepareHost(
                            prepareHost.host(),
                            prepareHost.member(),
                            prepareHost.incarnation(),
                            Optional.empty(),
                            MemberRecord.State.PLACED,
                            permission);
            case InstallRestoredData installData -> installData(installData, seen, permission);
            case StartMember start -> start(start, seen, permission);
            case RecordMemberId recordId -> recordId(recordId, permission);
            case PlanStep.EnterCaPhase enter -> {
                permission.check();
                certificates.enter(enter, spec.name(), spec.tls(), clock.instant());
                yield new Applied(Map.of());
            }
            case PlanStep.RenewCertificates renew -> {
                var host = host(renew.host());
                permission.check();
                certificates.issue(
                        renew.member(), certificateNames(host), spec.tls(), clock.instant());
                hosts.installCertificates(host, renew.member(), certificates.of(renew.member()));
                yield new Applied(Map.of());
            }
            case StopMember stop -> stop(stop, seen, permission);
            case QuarantineData quarantine -> {
                permission.check();
                var installData = hosts.quarantine(host(quarantine.host()), quarantine.reason());
                if (!livesElsewhere(quarantine, seen)) {
                    deleteCertificates(quarantine.member(), permission);
                }
                yield new Applied(
                        installData
                                .map(path -> Map.of("quarantine", path.toString()))
                                .orElse(Map.of()));
            }
            case RemoveMember remove -> {
                var outcome = membership.change(spec.name(), remove, seen, permission);
                if (outcome instanceof Applied && leavesNothing(remove, seen)) {
                    deleteCertificates(remove.member(), permission);
                }
                yield outcome;
            }
            case PlanStep.DatabaseStep _, PlanStep.RenewOwnCertificate _ ->
                    throw new IllegalArgumentException(step + " needs another StepRunner");
            case AddLearner _, PromoteLearner _, PlanStep.SetDowngrade _, MoveLeader _ ->
                    membership.change(spec.name(), step, seen, permission);
        };
    }

    private StepOutcome stop(StopMember step, ClusterView seen, LockCheck permission)
            throws IOException, InterruptedException {
        var host = host(step.host());
        var since =
                seen.hosts().stream()
                        .filter(at -> at.spec().equals(host))
                        .flatMap(at -> at.runningSince().stream())
                        .findFirst();
        // If the disk hangs, the process cannot be identified and is stopped anyway.
        if (since.isPresent()
                && hosts.inspect(host, INSPECTION_MAX)
                        .map(HostFacts::process)
                        .filter(now -> isAnother(now, since.get()))
                        .isPresent()) {
            return new Failed(
                    "the process on host %s has changed since the stop was planned"
                            .formatted(step.host()));
        }
        permission.check();
        hosts.stop(host, STOP_TIMEOUT);
        return new Applied(Map.of());
    }

    private static boolean isAnother(MemberProcess now, Instant since) {
        return now instanceof MemberProcess.Running running && !running.startedAt().equals(since);
    }

    /// Returns whether the member's name, and so its certificates, was reused outside Quorate on
    /// another host.
    private static boolean livesElsewhere(QuarantineData quarantine, ClusterView seen) {
        return seen.members().stream()
                        .filter(other -> other.member().name().equals(quarantine.member()))
                        .anyMatch(other ->
                                other.host()
                                        .map(at -> !at.name().equals(quarantine.host()))
                                        .orElse(true))
                || seen.hosts().stream()
                        .filter(at -> !at.name().equals(quarantine.host()))
                        .flatMap(at -> at.dataOwner().stream())
                        .anyMatch(record -> record.member().equals(quarantine.member()));
    }

    /// Returns whether no [QuarantineData] step will follow and no other member uses the name.
    private static boolean leavesNothing(RemoveMember removed, ClusterView seen) {
        var name = removed.member();
        return seen.member(removed.id())
                        .flatMap(MemberView::host)
                        .filter(HostView::isEmpty)
                        .isPresent()
                && seen.members().stream()
                        .filter(other -> !other.member().id().equals(removed.id()))
                        .noneMatch(other -> other.member().name().equals(name))
                && seen.hosts().stream()
                        .flatMap(at -> at.dataOwner().stream())
                        .noneMatch(record -> record.member().equals(name));
    }

    /// Deletes a removed member's certificates. A failure does not fail the completed step. Nothing
    /// is deleted if the lock was lost.
    private void deleteCertificates(String member, LockCheck permission) {
        try {
            permission.check();
            certificates.delete(member);
        } catch (OperatorException | IOException kept) {
            LOG.atWarn()
                    .addKeyValue("cluster", spec.name())
                    .addKeyValue("member", member)
                    .setCause(kept)
                    .log("cannot delete the certificates of a removed member");
        }
    }

    /// Returns the subject alternative names for a member on this host.
    public static List<AlternativeName> certificateNames(HostSpec host) {
        return List.of(AlternativeName.parse(host.address()), ClusterPki.LOCALHOST);
    }

    private StepOutcome prepareHost(
            String hostName,
            String member,
            Incarnation incarnation,
            Optional<MemberId> id,
            MemberRecord.State state,
            LockCheck permission)
            throws IOException {
        var host = host(hostName);
        certificates.issue(member, certificateNames(host), spec.tls(), clock.instant());
        permission.check();
        hosts.writeRecord(
                host,
                owner.record(member, incarnation, id, Optional.empty(), state, clock.instant()));
        return new Applied(Map.of());
    }

    /// Returns whether this is the first start of a restored member, and another has yet to start.
    private static boolean precedesRestoredPeer(MemberRecord member, ClusterView seen) {
        return member.state() == MemberRecord.State.PLACED
                && seen.hosts().stream()
                        .flatMap(host -> host.dataOwner().stream())
                        .filter(peer -> peer.incarnation().equals(member.incarnation()))
                        .anyMatch(peer ->
                                peer.stage() == DataOwner.Stage.PLACED
                                        && !peer.member().equals(member.member()));
    }

    private StepOutcome installData(
            InstallRestoredData step, ClusterView seen, LockCheck permission)
            throws IOException, InterruptedException {
        var host = host(step.host());
        var peers =
                seen.hosts().stream()
                        .filter(at ->
                                at.dataOwner()
                                        .filter(record ->
                                                record.incarnation().equals(step.incarnation()))
                                        .isPresent())
                        .map(at ->
                                new PlanStep.Peer(
                                        at.dataOwner().orElseThrow().member(), at.spec().peerUrl()))
                        .toList();
        var tool =
                restoredData.orElseThrow(
                        () -> new IllegalStateException("no restored data for " + step));
        var directory =
                tool.prepare(
                        step.member(),
                        new NewCluster(peers, step.incarnation()),
                        tool.workDirectory(host));
        permission.check();
        hosts.installData(host, directory.resolve("member"));
        return new Applied(Map.of());
    }

    private StepOutcome start(StartMember step, ClusterView seen, LockCheck permission)
            throws IOException, InterruptedException {
        var host = host(step.host());
        Optional<HostFacts> facts = hosts.inspect(host, INSPECTION_MAX);
        if (facts.isEmpty()) {
            return timedOut(host);
        }
        Optional<MemberRecord> memberRecord = facts.get().memberRecord();
        if (memberRecord.isEmpty() || !memberRecord.get().member().equals(step.member())) {
            return new Failed(
                    "the member record on host %s does not name %s"
                            .formatted(step.host(), step.member()));
        }
        if (step.mode() instanceof StartMode.Join && memberRecord.get().memberId().isPresent()) {
            var unaware = membership.unawareOf(memberRecord.get().memberId().get(), seen);
            if (unaware.isPresent()) {
                return new Failed(
                        "%s does not list %s yet and could give it a previous member's ID"
                                .formatted(unaware.get(), step.member()));
            }
        }
        if (certificates.missing(step.member())) {
            certificates.issue(step.member(), certificateNames(host), spec.tls(), clock.instant());
        }
        var binaries = startBinaries.of(step, seen);
        var settings =
                new MemberSettings(
                        binaries.version(),
                        step.mode() instanceof StartMode.Change(var changed)
                                ? changed.etcd()
                                : spec.etcd());
        var flags =
                new ArrayList<>(
                        MemberFlags.of(
                                settings.applyTo(spec),
                                host,
                                step.member(),
                                step.mode(),
                                certificates.of(step.member())));
        if (precedesRestoredPeer(memberRecord.get(), seen)
                && CorruptionChecks.initialIsDefault(settings.etcd().flags())) {
            flags.add(InitialCheck.skippedOnce(binaries.version()));
        }
        var order =
                new LaunchSpec(
                        binaries.version(),
                        binaries.etcd(),
                        binaries.digest(EtcdBinary.ETCD).hex(),
                        flags,
                        memberRecord.get());
        permission.check();
        try {
            hosts.start(host, order);
        } catch (OperatorException refused) {
            // The host rejects a binary with the wrong digest. If the cached binary has changed,
            // this throws a more specific error.
            binaries.verified(EtcdBinary.ETCD);
            throw refused;
        }
        var evidence =
                new HashMap<>(
                        Map.of(
                                VERSION,
                                binaries.version().toString(),
                                QUOTA,
                                Long.toString(settings.etcd().quotaBytes())));
        settings.etcd().flags().forEach((name, value) -> evidence.put(FLAG + name, value));
        return new Applied(evidence);
    }

    /// Returns the spec's etcd settings from the evidence of a start, if it has them.
    public static Optional<ClusterSpec.EtcdSettings> startedWith(Map<String, String> evidence) {
        var flags =
                evidence.entrySet().stream()
                        .filter(entry -> entry.getKey().startsWith(FLAG))
                        .collect(
                                Collectors.toMap(
                                        entry -> entry.getKey().substring(FLAG.length()),
                                        Map.Entry::getValue));
        return Optional.ofNullable(evidence.get(QUOTA))
                .map(quota -> new ClusterSpec.EtcdSettings(Long.parseLong(quota), flags));
    }

    private Failed timedOut(HostSpec host) throws InterruptedException {
        return new Failed(
                "cannot read the member record on host %s: %s"
                        .formatted(host.name(), hosts.timeoutCause(host)));
    }

    private StepOutcome recordId(RecordMemberId step, LockCheck permission)
            throws IOException, InterruptedException {
        var host = host(step.host());
        var facts = hosts.inspect(host, INSPECTION_MAX);
        if (facts.isEmpty()) {
            return timedOut(host);
        }
        Optional<MemberRecord> found = facts.get().memberRecord();
        if (found.isEmpty() || !found.get().member().equals(step.member())) {
            return new Failed(
                    "the member record on host %s does not name %s"
                            .formatted(step.host(), step.member()));
        }
        // Do not record an empty mount point as the member's volume.
        if (found.get().state() == MemberRecord.State.JOINED
                && facts.get().data() != HostFacts.Data.PRESENT) {
            return new Failed("the data of %s is missing".formatted(step.member()));
        }
        permission.check();
        hosts.writeRecord(
                host,
                owner.record(
                        step.member(),
                        found.get().incarnation(),
                        Optional.of(step.id()),
                        Optional.of(step.clusterId()),
                        MemberRecord.State.JOINED,
                        clock.instant()));
        var evidence = new HashMap<>(Map.of("member", step.id().toString()));
        found.get()
                .memberId()
                .filter(before -> !before.equals(step.id()))
                .ifPresent(before -> evidence.put(REPLACES, before.toString()));
        return new Applied(evidence);
    }

    private HostSpec host(String name) {
        return spec.host(name)
                .orElseThrow(() ->
                        new IllegalArgumentException("no host %s in the plan".formatted(name)));
    }
}
