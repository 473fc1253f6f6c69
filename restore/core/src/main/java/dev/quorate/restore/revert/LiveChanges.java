package dev.quorate.restore.revert;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.snapshot.mvcc.KeyValue;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchStream;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Reads the changes that a running cluster has made since its backups end.
public record LiveChanges(WatchClient client, List<Endpoint> endpoints, LineageId lineage) {
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    /// Receives the changes in order. One may arrive twice.
    public interface Visitor {
        void change(KeyEvent change) throws IOException;
    }

    /// Visits the changes after one revision up to another, and returns false if etcd has compacted
    /// some.
    public boolean read(long after, long last, Visitor visitor)
            throws IOException, InterruptedException, EtcdException {
        var failure = new EtcdException(EtcdException.Kind.UNREACHABLE, "no member can be reached");
        var position = new Position(after, last, visitor);
        for (Endpoint endpoint : endpoints) {
            try {
                while (position.reached < last && !position.compacted) {
                    try (WatchStream stream =
                            client.watch(endpoint, position.reached + 1, DEADLINE)) {
                        position.follow(stream);
                    }
                }
                return !position.compacted;
            } catch (EtcdException failed) {
                failure = failed;
            }
        }
        throw failure;
    }

    private final class Position {
        private final long last;
        private final Visitor visitor;
        private long reached;
        private boolean compacted;

        Position(long reached, long last, Visitor visitor) {
            this.reached = reached;
            this.last = last;
            this.visitor = visitor;
        }

        /// Returns at the last revision, or when the stream has ended.
        void follow(WatchStream stream) throws IOException, InterruptedException, EtcdException {
            while (reached < last) {
                WatchStream.Message message =
                        stream.next(DEADLINE)
                                .orElseThrow(() ->
                                        new EtcdException(
                                                EtcdException.Kind.DEADLINE, "watch timed out"));
                switch (message) {
                    case WatchStream.Message.Changed changed -> visit(changed);
                    // Every revision has a change, and old versions send this too early.
                    case WatchStream.Message.Progress _ -> {}
                    case WatchStream.Message.Reopen _ -> {
                        return;
                    }
                    case WatchStream.Message.Canceled(long compactRevision, String reason) -> {
                        if (compactRevision == 0) {
                            throw new EtcdException(EtcdException.Kind.OTHER, "watch: " + reason);
                        }
                        compacted = true;
                        return;
                    }
                }
            }
        }

        private void visit(WatchStream.Message.Changed changed) throws IOException {
            for (WatchStream.Change change : changed.changes()) {
                if (change.revision() <= last) {
                    visitor.change(
                            KeyEvent.untimed(
                                    lineage,
                                    change.revision(),
                                    change.deletion(),
                                    KeyValue.decode(change.keyValue())));
                }
            }
            long newest = changed.changes().getLast().revision();
            reached = changed.fragment() ? newest - 1 : newest;
        }
    }
}
