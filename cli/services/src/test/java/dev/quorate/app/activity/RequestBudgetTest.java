package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.app.activity.RequestBudget.ExceededException;
import dev.quorate.app.activity.RequestBudget.Kind;
import dev.quorate.app.activity.RequestBudget.Times;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/// `RequestLimitsTest` fills a heap, which needs its own process.
@Timeout(60)
class RequestBudgetTest {
    private static final Duration LONG = Duration.ofHours(1);

    private final Semaphore started = new Semaphore(0);
    private final CountDownLatch released = new CountDownLatch(1);
    private final AtomicInteger runs = new AtomicInteger();
    private final Callable<Integer> blocked =
            () -> {
                int run = runs.incrementAndGet();
                started.release();
                released.await();
                return run;
            };

    private RequestBudget budget = new RequestBudget(new Times(LONG, LONG, LONG));

    @AfterEach
    void release() {
        released.countDown();
    }

    @Test
    void equalRequestsShareOneComputationButALaterOneDoesNot() throws Exception {
        var first = ask("plan", blocked);
        var second = ask("plan", blocked);
        released.countDown();

        assertThat(first.get()).isEqualTo(1);
        assertThat(second.get()).isEqualTo(1);
        assertThat(budget.run("plan", Kind.STORE, blocked)).isEqualTo(2);
    }

    @Test
    void aThirdReaderOfTheStoreWaitsForItsTurnButAPageDoesNot() throws Exception {
        var _ = ask("a", blocked);
        var _ = ask("b", blocked);
        started.acquire(2);
        var third = ask("c", () -> (int) released.getCount());

        assertThat(budget.run("page", Kind.LOCAL, () -> "shown")).isEqualTo("shown");
        released.countDown();
        assertThat(third.get()).isZero();
    }

    @Test
    void refusesARequestThatGetsNoTurn() throws Exception {
        budget = new RequestBudget(new Times(Duration.ZERO, LONG, LONG));
        var first = ask("a", blocked);
        var _ = ask("b", blocked);
        started.acquire(2);

        assertThatThrownBy(() -> budget.run("c", Kind.STORE, blocked))
                .isInstanceOf(ExceededException.class)
                .hasMessageContaining("busy");
        released.countDown();
        first.get();
        assertThat(budget.run("c", Kind.STORE, blocked)).isEqualTo(3);
    }

    @Test
    void limitsTheRequestsThatWaitForOneComputation() throws Exception {
        var waiting = new ArrayList<FutureTask<Integer>>();
        for (int i = 0; i < 32; i++) {
            waiting.add(ask("plan", blocked));
        }

        assertThatThrownBy(() -> budget.run("plan", Kind.STORE, blocked))
                .hasMessageContaining("busy");
        released.countDown();
        assertThat(waiting).allSatisfy(each -> assertThat(each.get()).isEqualTo(1));
    }

    @Test
    void refusesAtTheTimeLimitAndKeepsInterruptingWorkThatContinues() throws Exception {
        budget = new RequestBudget(new Times(LONG, Duration.ZERO, LONG));
        var interrupts = new CountDownLatch(3);
        Callable<String> stubborn =
                () -> {
                    while (interrupts.getCount() > 0) {
                        try {
                            released.await();
                        } catch (InterruptedException _) {
                            interrupts.countDown();
                        }
                    }
                    return "an incomplete answer";
                };

        assertThatThrownBy(() -> budget.run("plan", Kind.STORE, stubborn))
                .isInstanceOf(ExceededException.class)
                .hasMessageStartingWith("the daemon stopped this request after");
        interrupts.await();
    }

    @Test
    void passesOnTheFailureOfTheWork() {
        var failure = new IOException("connection refused");

        assertThatThrownBy(() ->
                        budget.run(
                                "plan",
                                Kind.STORE,
                                () -> {
                                    throw failure;
                                }))
                .isSameAs(failure);
    }

    /// Returns once the request waits for its answer.
    private FutureTask<Integer> ask(String question, Callable<Integer> work) {
        var answer = new FutureTask<>(() -> budget.run(question, Kind.STORE, work));
        Thread client = Thread.ofPlatform().daemon().start(answer);
        while (!(LockSupport.getBlocker(client)
                        instanceof CompletableFuture.AsynchronousCompletionTask)
                && !answer.isDone()) {
            Thread.yield();
        }
        return answer;
    }
}
