package dev.quorate.manager.observe;

import dev.quorate.ErrorCode;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.etcd.CopiedCertificate;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The result of probing a host's client endpoint.
public sealed interface ProbeResult {
    /// The endpoint returned no status within the deadline.
    record NoResponse(String reason, EtcdException.Kind kind) implements ProbeResult {
        public NoResponse(String reason) {
            this(reason, EtcdException.Kind.UNREACHABLE);
        }

        /// Returns the error code of a [ProbeResult#refusal].
        public ErrorCode code() {
            return kind.concernsTls() ? ErrorCode.TLS_FAILED : ErrorCode.ETCD_DENIED;
        }

        /// Returns the steps that restore access after a [ProbeResult#refusal].
        public Remedy remedy(ClusterSpec spec) {
            return switch (spec) {
                case ManagedSpec managed -> managedRemedy(managed);
                case AdoptedSpec adopted -> adoptedRemedy(adopted);
            };
        }

        private Remedy managedRemedy(ManagedSpec spec) {
            return kind.concernsTls()
                    ? Subcommand.CERTS_STATUS
                            .on(spec.name())
                            .then(
                                    Subcommand.CERTS_RENEW
                                            .on(spec.name())
                                            .comment("installs new certificates"))
                    : AccessDenied.remedy(spec.name());
        }

        private Remedy adoptedRemedy(AdoptedSpec spec) {
            AdoptedAccess external = spec.access();
            Remedy update = Remedy.NONE;
            if (kind.concernsTls()) {
                Stream<Path> files =
                        Stream.concat(
                                external.caFile().stream(),
                                external.client().stream()
                                        .flatMap(client ->
                                                Stream.of(client.certFile(), client.keyFile())));
                update =
                        CopiedCertificate.refreshCommand(spec.name(), external)
                                .orElseGet(() -> updateCredentials(files));
            } else if (kind == EtcdException.Kind.DENIED) {
                update =
                        updateCredentials(
                                external.login().stream().map(AdoptedAccess.Login::passwordFile));
            }
            return update.then(
                    Subcommand.CLUSTER_APPLY
                            .on(spec.name())
                            .with("-f", "COPY")
                            .comment(
                                    "the output of cluster spec, with other endpoints, TLS files or"
                                            + " a login"));
        }

        private static Remedy updateCredentials(Stream<Path> files) {
            String names = files.map(Path::toString).collect(Collectors.joining(", "));
            return names.isEmpty()
                    ? Remedy.NONE
                    : Remedy.check("put etcd's current credentials into " + names);
        }
    }

    /// Returns the result if a server answered and one side refused the other. etcd may then be
    /// healthy.
    default Optional<NoResponse> refusal() {
        if (this instanceof Answered status) {
            return status.denial()
                    .map(reason -> new NoResponse(reason.text(), EtcdException.Kind.DENIED));
        }
        return this instanceof NoResponse failed
                        && (failed.kind().concernsTls()
                                || failed.kind() == EtcdException.Kind.DENIED
                                || failed.kind() == EtcdException.Kind.UNSUPPORTED)
                ? Optional.of(failed)
                : Optional.empty();
    }

    default boolean handshakeFailed() {
        return this instanceof NoResponse failed && failed.kind().handshakeFailed();
    }

    /// Returns whether a longer deadline could have shown a healthy voter.
    default boolean late() {
        return switch (this) {
            case NoResponse failed -> failed.kind() == EtcdException.Kind.DEADLINE;
            case Answered status ->
                    !status.linearizable() && !status.learner() && status.leader().isPresent();
            case ForeignCluster _ -> false;
        };
    }

    /// Returns the result for a response that is discarded, because it may be from another cluster.
    static ProbeResult unidentified() {
        return new NoResponse("cannot identify the responding etcd while a host is unreachable");
    }

    /// A member of another cluster responded.
    ///
    /// @param clusterId the ID of that cluster
    /// @param expected the ID of the observed cluster
    record ForeignCluster(long clusterId, long expected) implements ProbeResult {
        public String describe() {
            return "its endpoint belongs to cluster %016x, expected %016x"
                    .formatted(clusterId, expected);
        }
    }

    /// A member's status.
    ///
    /// @param leader empty if the member knows no leader
    /// @param linearizable whether it served a linearizable read
    /// @param serializable whether it served a serializable read
    /// @param alarms the alarms of this member
    /// @param errors etcd's error strings, which include all alarms of the cluster
    /// @param denial why the login for the reads failed. Before 3.6, the status needs no login.
    record Answered(
            MemberId member,
            long clusterId,
            Optional<MemberId> leader,
            boolean learner,
            long raftTerm,
            long raftIndex,
            long appliedIndex,
            long revision,
            String version,
            String storageVersion,
            long dbSize,
            long dbSizeInUse,
            boolean linearizable,
            boolean serializable,
            List<String> alarms,
            List<String> errors,
            Optional<Problem> denial)
            implements ProbeResult {
        public Answered {
            alarms = List.copyOf(alarms);
            errors = List.copyOf(errors);
        }

        /// Creates the status of a member that has denied nothing.
        public Answered(
                MemberId member,
                long clusterId,
                Optional<MemberId> leader,
                boolean learner,
                long raftTerm,
                long raftIndex,
                long appliedIndex,
                long revision,
                String version,
                String storageVersion,
                long dbSize,
                long dbSizeInUse,
                boolean linearizable,
                boolean serializable,
                List<String> alarms,
                List<String> errors) {
            this(
                    member,
                    clusterId,
                    leader,
                    learner,
                    raftTerm,
                    raftIndex,
                    appliedIndex,
                    revision,
                    version,
                    storageVersion,
                    dbSize,
                    dbSizeInUse,
                    linearizable,
                    serializable,
                    alarms,
                    errors,
                    Optional.empty());
        }

        /// Returns false if the reads were denied, so that they say nothing about the quorum.
        public boolean acceptsLogin() {
            return denial.isEmpty();
        }
    }
}
