package dev.quorate.manager.simulation;

/// The state of a StatefulSet and of Quorate's access to it.
public final class ModelStatefulSet {
    public static final String KUBECTL = "kubectl -n db";

    public int replicas = 3;

    /// Increases with each scaling.
    public long generation = 1;

    public boolean rollsOut;
    public Access access = Access.FULL;

    /// The inspections that would have started a Job.
    public int volumeReads;

    /// What Quorate can do with the Kubernetes API.
    public enum Access {
        FULL,
        NO_PATCH,
        /// The chart's default.
        NO_TOKEN,
        API_DOWN
    }
}
