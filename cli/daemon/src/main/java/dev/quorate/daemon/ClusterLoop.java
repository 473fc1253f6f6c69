package dev.quorate.daemon;

import dev.quorate.Backoff;
import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.app.automation.ReconcileSession;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Reconciles one cluster until it is asked to stop. A failed pass is reported and retried with
/// backoff.
final class ClusterLoop implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterLoop.class);

    private static final Duration SHORT_DELAY = Duration.ofSeconds(1);

    private final String name;
    private final SessionFactory sessions;
    private final Runnable onPass;
    private final Consumer<String> onFailure;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final Backoff retry = Backoff.standard();

    /// Opens the cluster. It is called again after a failure, because the cluster's files may have
    /// changed.
    interface SessionFactory {
        ReconcileSession open() throws IOException;
    }

    ClusterLoop(String name, SessionFactory sessions, Runnable onPass, Consumer<String> onFailure) {
        this.onPass = onPass;
        this.name = name;
        this.sessions = sessions;
        this.onFailure = onFailure;
    }

    /// Requests a stop after the current step.
    void stop() {
        stopped.countDown();
    }

    @Override
    public void run() {
        try {
            while (!awaitStop(Duration.ZERO)) {
                runSession();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void runSession() throws InterruptedException {
        try (var session = sessions.open()) {
            while (!awaitStop(reconcile(session))) {}
        } catch (OperatorException e) {
            if (e.code() == ErrorCode.LOCK_LOST) {
                // A command took the cluster lock and will release it. If the daemon lock was lost
                // instead, the supervisor stops this loop.
                LOG.atInfo().addKeyValue("cluster", name).log(e.problem());
                var _ = awaitStop(SHORT_DELAY);
                return;
            }
            failed(e.problem(), e);
        } catch (IOException | RuntimeException | Error e) {
            failed(ErrorText.of(e), e);
        }
    }

    private Duration reconcile(ReconcileSession session) throws IOException, InterruptedException {
        try {
            var delay = session.reconcile();
            retry.reset();
            onPass.run();
            return delay;
        } catch (OperatorException e) {
            if (e.code() == ErrorCode.LOCK_LOST) {
                throw e;
            }
            onFailure.accept(e.problem());
            if (e.code() == ErrorCode.STATE_UNAVAILABLE) {
                return SHORT_DELAY;
            }
            session.recordFailure(e);
            return retry.next();
        }
    }

    private void failed(String problem, Throwable cause) throws InterruptedException {
        onFailure.accept(problem);
        if (cause instanceof OperatorException e && e.code() == ErrorCode.STATE_UNAVAILABLE) {
            // The supervisor logs the outage once for all clusters.
            var _ = awaitStop(SHORT_DELAY);
            return;
        }
        LOG.atError()
                .addKeyValue("cluster", name)
                .setCause(cause)
                .log("reconcile failed: " + problem);
        var _ = awaitStop(retry.next());
    }

    private boolean awaitStop(Duration timeout) throws InterruptedException {
        return stopped.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }
}
