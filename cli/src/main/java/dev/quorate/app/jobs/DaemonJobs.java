package dev.quorate.app.jobs;

import dev.quorate.app.certs.CertificateRenewer;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;
import java.util.Map;

/// What a daemon does for the clusters that it watches, besides healing them.
///
/// @param works how each kind of scheduled work is done
/// @param survey is made after each of them, and when an archiver begins
/// @param renewals of certificates
/// @param kept what a restore would bring back
/// @param toolVersion as it is written into what is stored
public record DaemonJobs(
        Map<JobType, Job> works,
        RepositoryScanner survey,
        CertificateRenewer renewals,
        Kept kept,
        String toolVersion) {
    /// Tells by what lies on this machine: the watch of a cluster waits for it.
    public interface Kept {
        /// @return in words
        String of(Cluster cluster) throws IOException;
    }

    public DaemonJobs {
        works = Map.copyOf(works);
    }
}
