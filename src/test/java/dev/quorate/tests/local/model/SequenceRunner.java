package dev.quorate.tests.local.model;

import dev.quorate.manager.simulation.ModelCluster;
import dev.quorate.manager.simulation.Recording;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.EtcdTestBinaries;

import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Gatherers;

/// Runs sequences on the model and on real etcd. Several run in parallel, because they mostly wait
/// for etcd's five-second health interval.
final class SequenceRunner implements AutoCloseable {
    private static final int PARALLELISM = Integer.getInteger("model.sidebyside", 8);

    /// Inconclusive and mismatching sequences are retried.
    private static final int ATTEMPTS_MAX = 3;

    private final Path directory;
    private final HttpClient http =
            HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .connectTimeout(Duration.ofSeconds(1))
                    .build();
    private final AtomicInteger directories = new AtomicInteger();
    private final AtomicInteger retries = new AtomicInteger();
    private final Queue<Recording> inconclusive = new ConcurrentLinkedQueue<>();
    private final AtomicInteger sequences = new AtomicInteger();
    private final AtomicInteger steps = new AtomicInteger();
    private final long begun = System.nanoTime();

    /// The result of one sequence.
    ///
    /// @param etcd the responses of real etcd, up to the first difference
    /// @param difference a description of the difference between the model and etcd
    record Result(Recording etcd, Optional<String> difference) {}

    SequenceRunner(Path directory) {
        this.directory = directory;
    }

    /// Runs the sequences. Omits those that remain inconclusive even when run alone.
    List<Result> play(List<Recording> recorded) {
        var results = new ArrayList<Result>();
        recorded.stream()
                .gather(Gatherers.mapConcurrent(PARALLELISM, this::play))
                .forEach(result -> result.ifPresent(results::add));
        var left = recorded.stream().filter(inconclusive::remove).toList();
        left.forEach(recording -> play(recording).ifPresent(results::add));
        return results;
    }

    private Optional<Result> play(Recording recorded) {
        try {
            var model =
                    recorded.on(
                            new ModelCluster(
                                    recorded.version(),
                                    recorded.initialMembers(),
                                    recorded.slots()));
            var result = playOnEtcd(model);
            for (var attempt = 1; attempt < ATTEMPTS_MAX && !agreed(result); attempt++) {
                retries.incrementAndGet();
                result.flatMap(Result::difference)
                        .ifPresent(other -> System.out.println("retrying: " + other));
                result = playOnEtcd(model);
            }
            if (result.isEmpty()) {
                inconclusive.add(recorded);
                return result;
            }
            sequences.incrementAndGet();
            steps.addAndGet(model.steps().size());
            return result;
        } catch (Exception e) {
            throw new IllegalStateException("cannot run " + recorded.text(), e);
        }
    }

    private static boolean agreed(Optional<Result> result) {
        return result.filter(played -> played.difference().isEmpty()).isPresent();
    }

    private Optional<Result> playOnEtcd(Recording model) throws Exception {
        var own = Files.createDirectory(directory.resolve("" + directories.incrementAndGet()));
        try (var bench =
                EtcdTestbed.of(
                        EtcdTestBinaries.of(model.version()),
                        http,
                        own,
                        model.initialMembers(),
                        model.slots())) {
            var etcd = model.on(bench);
            return Optional.of(new Result(etcd, model.difference("the model", etcd, "etcd")));
        } catch (InconclusiveException e) {
            System.out.println(
                    "inconclusive: %s seed %d, %s"
                            .formatted(model.version(), model.seed(), e.getMessage()));
            return Optional.empty();
        } finally {
            Directories.delete(own);
        }
    }

    String summary() {
        return "%d sequences with %d steps in %d s; %d retried, %d inconclusive"
                .formatted(
                        sequences.get(),
                        steps.get(),
                        Duration.ofNanos(System.nanoTime() - begun).toSeconds(),
                        retries.get(),
                        inconclusive.size());
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
