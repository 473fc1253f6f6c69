package dev.quorate.manager.observe.data;

import dev.quorate.Backoff;
import dev.quorate.ErrorText;
import dev.quorate.MonotonicClock;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.spec.HostSpec;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/// Decides from its files whether a member that fails to start is corrupt.
///
/// 1. The daemon, an operation or the status of a pod selects a member that has exited after a
///    start, and does not respond.
/// 2. The files are listed, copied to this machine, read, and listed again. The result is discarded
///    if the files that it depends on have changed. A member that serves writes to both its log and
///    its database.
/// 3. The result is stored with the listing. Every process applies it with [#mark], and the files
///    are not read again, until the listing changes.
///
/// Files that cannot be listed, copied or read yield no result, and neither do those of an unknown
/// etcd version. A member that counts as running is examined only if its host also reports a
/// [HostFacts#failure], which means that an owner keeps restarting it.
public final class DataDiagnosis implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DataDiagnosis.class);
    private static final Duration BACKOFF_FIRST = Duration.ofSeconds(5);
    private static final Duration BACKOFF_MAX = Duration.ofHours(1);

    /// The restarts after which the daemon examines a member that logs no error.
    private static final int SILENT_RESTARTS = 3;

    private static final Duration RESTART_WINDOW = Duration.ofMinutes(10);

    /// An operation starts a member again before it waits for a copy, so that the rollback of an
    /// upgrade is not delayed.
    private static final int OPERATION_STARTS = 2;

    /// The most data that is copied while an operator waits for a report.
    public static final long REPORT_BYTES_MAX = 1L << 30;

    private final Source hosts;
    private final DataReader reader;
    private final Results results;
    private final FanOut fanOut;
    private final MonotonicClock clock;
    private final Map<String, Attempts> attempts = new ConcurrentHashMap<>();
    private final Map<String, DataCheck> discarded = new ConcurrentHashMap<>();
    private final AtomicBoolean busy = new AtomicBoolean();
    private volatile Runnable cancel = () -> {};

    /// Lists and copies the files of the member on a host.
    public interface Source {
        /// Lists the files of a host's member. It may return [DataFiles#NONE] for a running member.
        DataFiles files(HostSpec host) throws IOException, InterruptedException;

        /// @param target becomes the copy of `member`; only its parent exists
        void copy(HostSpec host, Path target) throws IOException, InterruptedException;
    }

    /// The files of a managed cluster.
    public record OnHosts(Host hosts) implements Source {
        @Override
        public DataFiles files(HostSpec host) throws IOException {
            return hosts.inspect(host).files();
        }

        @Override
        public void copy(HostSpec host, Path target) throws IOException {
            hosts.copyData(host, Optional.empty(), target);
        }
    }

    /// Reads a temporary copy of a member's files.
    public interface DataReader {
        /// @param files the files that the copy must have
        /// @throws IOException if the files cannot be copied or read
        Optional<DataCheck.Finding> read(Source hosts, HostSpec host, DataFiles files)
                throws IOException, InterruptedException;
    }

    /// Stores the last result for each host.
    public interface Results {
        Optional<DataCheck> dataCheck(String host) throws IOException;

        void writeDataCheck(String host, DataCheck check) throws IOException;
    }

    /// The examinations since a member last responded.
    private record Attempts(int count, long nextNanos) {}

    public DataDiagnosis(
            Source hosts, DataReader reader, Results results, FanOut fanOut, MonotonicClock clock) {
        this.hosts = hosts;
        this.reader = reader;
        this.results = results;
        this.fanOut = fanOut;
        this.clock = clock;
    }

    /// Marks the host's data as corrupt if a stored result says so. Contacts no host.
    public HostView mark(HostView host) {
        if (!examinable(host) || knownCorrupt(host)) {
            return host;
        }
        Optional<DataCheck.Finding> finding =
                stored(host).filter(check -> stillHolds(check, host)).flatMap(DataCheck::finding);
        if (finding.isEmpty()) {
            return host;
        }
        String logged = host.exitCause().map(cause -> "; last exit: " + cause.text()).orElse("");
        return host.withExitCause(
                new HostView.ExitCause(true, false, finding.get().description() + logged));
    }

    /// Returns whether an earlier check still applies to the host's files. Each restart by an owner
    /// can write to a damaged file. While those starts fail, a result holds until the next one, or
    /// the grace period would never end.
    private static boolean stillHolds(DataCheck check, HostView host) {
        DataFiles files = host.diagnostics().files();
        if (check.appliesTo(files)) {
            return true;
        }
        return host.running() && check.files().sizes().equals(files.sizes());
    }

    /// Begins to examine one failing member, and returns at once.
    ///
    /// @param restarts the times of the daemon's restarts by host
    public void examineInBackground(ClusterView view, Map<String, List<Instant>> restarts) {
        for (HostView host : view.hosts()) {
            if (host.answered().isPresent()) {
                attempts.remove(host.name());
                discarded.remove(host.name());
            }
            long recent =
                    restarts.getOrDefault(host.name(), List.of()).stream()
                            .filter(view.at().minus(RESTART_WINDOW)::isBefore)
                            .count();
            boolean failing = host.exitCause().isPresent() || recent >= SILENT_RESTARTS;
            if (failing && due(host, view) && busy.compareAndSet(false, true)) {
                cancel =
                        fanOut.background(
                                "examine-" + host.name(),
                                () -> {
                                    try {
                                        examine(host.spec());
                                    } finally {
                                        busy.set(false);
                                    }
                                });
            }
        }
    }

    /// Examines the members that an operation has failed to start, and returns the view with the
    /// results.
    ///
    /// @param started the host of each start in this operation
    public ClusterView examineNow(ClusterView view, List<String> started) {
        List<HostView> failing =
                view.hosts().stream()
                        .filter(host ->
                                Collections.frequency(started, host.name()) >= OPERATION_STARTS
                                        && due(host, view))
                        .toList();
        if (failing.isEmpty()) {
            return view;
        }
        failing.forEach(host -> examine(host.spec()));
        return new ClusterView(
                        view.at(),
                        view.membership(),
                        view.hosts().stream().map(this::mark).toList())
                .withVersion(view.version());
    }

    /// Examines the small members of an adopted cluster that have exited with an error which
    /// Quorate does not recognize, and returns the view with the results.
    public ClusterView examineForReport(ClusterView view) {
        for (HostView host : view.hosts()) {
            boolean unexplained =
                    host.requireNode().contents().lastExit().cause() == MemberFailure.Cause.UNKNOWN;
            if (unexplained && host.dataBytes() <= REPORT_BYTES_MAX && due(host, view)) {
                examine(host.spec());
                // A restart during the copy leaves a finding that a second one must confirm.
                if (discarded.containsKey(host.name())) {
                    examine(host.spec());
                }
            }
        }
        return view.withNodes(view.hosts().stream().map(this::mark).toList());
    }

    private static boolean examinable(HostView host) {
        if (hasUnknownVersion(host)) {
            return false;
        }
        if (host.running() && host.exitCause().isEmpty()) {
            return false;
        }
        return host.data() == HostView.Data.PRESENT
                && host.answered().isEmpty()
                && !host.diagnostics().files().equals(DataFiles.NONE);
    }

    /// Returns whether the node has an etcd version that Quorate does not know. The files cannot
    /// tell this if their format has changed so much that their version is unreadable.
    private static boolean hasUnknownVersion(HostView host) {
        return host.diagnostics()
                .node()
                .flatMap(NodeView::setup)
                .filter(setup -> !setup.version().known())
                .isPresent();
    }

    private static boolean knownCorrupt(HostView host) {
        return host.exitCause().filter(HostView.ExitCause::corrupt).isPresent();
    }

    private boolean due(HostView host, ClusterView view) {
        if (!examinable(host) || !hasMember(host, view)) {
            return false;
        }
        if (knownCorrupt(host) && !host.running()) {
            return false;
        }
        // In these cases, etcd has had no chance to repair its files.
        if (host.exitCause().filter(cause -> cause.beforeData() || cause.diskFull()).isPresent()) {
            return false;
        }
        Attempts earlier = attempts.get(host.name());
        if (earlier != null && clock.nanos() - earlier.nextNanos() < 0) {
            return false;
        }
        return stored(host).filter(check -> check.appliesTo(host.diagnostics().files())).isEmpty();
    }

    private static boolean hasMember(HostView host, ClusterView view) {
        if (host.dataOwner().filter(DataOwner::isForeign).isPresent()) {
            return false;
        }
        return view.membership().isEmpty()
                || view.members().stream()
                        .flatMap(member -> member.host().stream())
                        .anyMatch(host::equals);
    }

    private Optional<DataCheck> stored(HostView host) {
        try {
            return results.dataCheck(host.name());
        } catch (IOException unreadable) {
            LOG.debug("cannot read the last data check", unreadable);
            return Optional.empty();
        }
    }

    private void examine(HostSpec host) {
        try {
            DataFiles before = hosts.files(host);
            if (before.equals(DataFiles.NONE)) {
                return;
            }
            var check = new DataCheck(before, reader.read(hosts, host, before));
            DataFiles after = hosts.files(host);
            if (check.appliesTo(after)
                    || confirms(discarded.put(host.name(), check), check, after)) {
                results.writeDataCheck(host.name(), check);
            }
        } catch (IOException | UncheckedIOException | OperatorException failed) {
            LOG.atWarn()
                    .addKeyValue("host", host.name())
                    .addKeyValue("dataDir", host.dataDir())
                    .addKeyValue("problem", ErrorText.of(failed))
                    .log("cannot check the member's data for corruption");
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            backOff(host.name());
        }
    }

    /// Returns whether a second check confirms the finding of the first. An owner may restart etcd
    /// during every copy. Two copies with the same finding and sizes were not torn by chance.
    private static boolean confirms(
            @Nullable DataCheck earlier, DataCheck check, DataFiles current) {
        return earlier != null
                && check.finding().isPresent()
                && earlier.finding().equals(check.finding())
                && earlier.files().sizes().equals(current.sizes());
    }

    private void backOff(String host) {
        int count = attempts.getOrDefault(host, new Attempts(0, 0)).count();
        Duration delay = Backoff.doubled(BACKOFF_FIRST, count, BACKOFF_MAX);
        attempts.put(host, new Attempts(count + 1, clock.nanos() + delay.toNanos()));
    }

    /// Interrupts an examination in the background, which then deletes its copy.
    @Override
    public void close() {
        cancel.run();
    }
}
