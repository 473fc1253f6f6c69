package dev.quorate.web;

import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.app.activity.RequestBudget;

import java.io.IOException;

/// Answers requests. It is called from many threads at once.
public interface Handler {
    /// Answers a request. The server reports an exception as an error with its problem and remedy.
    /// Behind the login, equal URLs share one answer, so it must not depend on a header.
    Response handle(Request request) throws IOException, InterruptedException;

    /// Returns whether a request reads the backup store, and so takes a turn of that kind in the
    /// [RequestBudget].
    default boolean readsStore(Request request) {
        return false;
    }

    /// Answers a request that is beyond the [RequestBudget], with the command to run instead.
    default Response refuse(Request request, RequestBudget.ExceededException exceeded)
            throws IOException {
        throw exceeded.error(Subcommand.CLUSTER_LIST.run());
    }

    /// Shows an error in a browser. The client may not be logged in, so the response must contain
    /// no other data.
    default Response errorPage(OperatorException error) {
        return Response.text(error);
    }
}
