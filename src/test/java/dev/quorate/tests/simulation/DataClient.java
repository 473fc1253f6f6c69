package dev.quorate.tests.simulation;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.mvcc.RandomHistory.Change;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.EtcdException.Kind;
import dev.quorate.manager.etcd.KeyClient;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.simulation.ForwardingEtcd;
import dev.quorate.manager.simulation.Keyspace;
import dev.quorate.manager.simulation.MemberImage;
import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.tests.local.gameday.Site;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/// Adds the calls that read data to the model's etcd client. They take no time, because helper
/// threads make some of them.
final class DataClient extends ForwardingEtcd implements WatchClient {
    private static final String UNKNOWN_CA = "x509: certificate signed by unknown authority";

    private static final String DENIED = "etcdserver: permission denied";

    private final Deployment deployment;
    private final ModelSite site;
    private final ModelPorts ports;
    private final ClientCredentials credentials;

    DataClient(Deployment deployment, ModelPorts ports, ClientCredentials credentials) {
        super(ports.program.etcd());
        this.deployment = deployment;
        this.site = deployment.site;
        this.ports = ports;
        this.credentials = credentials;
    }

    /// A running member that does not answer causes a timeout, and not a refused connection.
    @Override
    public EndpointProbe probe(Endpoint endpoint, Duration deadline) throws InterruptedException {
        EndpointProbe probe = super.probe(endpoint, deadline);
        if (probe.status().isPresent() && !probe.linearizable()) {
            deployment.probesWithoutQuorum.add(probe.status().get().member());
        }
        if (probe.status().isEmpty() && site.runs(site.hostOf(endpoint))) {
            return new EndpointProbe(
                    Optional.empty(), false, false, List.of(), "timed out", Kind.DEADLINE);
        }
        if (probe.status().isPresent()
                && !deployment.tls.accepts(site.hostOf(endpoint), credentials)) {
            return new EndpointProbe(
                    Optional.empty(), false, false, List.of(), UNKNOWN_CA, Kind.UNTRUSTED);
        }
        return probe.status().isEmpty()
                ? probe
                : deployment.probes.apply(site.hostOf(endpoint), probe);
    }

    private MemberImage member(Endpoint endpoint) throws EtcdException {
        ports.program.requireAlive();
        int host = site.hostOf(endpoint);
        if (!site.answers(host)) {
            throw new EtcdException(Kind.UNREACHABLE, endpoint + " does not answer");
        }
        if (isDenied()) {
            throw new EtcdException(Kind.DENIED, DENIED);
        }
        return site.served(host);
    }

    private boolean isDenied() {
        return deployment.authEnabled && !isRoot();
    }

    @Override
    public ChangeOutcome change(Endpoint endpoint, MembershipChange change, Duration deadline)
            throws InterruptedException {
        if (isDenied()) {
            return new ChangeOutcome.Refused(Refusal.DENIED, DENIED);
        }
        return super.change(endpoint, change, deadline);
    }

    @Override
    public void maintain(Endpoint endpoint, Maintenance request, Duration deadline)
            throws EtcdException, InterruptedException {
        if (isDenied()) {
            throw new EtcdException(Kind.DENIED, DENIED);
        }
        super.maintain(endpoint, request, deadline);
    }

    @Override
    public X509Certificate servedCertificate(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        boolean peerPort =
                Site.HOSTS.stream()
                        .noneMatch(host -> deployment.endpoint(host).port() == endpoint.port());
        if (peerPort && deployment.peerCertificate.isPresent()) {
            return deployment.peerCertificate.get();
        }
        return super.servedCertificate(endpoint, deadline);
    }

    private boolean isRoot() {
        if (credentials.client().isEmpty()) {
            return false;
        }
        try (var pem = Files.newInputStream(credentials.client().get().certFile())) {
            var certificate =
                    (X509Certificate)
                            CertificateFactory.getInstance("X.509").generateCertificate(pem);
            return certificate.getSubjectX500Principal().getName().contains("CN=root");
        } catch (IOException | CertificateException unreadable) {
            throw new IllegalStateException(unreadable);
        }
    }

    private MemberImage withQuorum(Endpoint endpoint) throws EtcdException {
        if (!site.serves(site.hostOf(endpoint))) {
            throw new EtcdException(Kind.UNREACHABLE, endpoint + " has no leader");
        }
        return member(endpoint);
    }

    @Override
    public MemberHash hash(Endpoint endpoint, long revision, Duration deadline)
            throws EtcdException {
        MemberImage member = member(endpoint);
        if (deployment.hashTimesOut) {
            throw new EtcdException(Kind.DEADLINE, endpoint + ": HashKV timed out");
        }
        long at = revision == 0 ? member.keys().revision() : revision;
        if (!readable(endpoint, at, deadline)) {
            throw new EtcdException(Kind.OUT_OF_RANGE, "revision " + at);
        }
        int error =
                site.hostOf(endpoint) == deployment.wrongHashOn
                                && deployment.hashIsWrong.getAsBoolean()
                        ? 1
                        : 0;
        return new MemberHash(
                new MemberId(member.memberId()),
                at,
                member.keys().compactRevision(),
                MemberFiles.hash(member.keys(), at, deployment.transactions) + error);
    }

    @Override
    public long snapshot(Endpoint endpoint, OutputStream sink, Duration idleDeadline)
            throws EtcdException, IOException {
        MemberImage sent = deployment.snapshots.send(site.hostOf(endpoint), member(endpoint));
        byte[] bytes = MemberFiles.database(sent, deployment.transactions).array();
        sink.write(bytes);
        return bytes.length;
    }

    @Override
    public long countKeys(List<Endpoint> members, long revision, Duration deadline)
            throws EtcdException {
        return deployment.transactions.present(member(members.getFirst()).keys(), revision).size();
    }

    @Override
    public KeyClient newKeyClient(List<Endpoint> endpoints, Duration deadline) {
        return deployment.keys.client(ports.program);
    }

    @Override
    public WatchClient newWatchClient() {
        return this;
    }

    @Override
    public WatchStream watch(Endpoint endpoint, long startRevision, Duration deadline)
            throws EtcdException {
        long memberId = withQuorum(endpoint).memberId();
        return new WatchStream() {
            private long next = startRevision;

            @Override
            public Optional<WatchStream.Message> next(Duration wait)
                    throws EtcdException, InterruptedException {
                ports.idle();
                MemberImage member = withQuorum(endpoint);
                Keyspace keys = member.keys();
                if (member.memberId() != memberId) {
                    throw new EtcdException(Kind.UNREACHABLE, "connection closed");
                }
                if (next < keys.compactRevision()) {
                    return Optional.of(
                            new WatchStream.Message.Canceled(keys.compactRevision(), "compacted"));
                }
                List<WatchStream.Change> changes =
                        deployment.transactions.after(next - 1, keys).stream()
                                .map(DataClient::watched)
                                .toList();
                if (changes.isEmpty()) {
                    return Optional.empty();
                }
                next = keys.revision() + 1;
                return Optional.of(new WatchStream.Message.Changed(changes, false));
            }

            @Override
            public void close() {}
        };
    }

    /// The model has no TTLs, so only the encoded change names its lease, and no archiver asks.
    private static WatchStream.Change watched(Change change) {
        return new WatchStream.Change(
                change.deleted(),
                change.main(),
                0,
                SnapshotBuilder.keyValue(
                        change.key(),
                        change.created(),
                        change.main(),
                        change.version(),
                        change.value(),
                        change.lease()));
    }

    @Override
    public WatchClient.StoreRevision revision(Endpoint endpoint, Duration deadline)
            throws EtcdException {
        MemberImage member = withQuorum(endpoint);
        return new WatchClient.StoreRevision(member.clusterId(), member.keys().revision());
    }

    @Override
    public boolean readable(Endpoint endpoint, long revision, Duration deadline)
            throws EtcdException {
        Keyspace keys = member(endpoint).keys();
        return keys.compactRevision() <= revision && revision <= keys.revision();
    }

    @Override
    public OptionalLong grantedSeconds(Endpoint endpoint, long lease, Duration deadline) {
        return OptionalLong.empty();
    }

    @Override
    public Set<Long> leases(Endpoint endpoint, Duration deadline) {
        return Set.of();
    }

    @Override
    public WatchClient.AuthState auth(Endpoint endpoint, Duration deadline) {
        return new WatchClient.AuthState(false, 1);
    }
}
