package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.host.HostsCheck;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.UpgradePath;
import dev.quorate.manager.release.install.KnownFlags;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.value.FlagNames;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Reads a spec file and validates it as far as possible before anything is changed.
///
/// Hosts are checked against this machine. Flags are checked against the spec's etcd version,
/// because etcd exits at once on an unknown flag.
public record SpecLoader(AppContext app, ProgressListener progress) {

    /// Reads the spec of a restored cluster, which inherits omitted settings from its source.
    public ManagedSpec readForRestore(Path file, Optional<ClusterSpec> source)
            throws IOException, InterruptedException {
        var reader = LocalHostAllocator.reader(app);
        var spec = read(file, source.map(reader::inheriting).orElse(reader), List.of());
        if (!(spec instanceof ManagedSpec managed)) {
            throw notApplicable(
                    "%s describes an external cluster, which Quorate cannot create".formatted(file),
                    "use --to-file instead, and restore the file as `quorate dr runbook`"
                            + " describes");
        }
        return managed;
    }

    /// Reads the spec of a new managed or external cluster.
    public ClusterSpec readAny(Path file) throws IOException, InterruptedException {
        return read(file, LocalHostAllocator.reader(app), List.of());
    }

    /// Reads a changed spec and checks that it can be applied to the existing cluster.
    public ClusterSpec readChange(Path file, Cluster cluster)
            throws IOException, InterruptedException {
        var desired = readMove(file, cluster);
        return desired instanceof ManagedSpec managed
                ? withOccupiedHosts(file, managed, cluster)
                : desired;
    }

    /// Like [#readChange], but allows any change of the hosts, because all members are replaced.
    public ClusterSpec readMove(Path file, Cluster cluster)
            throws IOException, InterruptedException {
        var current = cluster.spec();
        var loaded =
                read(
                        file,
                        LocalHostAllocator.reader(app).withCurrentSpec(current),
                        current.hosts());
        var desired =
                app.checkSharing(app.clusters().keepingAssignedStore(loaded, current), progress);
        if (!desired.name().equals(current.name())) {
            throw notApplicable(
                    "%s describes cluster \"%s\", not \"%s\""
                            .formatted(file, desired.name(), current.name()),
                    "quorate cluster plan -c %s -f %s"
                            .formatted(desired.name(), ShellText.quoted(file.toString())));
        }
        if (desired.external().isPresent() != cluster.isExternal()) {
            throw notApplicable(
                    "cannot switch between a managed and an external cluster: %s must %s spec.external"
                            .formatted(file, cluster.isExternal() ? "have" : "not have"),
                    "start from a copy of " + cluster.state().specFile());
        }
        var versions = cluster.memberVersions();
        if (desired instanceof ManagedSpec next
                && current instanceof ManagedSpec now
                && (versions.byMember().isEmpty()
                        ? !next.version().equals(now.version())
                        : versions.lacks(next.version()))) {
            var refusal = UpgradePath.notByApplying(next, versions.highest(now), file);
            throw notApplicable(refusal.problem(), refusal.remedy());
        }
        return desired;
    }

    /// Keeps an omitted host in the spec, as draining, until its member has moved.
    private ManagedSpec withOccupiedHosts(Path file, ManagedSpec desired, Cluster cluster)
            throws IOException, InterruptedException {
        var current = cluster.spec();
        if (desired.hosts().containsAll(current.hosts())) {
            return desired;
        }
        var view = cluster.observe(AppContext.PROBE_TIMEOUT);
        var hosts = new ArrayList<>(desired.hosts());
        var changed = new ArrayList<String>();
        for (var at : view.hosts()) {
            var wanted = desired.host(at.name());
            if (!MemberHosts.mayHaveMember(view, at)
                    || wanted.filter(at.spec()::samePlaceAs).isPresent()) {
                continue;
            }
            hosts.add(at.spec().asDraining());
            // The stored spec is invalid if another host took over the name, address, ports or
            // directory.
            if (new SpecReader(app.managerState().store())
                            .readStored("", SpecWriter.yaml(desired.withHosts(hosts)))
                    instanceof SpecResult.Invalid) {
                changed.add(hosts.removeLast().name());
            }
        }
        if (!changed.isEmpty()) {
            throw notApplicable(
                    "%s changes hosts that have members: %s"
                            .formatted(file, String.join(", ", changed)),
                    "copy these hosts unchanged from %s\nto move a member, remove its host from the file and add another host with a new name"
                            .formatted(cluster.state().specFile()));
        }
        return desired.withHosts(hosts);
    }

    private ClusterSpec read(Path file, SpecReader reader, List<HostSpec> existingHosts)
            throws IOException, InterruptedException {
        var spec = reader.read(file).orThrow();
        var problems = new HostsCheck(file).problems(spec.hosts(), existingHosts);
        if (!problems.isEmpty()) {
            throw new SpecResult.Invalid(file.toString(), problems, false).toException();
        }
        if (uploadsUnencrypted(spec.backup())) {
            progress.warning(
                    "backups will be uploaded unencrypted over HTTP; use an https endpoint"
                            + " or set backup.encryption.recipients");
        }
        if (!(spec instanceof ManagedSpec managed) || managed.etcd().flags().isEmpty()) {
            return spec;
        }
        var flags = new KnownFlags(app.machine()).of(app.binaries(managed.version(), progress));
        return reader.withKnownFlags(new FlagNames(managed.version(), flags)).read(file).orThrow();
    }

    private static boolean uploadsUnencrypted(BackupSettings backup) {
        return backup.recipients().isEmpty()
                && backup.store()
                        .filter(store ->
                                store instanceof StoreAddress.S3 s3
                                        && s3.options().isRemotePlaintext())
                        .isPresent();
    }

    private static OperatorException notApplicable(String problem, String remedy) {
        return ErrorCode.SPEC_NOT_APPLICABLE.error(problem, remedy);
    }
}
