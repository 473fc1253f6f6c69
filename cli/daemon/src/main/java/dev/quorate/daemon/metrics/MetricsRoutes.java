package dev.quorate.daemon.metrics;

import dev.quorate.daemon.metrics.Metrics.Check;
import dev.quorate.web.Handler;
import dev.quorate.web.Response;

import io.prometheus.metrics.expositionformats.ExpositionFormats;

import java.io.ByteArrayOutputStream;
import java.util.Map;

/// The handlers of `/metrics`, `/healthz` and `/readyz`, which need no login.
public final class MetricsRoutes {
    private MetricsRoutes() {}

    public static Map<String, Handler> of(Metrics metrics) {
        var formats = ExpositionFormats.init();
        Handler scrape =
                request -> {
                    var writer = formats.findWriter(request.header("Accept").orElse(null));
                    var body = new ByteArrayOutputStream();
                    writer.write(body, metrics.snapshots());
                    return Response.of(200, writer.getContentType(), body.toByteArray());
                };
        return Map.of(
                "/metrics", scrape,
                "/healthz", _ -> response(metrics.health()),
                "/readyz", _ -> response(metrics.readiness()));
    }

    private static Response response(Check check) {
        return Response.text(check.ok() ? 200 : 503, check.text());
    }
}
