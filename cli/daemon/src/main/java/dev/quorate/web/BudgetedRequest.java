package dev.quorate.web;

import dev.quorate.ErrorCode;
import dev.quorate.Text;
import dev.quorate.app.activity.RequestBudget;
import dev.quorate.app.activity.RequestBudget.ExceededException;
import dev.quorate.app.activity.RequestBudget.Kind;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Semaphore;

/// Runs one request within the [RequestBudget], and counts its response until that is sent. Each
/// connection has its own copy of a response, which stays in memory if the client does not read.
final class BudgetedRequest implements Handler, AutoCloseable {
    /// The limit of all responses that are not sent yet.
    static final int UNSENT_BYTES_MAX =
            Math.clamp(Runtime.getRuntime().maxMemory() / 16, 0, Integer.MAX_VALUE);

    /// The limit of connections bounds these, so a client that does not read cannot block them.
    private static final int UNCOUNTED_BYTES_MAX = 64 << 10;

    private final Handler handler;
    private final RequestBudget budget;
    private final Semaphore unsentBytes;
    private volatile int counted;

    /// @param unsentBytes shared by all requests, with [#UNSENT_BYTES_MAX] permits
    BudgetedRequest(Handler handler, RequestBudget budget, Semaphore unsentBytes) {
        this.handler = handler;
        this.budget = budget;
        this.unsentBytes = unsentBytes;
    }

    @Override
    public Response handle(Request request) throws IOException, InterruptedException {
        try {
            Response response =
                    budget.run(
                            List.of(request.path(), request.query()),
                            handler.readsStore(request) ? Kind.STORE : Kind.LOCAL,
                            () -> handler.handle(request));
            count(response.body().length);
            return response;
        } catch (ExceededException exceeded) {
            return handler.refuse(request, exceeded);
        }
    }

    private void count(int bytes) throws ExceededException {
        if (bytes <= UNCOUNTED_BYTES_MAX) {
            return;
        }
        if (bytes > UNSENT_BYTES_MAX) {
            throw new ExceededException(
                    ErrorCode.OUT_OF_MEMORY,
                    "the answer has %s, and the daemon sends at most %s"
                            .formatted(Text.size(bytes), Text.size(UNSENT_BYTES_MAX)));
        }
        if (!unsentBytes.tryAcquire(bytes)) {
            throw new ExceededException(
                    ErrorCode.BUSY, "the daemon is sending other large answers; try again shortly");
        }
        counted = bytes;
    }

    /// Notes that the response is sent, or that its connection is closed.
    @Override
    public void close() {
        unsentBytes.release(counted);
    }
}
