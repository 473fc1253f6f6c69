package dev.quorate.cli.demo;

import dev.quorate.Deadline;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/// Writes to a fixed set of keys under several prefixes, at a rate that rises and falls.
final class DemoLoad implements AutoCloseable {
    private final KeyValueClient keys;
    private final Thread thread;

    DemoLoad(KeyValueClient keys) {
        this.keys = keys;
        this.thread = Thread.ofVirtual().name("demo-load").start(this::run);
    }

    static byte[] value(int bytes) {
        var value = new byte[bytes];
        ThreadLocalRandom.current().nextBytes(value);
        return value;
    }

    private void run() {
        for (long round = 0; !Thread.currentThread().isInterrupted(); round++) {
            try {
                keys.put("/heartbeats/node-" + round % 12, value(40));
                if (round % 3 == 0) {
                    keys.put("/services/api/instance-" + round % 60, value(400));
                }
                if (round % 10 == 0) {
                    keys.put("/jobs/pending/" + round % 500, value(1500));
                    keys.delete("/jobs/pending/" + (round + 400) % 500);
                }
                if (round % 200 == 0) {
                    keys.put("/config/routes", value(16_000));
                }
            } catch (EtcdException _) {
                // Expected while the cluster elects a new leader.
            } catch (InterruptedException _) {
                return;
            }
            Deadline.park(Duration.ofMillis((long) (150 + 70 * Math.sin(round / 300.0))));
        }
    }

    @Override
    public void close() {
        thread.interrupt();
        keys.close();
    }
}
