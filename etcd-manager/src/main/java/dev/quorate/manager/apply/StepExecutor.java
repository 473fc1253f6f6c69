package dev.quorate.manager.apply;

import dev.quorate.OperatorException;
import dev.quorate.certs.AlternativeName;
import dev.quorate.manager.apply.StepOutcome.Applied;
import dev.quorate.manager.apply.StepOutcome.Failed;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.Host.LaunchSpec;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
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
import dev.quorate.manager.spec.value.MemberId;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Carries out one step. It neither decides nor waits, and a step that was done before is done
/// again without harm.
///
/// @param spec the specification that the step was planned for
/// @param owner what our identity records say
/// @param rebuilt the data of a restore; for other operations there is none to place
public record StepExecutor(
        ClusterSpec spec,
        IdentityTemplate owner,
        MembershipChanger membership,
        Host hosts,
        MemberCertificates certificates,
        EtcdBinaries binaries,
        Optional<RestoredData> rebuilt,
        InstantSource clock) {
    private static final Logger LOG = LoggerFactory.getLogger(StepExecutor.class);

    /// Under this key the evidence of a start tells its etcd.
    public static final String VERSION = "version";

    /// Under this key the evidence of a latch tells the member in whose place another hand has put
    /// this one.
    public static final String INSTEAD_OF = "insteadOf";

    /// How long a member may take to end: it hands over the leadership first.
    private static final Duration STOP_PATIENCE = Duration.ofSeconds(20);

    private static final Duration INSPECTION_MAX = Duration.ofSeconds(10);

    /// Asked once more directly before each effect of a step: since it was decided, this process
    /// may have stood still for longer than others wait for it.
    public interface Permission {
        /// @throws dev.quorate.OperatorException when another holder has taken over
        void check() throws IOException;
    }

    /// @param seen the view on which the step was decided
    public StepOutcome execute(PlanStep step, ClusterView seen, Permission permission)
            throws IOException, InterruptedException {
        return switch (step) {
            case PrepareHost permit ->
                    permit(
                            permit.host(),
                            permit.member(),
                            permit.incarnation(),
                            permit.id(),
                            IdentityRecord.State.PERMITTED,
                            permission);
            case PrepareHostForRestore permit ->
                    permit(
                            permit.host(),
                            permit.member(),
                            permit.incarnation(),
                            Optional.empty(),
                            IdentityRecord.State.PLACED,
                            permission);
            case InstallRestoredData place -> place(place, seen, permission);
            case StartMember start -> start(start, seen, permission);
            case RecordMemberId latch -> latch(latch, permission);
            case StopMember stop -> stop(stop, seen, permission);
            case QuarantineData aside -> {
                permission.check();
                var place = hosts.quarantine(host(aside.host()), aside.reason());
                if (!livesElsewhere(aside, seen)) {
                    forget(aside.member(), permission);
                }
                yield new Applied(
                        place.map(path -> Map.of("aside", path.toString())).orElse(Map.of()));
            }
            case RemoveMember remove -> {
                var outcome = membership.change(spec.name(), remove, seen, permission);
                if (outcome instanceof Applied && leavesNothing(remove, seen)) {
                    forget(remove.member(), permission);
                }
                yield outcome;
            }
            case AddLearner _, PromoteLearner _, MoveLeader _ ->
                    membership.change(spec.name(), step, seen, permission);
        };
    }

    private StepOutcome stop(StopMember step, ClusterView seen, Permission permission)
            throws IOException, InterruptedException {
        var host = host(step.host());
        var since =
                seen.hosts().stream()
                        .filter(at -> at.host().equals(host))
                        .flatMap(at -> at.runningSince().stream())
                        .findFirst();
        // Where the disk hangs nobody can tell, and etcd ends all the same.
        if (since.isPresent()
                && hosts.inspect(host, INSPECTION_MAX)
                        .map(HostFacts::process)
                        .filter(now -> isAnother(now, since.get()))
                        .isPresent()) {
            return new Failed(
                    "on host %s another process runs than the one that was to be stopped"
                            .formatted(step.host()));
        }
        permission.check();
        hosts.stop(host, STOP_PATIENCE);
        return new Applied(Map.of());
    }

    private static boolean isAnother(MemberProcess now, Instant since) {
        return now instanceof MemberProcess.Running running && !running.startedAt().equals(since);
    }

    /// Whether another hand has given its name, and with it its certificates, to a member at
    /// another place.
    private static boolean livesElsewhere(QuarantineData aside, ClusterView seen) {
        return seen.members().stream()
                        .filter(other -> other.member().name().equals(aside.member()))
                        .anyMatch(other ->
                                other.host()
                                        .map(at -> !at.host().name().equals(aside.host()))
                                        .orElse(true))
                || seen.hosts().stream()
                        .filter(at -> !at.host().name().equals(aside.host()))
                        .flatMap(at -> at.identity().stream())
                        .anyMatch(who -> who.member().equals(aside.member()));
    }

    /// Whether no [QuarantineData] will follow, and nobody else has its name: another hand may have
    /// given it again.
    private static boolean leavesNothing(RemoveMember removed, ClusterView seen) {
        var name = removed.member();
        return seen.member(removed.id())
                        .flatMap(MemberView::host)
                        .filter(HostView::bare)
                        .isPresent()
                && seen.members().stream()
                        .filter(other -> !other.member().id().equals(removed.id()))
                        .noneMatch(other -> other.member().name().equals(name))
                && seen.hosts().stream()
                        .flatMap(at -> at.identity().stream())
                        .noneMatch(who -> who.member().equals(name));
    }

    /// What was done before is done, whatever becomes of the certificates. Whoever was overtaken
    /// meanwhile leaves them alone.
    private void forget(String member, Permission permission) {
        try {
            permission.check();
            certificates.forget(member);
        } catch (OperatorException | IOException kept) {
            LOG.atWarn()
                    .addKeyValue("cluster", spec.name())
                    .addKeyValue("member", member)
                    .setCause(kept)
                    .log("the certificates of a removed member are still there");
        }
    }

    /// The names for which the certificates of a member on this host are valid.
    public static List<AlternativeName> certificateNames(HostSpec host) {
        return List.of(AlternativeName.parse(host.address()), AlternativeName.parse("localhost"));
    }

    private StepOutcome permit(
            String hostName,
            String member,
            String incarnation,
            Optional<MemberId> id,
            IdentityRecord.State state,
            Permission permission)
            throws IOException {
        var host = host(hostName);
        certificates.issue(
                member, certificateNames(host), spec.tls().leafValidity(), clock.instant());
        permission.check();
        hosts.writeRecord(
                host,
                owner.record(member, incarnation, id, Optional.empty(), state, clock.instant()));
        return new Applied(Map.of());
    }

    private StepOutcome place(InstallRestoredData step, ClusterView seen, Permission permission)
            throws IOException, InterruptedException {
        var host = host(step.host());
        var peers =
                seen.hosts().stream()
                        .filter(at ->
                                at.identity()
                                        .filter(who -> who.incarnation().equals(step.incarnation()))
                                        .isPresent())
                        .map(at ->
                                new PlanStep.Peer(
                                        at.identity().orElseThrow().member(), at.host().peerUrl()))
                        .toList();
        var directory =
                rebuilt.orElseThrow(() -> new IllegalStateException("no rebuilt data for " + step))
                        .prepare(step.member(), peers, step.incarnation(), RestoredData.near(host));
        permission.check();
        hosts.place(host, directory.resolve("member"));
        return new Applied(Map.of());
    }

    private StepOutcome start(StartMember step, ClusterView seen, Permission permission)
            throws IOException, InterruptedException {
        var host = host(step.host());
        var identity = identity(host);
        if (identity.isEmpty() || !identity.get().member().equals(step.member())) {
            return new Failed(
                    "the record on host %s does not name %s, or its disk does not answer"
                            .formatted(step.host(), step.member()));
        }
        if (step.mode() instanceof StartMode.Join && identity.get().memberId().isPresent()) {
            var unaware = membership.unawareOf(identity.get().memberId().get(), seen);
            if (unaware.isPresent()) {
                return new Failed(
                        "%s does not know %s yet, and could give it the id of another"
                                .formatted(unaware.get(), step.member()));
            }
        }
        var order =
                new LaunchSpec(
                        binaries.etcd(),
                        binaries.digest(EtcdBinary.ETCD).hex(),
                        MemberFlags.of(
                                spec,
                                host,
                                step.member(),
                                step.mode(),
                                certificates.of(step.member())),
                        identity.get());
        permission.check();
        try {
            hosts.start(host, order);
        } catch (OperatorException refused) {
            // The host checks the digest of what it starts; of a binary that has changed here, more
            // is known than the host can say.
            binaries.verified(EtcdBinary.ETCD);
            throw refused;
        }
        return new Applied(Map.of(VERSION, binaries.version().toString()));
    }

    /// Empty where the disk hangs, too.
    private Optional<IdentityRecord> identity(HostSpec host)
            throws IOException, InterruptedException {
        return hosts.inspect(host, INSPECTION_MAX).flatMap(HostFacts::identity);
    }

    private StepOutcome latch(RecordMemberId step, Permission permission)
            throws IOException, InterruptedException {
        var host = host(step.host());
        var facts = hosts.inspect(host, INSPECTION_MAX);
        var found = facts.flatMap(HostFacts::identity);
        if (found.isEmpty() || !found.get().member().equals(step.member())) {
            return new Failed(
                    "the record on host %s does not name %s, or its disk does not answer"
                            .formatted(step.host(), step.member()));
        }
        // An empty mount point must not pass for the volume of the member.
        if (found.get().state() == IdentityRecord.State.JOINED
                && facts.get().data() != HostFacts.Data.PRESENT) {
            return new Failed("the data of %s is not there".formatted(step.member()));
        }
        permission.check();
        hosts.writeRecord(
                host,
                owner.record(
                        step.member(),
                        found.get().incarnation(),
                        Optional.of(step.id()),
                        Optional.of(step.clusterId()),
                        IdentityRecord.State.JOINED,
                        clock.instant()));
        var evidence = new HashMap<>(Map.of("member", step.id().toString()));
        found.get()
                .memberId()
                .filter(before -> !before.equals(step.id()))
                .ifPresent(before -> evidence.put(INSTEAD_OF, before.toString()));
        return new Applied(evidence);
    }

    private HostSpec host(String name) {
        return spec.host(name)
                .orElseThrow(() ->
                        new IllegalArgumentException("no host %s in the plan".formatted(name)));
    }
}
