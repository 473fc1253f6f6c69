package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.cli.command.Terminal;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// A specification that a person has changed, and what of it can be applied to a living cluster.
public final class SpecChange {
    private SpecChange() {}

    public static ClusterSpec read(AppContext app, Terminal terminal, Cluster cluster, Path file)
            throws IOException, InterruptedException {
        var now = cluster.spec();
        var read = new SpecLoader(app, terminal).read(file, now);
        var wanted = app.clusters().keepingItsPlace(read, now);
        if (!wanted.name().equals(now.name())) {
            throw refused(
                    "%s describes cluster '%s', not '%s'"
                            .formatted(file, wanted.name(), now.name()),
                    "name the cluster that it is for: -c " + wanted.name());
        }
        var etcd = cluster.startedEtcd().orElse(now.version());
        if (!wanted.version().equals(etcd)) {
            throw refused(
                    "the version of a living cluster cannot be changed this way: it is %s, %s says %s"
                            .formatted(etcd, file, wanted.version()),
                    "keep version: %s in the file".formatted(etcd));
        }
        var moved = occupiedAndChanged(cluster, wanted);
        if (!moved.isEmpty()) {
            throw refused(
                    "these hosts carry members and are missing or changed in %s: %s"
                            .formatted(file, String.join(", ", moved)),
                    "write them as they are in %s; for another place add a host under a name of its own, apply that, then: quorate member replace MEMBER --with HOST -c %s"
                            .formatted(cluster.state().specFile(), now.name()));
        }
        return wanted;
    }

    private static List<String> occupiedAndChanged(Cluster cluster, ClusterSpec wanted)
            throws IOException, InterruptedException {
        return MemberHosts.occupied(cluster).stream()
                .filter(host -> wanted.host(host.name()).filter(host::equals).isEmpty())
                .map(HostSpec::name)
                .toList();
    }

    private static OperatorException refused(String problem, String remedy) {
        return new OperatorException(
                Failure.REFUSED,
                ErrorCode.SPEC_NOT_APPLICABLE,
                problem,
                "Nothing was changed.",
                remedy);
    }
}
