package dev.quorate.app.adoption;

import static dev.quorate.app.adoption.AdoptionErrors.badInput;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.Warning;
import dev.quorate.manager.control.V2Keys;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.observe.AdoptedObserver;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/// Checks that Quorate can back up an adopted cluster with the given settings, and names the cause
/// if it cannot. It only reads from etcd.
public final class ConnectionCheck {
    static final Duration DEADLINE = Duration.ofSeconds(5);

    private final AdoptedAccess spec;
    private final TlsDiagnosis tls;
    private final GrpcEtcd etcd;

    private ConnectionCheck(AdoptedAccess spec, TlsDiagnosis tls, GrpcEtcd etcd) {
        this.spec = spec;
        this.tls = tls;
        this.etcd = etcd;
    }

    /// The facts that the cluster reported.
    ///
    /// @param version the lowest version of the responding members
    /// @param members the length of the member list
    /// @param dbSize the largest database of the responding members, in bytes
    /// @param warnings each in lowercase and without a final period
    public record Result(
            long clusterId,
            EtcdVersion version,
            int members,
            long revision,
            long dbSize,
            List<String> warnings) {
        public Result {
            warnings = List.copyOf(warnings);
        }
    }

    private record Response(
            URI url, EndpointProbe.Status status, EtcdVersion version, MemberList list) {}

    /// Checks all endpoints. An endpoint that does not respond is only a warning if another does.
    ///
    /// @throws OperatorException with exit code 10 if no endpoint responds, and otherwise 2
    public static Result run(AdoptedAccess spec, InstantSource clock) throws InterruptedException {
        var tls = TlsDiagnosis.checkFiles(spec, clock.instant());
        try (var etcd = new GrpcEtcd(ClientCredentials.of(spec))) {
            return new ConnectionCheck(spec, tls, etcd).checkAll();
        }
    }

    private Result checkAll() throws InterruptedException {
        List<Callable<Response>> checks =
                spec.endpoints().stream()
                        .<Callable<Response>>map(url -> () -> checkTwice(url))
                        .toList();
        var responses = new ArrayList<Response>();
        var warnings = new ArrayList<String>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var response : threads.invokeAll(checks)) {
                try {
                    responses.add(response.get());
                } catch (ExecutionException e) {
                    switch (e.getCause()) {
                        case EtcdException silent -> warnings.add(silent.getMessage());
                        case RuntimeException refused -> throw refused;
                        case null, default -> throw new IllegalStateException(e);
                    }
                }
            }
        }
        if (responses.isEmpty()) {
            throw ErrorCode.CLUSTER_UNREACHABLE.error(
                    "no endpoint responded: " + String.join("; ", warnings),
                    AdoptionErrors.UNCHANGED,
                    Remedy.check(
                            "check that etcd is running, and that --endpoints lists its client"
                                    + " URLs"));
        }
        for (var i = 0; i < responses.size(); i++) {
            for (var other : responses.subList(0, i)) {
                requireSameCluster(other, responses.get(i));
            }
        }
        return summarize(responses, warnings);
    }

    private Result summarize(List<Response> responses, List<String> warnings) {
        if (!spec.usesTls()) {
            warnings.add(
                    "the connection uses plain HTTP, so %s sent unencrypted"
                            .formatted(
                                    spec.login().isPresent()
                                            ? "the password and all data are"
                                            : "all data is"));
        }
        if (responses.stream().noneMatch(response -> response.list().confirmed())) {
            warnings.add("the cluster has no quorum, so its data may be out of date");
        }
        var versions = responses.stream().map(Response::version).distinct().sorted().toList();
        for (var version : versions) {
            version.defects()
                    .forEach(defect ->
                            warnings.add(
                                    "etcd %s has a known defect: %s".formatted(version, defect)));
        }
        v2Warning(responses).map(Warning::text).ifPresent(warnings::add);
        var newest =
                responses.stream()
                        .max(Comparator.comparingLong(response -> response.status().appliedIndex()))
                        .orElseThrow();
        return new Result(
                newest.status().clusterId(),
                versions.getFirst(),
                newest.list().members().size(),
                newest.status().revision(),
                responses.stream()
                        .mapToLong(response -> response.status().dbSize())
                        .max()
                        .orElseThrow(),
                warnings);
    }

    private Optional<Warning> v2Warning(List<Response> responses) {
        Optional<Warning> failure = Optional.empty();
        for (Response response : responses) {
            if (!response.version().hasV2Store()) {
                continue;
            }
            try {
                Optional<String> finding =
                        etcd.v2Store(Endpoint.of(response.url()), DEADLINE).finding();
                if (finding.isPresent()) {
                    return finding.map(V2Keys::warning).map(Warning::new);
                }
            } catch (EtcdException failed) {
                failure =
                        Optional.of(
                                new Warning(
                                        "cannot check for v2 keys, which no backup contains: "
                                                + failed.getMessage()));
            }
        }
        return failure;
    }

    /// Checks an endpoint, and tries again after a timeout. On a busy machine, the first attempt
    /// may spend its time loading classes.
    private Response checkTwice(URI url) throws EtcdException, InterruptedException {
        try {
            return check(url);
        } catch (EtcdException e) {
            if (e.kind() != EtcdException.Kind.DEADLINE) {
                throw e;
            }
            return check(url);
        }
    }

    /// @throws EtcdException if the endpoint is unavailable, rather than the settings wrong
    private Response check(URI url) throws EtcdException, InterruptedException {
        var endpoint = Endpoint.of(url);
        try {
            etcd.logIn(endpoint, DEADLINE);
            var list = etcd.members(endpoint, false, DEADLINE);
            var probe = etcd.probe(endpoint, DEADLINE);
            if (list.clusterId() == 0) {
                // kine implements a few calls for the Kubernetes API server, with empty headers.
                throw probe.status().filter(status -> status.clusterId() != 0).isEmpty()
                        ? notEtcd(url, "it reports no cluster ID")
                        : badInput(
                                ErrorCode.NOT_ETCD,
                                url + AdoptedObserver.PROXY,
                                Remedy.check(
                                        "pass the members' own client URLs in --endpoints; they are"
                                                + " the proxy's --endpoints"));
            }
            var status =
                    probe.status()
                            .orElseThrow(() ->
                                    new EtcdException(EtcdException.Kind.OTHER, probe.problem()));
            var version = version(url, status.version());
            startSnapshot(endpoint);
            return new Response(
                    url,
                    status,
                    version,
                    probe.linearizable() ? etcd.members(endpoint, true, DEADLINE) : list);
        } catch (EtcdException e) {
            var text = String.valueOf(e.getMessage());
            switch (e.kind()) {
                case DENIED -> throw denied(text);
                case UNSUPPORTED -> throw notEtcd(url, text);
                case UNREACHABLE, UNTRUSTED, SERVER_CERTIFICATE_EXPIRED, TLS_FILES, OTHER ->
                        tls.diagnose(url, text);
                case DEADLINE, OUT_OF_RANGE, TOO_LARGE -> {}
            }
            throw e;
        }
    }

    private static EtcdVersion version(URI url, String reported) {
        var version =
                EtcdVersion.reported(reported)
                        .orElseThrow(() ->
                                notEtcd(
                                        url,
                                        "it reports the version '%s'"
                                                .formatted(Text.printable(reported))));
        if (!version.canBeBackedUp()) {
            String oldest = EtcdVersion.knownLines().getFirst();
            throw badInput(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "%s runs etcd %s, but %s or later is required".formatted(url, version, oldest),
                    Remedy.check("upgrade etcd to %s or later".formatted(oldest)));
        }
        return version;
    }

    /// Starts a snapshot and cancels it at the first byte. This needs the root role, and unlike the
    /// calls that read roles, it appends nothing to the Raft log.
    private void startSnapshot(Endpoint endpoint) throws EtcdException, InterruptedException {
        var cancel =
                new OutputStream() {
                    @Override
                    public void write(int value) throws IOException {
                        throw new IOException("the snapshot has started");
                    }
                };
        try {
            etcd.snapshot(endpoint, cancel, DEADLINE);
        } catch (IOException started) {
            // Only the sink throws this, so etcd has permitted the call.
            return;
        }
    }

    private OperatorException denied(String text) {
        if (text.contains("authentication failed")) {
            return badInput(
                    ErrorCode.LOGIN_FAILED,
                    "wrong user name or password: " + text,
                    Remedy.check("check --user and the password"));
        }
        var user = spec.login().map(AdoptedAccess.Login::user).or(tls::commonName);
        if (user.isEmpty() || text.contains("user name is empty")) {
            return badInput(
                    ErrorCode.LOGIN_FAILED,
                    "authentication is enabled, but no user was given: " + text,
                    Remedy.check("add --user root --password-file FILE"));
        }
        var fromCertificate = spec.login().isEmpty();
        return badInput(
                ErrorCode.ETCD_DENIED,
                "user %s%s does not have the root role, which snapshots require: %s"
                        .formatted(
                                user.get(),
                                fromCertificate
                                        ? " (the common name of the client certificate)"
                                        : "",
                                text),
                (fromCertificate
                                ? Remedy.shell(
                                                "etcdctl --user root user add '%s' --no-password"
                                                        .formatted(user.get()))
                                        .comment("unless the user exists")
                                : Remedy.NONE)
                        .then(
                                Remedy.shell(
                                        "etcdctl --user root user grant-role '%s' root"
                                                .formatted(user.get()))));
    }

    private static OperatorException notEtcd(URI url, String evidence) {
        return badInput(
                ErrorCode.NOT_ETCD,
                "%s is not etcd, but probably kine or another emulation: %s"
                        .formatted(url, evidence),
                Remedy.check("back up the database behind it with that database's own tools"));
    }

    /// Fails if two endpoints belong to different clusters. etcd derives its IDs from the peer URLs
    /// and the cluster token, so unrelated clusters can share them.
    private void requireSameCluster(Response first, Response second) throws InterruptedException {
        String difference;
        if (first.status().clusterId() != second.status().clusterId()) {
            difference =
                    "their cluster IDs are %x and %x"
                            .formatted(first.status().clusterId(), second.status().clusterId());
        } else if (first.list().confirmed()
                && second.list().confirmed()
                && !Set.copyOf(first.list().members())
                        .equals(Set.copyOf(second.list().members()))) {
            difference =
                    "they have the same cluster ID, but different members: %s and %s"
                            .formatted(describe(first), describe(second));
        } else if (first.status().member().equals(second.status().member())
                && !isSameProcess(first, second)) {
            difference = "they have the same cluster ID and member ID, but different Raft logs";
        } else {
            return;
        }
        throw badInput(
                ErrorCode.ENDPOINTS_DIFFER,
                "%s and %s belong to different clusters: %s"
                        .formatted(first.url(), second.url(), difference),
                Remedy.check("list only the endpoints of one cluster in --endpoints"));
    }

    /// Returns whether two endpoints may be one process, by probing them alternately. Two addresses
    /// of one process report a Raft index that never decreases.
    private boolean isSameProcess(Response first, Response second) throws InterruptedException {
        var indexes = new ArrayList<Long>();
        for (var response : List.of(first, second, first)) {
            etcd.probe(Endpoint.of(response.url()), DEADLINE)
                    .status()
                    .ifPresent(status -> indexes.add(status.raftIndex()));
        }
        return indexes.equals(indexes.stream().sorted().toList());
    }

    private static String describe(Response response) {
        return response.list().members().stream()
                .map(member -> member.name() + "=" + String.join(",", member.clientUrls()))
                .collect(Collectors.joining(" ", "[", "]"));
    }
}
