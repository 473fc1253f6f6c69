package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.local.ScratchAccount;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.Prerequisite;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.DiskSpaceCheck;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.ScratchSnapshot;
import dev.quorate.restore.verify.LoginCheck;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Lists the prerequisites of an in-place restore. The restore, its dry run, drills and adoption
/// all run this list, after the driver has placed the members. No check fails because etcd is down.
///
/// @param spec the spec of the restored members
public record RestorePreflight(
        Cluster cluster,
        ClusterSpec spec,
        ClusterBinaries binaries,
        Depth depth,
        ProgressListener progress) {
    /// The depth decides which checks run.
    public enum Depth {
        /// Downloads no etcd, and creates nothing on the hosts or in Kubernetes.
        READ_ONLY,
        FULL
    }

    /// Returns the prerequisites of a restore that has not begun.
    ///
    /// @param databaseBytes the size of the restored database, or an upper bound
    public List<Prerequisite> toBegin(
            InPlaceDriver driver, Intent.Restore request, RestorePlan plan, long databaseBytes) {
        var all = new ArrayList<Prerequisite>();

        all.add(
                Prerequisite.readOnly(
                        "the scratch directory", () -> requireScratch(request, plan)));
        all.add(driver.space(request.placements(), DiskSpaceCheck.memberBytes(databaseBytes)));
        all.addAll(toInstall(driver, request, plan.version()));
        return all;
    }

    /// Returns the faults that would keep the restored members from serving or from being verified.
    /// Unlike the other prerequisites, these can be overridden.
    ///
    /// @param needsLogin see [MemberPreflight#checkReplacement]
    public MemberPreflight.Findings knownFaults(ClusterView view, boolean needsLogin)
            throws IOException, InterruptedException {
        return cluster.preflight().checkReplacement(view, needsLogin);
    }

    /// Returns the prerequisites that remain once the data is staged.
    public List<Prerequisite> toInstall(
            InPlaceDriver driver, Intent.Restore request, EtcdVersion version) {
        var all = new ArrayList<>(driver.prerequisites(request));
        all.add(etcd(version));
        all.add(
                Prerequisite.readOnly(
                        "etcd for the servers",
                        () -> requireForServers(driver.serverPlatforms(request), version)));
        return all;
    }

    /// Returns the check of the binaries that restores, drills and rescues run on this machine.
    public Prerequisite etcd(EtcdVersion version) {
        return Prerequisite.readOnly("etcd's binaries", () -> requireBinaries(version));
    }

    /// Returns the part of the [LoginCheck] that needs only the manifest, for drills and status. A
    /// restore runs the whole check.
    public Prerequisite credentials(Manifest base) {
        return Prerequisite.readOnly("Quorate's etcd user", () -> requireCredentials(base));
    }

    /// Runs the checks, and throws the first refusal.
    public void require(List<Prerequisite> prerequisites) throws IOException, InterruptedException {
        try (var _ = progress.task("Checking the prerequisites of the restore")) {
            for (Prerequisite prerequisite : prerequisites) {
                prerequisite.check().run();
            }
        }
    }

    private void requireBinaries(EtcdVersion version) throws IOException, InterruptedException {
        EtcdBinaries found =
                binaries.from(cluster, version, exact -> release(exact, binaries.localPlatform()));
        binaries.verify(found);
        if (found.origin() == ReleaseOrigin.COPIED) {
            // This refuses copied binaries that could run only as root.
            var _ = ScratchAccount.of(found, scratch());
        }
    }

    private void requireForServers(Set<Platform> platforms, EtcdVersion version)
            throws IOException, InterruptedException {
        for (Platform platform : platforms) {
            if (!platform.equals(binaries.localPlatform())) {
                binaries.verify(release(version, platform));
            }
        }
    }

    private EtcdBinaries release(EtcdVersion version, Platform platform)
            throws IOException, InterruptedException {
        if (depth == Depth.FULL) {
            return binaries.release(version, platform, progress);
        }
        Optional<EtcdBinaries> found = binaries.installedRelease(version, platform);
        if (found.isPresent()) {
            return found.get();
        }
        String name = "etcd " + version;
        Remedy install = Subcommand.ETCD_INSTALL.with(version);
        if (!platform.equals(binaries.localPlatform())) {
            name += " for " + platform;
            install = install.with("--platform", platform);
        }
        throw ErrorCode.ETCD_NOT_FOUND.error(
                name
                        + " is not installed on this machine, so restores and drills would have to"
                        + " download it",
                install.comment("offline, add --from FILE with the release archive"));
    }

    private void requireCredentials(Manifest base) throws IOException {
        if (!base.auth().enabled() || !(spec instanceof AdoptedSpec adopted)) {
            return;
        }
        Optional<Refuse> fault = new LoginCheck(spec.name(), adopted.access()).faultWithAnyUsers();
        if (fault.isPresent()) {
            throw fault.get().error();
        }
    }

    private void requireScratch(Intent.Restore request, RestorePlan plan) throws IOException {
        Path scratch = scratch();
        if (!Files.isWritable(scratch)) {
            throw new AccessDeniedException(scratch.toString());
        }

        ScratchSnapshot.requireSpace(plan, spec, request.placements(), scratch);
    }

    private Path scratch() throws IOException {
        return ScratchDirectory.at(cluster.state().scratch()).directory();
    }
}
