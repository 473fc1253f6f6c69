package dev.quorate.certs;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;

import org.bouncycastle.asn1.x500.X500Name;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// The keys and certificates of one cluster, stored in one directory:
///
/// ```
/// peer-ca/      client-ca/        the two CAs
/// members/NAME/{peer,server}/     member certificates and keys
/// clients/NAME/                   client certificates and keys; Quorate uses `quorate`
/// signer/key.pem                  signs objects in the backup store
/// ```
///
/// Every directory except `signer` is a [KeyPairDirectory]. Callers must ensure that only one
/// process writes at a time. Reading is always safe.
public final class ClusterPki {
    /// The name of the client certificate that Quorate uses to connect to the cluster.
    public static final String OWN_CLIENT = "quorate";

    /// The name that members have for convenience. Quorate connects only to their addresses.
    public static final AlternativeName LOCALHOST = new AlternativeName.Dns("localhost");

    static final String PEER_CA = "peer-ca";
    static final String CLIENT_CA = "client-ca";
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

    private final Path directory;
    private final Storage storage;

    private ClusterPki(Path directory, Storage storage) {
        this.directory = directory;
        this.storage = storage;
    }

    /// Changes files in the directory.
    public interface Change {
        void run() throws IOException;
    }

    /// Runs a change, and stores its result if the directory is a copy. Calls may be nested.
    public interface Storage {
        void apply(Change change) throws IOException;
    }

    /// The certificate lifetimes for a new cluster.
    public record Validity(Duration ca, Duration leaf) {}

    /// Creates the CAs, the signing key and Quorate's client certificate if they are missing.
    /// Existing files are kept, so calling this again completes an interrupted call.
    ///
    /// @param cluster the cluster name, at most 64 characters; used in the CA subjects
    /// @throws OperatorException if an existing file is unusable; the file is left unchanged
    public static ClusterPki create(Path directory, String cluster, Validity validity, Instant now)
            throws IOException {
        authority(
                directory.resolve(PEER_CA),
                () -> CertificateAuthority.create(cluster, "peer CA", validity.ca(), now));
        authority(
                directory.resolve(CLIENT_CA),
                () -> CertificateAuthority.create(cluster, "client CA", validity.ca(), now));
        return complete(directory, validity.leaf(), now);
    }

    /// Creates the PKI like [#create], but copies the CAs from `peer-ca/` and `client-ca/` in
    /// `caDirectory`. Each is a [KeyPairDirectory] or contains plain `cert.pem` and `key.pem`
    /// files. The signing key is never copied.
    ///
    /// @throws OperatorException if the given CAs are unusable, or different CAs already exist
    public static ClusterPki createFrom(
            Path caDirectory, Path directory, String cluster, Duration leafValidity, Instant now)
            throws IOException {
        var given = usable(caDirectory, now);
        var places = List.of(directory.resolve(PEER_CA), directory.resolve(CLIENT_CA));
        for (int i = 0; i < given.size(); i++) {
            checkNoOther(places.get(i), cluster, given.get(i));
        }
        for (int i = 0; i < given.size(); i++) {
            var copy = given.get(i);
            authority(places.get(i), () -> copy);
        }
        return complete(directory, leafValidity, now);
    }

    /// Creates the signing key if it is missing. An adopted cluster needs nothing else here.
    public static ClusterPki createSigner(Path directory) throws IOException {
        var signerFile = signerFile(directory);
        if (Files.exists(signerFile)) {
            SigningKey.load(signerFile);
        } else {
            SigningKey.create().save(signerFile);
        }
        return open(directory);
    }

    /// Stores an existing signing key, unless the directory already has one.
    public static void importSigner(Path directory, SigningKey key) throws IOException {
        if (!Files.exists(signerFile(directory))) {
            key.save(signerFile(directory));
        }
    }

    /// Atomically replaces the signing key with a result of [SigningKey#replacing].
    public static void replaceSigner(Path directory, SigningKey key) throws IOException {
        key.replace(signerFile(directory));
    }

    /// Checks that [#createFrom] can use the CAs, and returns them.
    ///
    /// @throws OperatorException if they are unusable
    public static ClusterCas checkCas(Path caDirectory, Instant now) throws IOException {
        return chainsOf(usable(caDirectory, now));
    }

    /// Returns the peer CA and the client CA in a directory that an operator has given.
    static List<CertificateAuthority> usable(Path caDirectory, Instant now) throws IOException {
        var given =
                List.of(
                        CertificateAuthority.loadVerified(caDirectory.resolve(PEER_CA), now),
                        CertificateAuthority.loadVerified(caDirectory.resolve(CLIENT_CA), now));
        chainsOf(given).requireSeparate();
        // Quorate's own client needs this subject.
        given.getLast().chain().requirePermittedSubject(new X500Name("CN=root"));
        return given;
    }

    static ClusterCas chainsOf(List<CertificateAuthority> peerAndClient) {
        return new ClusterCas(peerAndClient.getFirst().chain(), peerAndClient.getLast().chain());
    }

    /// Opens a directory that [#create] wrote. Files are read on demand, so inspecting a cluster
    /// does not need the CA keys or the signing key.
    ///
    /// @throws OperatorException if the directory does not exist
    public static ClusterPki open(Path directory) {
        return open(directory, Change::run);
    }

    /// Opens a directory whose changes must go through `storage`.
    public static ClusterPki open(Path directory, Storage storage) {
        if (!Files.isDirectory(directory)) {
            throw FileProblem.MISSING.at(
                    directory, "is missing", Remedy.check("restore the directory from a copy"));
        }
        return new ClusterPki(directory, storage);
    }

    /// Issues or renews both pairs of a member; the paths never change. The pairs are replaced one
    /// after the other, and a crash in between leaves both usable.
    ///
    /// @param names all host names and addresses that peers and clients use to reach the member,
    ///   its own address first. After that, `localhost` is left out if a CA does not permit it
    /// @throws OperatorException if the name is not a valid file name, or a CA has expired
    public MemberFiles issueMember(
            String member, List<AlternativeName> names, Duration validity, Instant now)
            throws IOException {
        return issueMember(member, names, List.of(), validity, now);
    }

    /// Issues both pairs of a member, with further names in the server certificate only.
    public MemberFiles issueMember(
            String member,
            List<AlternativeName> names,
            List<AlternativeName> extraNames,
            Duration validity,
            Instant now)
            throws IOException {
        change(() -> writeMember(member, names, extraNames, validity, now));
        return member(member);
    }

    private void writeMember(
            String member,
            List<AlternativeName> names,
            List<AlternativeName> extraNames,
            Duration validity,
            Instant now)
            throws IOException {
        var files = member(member);
        var wanted = new CertificateRequest(member, names, validity);
        var peer = issueForMember(PEER_CA, wanted, List.of(), now);
        var server = issueForMember(CLIENT_CA, wanted, extraNames, now);
        files.peer().write(peer);
        files.server().write(server);
    }

    private TlsCredentials issueForMember(
            String authority,
            CertificateRequest wanted,
            List<AlternativeName> extraNames,
            Instant now)
            throws IOException {
        String commonName = wanted.commonName();
        var names = new ArrayList<>(wanted.names());
        if (names.indexOf(LOCALHOST) > 0
                && !rotation().signer(authority, false).chain().permits(LOCALHOST)) {
            names.remove(LOCALHOST);
            // If a certificate has no DNS name, Java applies the name constraints to a common name
            // that could be one (`NameConstraintsExtension.verify`).
            commonName = "etcd %.59s".formatted(commonName);
        }
        names.addAll(extraNames);
        return rotation()
                .issue(
                        authority,
                        new CertificateRequest(commonName, names, wanted.validFor()),
                        false,
                        now);
    }

    /// Issues or renews a client certificate; the path never changes. The certificate has no
    /// alternative names, so the client cannot impersonate a member.
    ///
    /// @throws OperatorException if the name is not a valid file name, or the CA has expired
    public KeyPairDirectory issueClient(String client, Duration validity, Instant now)
            throws IOException {
        // etcd enables authentication only if `root` exists, and then never takes its role away
        // (`server/auth/store.go`, 3.4 to 3.7). So `auth enable` cannot lock Quorate out.
        String user = client.equals(OWN_CLIENT) ? "root" : user(client);
        return issueClient(client, user, validity, now);
    }

    /// Returns `root` if that is the common name of the client's current certificate, so that
    /// renewal keeps its etcd user.
    private String user(String client) throws IOException {
        try {
            var subject =
                    PemFile.certificates(client(client).certificateFile())
                            .getFirst()
                            .getSubjectX500Principal();
            return List.of(subject.getName().split(",")).contains("CN=root") ? "root" : client;
        } catch (OperatorException missing) {
            return client;
        }
    }

    /// Issues a client certificate for an etcd user whose name differs from the client's.
    public KeyPairDirectory issueClient(String client, String user, Duration validity, Instant now)
            throws IOException {
        var files = client(client);
        change(() ->
                files.write(
                        rotation()
                                .issue(
                                        CLIENT_CA,
                                        new CertificateRequest(user, List.of(), validity),
                                        !client.equals(OWN_CLIENT),
                                        now)));
        return files;
    }

    /// Deletes the pairs of a permanently removed member.
    public void deleteMember(String member) throws IOException {
        var gone = members().resolve(checkedName("member", member));
        change(() -> {
            if (Files.isDirectory(gone)) {
                DurableWrite.apply(DurableWrite.delete(gone));
            }
        });
    }

    void change(Change change) throws IOException {
        storage.apply(change);
    }

    /// Returns the location of a member's pairs, which may not exist yet.
    public MemberFiles member(String name) {
        var memberDir = members().resolve(checkedName("member", name));
        return new MemberFiles(
                new KeyPairDirectory(memberDir.resolve("peer")),
                new KeyPairDirectory(memberDir.resolve("server")));
    }

    /// Returns the location of a client's pair, which may not exist yet.
    public KeyPairDirectory client(String name) {
        return new KeyPairDirectory(clients().resolve(checkedName("client", name)));
    }

    /// @throws OperatorException if the CA is missing or unusable
    public CertificateAuthority peerCa() throws IOException {
        return CertificateAuthority.load(directory.resolve(PEER_CA));
    }

    /// @throws OperatorException if the CA is missing or unusable
    public CertificateAuthority clientCa() throws IOException {
        return CertificateAuthority.load(directory.resolve(CLIENT_CA));
    }

    /// Returns the CA certificate for peer connections, without reading its key.
    ///
    /// @throws OperatorException if the certificate is missing or unusable
    public X509Certificate peerCaCertificate() throws IOException {
        return certificate(PEER_CA);
    }

    /// Returns the CA certificate for client connections, without reading its key.
    ///
    /// @throws OperatorException if the certificate is missing or unusable
    public X509Certificate clientCaCertificate() throws IOException {
        return certificate(CLIENT_CA);
    }

    private X509Certificate certificate(String authority) throws IOException {
        return chain(authority).certificate();
    }

    CaChain chain(String authority) throws IOException {
        var pair = new KeyPairDirectory(directory.resolve(authority));
        return CaChain.of(PemFile.certificates(pair.certificateFile()));
    }

    /// Returns the current CAs, or empty if a certificate is unusable, which `certs status`
    /// reports.
    public Optional<ClusterCas> cas() throws IOException {
        try {
            return Optional.of(new ClusterCas(chain(PEER_CA), chain(CLIENT_CA)));
        } catch (OperatorException _) {
            return Optional.empty();
        }
    }

    /// @throws OperatorException if the key is missing or unusable
    public SigningKey signer() throws IOException {
        return SigningKey.load(signerFile(directory));
    }

    public CaRotation rotation() {
        return new CaRotation(this);
    }

    /// Returns the files that change with the CAs or the signing key. Some may not exist.
    public List<Path> settingsFiles() {
        return List.of(
                peerCaFiles().certificateFile(),
                clientCaFiles().certificateFile(),
                rotation().file("phase"),
                signerFile(directory));
    }

    public Path directory() {
        return directory;
    }

    @Override
    public String toString() {
        return "ClusterPki[%s]".formatted(directory);
    }

    Path members() {
        return directory.resolve("members");
    }

    Path clients() {
        return directory.resolve("clients");
    }

    KeyPairDirectory peerCaFiles() {
        return new KeyPairDirectory(directory.resolve(PEER_CA));
    }

    KeyPairDirectory clientCaFiles() {
        return new KeyPairDirectory(directory.resolve(CLIENT_CA));
    }

    private static void authority(Path directory, Supplier<CertificateAuthority> maker)
            throws IOException {
        if (new KeyPairDirectory(directory).exists()) {
            CertificateAuthority.load(directory);
        } else {
            maker.get().save(directory);
        }
    }

    private static void checkNoOther(Path directory, String cluster, CertificateAuthority given)
            throws IOException {
        if (!new KeyPairDirectory(directory).exists()) {
            return;
        }
        var present = CertificateAuthority.load(directory).certificate();
        if (!present.equals(given.certificate())) {
            throw ErrorCode.ALREADY_EXISTS.error(
                    "%s already contains a different CA (serial %s; the given CA has serial %s)"
                            .formatted(
                                    directory,
                                    SerialNumbers.of(present),
                                    SerialNumbers.of(given.certificate())),
                    "The existing CA was kept.",
                    Remedy.check(
                                    "omit --ca-dir, choose another cluster name, or discard the"
                                            + " partly created cluster:")
                            .then(Subcommand.CLUSTER_DESTROY.on(cluster)));
        }
    }

    private static ClusterPki complete(Path directory, Duration leafValidity, Instant now)
            throws IOException {
        var pki = createSigner(directory);
        if (!pki.client(OWN_CLIENT).exists()) {
            pki.issueClient(OWN_CLIENT, leafValidity, now);
        }
        return pki;
    }

    public static Path signerFile(Path directory) {
        return directory.resolve("signer").resolve(DurableWrite.KEY);
    }

    private static String checkedName(String what, String name) {
        if (!NAME.matcher(name).matches()) {
            throw ErrorCode.USAGE.error(
                    "'%s' is not a valid name for a %s certificate".formatted(name, what),
                    "No certificate was issued.",
                    Remedy.check(
                            "use 1 to 63 letters, digits, '.', '_' or '-', starting with a letter"
                                    + " or digit"));
        }
        return name;
    }
}
