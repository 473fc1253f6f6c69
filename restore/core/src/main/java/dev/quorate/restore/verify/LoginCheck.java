package dev.quorate.restore.verify;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.snapshot.AuthState;
import dev.quorate.backup.snapshot.AuthState.User;
import dev.quorate.certs.Tls;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.Login;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Decides whether the members of an adopted cluster will accept Quorate once they have restored
/// data. That data brings its own users, roles and passwords.
///
/// The [RestoreVerifier] needs the role `root`. Without a login, etcd takes the user from the
/// common name of the client certificate (`server/auth/store.go`, AuthInfoFromTLS).
///
/// @param cluster the name of the cluster whose data is replaced
public record LoginCheck(String cluster, AdoptedAccess access) {
    private static final String ROOT = "root";
    private static final int NAMES_MAX = 10;

    /// Returns why etcd with these users would reject Quorate, if it would. The password and the
    /// certificate are read again for each call.
    public Optional<Refuse> fault(AuthState restored) throws IOException {
        if (!restored.enabled()) {
            return Optional.empty();
        }
        Optional<String> name = userName();
        if (name.isEmpty()) {
            return Optional.of(noUser());
        }
        String subject =
                name.get()
                        + (access.login().isEmpty()
                                ? " (the common name of Quorate's client certificate)"
                                : "");
        Optional<User> user =
                restored.users().stream().filter(each -> each.name().equals(name.get())).findAny();
        if (user.isEmpty()) {
            return Optional.of(refusal("has no user " + subject, useRoot()));
        }
        if (!user.get().roles().contains(ROOT)) {
            return Optional.of(
                    refusal("does not grant the role root to user " + subject, useRoot()));
        }
        if (access.login().isEmpty()) {
            return Optional.empty();
        }
        Login login = access.login().get();
        if (!user.get().password().isSet()) {
            return Optional.of(
                    refusal("has no password for user " + subject, useCertificate(login)));
        }
        String password;
        try {
            password = ClientCredentials.readPassword(login);
        } catch (IOException unreadable) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.ETCD_DENIED,
                            "Quorate could not log in after the restore: "
                                    + ClientCredentials.whyUnreadable(login, unreadable),
                            Remedy.check("make that file readable")));
        }
        if (!user.get().password().matches(password)) {
            return Optional.of(
                    refusal("has another password for user " + subject, useOldPassword(login)));
        }
        return Optional.empty();
    }

    /// Returns the fault that needs no list of users: the data has authentication enabled, and
    /// Quorate has no user at all.
    public Optional<Refuse> faultWithAnyUsers() throws IOException {
        return userName().isEmpty() ? Optional.of(noUser()) : Optional.empty();
    }

    /// Returns the sentence that tells the operator which logins the clients will need.
    public static String describeUsers(AuthState restored) {
        List<String> names = restored.users().stream().map(User::name).toList();
        String listed = String.join(", ", names.subList(0, Math.min(NAMES_MAX, names.size())));
        if (names.size() > NAMES_MAX) {
            listed += " and %d more".formatted(names.size() - NAMES_MAX);
        }
        return "Clients need a user of the restored data, with the password that it had then: %s."
                .formatted(Text.printable(listed));
    }

    private Optional<String> userName() throws IOException {
        if (access.login().isPresent()) {
            return Optional.of(access.login().get().user());
        }
        if (access.client().isEmpty()) {
            return Optional.empty();
        }
        return Tls.commonName(Tls.certificates(access.client().get().certFile()).getFirst());
    }

    private Refuse noUser() {
        return refusal("has authentication enabled, and the spec has no user", useRoot());
    }

    private static Refuse refusal(String cause, Remedy remedy) {
        return new Refuse(
                ErrorCode.ETCD_DENIED,
                "Quorate could not log in after the restore: the restored data "
                        + Text.printable(cause),
                remedy);
    }

    /// Returns steps that leave the running cluster alone. It then rejects Quorate, which does not
    /// prevent the restore. A new password there would fail the probes of running pods.
    private Remedy useOldPassword(Login login) {
        Path file = login.passwordFile();
        String old = "the password that %s had at the time of the backup".formatted(login.user());
        Remedy save = Remedy.check("save the present password, because an undo needs it");
        if (access.statefulSet().isEmpty()) {
            return save.then(Remedy.check("put %s into %s".formatted(old, file)));
        }
        return save.then(
                        Remedy.check(
                                "put %s into the Secrets that etcd's pods and Quorate's pod read"
                                        .formatted(old)))
                .then(
                        Remedy.check(
                                        "put the same password into %s, as cluster adopt --deployment does"
                                                .formatted(file))
                                .inContainer(
                                        Remedy.check(
                                                "wait up to two minutes, until Kubernetes has"
                                                        + " updated "
                                                        + file)));
    }

    /// Returns the steps to log in as `root`. etcd enables authentication only if that user exists
    /// and has the role (`server/auth/store.go`, AuthEnable).
    private Remedy useRoot() {
        Remedy change =
                changeSpec(
                        "set external.auth to the user root and its password at the time of the"
                                + " backup",
                        "etcd.user=root and an etcd.passwordSecret with its password at the time of"
                                + " the backup");
        if (access.statefulSet().isPresent()) {
            return change;
        }
        return Subcommand.CLUSTER_ADOPT
                .on(cluster)
                .with("--user", "root", "--password-file", "FILE")
                .comment("FILE has the password from the time of the backup")
                .or(Remedy.check("if the running cluster is down or rejects that password:"))
                .then(change);
    }

    private Remedy useCertificate(Login login) {
        String certificate = "a client certificate with the common name " + login.user();
        return changeSpec(
                "remove external.auth, and set external.tls to " + certificate,
                "no etcd.passwordSecret, and an etcd.tlsSecret that has " + certificate);
    }

    private Remedy changeSpec(String change, String chartValues) {
        Remedy apply = Remedy.changeSpec(cluster, change);
        if (access.statefulSet().isEmpty()) {
            return apply;
        }
        return apply.inContainer(Remedy.check("upgrade the Helm release with " + chartValues));
    }
}
