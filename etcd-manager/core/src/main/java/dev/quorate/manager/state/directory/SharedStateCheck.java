package dev.quorate.manager.state.directory;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Warning;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.manager.state.StateStore;
import dev.quorate.net.Urls;

import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Refuses specs that are unsafe if managers on several machines share the state. Any spec is safe
/// in a store that is not shared.
///
/// @param root the state directory of this machine
public record SharedStateCheck(Path root, StateStore store) {
    /// @throws OperatorException [Failure#REFUSED] if the spec is unsafe
    public void requireSafe(ClusterSpec spec) {
        if (!store.shared()) {
            return;
        }
        for (var host : spec.accessibleHosts()) {
            if (spec.hosts().contains(host) && servesState(URI.create(host.clientUrl()))) {
                throw unsafe(
                        spec,
                        "host %s serves that state, so the cluster could not be repaired when it is down"
                                .formatted(host.name()),
                        Remedy.check(
                                "manage this cluster from its own QUORATE_HOME, without"
                                        + " QUORATE_STATE"));
            }
            if (host.local()) {
                throw unsafe(
                        spec,
                        "host %s is local, and managers on other machines cannot reach it"
                                .formatted(host.name()),
                        Remedy.check(
                                "use hosts that every manager reaches over SSH, or manage this"
                                    + " cluster from its own QUORATE_HOME, without QUORATE_STATE"));
            }
        }
        if (spec.backup().store().isEmpty()
                || directory(spec).filter(path -> path.startsWith(root)).isPresent()) {
            throw unsafe(
                    spec,
                    "its backup store is inside the state directory %s, which managers on other machines cannot read"
                            .formatted(root),
                    Remedy.check(
                            "choose a store that every manager can reach, such as "
                                    + StoreAddressParser.remoteForms()
                                    + ", with --store or backup.store"));
        }
    }

    /// Refuses to stop the members of an adopted cluster that holds the state, because the
    /// operation could then neither continue nor be undone.
    public void requireStoppable(ClusterSpec spec) {
        var members =
                Stream.concat(
                        switch (spec) {
                            case ManagedSpec _ -> Stream.<URI>empty();
                            case AdoptedSpec adopted -> adopted.access().endpoints().stream();
                        },
                        spec.accessibleHosts().stream().map(host -> URI.create(host.clientUrl())));
        if (members.anyMatch(this::servesState)) {
            throw ErrorCode.UNSAFE.error(
                    "cannot stop cluster \"%s\": it serves the state at %s"
                            .formatted(spec.name(), store.location("")),
                    Subcommand.STATE_MIGRATE
                            .with("--to", "file://" + root)
                            .comment("after stopping every daemon")
                            .or(
                                    Subcommand.RESTORE_RUN
                                            .on(spec.name())
                                            .with(
                                                    "--latest",
                                                    "--to-file",
                                                    "%s.db".formatted(spec.name()))
                                            .comment("restore it by hand")));
        }
    }

    /// Returns a warning if the spec is safe only under a condition that cannot be checked here.
    public Optional<Warning> warning(ClusterSpec spec) {
        if (!store.shared()) {
            return Optional.empty();
        }
        return directory(spec)
                .map(path ->
                        "the backups of cluster \"%s\" are in %s; every manager must mount the same file system there"
                                .formatted(spec.name(), path))
                .map(Warning::new);
    }

    private static Optional<Path> directory(ClusterSpec spec) {
        return spec.backup().store().flatMap(StoreAddress::directory);
    }

    private boolean servesState(URI member) {
        return store.endpoints().stream()
                .filter(endpoint -> Urls.port(endpoint) == Urls.port(member))
                .anyMatch(endpoint -> !Collections.disjoint(names(endpoint), names(member)));
    }

    private static Set<String> names(URI url) {
        var names = new HashSet<>(Set.of(Urls.host(url)));
        try {
            for (var address : InetAddress.getAllByName(Urls.host(url))) {
                names.add(address.getHostAddress());
            }
            return names;
        } catch (UnknownHostException _) {
            return names;
        }
    }

    private OperatorException unsafe(ClusterSpec spec, String reason, Remedy remedy) {
        return ErrorCode.UNSAFE.error(
                "cannot store cluster \"%s\" in the shared state at %s: %s"
                        .formatted(spec.name(), store.location(""), reason),
                remedy);
    }
}
