package dev.quorate.app.top;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.KeyText;
import dev.quorate.app.top.TopReport.Period;
import dev.quorate.app.top.TopReport.Rankings;
import dev.quorate.backup.inspect.PathDepth;
import dev.quorate.backup.kubernetes.LastFieldManager;
import dev.quorate.backup.kubernetes.ResourceKey;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Adds each write to the rankings that it belongs to, and keeps no value.
final class WriteCounter {
    private final TopRequest request;
    private final PathDepth depth;
    private final Tally kinds;
    private final Tally namespaces;
    private final Tally objects;
    private final Tally fieldManagers;
    private final Tally prefixes;
    private final Tally keys;
    private long firstRevision;
    private long lastRevision;
    private long writes;
    private long deletions;
    private long bytes;

    WriteCounter(TopRequest request) {
        this.request = request;
        depth = oneLevelBelow(request.keys().bytes());
        kinds = new Tally(request.order());
        namespaces = new Tally(request.order());
        objects = new Tally(request.order());
        fieldManagers = new Tally(request.order());
        prefixes = new Tally(request.order());
        keys = new Tally(request.order());
    }

    private static PathDepth oneLevelBelow(byte[] prefix) {
        int parts = 1;
        // A leading slash ends no segment.
        for (int i = 1; i < prefix.length; i++) {
            parts += prefix[i] == '/' ? 1 : 0;
        }
        return new PathDepth(Math.min(parts, PathDepth.PARTS_MAX));
    }

    /// @param notBefore the earliest possible time of the write
    void add(long revision, byte[] key, byte[] value, boolean deletion, Instant notBefore) {
        long size = (long) key.length + value.length;
        if (writes == 0) {
            firstRevision = revision;
        }
        lastRevision = revision;
        writes++;
        deletions += deletion ? 1 : 0;
        bytes += size;

        // Latin-1 keeps every byte, so that two binary keys never share a name.
        var name = new String(key, ISO_8859_1);
        Optional<ResourceKey> object = request.decoder().key(key);
        if (object.isEmpty()) {
            prefixes.add(new String(depth.group(key), ISO_8859_1), size, deletion);
            keys.add(name, size, deletion);
            return;
        }
        kinds.add(object.get().qualifiedResource(), size, deletion);
        namespaces.add(object.get().namespace(), size, deletion);
        objects.add(name, size, deletion);
        String manager =
                deletion ? "" : LastFieldManager.of(request.decoder(), key, value, notBefore);
        fieldManagers.add(manager, size, deletion);
    }

    TopReport report(String source, Instant from, Instant to, List<String> warnings) {
        int limit = request.limit();
        var period = new Period(firstRevision, lastRevision, ifKnown(from), ifKnown(to));
        return new TopReport(
                source,
                writes == 0 ? Optional.empty() : Optional.of(period),
                writes,
                deletions,
                bytes,
                new Rankings(
                        kinds.top(limit, WriteCounter::text),
                        namespaces.top(limit, WriteCounter::text),
                        objects.top(limit, this::objectText),
                        fieldManagers.top(limit, WriteCounter::text),
                        prefixes.top(limit, WriteCounter::keyText),
                        keys.top(limit, WriteCounter::keyText)),
                List.copyOf(warnings));
    }

    /// The timeline bounds the first revisions of a cluster with the epoch.
    private static Optional<Instant> ifKnown(Instant time) {
        boolean known = time.isAfter(Instant.EPOCH) && time.isBefore(Instant.MAX);
        return known ? Optional.of(time) : Optional.empty();
    }

    private static String text(String name) {
        return KeyText.of(name.getBytes(UTF_8));
    }

    private static String keyText(String latin1) {
        return KeyText.of(latin1.getBytes(ISO_8859_1));
    }

    private String objectText(String latin1) {
        return request.decoder().key(latin1.getBytes(ISO_8859_1)).orElseThrow().text();
    }
}
