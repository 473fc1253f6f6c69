package dev.quorate.statefulset;

import dev.quorate.OperatorException;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.Versioned;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.adopted.AdoptedSteps;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The latest in-place restore of a StatefulSet, in its annotation `quorate.dev/restore`. A pod's
/// state directory may vanish, and a workstation has its own. The annotation is signed, because it
/// has a command that Quorate prints.
///
/// @param started whether the StatefulSet has been scaled up again
/// @param finished whether the restore has been published
/// @param peers the members, which a stopped StatefulSet no longer shows
@Versioned(format = 1)
public record RestoreAnnotation(
        Incarnation incarnation,
        String origin,
        boolean started,
        boolean finished,
        ClusterRecord.InPlace restore,
        List<Peer> peers) {
    static final String KEY = "quorate.dev/restore";

    private static final Logger LOG = LoggerFactory.getLogger(RestoreAnnotation.class);

    /// Returns empty unless the cluster's key has signed the annotation.
    static Optional<RestoreAnnotation> read(AdoptedCluster cluster, JsonNode set)
            throws IOException {
        try {
            var json =
                    SignedJson.read(
                            set.at("/metadata/annotations")
                                    .path(KEY)
                                    .asString("{}")
                                    .getBytes(StandardCharsets.UTF_8));
            if (!json.signatureStatus().isSignedBy(cluster.pki().signer().verifyingKey())) {
                return Optional.empty();
            }
            return Optional.of(
                    json.requireSupported(RestoreAnnotation.class, "the annotation " + KEY)
                            .as(RestoreAnnotation.class));
        } catch (DocumentException invalid) {
            LOG.debug("cannot read the annotation {}", KEY, invalid);
            return Optional.empty();
        }
    }

    String text(AdoptedCluster cluster) throws IOException {
        return new String(SignedJson.write(this, cluster.pki().signer()), StandardCharsets.UTF_8);
    }

    public boolean newerThan(ClusterRecord record) {
        return incarnation.isNewerThan(record.incarnation());
    }

    /// Updates the record of a cluster that has a StatefulSet, if the Kubernetes API responds.
    ///
    /// @param variables the environment, which may name a kubeconfig
    public static void catchUp(AdoptedCluster cluster, Map<String, String> variables)
            throws IOException, InterruptedException {
        var spec = cluster.spec().access().statefulSet();
        if (spec.isPresent() && cluster.state().writable()) {
            try (var api =
                    StatefulSetApi.connect(spec.get(), variables, AdoptedSteps.PROBE_TIMEOUT)) {
                // Recording an unfinished restore would suspend the backups of members that serve.
                Optional<RestoreAnnotation> saved =
                        read(cluster, api.statefulSet())
                                .filter(last -> last.finished || !last.started);
                if (saved.isPresent()) {
                    saved.get().catchUp(cluster);
                }
            } catch (OperatorException | IOException failed) {
                // Backups need no API rights, and a restore reports the cause.
                LOG.debug("cannot read StatefulSet {}", spec.get().label(), failed);
            }
        }
    }

    /// Records a restore that another pod or machine has begun or finished.
    public void catchUp(AdoptedCluster cluster) throws IOException, InterruptedException {
        if (update(cluster).isPresent()) {
            var _ = DataReplacement.update(cluster.state(), () -> update(cluster));
        }
    }

    boolean knowsMoreThan(ClusterRecord record) {
        if (record.state() == State.DESTROYED) {
            return false;
        }
        if (record.state() == State.RESTORING && record.incarnation().equals(incarnation)) {
            // An undo that stops the members first has no origin until it has chosen its source.
            return finished || (record.origin().isEmpty() && !origin.isEmpty());
        }
        return newerThan(record);
    }

    private Optional<ClusterRecord> update(AdoptedCluster cluster) throws IOException {
        var record = cluster.record();
        if (!knowsMoreThan(record)) {
            return Optional.empty();
        }
        return Optional.of(
                record.restoring(incarnation, origin, restore)
                        .in(finished ? State.ACTIVE : State.RESTORING));
    }
}
