package dev.quorate.manager.control;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.certs.ClusterPki;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.manager.state.file.StateDirectory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The clusters of one home: finds them, and gives new ones their record and certificates. Founding
/// their members is an operation like any other.
public final class ClusterRegistry {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterRegistry.class);

    private final StateDirectory home;
    private final InstantSource clock;
    private final RandomGenerator ids;

    /// @param ids a secure source: incarnations keep old members out of new clusters
    public ClusterRegistry(StateDirectory home, InstantSource clock, RandomGenerator ids) {
        this.home = home;
        this.clock = clock;
        this.ids = ids;
    }

    /// @throws OperatorException [Failure#NOT_FOUND] when this home has no such cluster
    public Cluster open(String name) throws IOException {
        var known =
                home.cluster(name)
                        .orElseThrow(() ->
                                new OperatorException(
                                        Failure.NOT_FOUND,
                                        ErrorCode.NO_SUCH_CLUSTER,
                                        "no cluster '%s' in %s".formatted(name, home.root()),
                                        "Nothing was changed.",
                                        "quorate cluster list"));
        return Cluster.open(home, known, clock);
    }

    /// Whose backups somebody means by a name: those that a destroyed cluster has left, also while
    /// it is being brought back under its own, and when that was given up.
    ///
    /// @param known is closed when it is another
    public Cluster withBackups(Cluster known) throws IOException {
        if (!neverServed(known.state())) {
            return known;
        }
        var before = Optional.<FileClusterState>empty();
        var latest = Instant.MIN;
        for (var retired : home.retired(known.name())) {
            var created = retired.record().createdAt();
            if (created.isAfter(latest) && !neverServed(retired)) {
                before = Optional.of(retired);
                latest = created;
            }
        }
        if (before.isEmpty()) {
            return known;
        }
        known.close();
        return Cluster.open(home, before.get(), clock);
    }

    /// Whether it was to be made from one of the same name, and never was proven to be it. What an
    /// escrow brings back has no journal.
    private static boolean neverServed(FileClusterState cluster) throws IOException {
        var record = cluster.record();
        return record.origin().startsWith(cluster.name() + "/")
                && (record.state() == State.BOOTSTRAPPING
                        || cluster.givenUp()
                        || (record.state() != State.ACTIVE
                                && cluster.journal().operations().stream()
                                        .noneMatch(Operation::fulfilled)));
    }

    /// The specifications of all clusters that are not destroyed, those of drills included: who
    /// owns which ports and directories.
    ///
    /// @throws OperatorException when one cannot be read: while its members are down, nothing else
    ///   tells which ports are theirs
    public List<ClusterSpec> specifications() throws IOException {
        var specs = new ArrayList<ClusterSpec>();
        for (var name : home.clusters()) {
            try {
                specification(name).ifPresent(specs::add);
            } catch (OperatorException unreadable) {
                throw portsUnknown(name, unreadable);
            }
        }
        specs.addAll(drilling());
        return specs;
    }

    private static OperatorException portsUnknown(String cluster, OperatorException unreadable) {
        return new OperatorException(
                unreadable.failure(),
                unreadable.code(),
                "new members could take the ports of cluster %s, which nobody can tell: %s"
                        .formatted(cluster, unreadable.problem()),
                "Nothing was changed.",
                unreadable.remedy() + "; or choose hosts and ports yourself, in a file: -f FILE",
                unreadable);
    }

    /// The same without those that cannot be read, for members that are gone in minutes: such a
    /// cluster has none of its own started meanwhile.
    public List<ClusterSpec> readableSpecifications() throws IOException {
        return Stream.concat(
                        home.clusters().stream().flatMap(name -> ifReadable(name).stream()),
                        drilling().stream())
                .toList();
    }

    private List<ClusterSpec> drilling() throws IOException {
        var specs = new ArrayList<ClusterSpec>();
        for (var drill : home.drilling()) {
            try {
                specs.addAll(new ClusterRegistry(drill, clock, ids).readableSpecifications());
            } catch (IOException | UncheckedIOException | NoSuchElementException over) {
                LOG.debug("a drill has ended while it was looked at", over);
            }
        }
        return specs;
    }

    private Optional<ClusterSpec> specification(String name) throws IOException {
        var cluster = home.cluster(name).orElseThrow();
        return cluster.record().state() == State.DESTROYED
                ? Optional.empty()
                : Optional.of(new SpecReader(home.store()).readOwn(cluster.specFile()).orThrow());
    }

    /// Replaces the specification of a cluster; the next operation converges on it.
    ///
    /// @throws OperatorException [Failure#BUSY] when another cluster has got a port of a new host
    ///   since it was chosen
    public void change(Cluster cluster, ClusterSpec wanted) throws IOException {
        try (var _ = home.choosingPorts()) {
            var known = cluster.spec().hosts();
            var added = wanted.hosts().stream().filter(host -> !known.contains(host)).toList();
            if (!added.isEmpty()) {
                requireOwnPorts(cluster.name(), added);
            }
            cluster.write(wanted);
        }
    }

    private void requireOwnPorts(String name, List<HostSpec> added) throws IOException {
        for (var other : home.clusters()) {
            if (other.equals(name)) {
                continue;
            }
            var theirs = ifReadable(other).map(ClusterSpec::hosts).orElse(List.of());
            var taken =
                    added.stream()
                            .filter(host -> theirs.stream().anyMatch(host::sharesPort))
                            .findFirst();
            if (taken.isPresent()) {
                throw new OperatorException(
                        Failure.BUSY,
                        ErrorCode.CONFLICT,
                        "a port of the new host %s belongs to cluster %s"
                                .formatted(taken.get().name(), other),
                        "Nothing was changed by this command.",
                        "run the same command again: it chooses other ports; in a file, write"
                                + " others");
            }
        }
    }

    /// One that cannot be read keeps no other from being changed.
    private Optional<ClusterSpec> ifReadable(String cluster) {
        try {
            return specification(cluster);
        } catch (OperatorException | IOException unreadable) {
            LOG.atWarn()
                    .addKeyValue("cluster", cluster)
                    .addKeyValue("problem", unreadable.getMessage())
                    .log("its ports are not known, and could be those of a new host");
            return Optional.empty();
        }
    }

    /// Records a new cluster, or finds the record of one whose founding was interrupted. One that
    /// was refused before its first step gets the specification that is asked for now.
    ///
    /// @param origin the backup that its data comes from; empty for a new cluster
    /// @param authorities certificate authorities to use, instead of new ones
    /// @throws OperatorException when it was recorded with others: clients that trust these could
    ///   not use it
    public Cluster prepare(ClusterSpec asked, String origin, Optional<Path> authorities)
            throws IOException {
        var spec = withPlaceForBackups(asked);
        try (var _ = home.lock()) {
            var known = home.cluster(spec.name());
            if (known.isPresent()) {
                var state = known.get().record().state();
                if (state == State.BOOTSTRAPPING) {
                    if (authorities.isPresent()) {
                        take(authorities.get(), known.get(), spec);
                    }
                    var founding = Cluster.open(home, known.get(), clock);
                    if (!founding.begun()) {
                        founding.write(spec);
                    }
                    return founding;
                }
                requireNoneAlive(spec.name());
                if (authorities.isPresent()) {
                    ClusterPki.requireUsable(authorities.get(), clock.instant());
                }
                // Clients of the destroyed one are to trust the new one, whose place is the same.
                var given =
                        authorities.isEmpty()
                                ? authorities
                                : Optional.of(authorities.get().toRealPath());
                var within = within(given, known.get().directory());
                var kept = home.retire(spec.name(), known.get().record().uid());
                return Cluster.open(
                        home,
                        record(spec, origin, within.map(kept::resolve).or(() -> given)),
                        clock);
            }
            return Cluster.open(home, record(spec, origin, authorities), clock);
        }
    }

    /// Where a real path leads within a directory; empty where it does not.
    private static Optional<Path> within(Optional<Path> path, Path directory) throws IOException {
        var root = directory.toRealPath();
        return path.filter(place -> place.startsWith(root)).map(root::relativize);
    }

    /// @throws OperatorException when a cluster of this name was founded and not destroyed
    public void requireNoneAlive(String name) throws IOException {
        var known = home.cluster(name);
        if (known.isPresent()) {
            var state = known.get().record().state();
            if (state == State.ACTIVE || state == State.DESTROYING) {
                throw exists(name);
            }
        }
    }

    /// Where backups go by default, an earlier cluster of the same name may have left its own,
    /// which are never mixed with others.
    private ClusterSpec withPlaceForBackups(ClusterSpec spec) {
        var place = home.storeFor(spec.name());
        return spec.backup().store().isPresent() || place.equals(home.store())
                ? spec
                : spec.withStore(new StoreAddress.Directory(place));
    }

    /// What a file says of a cluster that has got such a place, and that the file does not name.
    ///
    /// @param known its specification
    public ClusterSpec keepingItsPlace(ClusterSpec read, ClusterSpec known) {
        var given =
                known.backup()
                        .store()
                        .filter(store ->
                                store instanceof StoreAddress.Directory(var place)
                                        && home.isStoreOfOne(place));
        return read.backup().store().isEmpty() && given.isPresent()
                ? read.withStore(given.get())
                : read;
    }

    private FileClusterState record(ClusterSpec spec, String origin, Optional<Path> authorities)
            throws IOException {
        var cluster = home.newCluster(spec.name());
        DurableFiles.replace(
                cluster.specFile(), SpecWriter.yaml(spec).getBytes(StandardCharsets.UTF_8));
        if (authorities.isPresent()) {
            take(authorities.get(), cluster, spec);
        } else {
            ClusterPki.create(
                    cluster.pki(),
                    spec.name(),
                    new ClusterPki.Validity(spec.tls().caValidity(), spec.tls().leafValidity()),
                    clock.instant());
        }
        cluster.write(
                new ClusterRecord(
                        ClusterRecord.FORMAT,
                        spec.name(),
                        UUID.randomUUID().toString(),
                        incarnation(spec.name()),
                        clock.instant(),
                        State.BOOTSTRAPPING,
                        origin));
        return cluster;
    }

    private void take(Path authorities, FileClusterState cluster, ClusterSpec spec)
            throws IOException {
        ClusterPki.createFrom(
                authorities,
                cluster.pki(),
                spec.name(),
                spec.tls().leafValidity(),
                clock.instant());
    }

    /// Fresh and random: etcd derives cluster and member ids from it, so members of an earlier life
    /// of this cluster cannot take part in this one.
    private String incarnation(String name) {
        var random = new byte[8];
        ids.nextBytes(random);
        return name + "-" + HexFormat.of().formatHex(random);
    }

    private static OperatorException exists(String name) {
        return new OperatorException(
                Failure.REFUSED,
                ErrorCode.CLUSTER_EXISTS,
                "a cluster '%s' exists already".formatted(name),
                "Nothing was changed.",
                "choose another name; these are taken: quorate cluster list");
    }

    /// The first members of a new cluster: on the first hosts of its specification.
    public static List<Placement> placements(ClusterSpec spec) {
        return IntStream.range(0, spec.members())
                .mapToObj(
                        i -> new Placement(spec.hosts().get(i).name(), spec.name() + "-" + (i + 1)))
                .toList();
    }
}
