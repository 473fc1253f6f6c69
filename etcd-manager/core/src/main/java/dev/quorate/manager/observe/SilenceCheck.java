package dev.quorate.manager.observe;

import dev.quorate.Problem;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.HostSpec;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Decides whether a server that does not respond is down, or only cut off from this machine.
final class SilenceCheck {
    private static final Logger LOG = LoggerFactory.getLogger(SilenceCheck.class);

    /// How long another server has to report on a silent one.
    private static final Duration WITNESS_DEADLINE = Duration.ofSeconds(10);

    /// How long a server's last report is used if the server cannot be asked again. Otherwise one
    /// slow SSH call would restart the grace period.
    private static final Duration WITNESS_AGE_MAX = Duration.ofSeconds(30);

    private final Host hosts;
    private final InstantSource clock;
    private final FanOut fanOut;

    /// When each witness last failed to reach each silent server.
    private final Map<List<HostSpec>, Instant> confirmed = new ConcurrentHashMap<>();

    SilenceCheck(Host hosts, InstantSource clock, FanOut fanOut) {
        this.hosts = hosts;
        this.clock = clock;
        this.fanOut = fanOut;
    }

    /// Asks the servers of the healthy members whether they reach a member's silent server. Unless
    /// all of them say no, the server counts as up, because only this machine may be cut off from
    /// it.
    HostView confirm(HostView silent, List<HostView> all) {
        var witnesses =
                all.stream()
                        .filter(at -> at.answered().filter(Answered::linearizable).isPresent())
                        .toList();
        var doubts =
                fanOut.map(witnesses, witness -> doubt(witness.spec(), silent.spec())).stream()
                        .flatMap(Optional::stream)
                        .findFirst();
        if (witnesses.isEmpty()) {
            doubts =
                    Optional.of(new Problem("no healthy member can confirm that the host is down"));
        }
        return doubts.map(why ->
                        HostViews.uninspected(
                                silent.spec(),
                                Data.UNREADABLE,
                                Optional.of(silent.inspectionError() + "; " + why),
                                silent.probe()))
                .orElse(silent);
    }

    private Optional<Problem> doubt(HostSpec witness, HostSpec silent) {
        var pair = List.of(witness, silent);
        try {
            // A member on this machine sees what the failed inspection saw.
            if (!witness.local() && hosts.reaches(witness, silent, WITNESS_DEADLINE)) {
                confirmed.remove(pair);
                return Optional.of(
                        new Problem("host %s still reaches it".formatted(witness.name())));
            }
            confirmed.put(pair, clock.instant());
            return Optional.empty();
        } catch (IOException unknown) {
            LOG.debug("cannot check {} from {}", silent.name(), witness.name(), unknown);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        var age =
                Duration.between(confirmed.getOrDefault(pair, Instant.EPOCH), clock.instant())
                        .abs();
        if (age.compareTo(WITNESS_AGE_MAX) <= 0) {
            return Optional.empty();
        }
        return Optional.of(
                new Problem("host %s cannot confirm that it is down".formatted(witness.name())));
    }
}
