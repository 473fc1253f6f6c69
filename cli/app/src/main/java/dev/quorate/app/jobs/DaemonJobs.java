package dev.quorate.app.jobs;

import dev.quorate.app.certs.CertificateRenewer;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;
import java.util.Map;

/// The work that the daemon does for each cluster in addition to automatic repair.
///
/// @param jobs the job for each type of schedule
/// @param scanner runs after each job and when an archiver starts
/// @param renewer renews certificates
/// @param restorable describes what a restore would recover
/// @param toolVersion the Quorate version that is recorded in stored objects
public record DaemonJobs(
        Map<JobType, Job> jobs,
        RepositoryScanner scanner,
        CertificateRenewer renewer,
        RestorableData restorable,
        String toolVersion) {
    /// Describes the restorable data. It reads only local state, because the reconcile loop waits
    /// for it.
    public interface RestorableData {
        String of(Cluster cluster) throws IOException;
    }

    public DaemonJobs {
        jobs = Map.copyOf(jobs);
    }
}
