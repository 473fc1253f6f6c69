package dev.quorate.daemon;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.daemon.ListenAddress.At;
import dev.quorate.daemon.ListenAddress.Off;
import dev.quorate.daemon.metrics.Metrics;
import dev.quorate.daemon.metrics.MetricsServer;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;

/// Opens the metrics port as soon as it is free. Monitoring matters more than metrics: a daemon
/// that takes over from a hung one, which still owns the port, runs without it and retries.
final class MetricsListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MetricsListener.class);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);

    private final ListenAddress listen;
    private final Opener opener;
    private @Nullable MetricsServer server;
    private boolean failureLogged;
    private long triedAt = System.nanoTime() - RETRY_INTERVAL.toNanos();

    /// Starts a server at an address.
    interface Opener {
        MetricsServer open(InetSocketAddress address) throws IOException;
    }

    MetricsListener(ListenAddress listen, Metrics metrics) {
        this(listen, address -> MetricsServer.open(address, metrics));
    }

    MetricsListener(ListenAddress listen, Opener opener) {
        this.listen = listen;
        this.opener = opener;
    }

    /// Opens the port when the daemon starts.
    ///
    /// @throws OperatorException if the address given with `--listen` is unavailable
    void start() {
        switch (listen) {
            case Off _ -> {}
            case At(var address, var required) -> {
                try {
                    open(address);
                } catch (IOException problem) {
                    if (required) {
                        throw refused(address, problem);
                    }
                    logFailure(address, problem);
                }
            }
        }
    }

    /// Opens the port unless it is open or the last attempt was recent.
    void retry() {
        retry(System.nanoTime());
    }

    void retry(long nanos) {
        switch (listen) {
            case Off _ -> {}
            case At(var address, var _) -> {
                if (nanos - triedAt >= RETRY_INTERVAL.toNanos()) {
                    try {
                        open(address);
                    } catch (IOException problem) {
                        logFailure(address, problem);
                    }
                }
            }
        }
    }

    private void open(InetSocketAddress address) throws IOException {
        if (server != null) {
            return;
        }
        triedAt = System.nanoTime();
        var opened = opener.open(address);
        server = opened;
        LOG.atInfo().addKeyValue("address", text(opened.address())).log("serving metrics");
        if (!address.getAddress().isLoopbackAddress()) {
            LOG.atWarn()
                    .addKeyValue("address", text(opened.address()))
                    .log("metrics are reachable from the network without TLS or authentication");
        }
    }

    private void logFailure(InetSocketAddress address, IOException problem) {
        if (!failureLogged) {
            failureLogged = true;
            LOG.atWarn()
                    .addKeyValue("address", text(address))
                    .addKeyValue(
                            "next", "restart the daemon with --listen ADDRESS:PORT or --listen off")
                    .log("cannot serve metrics, retrying: {}", problem.getMessage());
        }
    }

    private static OperatorException refused(InetSocketAddress address, IOException problem) {
        return new OperatorException(
                Failure.BAD_INPUT,
                ErrorCode.LISTEN_FAILED,
                "cannot listen on %s: %s".formatted(text(address), problem.getMessage()),
                "The daemon did not start.",
                "quorate daemon run --listen 127.0.0.1:0  # use any free port\n"
                        + "quorate daemon run --listen off  # or serve no metrics",
                problem);
    }

    private static String text(InetSocketAddress address) {
        return Text.hostPort(address.getAddress().getHostAddress(), address.getPort());
    }

    @Override
    public void close() {
        if (server != null) {
            server.close();
            server = null;
        }
    }
}
