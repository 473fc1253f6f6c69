package dev.quorate.manager.apply;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.certs.CaRotation;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Finds the faults that a running member survives, but not a stop or a rewrite of its database:
/// invalid certificates, a rejected login and a lack of disk space.
///
/// The checks follow from the steps, and not from the command. `OperationRunner` runs them before
/// each such step, commands also before their prompt, and `RestorePreflight` before a cluster's
/// data is replaced. Certificates and the login are read again each time.
public record MemberPreflight(
        ClusterSpec spec, ClusterPki pki, Etcd etcd, NodeInspection nodes, InstantSource clock) {
    /// etcd preallocates this much for its log when it starts (`server/storage/wal/wal.go`,
    /// SegmentSizeBytes).
    private static final long WAL_SEGMENT_BYTES = 64L << 20;

    /// Adds the nodes of an adopted cluster to a view that has none.
    public interface NodeInspection {
        ClusterView addTo(ClusterView view) throws IOException, InterruptedException;
    }

    /// The result of the checks.
    ///
    /// @param faults in the order in which to cure them
    /// @param unchecked one message for each check without a result
    public record Findings(List<Refuse> faults, List<String> unchecked) {
        public static final Findings NONE = new Findings(List.of(), List.of());

        public Findings {
            faults = List.copyOf(faults);
            unchecked = List.copyOf(unchecked);
        }

        /// Prints what could not be checked, and refuses if there is a fault.
        ///
        /// @param waived whether faults are only warnings
        /// @throws dev.quorate.OperatorException for the first fault; it offers the override
        public void require(boolean waived, NoticeListener notices) {
            unchecked.forEach(message -> notices.remark(Text.printable(message)));
            if (waived) {
                faults.forEach(fault -> notices.warning(Text.printable(fault.problem())));
            } else if (!faults.isEmpty()) {
                Refuse first = faults.getFirst();
                Remedy override =
                        Remedy.repeat()
                                .overriding(SafetyCheck.PREFLIGHT)
                                .comment(
                                        first.code() == ErrorCode.ETCD_DENIED
                                                ? "only if this change restores Quorate's access"
                                                : "only if you accept that members may stay down");
                throw new Refuse(first.code(), first.problem(), first.remedy().or(override))
                        .error();
            }
        }
    }

    /// Returns whether a step of this intent may need checks. It reads nothing.
    public static boolean guards(Intent intent, PlanStep step) {
        return switch (step) {
            case PlanStep.Defragment _ -> true;
            case PlanStep.StopMember _ -> startsAgain(intent);
            case PlanStep.RemoveMember _ -> intent instanceof Intent.Replace;
            default -> false;
        };
    }

    /// Returns whether the members that an intent stops are meant to serve again.
    private static boolean startsAgain(Intent intent) {
        return switch (intent) {
            case Intent.Stop _, Intent.Restart _, Intent.Rollout _, Intent.Replace _ -> true;
            // One is the cure for an invalid CA, and the other is an undo.
            case Intent.RotateCa rotation ->
                    !rotation.outage() && rotation.first() != CaRotation.Phase.ROLLING_BACK;
            // These stop only members that have failed, have left the cluster or must not run.
            case Intent.Repair _, Intent.Reconcile _, Intent.Remove _, Intent.Destroy _ -> false;
            // A restore is checked with [#checkReplacement], before its point of no return.
            case Intent.Restore _ -> false;
            case Intent.Create _,
                    Intent.Promote _,
                    Intent.Start _,
                    Intent.Renew _,
                    Intent.Defragment _,
                    Intent.MoveLeader _ ->
                    false;
        };
    }

    /// Runs the checks that these steps need, if any.
    public Findings check(Intent intent, List<PlanStep> steps, ClusterView view)
            throws IOException, InterruptedException {
        List<MemberView> affected =
                steps.stream()
                        .filter(step -> guards(intent, step))
                        .flatMap(step -> memberOf(step, view).stream())
                        .filter(member -> hasSomethingToLose(intent, member))
                        .distinct()
                        .toList();
        boolean stopsUnknownMember =
                view.membership().isEmpty()
                        && steps.stream().anyMatch(step -> guards(intent, step))
                        && rejection(view).isPresent();
        if (affected.isEmpty() && !stopsUnknownMember) {
            return Findings.NONE;
        }

        var checks = new Checks(view);
        boolean rewrites = steps.stream().anyMatch(PlanStep.Defragment.class::isInstance);
        boolean replaces = intent instanceof Intent.Replace;
        // A replacement leaves the old data behind, and its planner checks the new member's disk.
        // A stop is the first step of moving the data to a larger disk.
        if (!replaces && !(intent instanceof Intent.Stop)) {
            checks.space(intent, affected);
        }
        if (!rewrites && steps.stream().noneMatch(PlanStep.RenewCertificates.class::isInstance)) {
            checks.certificates();
        }
        // Only a stop needs no answer from etcd afterward.
        if (!(intent instanceof Intent.Stop)) {
            checks.connection();
            checks.login();
        }
        if (rewrites || replaces) {
            checks.rootRole();
        }
        return checks.findings();
    }

    /// Runs the checks for a replacement of the data of all members. Its driver checks the space.
    ///
    /// @param needsLogin whether the new data has authentication enabled, and the running cluster
    ///   is the only evidence that its users include Quorate. Otherwise the replacement itself ends
    ///   a rejected login.
    public Findings checkReplacement(ClusterView view, boolean needsLogin)
            throws IOException, InterruptedException {
        var checks = new Checks(view);
        checks.certificates();
        checks.connection();
        boolean keepsLogin =
                switch (spec) {
                    // A restore issues a certificate for the user root.
                    case ManagedSpec _ -> false;
                    case AdoptedSpec _ -> true;
                };
        if (needsLogin && keepsLogin) {
            checks.login();
            checks.rootRole();
        }
        return checks.findings();
    }

    private static Optional<MemberView> memberOf(PlanStep step, ClusterView view) {
        return switch (step) {
            case PlanStep.Defragment defragment -> view.member(defragment.id());
            case PlanStep.RemoveMember remove -> view.member(remove.id());
            case PlanStep.StopMember stop ->
                    view.host(stop.host()).flatMap(host -> view.memberAt(host.peerUrl()));
            default -> Optional.empty();
        };
    }

    /// Returns whether the operation puts this member at risk, so that it needs a preflight.
    /// Stopping a member that does not serve is part of many cures, and of every rollback. A
    /// replacement gives up the data of a voter in any state, so the new member must be able to
    /// join.
    private static boolean hasSomethingToLose(Intent intent, MemberView member) {
        if (intent instanceof Intent.Replace) {
            return !member.member().learner();
        }
        return member.healthy() || member.host().flatMap(at -> at.probe().refusal()).isPresent();
    }

    /// Returns why members reject this manager, if none accepts it.
    private static Optional<NoResponse> rejection(ClusterView view) {
        if (!view.answers().isEmpty()) {
            return Optional.empty();
        }
        return view.probes().values().stream()
                .flatMap(probe -> probe.refusal().stream())
                .findFirst();
    }

    /// Returns etcd's error if it would deny a snapshot or a defragmentation. HashKV needs the same
    /// permission (`server/etcdserver/api/v3rpc/maintenance.go`, 3.4 to 3.7). etcd rejects a future
    /// revision after that check, and before it reads any data.
    public static Optional<Problem> rootDenied(Etcd etcd, ClusterView view, Duration timeout)
            throws InterruptedException {
        Optional<MemberView> member =
                view.voters().stream().filter(MemberView::healthy).findFirst();
        try {
            if (member.isPresent()) {
                var _ = etcd.hash(member.get().endpoint(), Long.MAX_VALUE, timeout);
            }
        } catch (EtcdException rejected) {
            if (rejected.kind() == EtcdException.Kind.DENIED) {
                return Optional.ofNullable(rejected.getMessage()).map(Problem::new);
            }
        }
        return Optional.empty();
    }

    /// Collects the findings of the checks for one view.
    private final class Checks {
        private final ClusterView view;
        private final List<Refuse> faults = new ArrayList<>();
        private final List<String> unchecked = new ArrayList<>();

        Checks(ClusterView view) {
            this.view = view;
        }

        Findings findings() {
            return new Findings(faults, unchecked);
        }

        /// Adds a fault if a certificate is invalid. Open connections outlive a certificate. A
        /// member that starts needs new connections, and each of them needs the certificates of
        /// both sides.
        void certificates() throws IOException, InterruptedException {
            switch (spec) {
                case ManagedSpec _ -> storedCertificates(clock.instant());
                case AdoptedSpec adopted -> presentedCertificates(adopted, clock.instant());
            }
        }

        private void storedCertificates(Instant now) throws IOException {
            List<Usable> stored = CertificateValidity.read(spec, pki, now);
            CertificateValidity.check(spec, stored, view, now)
                    .ifPresent(found -> addCertificateFault(found.problem(), found.remedy()));
        }

        private void presentedCertificates(AdoptedSpec adopted, Instant now)
                throws InterruptedException {
            var presented = PresentedCertificates.read(adopted, etcd, view, Probes.BRIEF);
            List<String> unread = presented.unread();
            if (!unread.isEmpty()) {
                String others = " (and %d more)".formatted(unread.size() - 1);
                unchecked.add(unread.getFirst() + (unread.size() > 1 ? others : ""));
            }
            var invalid = new ArrayList<Usable>();
            for (Usable certificate : presented.served()) {
                Optional<Problem> cause = certificate.invalidAt(now);
                if (cause.isPresent() && certificate.kind() == Kind.CA) {
                    // Only Quorate's copy is known, and the members may have a renewed one.
                    unchecked.add("the members' CA was not checked: Quorate's copy " + cause.get());
                } else if (cause.isPresent()) {
                    invalid.add(certificate);
                }
            }
            if (!invalid.isEmpty()) {
                Usable first = invalid.getFirst();
                addCertificateFault(
                        "%s %s".formatted(first.label(), first.invalidAt(now).orElseThrow()),
                        invalid.stream()
                                .map(OwnerRenewal.of(adopted)::remedy)
                                .collect(Remedy.inOrder()));
            }
        }

        private void addCertificateFault(String cause, Remedy remedy) {
            faults.add(
                    new Refuse(
                            ErrorCode.CERT_EXPIRED,
                            "a stopped member could not serve again: " + cause,
                            remedy));
        }

        void connection() {
            boolean curedByStart =
                    switch (spec) {
                        // A member gets the current CAs when it starts.
                        case ManagedSpec _ -> true;
                        case AdoptedSpec _ -> false;
                    };
            Optional<NoResponse> failed = rejection(view).filter(at -> at.kind().concernsTls());
            if (failed.isPresent() && !curedByStart) {
                faults.add(
                        new Refuse(
                                ErrorCode.ETCD_DENIED,
                                "Quorate could not verify a member after its start: "
                                        + failed.get().reason(),
                                Subcommand.CLUSTER_STATUS
                                        .on(spec.name())
                                        .comment("shows how to update the credentials")));
            }
        }

        void login() {
            rejection(view)
                    .filter(failed -> failed.kind() == EtcdException.Kind.DENIED)
                    .ifPresent(failed -> addDenial(failed.reason()));
        }

        void rootRole() throws InterruptedException {
            rootDenied(etcd, view, Probes.CONFIRM).map(Problem::text).ifPresent(this::addDenial);
        }

        private void addDenial(String etcdError) {
            faults.add(
                    new Refuse(
                            ErrorCode.ETCD_DENIED,
                            "etcd denies Quorate the access that this change needs: " + etcdError,
                            AccessDenied.remedy(spec)));
        }

        void space(Intent intent, List<MemberView> members)
                throws IOException, InterruptedException {
            ClusterView inspected = view.hosts().isEmpty() ? nodes.addTo(view) : view;
            var unknown = new ArrayList<String>();
            for (MemberView member : members) {
                Optional<HostView> host =
                        inspected.member(member.member().id()).flatMap(MemberView::host);
                OptionalLong free =
                        host.map(at -> at.diagnostics().freeBytes()).orElse(OptionalLong.empty());
                if (free.isEmpty()) {
                    unknown.add(member.member().label());
                } else {
                    space(intent, member, host.orElseThrow(), free.getAsLong());
                }
            }
            if (!unknown.isEmpty()) {
                unchecked.add(
                        "the free disk space of %s was not checked: Quorate cannot inspect the hosts"
                                .formatted(String.join(", ", unknown)));
            }
        }

        private void space(Intent intent, MemberView member, HostView host, long free) {
            long inUse = member.answered().map(Answered::dbSizeInUse).orElse(0L);
            long needed = WAL_SEGMENT_BYTES;
            String purpose = "to start again";
            if (intent instanceof Intent.Defragment defragment) {
                purpose = "for a copy of its database";
                // A compaction may free almost all of the database, and is the cure for a full one.
                if (defragment.compactTo() == 0 && !defragment.disarm()) {
                    needed += inUse;
                } else if (free >= needed && free < needed + inUse) {
                    unchecked.add(
                            "the defragmentation of %s fails if more than %s of its data remains"
                                    .formatted(member.member().label(), Text.size(free - needed)));
                }
            } else if (intent instanceof Intent.Rollout rollout && rollout.upgrade()) {
                // A member that falls behind receives a copy of the database.
                needed += WAL_SEGMENT_BYTES + member.answered().map(Answered::dbSize).orElse(0L);
            }
            if (free >= needed) {
                return;
            }

            Remedy remedy =
                    Remedy.check(
                            "free disk space on host %s, or enlarge the volume"
                                    .formatted(host.name()));
            if (spec instanceof ManagedSpec managed) {
                remedy =
                        remedy.then(
                                Subcommand.MEMBER_QUARANTINE_LIST
                                        .on(managed.name())
                                        .comment("quarantined data uses space"));
            }
            faults.add(
                    new Refuse(
                            ErrorCode.SCRATCH_SPACE,
                            "%s needs %s %s, but host %s has %s free"
                                    .formatted(
                                            member.member().label(),
                                            Text.size(needed),
                                            purpose,
                                            host.name(),
                                            Text.size(free)),
                            remedy));
        }
    }
}
