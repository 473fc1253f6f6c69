package dev.quorate.manager.observe;

import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Remembers the last inspection of each server. Probing etcd is cheap, but each inspection runs
/// sudo and adds lines to the server's log, so the daemon repeats it only when a probe has changed
/// or some time has passed.
final class ServerInspections {
    private static final Duration QUIET_AGE_MAX = Duration.ofSeconds(15);
    private static final Duration TROUBLED_AGE_MAX = Duration.ofSeconds(2);

    /// Restarts that are further apart than this are not a crash loop.
    private static final Duration RESTART_WINDOW = Duration.ofMinutes(10);

    private final Map<HostSpec, Entry> entries = new HashMap<>();

    private record Response(MemberId member, boolean linearizable) {}

    /// @param restarts when each recent automatic restart was noticed
    private record Entry(
            HostFacts facts,
            Optional<Response> probe,
            Instant at,
            boolean current,
            List<Instant> restarts) {}

    synchronized void put(HostSpec host, HostFacts facts, ProbeResult probe, Instant now) {
        var restarts = new ArrayList<Instant>();
        var before = entries.get(host);
        // A new member does not inherit the restarts of its predecessor.
        if (before != null && member(before.facts()).equals(member(facts))) {
            before.restarts().stream()
                    .filter(at -> at.isAfter(now.minus(RESTART_WINDOW)))
                    .forEach(restarts::add);
            restarts.addAll(
                    Collections.nCopies(
                            Math.max(0, restarts(facts) - restarts(before.facts())), now));
        }
        entries.put(host, new Entry(facts, summary(probe), now, true, restarts));
    }

    /// Makes the next observation inspect this server, or all of them.
    synchronized void expire(Optional<HostSpec> host) {
        entries.replaceAll((each, entry) ->
                host.isEmpty() || host.get().equals(each)
                        ? new Entry(
                                entry.facts(), entry.probe(), entry.at(), false, entry.restarts())
                        : entry);
    }

    /// Returns whether [#reusable] may succeed, depending on the probe.
    synchronized boolean isRecent(HostSpec host, Instant now) {
        var entry = entries.get(host);
        if (entry == null || !entry.current() || now.isBefore(entry.at())) {
            return false;
        }
        var quiet =
                entry.probe().filter(Response::linearizable).isPresent()
                        || entry.facts().memberRecord().isEmpty();
        return now.isBefore(entry.at().plus(quiet ? QUIET_AGE_MAX : TROUBLED_AGE_MAX));
    }

    /// Returns the last facts if etcd responded in the same way then.
    synchronized Optional<HostFacts> reusable(HostSpec host, ProbeResult probe) {
        return Optional.ofNullable(entries.get(host))
                .filter(entry -> entry.probe().equals(summary(probe)))
                .map(Entry::facts);
    }

    synchronized int recentRestarts(HostSpec host) {
        var entry = entries.get(host);
        return entry == null ? 0 : entry.restarts().size();
    }

    private static Optional<String> member(HostFacts facts) {
        return facts.memberRecord().map(record -> record.incarnation() + "/" + record.member());
    }

    private static int restarts(HostFacts facts) {
        return facts.unit().map(HostFacts.Unit::restarts).orElse(0);
    }

    private static Optional<Response> summary(ProbeResult probe) {
        return probe instanceof Answered status
                ? Optional.of(new Response(status.member(), status.linearizable()))
                : Optional.empty();
    }
}
