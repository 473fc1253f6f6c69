package dev.quorate.backup.format;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/// Reads the objects of a listing a few at a time, without keeping the listing or the results.
public final class ConcurrentReads {
    private static final int CONCURRENCY = 8;

    private ConcurrentReads() {}

    /// Reads one listed object.
    @FunctionalInterface
    public interface Reader<T, R> {
        R read(T listed) throws IOException;
    }

    /// @param visitor receives the results in the order of the listing, on the calling thread
    public static <T, R> void forEach(Stream<T> listed, Reader<T, R> reader, Consumer<R> visitor)
            throws IOException {
        try {
            listed.gather(
                            Gatherers.mapConcurrent(
                                    CONCURRENCY,
                                    (T one) -> {
                                        try {
                                            return reader.read(one);
                                        } catch (IOException failed) {
                                            throw new UncheckedIOException(failed);
                                        }
                                    }))
                    .forEach(visitor);
        } catch (UncheckedIOException failed) {
            throw failed.getCause();
        }
    }
}
