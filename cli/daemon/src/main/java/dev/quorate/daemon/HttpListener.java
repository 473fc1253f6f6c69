package dev.quorate.daemon;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.MonotonicClock;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.access.Credentials;
import dev.quorate.app.access.DashboardAddress;
import dev.quorate.app.wiring.Services;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.daemon.ListenAddress.At;
import dev.quorate.daemon.ListenAddress.Off;
import dev.quorate.daemon.metrics.Metrics;
import dev.quorate.daemon.metrics.MetricsRoutes;
import dev.quorate.web.AccessControl;
import dev.quorate.web.Api;
import dev.quorate.web.ServerCertificate;
import dev.quorate.web.Site;
import dev.quorate.web.WebServer;
import dev.quorate.web.pages.Assets;
import dev.quorate.web.pages.Pages;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Optional;

/// Opens the HTTP port as soon as it is free. Monitoring matters more than metrics and the
/// dashboard: a daemon that takes over from a hung one, which still owns the port, runs without it
/// and retries.
public final class HttpListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HttpListener.class);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);

    private final ListenAddress listen;
    private final Opener opener;
    private final MonotonicClock clock;
    private DashboardAddress dashboard = DashboardAddress.none("the daemon runs with --listen off");
    private @Nullable DashboardAddress announced;
    private @Nullable WebServer server;
    private boolean failureLogged;
    private Deadline retryDue = Deadline.EXPIRED;

    /// Starts a server at an address.
    interface Opener {
        WebServer open(InetSocketAddress address) throws IOException;
    }

    /// Serves the metrics, the API and the dashboard.
    public static HttpListener of(
            Services services,
            Metrics metrics,
            AgeIdentities identities,
            ListenAddress listen,
            Optional<ServerCertificate> certificate,
            MonotonicClock clock) {

        var live = services.liveStatus(metrics);
        var budget = services.requestBudget();
        var activity = services.activity(identities, budget);
        var api = new Api(services, live, activity);
        var pages = new Pages(live, activity, services.clock());
        var access =
                new AccessControl(
                        new Credentials(services.clusters().stateRoot(), services.clock()),
                        certificate);
        var site = new Site(api, pages);
        var open = new HashMap<>(MetricsRoutes.of(metrics));
        open.putAll(Assets.routes());
        return new HttpListener(
                listen,
                address -> new WebServer(address, new WebServer.Routes(open, access, site, budget)),
                clock);
    }

    HttpListener(ListenAddress listen, Opener opener, MonotonicClock clock) {
        this.listen = listen;
        this.opener = opener;
        this.clock = clock;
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
        switch (listen) {
            case Off _ -> {}
            case At(var address, var _) -> {
                if (retryDue.expired()) {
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
        retryDue = Deadline.after(RETRY_INTERVAL, clock);
        var opened = opener.open(address);
        server = opened;
        var bound = text(opened.address());
        dashboard =
                opened.url()
                        .map(DashboardAddress::at)
                        .orElse(
                                DashboardAddress.none(
                                        "the daemon listens on %s, and has no TLS certificate for that address"
                                                .formatted(bound)));
        LOG.atInfo()
                .addKeyValue("address", bound)
                .log(
                        dashboard.url().isEmpty()
                                ? "serving metrics"
                                : "serving metrics and the dashboard; log in with `quorate ui`");
        if (!address.getAddress().isLoopbackAddress()) {
            LOG.atWarn()
                    .addKeyValue("address", bound)
                    .log("metrics are reachable from the network without TLS or authentication");
        }
    }

    /// Records the address for `quorate ui` if it has changed. Only the active daemon does so.
    void announce(Path stateRoot) {
        try {
            if (!dashboard.equals(announced)) {
                dashboard.write(stateRoot);
                announced = dashboard;
            }
        } catch (IOException unwritable) {
            LOG.atDebug().log("cannot record the address of the dashboard", unwritable);
        }
    }

    /// Notes that another daemon may record its own address.
    void standBy() {
        announced = null;
    }

    private void logFailure(InetSocketAddress address, IOException problem) {
        dashboard =
                DashboardAddress.none(
                        "the daemon cannot listen on %s: %s"
                                .formatted(text(address), problem.getMessage()));
        if (!failureLogged) {
            failureLogged = true;
            LOG.atWarn()
                    .addKeyValue("address", text(address))
                    .addKeyValue("next", otherAddress())
                    .log(
                            "cannot serve metrics and the dashboard, retrying: {}",
                            problem.getMessage());
        }
    }

    private static OperatorException refused(InetSocketAddress address, IOException problem) {
        return ErrorCode.LISTEN_FAILED.error(
                "cannot listen on %s: %s".formatted(text(address), problem.getMessage()),
                "The daemon did not start.",
                otherAddress(),
                problem);
    }

    private static Remedy otherAddress() {
        return Remedy.configureDaemon(daemon ->
                        daemon.with("--listen", "127.0.0.1:0").comment("use any free port"))
                .or(
                        Remedy.configureDaemon(daemon ->
                                daemon.with("--listen", "off")
                                        .comment("if no metrics and no dashboard are needed")));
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
