package dev.quorate.manager.replace;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.spec.ManagedSpec;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Decides which hosts an in-place restore uses, and finds those that it cannot fence.
public record InPlaceHosts(ManagedSpec spec, ClusterView view) {
    /// What the operator accepts with `--override unreachable-hosts`.
    public static final String RISK =
            "If they still serve clients behind a network partition, this causes a split brain: two"
                    + " clusters accept writes, and this one lacks those of the other.";

    /// The member numbers that are left out for members whose names cannot be found out.
    private static final int UNKNOWN_NAMES = 100;

    /// Returns the hosts on which a member may keep running, because it cannot be stopped.
    private List<HostView> unfenced() {
        return view.hosts().stream()
                .filter(host ->
                        host.reachable()
                                ? !host.owned() && host.answered().isPresent()
                                : view.membership().isEmpty() || hasMember(host))
                .toList();
    }

    /// Returns the names of those hosts, and of the members whose hosts the spec lacks.
    public List<String> unfencedNames() {
        return Stream.concat(unfenced().stream().map(HostView::name), withoutHost().stream())
                .toList();
    }

    /// Returns the names of the voters whose host is not in the spec. An outdated spec lacks hosts.
    /// A member that has moved with its disk is on a known host.
    private List<String> withoutHost() {
        var known =
                view.hosts().stream()
                        .flatMap(host -> host.dataOwner().flatMap(DataOwner::id).stream())
                        .toList();
        return view.voters().stream()
                .filter(voter -> voter.host().isEmpty() && !voter.member().name().isEmpty())
                .filter(voter -> !known.contains(voter.member().id()))
                .map(voter -> voter.member().label())
                .toList();
    }

    /// Refuses members that would keep serving the old data.
    ///
    /// @param skipUnreachable accepts silent hosts. It does not apply to a member that answers
    ///   Quorate, because that can also answer clients.
    public void requireFenceable(boolean skipUnreachable) {
        var responding =
                unfenced().stream().filter(HostView::anyEtcdResponds).map(HostView::name).toList();
        if (!responding.isEmpty()) {
            throw refused(
                    ErrorCode.HOST_UNREACHABLE,
                    "cannot stop etcd on %s, where it still responds and would keep serving the old data"
                            .formatted(String.join(", ", responding)),
                    Subcommand.DOCTOR
                            .on(spec.name())
                            .comment(
                                    "then restore access, or stop etcd there or power off the"
                                            + " host"));
        }
        if (skipUnreachable || unfencedNames().isEmpty()) {
            return;
        }
        var causes =
                Stream.concat(
                        unfenced().stream()
                                .map(host ->
                                        "%s (%s)".formatted(host.name(), host.inspectionError())),
                        withoutHost().stream()
                                .map(member ->
                                        "the host of %s (not in the spec)".formatted(member)));
        throw refused(
                ErrorCode.HOST_UNREACHABLE,
                "cannot stop the members on these hosts, which could keep serving the old data: "
                        + causes.collect(Collectors.joining(", ")),
                reachOrSkip());
    }

    private static OperatorException refused(ErrorCode code, String problem, Remedy remedy) {
        return code.error(problem, remedy).as(Failure.REFUSED);
    }

    /// Describes the consequences of these placements.
    ///
    /// @param unfinished as for [#placements]
    public List<String> notes(List<Placement> members, List<Placement> unfinished) {
        var notes = new ArrayList<String>();
        if (!unfencedNames().isEmpty()) {
            var managed =
                    withoutHost().isEmpty()
                            && unfenced().stream().noneMatch(host -> host.spec().draining());
            notes.add(
                    "These hosts or members cannot be stopped now: %s. If they return, they can serve old data until %s."
                            .formatted(
                                    String.join(", ", unfencedNames()),
                                    managed
                                            ? "the daemon or `cluster apply` stops them"
                                            : "you stop them"));
            notes.add(RISK);
        }
        if (members.size() < spec.members()) {
            notes.add(
                    "Only %s usable, so the cluster gets %d of its %s. When more are, run: quorate cluster scale %d -c %s"
                            .formatted(
                                    Text.count(members.size(), "host is", "hosts are"),
                                    members.size(),
                                    Text.count(spec.members(), "member"),
                                    spec.members() | 1,
                                    spec.name()));
        }
        if (view.hosts().stream().anyMatch(host -> host.spec().draining())
                || members.stream().anyMatch(at -> isNewHost(at.host(), unfinished))) {
            notes.add(
                    "The endpoints may change. Afterward, compare your clients with: quorate"
                            + " cluster endpoints -c "
                            + spec.name());
        }
        return notes;
    }

    private boolean isNewHost(String host, List<Placement> unfinished) {
        return view.host(host).filter(HostView::owned).isEmpty() && !uses(unfinished, host);
    }

    private static boolean uses(List<Placement> members, String host) {
        return members.stream().anyMatch(at -> at.host().equals(host));
    }

    private boolean hasMember(HostView host) {
        return view.members().stream()
                .anyMatch(member -> member.host().filter(host::equals).isPresent());
    }

    /// Places the new members on the hosts of the old ones, which clients know, and then on spares.
    /// Returns fewer members than the spec has if too few hosts are usable.
    ///
    /// @param usedNames member names that the hosts may not show
    /// @param unfinished the members of an unfinished replacement, which may have emptied their
    ///   hosts
    public List<Placement> placements(List<String> usedNames, List<Placement> unfinished) {
        ToIntFunction<HostView> rank = host -> rank(host, unfinished);
        var usable =
                view.hosts().stream()
                        .filter(InPlaceHosts::usable)
                        .sorted(Comparator.comparingInt(rank))
                        .toList();
        int members = Math.min(spec.members(), usable.size());
        if (members == 0) {
            throw refused(
                    ErrorCode.NO_FREE_HOST,
                    "cannot restore in place: no host of the cluster is reachable and usable",
                    Subcommand.DOCTOR
                            .on(spec.name())
                            .then(
                                    Subcommand.DR_RECOVER_QUORUM
                                            .on(spec.name())
                                            .with("-f", "SPEC")
                                            .comment("to move to other hosts or addresses")));
        }
        int lastRank = rank.applyAsInt(usable.get(members - 1));
        var certain =
                usable.stream()
                        .filter(host -> rank.applyAsInt(host) < lastRank)
                        .map(HostView::name)
                        .toList();
        var equal =
                usable.stream()
                        .filter(host -> rank.applyAsInt(host) == lastRank)
                        .map(HostView::spec)
                        .toList();
        var spread = Placement.initial(spec.withHosts(equal).withMembers(members - certain.size()));
        var hosts = Stream.concat(certain.stream(), spread.stream().map(Placement::host)).toList();
        int first = firstNumber(usedNames);
        return IntStream.range(0, members)
                .mapToObj(i -> new Placement(hosts.get(i), spec.name() + "-" + (first + i)))
                .toList();
    }

    private int rank(HostView host, List<Placement> unfinished) {
        boolean inUse = view.membership().isPresent() ? hasMember(host) : host.owned();

        return inUse || uses(unfinished, host.name()) ? 0 : 1;
    }

    private static boolean usable(HostView host) {
        return host.vacant()
                || (host.owned()
                        && host.clearable()
                        && !host.spec().draining()
                        && host.foreignCluster().isEmpty());
    }

    private int firstNumber(List<String> usedNames) {
        int next = highestNumber(usedNames) + 1;
        if (view.membership().isEmpty() && !unfenced().isEmpty()) {
            // The journal may be lost or outdated, so nothing shows the names on those hosts.
            return next + UNKNOWN_NAMES;
        }
        return next;
    }

    private int highestNumber(List<String> usedNames) {
        var recorded =
                view.hosts().stream()
                        .flatMap(host -> host.dataOwner().stream())
                        .map(DataOwner::member);
        Stream<String> listed = view.members().stream().map(seen -> seen.member().name());
        return Stream.concat(usedNames.stream(), Stream.concat(recorded, listed))
                .filter(name -> name.matches(spec.name() + "-[0-9]{1,9}"))
                .mapToInt(name -> Integer.parseInt(name.substring(spec.name().length() + 1)))
                .max()
                .orElse(0);
    }

    private Remedy reachOrSkip() {
        Remedy reach =
                withoutHost().isEmpty()
                        ? Subcommand.DOCTOR.on(spec.name())
                        : Subcommand.CLUSTER_APPLY
                                .on(spec.name())
                                .with("-f", "SPEC")
                                .comment("with the hosts of all members");
        Remedy remedy =
                reach.then(
                                Remedy.check(
                                        "to avoid a split brain, check that these hosts are off or"
                                                + " cut off from clients, and only then run:"))
                        .then(Remedy.repeat().overriding(SafetyCheck.UNREACHABLE_HOSTS));
        if (view.hosts().stream().anyMatch(InPlaceHosts::usable)) {
            return remedy;
        }
        return remedy.or(
                Remedy.repeat().with("-f", "SPEC").comment("move to other hosts or addresses"));
    }
}
