package dev.quorate.manager.simulation;

/// A test cluster with a fixed number of member slots. The model and real etcd processes both
/// implement it, so the same actions can run on either.
public interface TestCluster {
    /// The reply to a request that etcd applied.
    String DONE = "done";

    /// The reply to a request that timed out.
    String NO_ANSWER = "no answer";

    /// Performs an action.
    ///
    /// @return [#DONE], [#NO_ANSWER] or etcd's error text; empty if the action sends no request
    String perform(ClusterAction move) throws Exception;

    /// Waits for the cluster to settle and describes its state.
    ///
    /// @param expected the predicted state; elections are random, so a real cluster moves
    ///   leadership to the predicted leader
    /// @return the state, formatted by [ObservedState]
    String settle(String expected) throws Exception;
}
