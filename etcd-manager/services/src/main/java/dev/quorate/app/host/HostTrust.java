package dev.quorate.app.host;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.manager.host.ssh.ChangedHostKeys;
import dev.quorate.manager.host.ssh.HostKey;
import dev.quorate.manager.host.ssh.SshConnection;
import dev.quorate.manager.host.ssh.SshException;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Reads the SSH host keys of servers and records them as trusted.
///
/// @param command the `host trust` command for these hosts
public record HostTrust(Clusters clusters, List<HostSpec> hosts, Remedy command) {
    /// Returns the instance for the servers of `--ssh`, which have no spec.
    public static HostTrust of(Clusters clusters, List<SshTarget> targets) {
        List<HostSpec> hosts =
                targets.stream()
                        .map(target ->
                                AdoptedAccess.host(
                                        target.host(), target.host(), Optional.of(target)))
                        .toList();
        return new HostTrust(
                clusters, hosts, Subcommand.HOST_TRUST.with("--ssh", SshTarget.list(targets)));
    }

    /// The result of comparing the key that a host presents with the recorded keys.
    public enum Status {
        TRUSTED,
        NEW,
        CHANGED,
        UNREACHABLE
    }

    /// The key of one host.
    ///
    /// @param file where the key is recorded
    /// @param problem why the host cannot be used yet
    public record Item(
            String host,
            Status status,
            Optional<String> type,
            Optional<String> fingerprint,
            String file,
            Optional<Problem> problem,
            @JsonIgnore Optional<HostKey> key,
            @JsonIgnore Remedy remedy) {}

    /// Reads the keys of all hosts. Changes nothing.
    ///
    /// @throws OperatorException if a key has changed
    public List<Item> scan() {
        List<Item> items = scanToReplace(List.of());
        Optional<OperatorException> changed = changed(items);
        if (changed.isPresent()) {
            throw changed.get().withUnchanged("No key was recorded.");
        }
        return items;
    }

    /// Like [#scan], but a changed key is no error.
    ///
    /// @param replace the hosts that the operator has named, which must exist
    public List<Item> scanToReplace(List<String> replace) {
        var names = hosts.stream().map(HostSpec::name).toList();
        for (var name : replace) {
            if (!names.contains(name)) {
                throw ErrorCode.NOT_FOUND.error(
                        "there is no server \"%s\"".formatted(name),
                        Remedy.check("choose one of " + String.join(", ", names)));
            }
        }
        return FanOut.threads(Math.max(1, hosts.size())).map(hosts, this::scan);
    }

    /// Returns the error for the hosts whose key has changed, if there are any.
    public Optional<OperatorException> changed(List<Item> items) {
        List<Item> changed =
                items.stream().filter(item -> item.status() == Status.CHANGED).toList();
        if (changed.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                ErrorCode.SSH_HOST_KEY_CHANGED.error(
                        problems(changed),
                        ChangedHostKeys.remedy(
                                command, changed.stream().map(Item::host).toList())));
    }

    private Item scan(HostSpec host) {
        var connection = new SshConnection(host, clusters.sshRoot(), command);
        var file = connection.knownHosts().toString();
        try {
            var offer = HostKey.offeredBy(connection);
            var status =
                    offer.refusal()
                            .map(refusal ->
                                    refusal.code() == ErrorCode.SSH_HOST_KEY_CHANGED
                                            ? Status.CHANGED
                                            : Status.NEW)
                            .orElse(Status.TRUSTED);
            return new Item(
                    host.name(),
                    status,
                    Optional.of(offer.type()),
                    Optional.of(offer.fingerprint()),
                    file,
                    offer.refusal().map(refusal -> new Problem(refusal.problem())),
                    Optional.of(offer),
                    Remedy.NONE);
        } catch (IOException | InterruptedException e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            var remedy =
                    e instanceof SshException known
                            ? known.error().remedy()
                            : Remedy.check(
                                    "start %s, or correct its address".formatted(host.name()));
            return new Item(
                    host.name(),
                    Status.UNREACHABLE,
                    Optional.empty(),
                    Optional.empty(),
                    file,
                    Optional.of(new Problem(String.valueOf(e.getMessage()))),
                    Optional.empty(),
                    remedy);
        }
    }

    /// Returns the keys to record: the new ones, and the changed ones of the named hosts.
    public static List<Item> pending(List<Item> items, List<String> replace) {
        return items.stream()
                .filter(item ->
                        item.status() == Status.NEW
                                || (item.status() == Status.CHANGED
                                        && replace.contains(item.host())))
                .toList();
    }

    /// Records the [#pending] keys as they were shown, and returns the items with their new status.
    public List<Item> record(List<Item> items, List<String> replace)
            throws IOException, InterruptedException {
        var results = new ArrayList<>(items);
        for (var item : pending(items, replace)) {
            record(item.key().orElseThrow(), Path.of(item.file()));
            results.set(
                    items.indexOf(item),
                    new Item(
                            item.host(),
                            Status.TRUSTED,
                            item.type(),
                            item.fingerprint(),
                            item.file(),
                            Optional.empty(),
                            item.key(),
                            Remedy.NONE));
        }
        return results;
    }

    private void record(HostKey key, Path file) throws IOException, InterruptedException {
        var store = clusters.managerState().stateStore();
        if (!store.shared() || !file.equals(store.files(ManagerState.KNOWN_HOSTS))) {
            key.recordIn(file);
            return;
        }
        try (var _ = clusters.managerState().lock()) {
            store.changeFiles(
                    ManagerState.KNOWN_HOSTS,
                    () -> {
                        try {
                            key.recordIn(file);
                        } catch (InterruptedException _) {
                            Thread.currentThread().interrupt();
                            throw new ClosedByInterruptException();
                        }
                    });
        }
    }

    /// Returns the error for the hosts whose key could not be read, if there are any.
    public static Optional<OperatorException> unreachable(List<Item> items) {
        var missed = items.stream().filter(item -> item.status() == Status.UNREACHABLE).toList();
        return missed.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        ErrorCode.HOST_UNREACHABLE.error(
                                problems(missed),
                                "No key was recorded for %s."
                                        .formatted(
                                                String.join(
                                                        ", ",
                                                        missed.stream().map(Item::host).toList())),
                                missed.stream().map(Item::remedy).collect(Remedy.inOrder())));
    }

    private static String problems(List<Item> items) {
        return items.stream()
                .map(item -> "host %s: %s".formatted(item.host(), item.problem().orElseThrow()))
                .collect(Collectors.joining("\n"));
    }
}
