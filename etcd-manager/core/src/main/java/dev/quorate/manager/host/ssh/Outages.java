package dev.quorate.manager.host.ssh;

import dev.quorate.Deadline;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Remembers the hosts that did not answer in time, so that each costs one timeout and not one per
/// inspection. One background thread per host tries again until the host answers or no caller asks
/// about it.
final class Outages implements AutoCloseable {
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);
    private static final Duration UNUSED_MAX = Duration.ofMinutes(1);

    /// Repeated failed logins get this machine banned. By default, fail2ban allows five in ten
    /// minutes.
    private static final Duration LOGIN_RETRY_DELAY = Duration.ofMinutes(3);

    private final Map<HostSpec, Outage> outages = new ConcurrentHashMap<>();
    private final Map<HostSpec, Rejection> rejections = new ConcurrentHashMap<>();

    private record Rejection(SshException error, Deadline retry) {}

    /// A call that shows whether the host answers again.
    interface Attempt {
        void run() throws IOException, InterruptedException;
    }

    /// Fails at once if the host is known to be down, or has recently rejected a login. A host that
    /// has only missed a shorter deadline may be slow and not down, so it gets another chance.
    ///
    /// @throws IOException the last error, if the host has not answered since
    void requireNone(HostSpec host, Duration deadline) throws IOException {
        var rejection = rejections.get(host);
        if (rejection != null && !rejection.retry().expired()) {
            throw rejection.error();
        }
        var outage = outages.get(host);
        if (outage != null && (outage.confirmed || deadline.compareTo(outage.missed) <= 0)) {
            outage.unused = Deadline.after(UNUSED_MAX);
            throw outage.error;
        }
    }

    /// Records a failure, if it takes time or must not be repeated soon.
    void report(HostSpec host, IOException error, Duration deadline, Attempt attempt) {
        if (error instanceof SshException failed && failed.isRejection()) {
            rejections.put(host, new Rejection(failed, Deadline.after(LOGIN_RETRY_DELAY)));
        } else if (isSlow(error)) {
            var outage = new Outage(host, error, deadline, attempt);
            var known = outages.putIfAbsent(host, outage);
            if (known == null) {
                outage.thread.start();
            } else if (deadline.compareTo(known.missed) > 0) {
                known.missed = deadline;
            }
        }
    }

    private static boolean isSlow(IOException error) {
        return !(error instanceof SshException failed) || failed.isTimeout();
    }

    @Override
    public void close() {
        outages.values().forEach(outage -> outage.thread.interrupt());
    }

    private final class Outage {
        private final Thread thread;
        private volatile IOException error;
        private volatile Duration missed;
        private volatile boolean confirmed;
        private volatile Deadline unused = Deadline.after(UNUSED_MAX);

        Outage(HostSpec host, IOException error, Duration missed, Attempt attempt) {
            this.missed = missed;
            this.error = error;
            this.thread =
                    Thread.ofPlatform()
                            .daemon()
                            .name("ssh-reconnect")
                            .unstarted(() -> {
                                try {
                                    while (!unused.expired() && persists(attempt)) {
                                        Deadline.park(RETRY_DELAY);
                                    }
                                } finally {
                                    outages.remove(host);
                                }
                            });
        }

        private boolean persists(Attempt attempt) {
            try {
                attempt.run();
                return false;
            } catch (IOException failure) {
                error = failure;
                confirmed = true;
                return isSlow(failure);
            } catch (InterruptedException _) {
                return false;
            }
        }
    }
}
