package dev.quorate.io;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;

/// The only shutdown hook of the program. It runs at a normal exit, and after SIGINT, SIGTERM or
/// SIGHUP:
///
/// 1. The actions of [#onSignal] stop their work in order, while the command still runs.
/// 2. From then on, every other thread stops at [#blockIfExiting].
/// 3. The notices of [#afterSignal] are printed, while [ChildProcesses] end and the scratch files
///    are deleted.
///
/// The JVM does not stop threads for a hook. Without step 2, a command would create its files
/// again, or record a backup as corrupt because its copy has vanished.
public final class Shutdown {
    private static final List<Runnable> ACTIONS = new CopyOnWriteArrayList<>();
    private static final List<Runnable> NOTICES = new CopyOnWriteArrayList<>();

    private static volatile Runnable deleteScratch = () -> {};
    private static volatile OptionalInt exitCode = OptionalInt.empty();

    /// The thread that runs step 3.
    private static volatile @Nullable Thread cleaner;

    private Shutdown() {}

    /// Keeps an action registered until it is closed.
    public interface Registration extends AutoCloseable {
        @Override
        void close();
    }

    /// Installs the hook. Only the program's entry point calls this.
    public static void install(Runnable scratchCleanup) {
        deleteScratch = scratchCleanup;
        Runtime.getRuntime().addShutdownHook(new Thread(Shutdown::run, "shutdown"));
    }

    /// Registers an action that stops work in order. The cleanup waits for it.
    public static Registration onSignal(Runnable action) {
        ACTIONS.add(action);
        return () -> ACTIONS.remove(action);
    }

    /// Registers an action that only prints what the stopped command leaves behind. It must not use
    /// the state, whose locks a stopped thread may hold.
    public static Registration afterSignal(Runnable notice) {
        NOTICES.add(notice);
        return () -> NOTICES.remove(notice);
    }

    /// Replaces the exit code of the signal. An action of [#onSignal] calls this.
    public static void exitWith(int code) {
        exitCode = OptionalInt.of(code);
    }

    /// Never returns once the cleanup has begun. Code calls this before an effect.
    public static void blockIfExiting() {
        Thread running = cleaner;
        if (running != null && !running.equals(Thread.currentThread())) {
            new Semaphore(0).acquireUninterruptibly();
        }
    }

    static boolean isExiting() {
        return cleaner != null;
    }

    /// Cleans up as far as possible, and ends the process without running any action.
    public static void halt(int code) {
        try {
            cleaner = Thread.currentThread();
            cleanUp();
        } finally {
            Runtime.getRuntime().halt(code);
        }
    }

    private static void run() {
        // An action may end the work that has registered a notice.
        List<Runnable> notices = List.copyOf(NOTICES);
        join(start(ACTIONS));

        cleaner = Thread.currentThread();
        List<Thread> printing = start(notices);
        cleanUp();
        join(printing);
        exitCode.ifPresent(Runtime.getRuntime()::halt);
    }

    private static void cleanUp() {
        try {
            ChildProcesses.endAll();
        } finally {
            deleteScratch.run();
        }
    }

    private static List<Thread> start(List<Runnable> actions) {
        return actions.stream()
                .map(action -> Thread.ofPlatform().name("shutdown-action").start(action))
                .toList();
    }

    @SuppressWarnings("ThreadJoinLoop") // Nothing interrupts the hook.
    private static void join(List<Thread> threads) {
        try {
            for (Thread thread : threads) {
                thread.join();
            }
        } catch (InterruptedException _) {
            // The cleanup must follow in any case.
        }
    }
}
