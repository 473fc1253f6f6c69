package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.restore.V2KeysCheck;
import dev.quorate.backup.snapshot.AuthState;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.control.V2Keys;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.replace.SourceChoice.Wanted;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.restore.ScratchSnapshot;
import dev.quorate.restore.drill.RestoreReadiness;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Refuses a replacement that would do harm: one of members that may serve, one that loses v2 keys
/// or locks Quorate out, and one of members with a known fault. [InPlacePlanner] runs each check
/// for the plan, and [InPlaceRun] repeats it before it changes anything.
final class InPlaceSafeguards {
    private final InPlaceCluster cluster;
    private final ClusterBinaries binaries;

    private final Repositories repositories;
    private V2Keys v2Keys;

    /// Present once a replacement of an adopted cluster's data has been planned.
    private Optional<RestoredLogin> login = Optional.empty();

    private RestoredLogin.Planned plannedLogin = RestoredLogin.Planned.NOTHING;

    InPlaceSafeguards(InPlaceCluster cluster, ClusterBinaries binaries, Repositories repositories)
            throws IOException {
        this.repositories = repositories;
        this.cluster = cluster;
        this.binaries = binaries;
        this.v2Keys = V2Keys.read(cluster.handle().state());
    }

    /// Refuses a source with which Quorate could not log in, and members with a known fault.
    ///
    /// @return the notes for the plan
    List<String> requireUsable(Request request, RestoreService.Plan source, ClusterView view)
            throws IOException, InterruptedException {
        List<String> notes = new ArrayList<>();
        requireAuthentication(request, source, view).ifPresent(notes::add);
        // The users of one backup say nothing about the readiness of the installation.
        planLogin(request, source, view);
        requireNoKnownFault(request, source, view);

        if (login.isPresent() && request.kind() == Request.Kind.RESTORE) {
            login.get().describeAddresses(view, source.restore().base()).ifPresent(notes::add);
        }
        notes.addAll(plannedLogin.notes());
        return notes;
    }

    /// Refuses if the state of the old members forbids the replacement. This runs for the plan, and
    /// again for the last observation before they are superseded.
    ///
    /// @param served false if an unfinished replacement has superseded them already
    void requireReplaceable(Request request, Wanted from, ClusterView seen, boolean served)
            throws IOException, InterruptedException {
        if (request.kind() == Request.Kind.RECOVERY) {
            if (served) {
                cluster.requireNoQuorum(seen, from);
            }
        } else if (!cluster.restoring()) {
            cluster.requireResponsive(seen);
        }
        checkV2Keys(request, seen);
    }

    /// Refuses a new replacement that would lose v2 keys, unless the operator overrides that. The
    /// command that resumes a replacement has no override, and may have to plan again.
    private void checkV2Keys(Request request, ClusterView seen) throws IOException {
        v2Keys = V2Keys.refresh(cluster.handle(), seen);
        boolean overridden = cluster.options().overrides().contains(SafetyCheck.V2_KEYS);
        if (!overridden && !cluster.wasUnfinished(request)) {
            v2Check().requireNoLoss(request);
        }
    }

    /// Returns whether a check of the chosen point refuses. An undo, a recovery and a resume have
    /// no other point to choose.
    private boolean enforces(SafetyCheck check, Request request) {
        return request.kind() == Request.Kind.RESTORE
                && !cluster.wasUnfinished(request)
                && !cluster.options().overrides().contains(check);
    }

    /// Refuses a restore that would turn authentication off.
    ///
    /// @return the note for the plan if that is allowed
    private Optional<String> requireAuthentication(
            Request request, RestoreService.Plan source, ClusterView view)
            throws IOException, InterruptedException {
        if (source.restore().base().auth().enabled() || !hasAuthentication(request, view)) {
            return Optional.empty();
        }
        if (enforces(SafetyCheck.AUTH_OFF, request)) {
            throw ErrorCode.UNSAFE.error(
                    "the restore would turn authentication off, because the restored data has none:"
                            + " every client that can connect would get full access",
                    Subcommand.BACKUP_LIST
                            .on(cluster.handle().name())
                            .comment("choose a point after a backup that has authentication")
                            .or(
                                    Remedy.repeat()
                                            .overriding(SafetyCheck.AUTH_OFF)
                                            .comment(
                                                    "then create the users and enable"
                                                            + " authentication again")));
        }
        return Optional.of(
                "Authentication will be off: every client that can connect gets full access.");
    }

    /// Asks the running cluster. If it does not tell, the newest backup does.
    private boolean hasAuthentication(Request request, ClusterView view)
            throws IOException, InterruptedException {
        WatchClient.AuthState present = RestoredLogin.presentUsers(cluster.handle(), view);
        if (!present.equals(WatchClient.AuthState.UNKNOWN)) {
            return present.enabled();
        }
        if (RestoredLogin.rejectsLogin(view)) {
            return true;
        }
        // A recovery restores the newest data anyway, and must not wait for the store.
        return request.kind() == Request.Kind.RESTORE && newestBackupHasAuthentication();
    }

    private boolean newestBackupHasAuthentication() {
        try (var scope = cluster.options().openSource(repositories, cluster.handle().name())) {
            return scope.catalogOfSigner()
                    .newest()
                    .filter(backup -> backup.manifest().auth().enabled())
                    .isPresent();
        } catch (OperatorException | IOException _) {
            // A restore from a file must work without the store. Saved credentials are the only
            // sign left.
            return cluster.spec() instanceof AdoptedSpec adopted
                    && adopted.access().login().isPresent();
        }
    }

    /// Refuses a restore whose Secrets may need a retired key. Call this after the files are
    /// planned.
    ///
    /// @return the note for the plan if that is allowed
    Optional<String> requireEncryptionKeys(Request request, RestoreService.Plan source) {
        Optional<String> doubt = cluster.files().missingKeys();
        // A file does not say when it was taken, so nothing shows that a key was retired since.
        boolean dated = !(source.restore().point().target() instanceof RestoreTarget.File);
        if (doubt.isPresent() && dated && enforces(SafetyCheck.RETIRED_KEYS, request)) {
            throw ErrorCode.UNSAFE.error(
                    doubt.get(),
                    Remedy.repeat()
                            .with("--recovery-kit", "FILE")
                            .comment(
                                    "adds the keys that they need; so does the escrow's --identity")
                            .or(
                                    Remedy.repeat()
                                            .overriding(SafetyCheck.RETIRED_KEYS)
                                            .comment("only if no key was removed")));
        }
        return doubt.map(
                problem -> Character.toUpperCase(problem.charAt(0)) + problem.substring(1) + ".");
    }

    V2KeysCheck v2Check() {
        return new V2KeysCheck(v2Keys, cluster.record(), cluster.version());
    }

    private void planLogin(Request request, RestoreService.Plan source, ClusterView view)
            throws IOException, InterruptedException {
        if (!(cluster.spec() instanceof AdoptedSpec adopted)) {
            return;
        }
        boolean recovery = request.kind() == Request.Kind.RECOVERY;
        login =
                Optional.of(
                        new RestoredLogin(
                                cluster.handle(),
                                adopted.access(),
                                cluster.progress(),
                                recovery || waivesFaults(request)));
        // A recovery restores the newest users, and a second download would extend the outage.
        if (!recovery) {
            boolean continued =
                    cluster.options().fromCluster().isEmpty() && source.lost().revisionCompared();
            plannedLogin =
                    login.get()
                            .plan(
                                    view,
                                    source.restore().base(),
                                    continued,
                                    () -> readUsers(source));
        }
    }

    private AuthState readUsers(RestoreService.Plan source)
            throws IOException, InterruptedException {
        var scratch = ScratchDirectory.at(cluster.handle().state().scratch());
        try (var transfer = cluster.progress().transfer()) {
            return cluster.rebuilder(source).readUsers(scratch, transfer);
        }
    }

    /// Repeats the check of Quorate's login with the users of the snapshot that will be installed.
    void requireLogin(ScratchSnapshot built) throws IOException, InterruptedException {
        if (login.isPresent()) {
            var _ = login.get().require(built::readUsers);
        }
    }

    private void requireNoKnownFault(Request request, RestoreService.Plan source, ClusterView view)
            throws IOException, InterruptedException {
        try {
            knownFaults(source, view).require(waivesFaults(request), cluster.progress());
        } catch (OperatorException refused) {
            throw RestoreReadiness.recordRefusal(cluster.handle(), refused);
        }
    }

    /// Repeats the check for known faults after the prompt, before any member is stopped.
    void requireNoNewFault(ReplacementWork confirmed, ClusterView view)
            throws IOException, InterruptedException {
        if (!waivesFaults(confirmed.request())) {
            knownFaults(confirmed.source(), view)
                    .require(/* waived= */ false, new NoticeListener() {});
        }
    }

    private MemberPreflight.Findings knownFaults(RestoreService.Plan source, ClusterView view)
            throws IOException, InterruptedException {
        if (cluster.target().renewing()) {
            // No etcd runs, and the rebuild of the nodes reports their certificates.
            return MemberPreflight.Findings.NONE;
        }
        boolean needsLogin = source.restore().base().auth().enabled() && !plannedLogin.checked();
        return new InPlacePrerequisites(cluster, binaries)
                .preflight()
                .knownFaults(view, needsLogin);
    }

    /// Returns whether known faults are ignored: in an undo, in a resume, or with an override. No
    /// fault may leave the operator in an unfinished or unwanted restore.
    private boolean waivesFaults(Request request) {
        return request.kind() == Request.Kind.UNDO
                || cluster.restoring()
                || cluster.options().overrides().contains(SafetyCheck.PREFLIGHT);
    }
}
