package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.snapshot.AuthState;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Rejection;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.restore.verify.LoginCheck;

import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Runs the [LoginCheck] for one replacement of an adopted cluster's data, and tells the operator
/// what the clients will need. A managed cluster needs no check, because its restore issues a
/// certificate for the user root.
///
/// The check runs for the plan, and so in a dry run. That downloads the backup, unless the backup
/// has no authentication or the running cluster still has the backup's users. It runs again on the
/// built snapshot, which may come from another backup, before a restore stops any member.
public final class RestoredLogin {
    private final Cluster cluster;
    private final AdoptedAccess access;
    private final LoginCheck check;
    private final NoticeListener notices;

    /// Whether a fault is only a warning.
    private final boolean waived;

    private boolean warned;

    /// Reads the users of the restored data.
    public interface Users {
        AuthState read() throws IOException, InterruptedException;
    }

    /// The result of [#plan].
    ///
    /// @param checked whether the login was checked against the restored users. Otherwise, the
    ///   running cluster is the only evidence, and must accept Quorate.
    /// @param notes sentences for the plan
    public record Planned(boolean checked, List<String> notes) {
        static final Planned NOTHING = new Planned(false, List.of());
    }

    /// @param waived whether a fault is only a warning
    public RestoredLogin(
            Cluster cluster, AdoptedAccess access, NoticeListener notices, boolean waived) {
        this.cluster = cluster;
        this.access = access;
        this.check = new LoginCheck(cluster.name(), access);
        this.notices = notices;
        this.waived = waived;
    }

    /// Checks the login before the prompt.
    ///
    /// @param base the backup that has the restored users
    /// @param continued whether the running cluster is known to continue that backup's history
    /// @param users is called only if there is no other evidence
    /// @throws dev.quorate.OperatorException if the restored members would reject Quorate
    public Planned plan(ClusterView view, Manifest base, boolean continued, Users users)
            throws IOException, InterruptedException {
        var notes = new ArrayList<String>();

        if (!base.auth().enabled()) {
            return Planned.NOTHING;
        }

        WatchClient.AuthState present = presentUsers(cluster, view);
        // Two fresh installations have the same auth revision, so only one history counts.
        boolean sameHistory = continued && !isOfAnotherCluster(base, view);
        if (sameHistory && present.enabled() && present.revision() == base.auth().revision()) {
            return new Planned(false, notes);
        }

        require(users).map(LoginCheck::describeUsers).ifPresent(notes::add);
        if (rejectsLogin(view)) {
            notes.add(
                    "The running cluster rejects Quorate's login, so its data is quarantined"
                            + " without a backup. An undo needs its present password.");
        }
        return new Planned(true, notes);
    }

    /// Checks the login against the users, and returns them if they can be read.
    ///
    /// @throws dev.quorate.OperatorException if the restored members would reject Quorate
    public Optional<AuthState> require(Users users) throws IOException, InterruptedException {
        AuthState restored;
        try {
            restored = users.read();
        } catch (SnapshotException unreadable) {
            report(
                    new Refuse(
                            ErrorCode.ETCD_DENIED,
                            "cannot check Quorate's login against the restored users: "
                                    + unreadable.getMessage(),
                            Remedy.check("choose another restore point")));
            return Optional.empty();
        }
        check.fault(restored).ifPresent(this::report);
        return Optional.of(restored);
    }

    private void report(Refuse fault) {
        if (!waived) {
            Remedy override =
                    Remedy.repeat()
                            .overriding(SafetyCheck.PREFLIGHT)
                            .comment(
                                    "only if you accept that the restore cannot finish without a"
                                            + " login");
            throw fault.error().withRemedy(fault.remedy().then(Remedy.RETRY).or(override));
        }
        if (!warned) {
            warned = true;
            notices.warning(
                    fault.problem()
                            + "; etcd will start, but the restore finishes only with a login");
            notices.next(fault.remedy());
        }
    }

    /// Returns the note for clients that know only the cluster that the backup was taken from.
    public Optional<String> describeAddresses(ClusterView view, Manifest base) {
        if (!isOfAnotherCluster(base, view)) {
            return Optional.empty();
        }
        String endpoints =
                access.endpoints().stream().map(URI::toString).collect(Collectors.joining(", "));
        String tls = access.usesTls() ? ", its CA, and certificates that it accepts" : "";
        return Optional.of(
                "Clients need the endpoints of this installation (%s)%s."
                        .formatted(endpoints, tls));
    }

    private boolean isOfAnotherCluster(Manifest base, ClusterView view) {
        return !base.cluster().equals(cluster.name())
                || view.membership()
                        .filter(running ->
                                !new ClusterId(running.clusterId()).equals(base.clusterId()))
                        .isPresent();
    }

    static boolean rejectsLogin(ClusterView view) {
        return Rejection.byMajority(view)
                .filter(found -> found.cause().kind() == EtcdException.Kind.DENIED)
                .isPresent();
    }

    /// Returns [WatchClient.AuthState#UNKNOWN] for etcd 3.4, and if no member answers Quorate.
    static WatchClient.AuthState presentUsers(Cluster cluster, ClusterView view)
            throws IOException, InterruptedException {
        Optional<MemberView> member =
                view.voters().stream().filter(MemberView::healthy).findFirst();
        if (member.isEmpty()) {
            return WatchClient.AuthState.UNKNOWN;
        }
        try (var etcd = cluster.etcd().newWatchClient()) {
            return etcd.auth(member.get().endpoint(), Cluster.PROBE_TIMEOUT);
        } catch (EtcdException unanswered) {
            return WatchClient.AuthState.UNKNOWN;
        }
    }
}
