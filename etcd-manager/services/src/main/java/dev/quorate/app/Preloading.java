package dev.quorate.app;

import dev.quorate.certs.Tls;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.json.JsonFormat;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.state.ClusterRecord;

import org.slf4j.LoggerFactory;

import java.util.List;

/// Initializes the libraries that observing a cluster needs, while a new process parses its
/// arguments. It reads no state and opens no connection.
///
/// Two threads can deadlock if they initialize classes that refer to each other. Each thread
/// therefore has libraries of its own, and the caller must use none of them before [#await].
public final class Preloading {
    /// Preloads nothing.
    public static final Preloading NONE = new Preloading(List.of());

    private final List<Thread> threads;

    private Preloading(List<Thread> threads) {
        this.threads = threads;
    }

    /// Starts the threads, and returns at once.
    public static Preloading start() {
        Tls.prepare();
        // SLF4J prints a warning if a thread logs while another initializes it.
        var _ = LoggerFactory.getILoggerFactory();
        return new Preloading(
                List.of(
                        start("json", () -> JsonFormat.preload(ClusterRecord.class)),
                        start("grpc", GrpcEtcd::preload),
                        start("spec", SpecReader::defaults)));
    }

    private static Thread start(String name, Runnable part) {
        return Thread.ofPlatform().daemon().name("preload-" + name).start(part);
    }

    /// Waits until the libraries may be used.
    public void await() {
        try {
            for (Thread thread : threads) {
                thread.join();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
