package dev.quorate.app.certs;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Warning;
import dev.quorate.app.Caller;
import dev.quorate.app.OperationWait;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.ChangeResult;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterCas;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.certs.SerialNumbers;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Inspects, issues and renews the certificates of a cluster.
public final class CertificateService {
    private final InstantSource clock;

    public CertificateService(InstantSource clock) {
        this.clock = clock;
    }

    /// The certificates of a cluster.
    ///
    /// @param skippedHosts one warning for each host that could not be inspected
    /// @param problems those of the certificates, and of the connections that use them
    public record Report(
            List<CertificateInfo> items,
            @JsonIgnore List<String> skippedHosts,
            @JsonIgnore List<CertificateInfo.CertificateProblem> problems) {}

    /// A client certificate and the paths of its files.
    public record Issued(
            String name, String serial, Instant notAfter, String ca, String cert, String key) {}

    /// Selects the certificates to renew.
    ///
    /// @param member a member name, member ID or host name; null selects the whole cluster
    /// @param all whether to include certificates that are not due
    /// @param timeout the time after which no further step starts
    public record RenewalRequest(
            @Nullable String member, boolean all, Duration lockTimeout, Duration timeout) {}

    /// A renewal that has not started.
    ///
    /// @param skippedHosts one warning for each host that could not be inspected
    public record PlannedRenewal(
            RenewalRequest request, Intent.Renew intent, List<String> skippedHosts) {
        public List<PlannedStep> steps() {
            return intent.due().stream()
                    .map(due -> new PlannedStep(due.step().summary(), due.reason()))
                    .toList();
        }

        public Preview preview(String cluster) {
            return new Preview(
                    Optional.empty(),
                    cluster,
                    steps(),
                    request.all()
                            ? "no other certificates to renew"
                            : "no other certificate is due");
        }
    }

    /// A step that has not run.
    public record PlannedStep(String step, String reason) {}

    /// The result of a dry run. It has the fields of other dry runs, so `operation` is always
    /// empty.
    public record Preview(
            Optional<String> operation, String cluster, List<PlannedStep> steps, String end) {}

    /// Compares the certificates on disk with the ones that the members serve.
    ///
    /// @param timeout the limit for each TLS handshake
    public Report status(Cluster cluster, Duration timeout)
            throws IOException, InterruptedException {
        return switch (cluster) {
            case ManagedCluster managed -> issuedStatus(managed, timeout);
            case AdoptedCluster adopted -> AdoptedCertificates.report(adopted, timeout);
        };
    }

    private Report issuedStatus(ManagedCluster cluster, Duration timeout)
            throws IOException, InterruptedException {
        var skipped = new ArrayList<String>();
        var handshakes = handshakes(cluster, TlsEndpoint.of(cluster, skipped), timeout);
        var items = new ArrayList<CertificateInfo>();
        for (var status : CertificateStatus.of(cluster.pki(), clock.instant())) {
            var serial = status instanceof Usable usable ? usable.serial() : "";
            var probed =
                    handshakes.keySet().stream()
                            .filter(endpoint ->
                                    endpoint.kind() == status.kind()
                                            && endpoint.member().equals(status.owner()))
                            .findFirst();
            var served =
                    probed.map(handshakes::get)
                            .map(handshake -> ServedCertificate.of(handshake, serial))
                            .filter(found ->
                                    found.match() != ServedCertificate.Match.UNREACHABLE
                                            || probed.get().mustBeReachable());
            items.add(
                    new CertificateInfo(
                            status,
                            served,
                            probed.filter(endpoint -> !endpoint.host().local()).isPresent(),
                            probed.isPresent()
                                    && DueCertificates.namesDiffer(
                                            status, cluster.spec().tls().extraNames())));
        }
        var problems = new ArrayList<CertificateInfo.CertificateProblem>();
        items.forEach(item -> problems.addAll(item.problems(cluster.name())));
        ClusterCas cas = cluster.pki().cas().orElseThrow();
        Remedy rotate = cas.replacement(cluster.pki().rotation().phase(), cluster.name());
        for (Optional<Warning> found :
                List.of(cas.expiryWarning(clock.instant()), cas.sharedKeyWarning())) {
            found.ifPresent(warning ->
                    problems.add(
                            new CertificateInfo.CertificateProblem(false, warning.text(), rotate)));
        }
        return new Report(items, skipped, problems);
    }

    /// Probes all endpoints in parallel, so that their timeouts do not add up.
    static Map<TlsEndpoint, HandshakeResult> handshakes(
            ManagedCluster cluster, List<TlsEndpoint> endpoints, Duration timeout)
            throws IOException, InterruptedException {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var pending = new LinkedHashMap<TlsEndpoint, Future<HandshakeResult>>();
            for (var endpoint : endpoints) {
                var prober = endpoint.prober(cluster.pki());
                pending.put(
                        endpoint,
                        threads.submit(() -> {
                            var address = endpoint.host().address();
                            var first = prober.probe(address, endpoint.port(), timeout);
                            return first instanceof HandshakeResult.TimedOut
                                            && endpoint.mustBeReachable()
                                    ? prober.probe(address, endpoint.port(), Probes.CONFIRM)
                                    : first;
                        }));
            }
            var results = new LinkedHashMap<TlsEndpoint, HandshakeResult>();
            for (var entry : pending.entrySet()) {
                results.put(entry.getKey(), entry.getValue().get());
            }
            return results;
        } catch (ExecutionException e) {
            throw new IllegalStateException("a TLS probe failed unexpectedly", e);
        }
    }

    /// Issues a client certificate.
    ///
    /// @param out a directory to copy the files to, or null
    public Issued issue(
            ManagedCluster cluster,
            String name,
            @Nullable Path out,
            Duration lockTimeout,
            Caller caller)
            throws IOException {
        var directory = out == null ? null : out.toAbsolutePath().normalize();
        if (directory != null) {
            filesIn(directory).forEach(CertificateService::requireAbsent);
        }
        var command = "certs issue %s -c %s".formatted(name, cluster.name());
        try (var lock = cluster.lock(Role.OPERATION, command, caller.user(), lockTimeout)) {
            lock.check();
            var pair =
                    cluster.pki()
                            .issueClient(
                                    name, cluster.spec().tls().leafValidity(), clock.instant());
            var files = List.of(pair.trustedFile(), pair.certificateFile(), pair.keyFile());
            if (directory != null) {
                var copies = filesIn(directory);
                DurableFiles.directory(directory);
                for (int i = 0; i < files.size(); i++) {
                    DurableFiles.replace(copies.get(i), Files.readAllBytes(files.get(i)));
                }
                files = copies;
            }
            var certificate = pair.read().certificate();
            return new Issued(
                    name,
                    SerialNumbers.of(certificate),
                    certificate.getNotAfter().toInstant(),
                    files.get(0).toString(),
                    files.get(1).toString(),
                    files.get(2).toString());
        }
    }

    private static List<Path> filesIn(Path directory) {
        return List.of(
                directory.resolve("ca.pem"),
                directory.resolve("cert.pem"),
                directory.resolve("key.pem"));
    }

    private static void requireAbsent(Path file) {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw ErrorCode.FILE_EXISTS.error(
                    file + " already exists",
                    "No certificate was issued and no file was changed.",
                    Remedy.check("move the file, or choose another directory with --to-dir"));
        }
    }

    /// Returns whether a member's certificate must be reissued for these `tls.extraNames`. Contacts
    /// no host.
    public boolean namesDiffer(ManagedCluster cluster, List<String> extraNames) throws IOException {
        try {
            return CertificateStatus.of(cluster.pki(), clock.instant()).stream()
                    .anyMatch(status -> DueCertificates.namesDiffer(status, extraNames));
        } catch (OperatorException _) {
            // A CA is unusable, so nothing can be issued. `certs status` reports it.
            return false;
        }
    }

    /// Plans a renewal without waiting for other operations.
    public PlannedRenewal preview(ManagedCluster cluster, RenewalRequest request)
            throws IOException, InterruptedException {
        var skipped = new ArrayList<String>();
        var endpoints = TlsEndpoint.of(cluster, skipped);
        var member = request.member();
        if (member != null) {
            endpoints = endpoints.stream().filter(endpoint -> endpoint.matches(member)).toList();
            if (endpoints.isEmpty()) {
                throw memberNotFound(cluster, member, skipped);
            }
            // The member was found, so the other hosts are irrelevant.
            skipped.clear();
        }
        return new PlannedRenewal(
                request,
                DueCertificates.of(
                        cluster, clock.instant(), endpoints, request.all(), member == null),
                skipped);
    }

    /// Plans a renewal. If any certificate needs renewing, waits for other operations first.
    public PlannedRenewal plan(
            ManagedCluster cluster, RenewalRequest request, ProgressListener progress)
            throws IOException, InterruptedException {
        var planned = preview(cluster, request);
        if (planned.steps().isEmpty()) {
            return planned;
        }
        OperationWait.awaitFree(cluster, request.lockTimeout(), progress);
        // The other operation may have removed a member.
        return preview(cluster, request);
    }

    /// Renews the planned certificates under the operation lock.
    public ChangeResult apply(
            ManagedCluster cluster,
            PlannedRenewal planned,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var request = planned.request();
        var command =
                "certs renew -c "
                        + cluster.name()
                        + (request.member() == null ? "" : " --member " + request.member())
                        + (request.all() ? " --all" : "");
        try (var lock =
                cluster.lock(Role.OPERATION, command, caller.user(), request.lockTimeout())) {
            var operation =
                    new Cluster.Request(
                            planned.intent(), command, caller.user(), request.timeout());
            var report =
                    cluster.context()
                            .renew(
                                    operation,
                                    lock,
                                    new RenewalExecutor(cluster, lock),
                                    progress.steps());
            for (var due : planned.intent().due()) {
                if (report.steps().stream().noneMatch(ran -> ran.step().equals(due.step()))) {
                    progress.report(
                            NoticeListener.Kind.SKIPPED,
                            "Skipped %s: the member was removed"
                                    .formatted(due.member().orElseThrow().member()));
                }
            }
            return ChangeResult.of(report);
        }
    }

    private static OperatorException memberNotFound(
            ManagedCluster cluster, String member, List<String> skipped) {
        if (skipped.isEmpty()) {
            return ErrorCode.NO_SUCH_MEMBER.error(
                    "cluster %s has no member '%s'".formatted(cluster.name(), member),
                    Subcommand.MEMBER_LIST.on(cluster.name()));
        }
        return ErrorCode.HOST_COMMAND_FAILED.error(
                "member '%s' was not found on the hosts that responded; %s"
                        .formatted(member, String.join("; ", skipped)),
                Subcommand.CERTS_RENEW
                        .on(cluster.name())
                        .comment("renews the members on the other hosts"));
    }

    /// A signing key that was written to a file.
    public record NewSigningKey(String file, String fingerprint) {}

    public static NewSigningKey createSigningKey(Path file) throws IOException {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw ErrorCode.ALREADY_EXISTS.error(
                    "%s already exists, and a signing key is never overwritten".formatted(file),
                    Remedy.check("pass another file with --to-file"));
        }
        var key = SigningKey.create();
        key.save(file);
        return new NewSigningKey(file.toString(), key.verifyingKey().fingerprint());
    }
}
