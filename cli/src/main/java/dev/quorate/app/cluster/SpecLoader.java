package dev.quorate.app.cluster;

import dev.quorate.app.AppContext;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.doctor.HostsCheck;
import dev.quorate.manager.release.install.KnownFlags;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.spec.value.FlagNames;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// A specification that a person names, checked as far as it can be before anything is changed: its
/// hosts against this machine, and its flags against the etcd that it names, as a member with an
/// unknown flag ends at once.
public record SpecLoader(AppContext app, ProgressListener terminal) {
    public ClusterSpec read(Path file) throws IOException, InterruptedException {
        return read(file, new SpecReader(app.stateDirectory().store()), List.of());
    }

    /// As [#read], for a cluster that lives.
    ClusterSpec read(Path file, ClusterSpec now) throws IOException, InterruptedException {
        return read(file, new SpecReader(app.stateDirectory().store()).changing(now), now.hosts());
    }

    /// @param known hosts that the cluster has already
    private ClusterSpec read(Path file, SpecReader reader, List<HostSpec> known)
            throws IOException, InterruptedException {
        var read = reader.read(file).orThrow();
        var problems = new HostsCheck(file).problems(read.hosts(), known);
        if (!problems.isEmpty()) {
            throw new SpecResult.Invalid(file.toString(), problems, false).toException();
        }
        if (sendsInTheClear(read.backup())) {
            terminal.note(
                    "warning: backups go to their store unencrypted by http: name an https"
                            + " endpoint, or backup.encryption.recipients");
        }
        if (read.etcd().flags().isEmpty()) {
            return read;
        }
        var flags = new KnownFlags(app.machine()).of(app.binaries(read.version(), terminal));
        return reader.knowing(new FlagNames(read.version(), flags)).read(file).orThrow();
    }

    private static boolean sendsInTheClear(BackupSettings backup) {
        return backup.recipients().isEmpty()
                && backup.store()
                        .filter(store ->
                                store instanceof StoreAddress.S3 s3 && s3.options().inTheClear())
                        .isPresent();
    }
}
