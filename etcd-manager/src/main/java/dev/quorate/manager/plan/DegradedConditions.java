package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.MemberCondition;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// What keeps a cluster from being as it should be and is not acted upon unasked, each with what a
/// person can do about it.
record DegradedConditions(PlanContext situation) {
    List<Decision> all() {
        var concerns = new ArrayList<Decision>();
        for (var seen : situation.view().voters()) {
            ofVoter(seen).ifPresent(concerns::add);
        }
        tooMany().ifPresent(concerns::add);
        for (var at : situation.view().hosts()) {
            drift(at).ifPresent(concerns::add);
        }
        return concerns;
    }

    Optional<Decision> ofVoter(MemberView seen) {
        return switch (seen.state()) {
            case UNRESPONSIVE -> Optional.of(silent(seen));
            case UNKNOWN ->
                    seen.host().map(HostView::reachable).orElse(true)
                            ? Optional.of(unexplained(seen))
                            : Optional.empty();
            case LOST -> recordMissing(seen) ? Optional.of(notMounted(seen)) : Optional.empty();
            case UNSTARTED -> Optional.of(unstarted(seen));
            case HEALTHY ->
                    seen.host()
                            .flatMap(at ->
                                    unseen(at)
                                            ? Optional.of(unseen(seen, at))
                                            : unrecorded(seen, at)
                                                    ? Optional.of(unrecorded(seen))
                                                    : Optional.empty());
            case CRASHED ->
                    seen.host().filter(situation::livesElsewhere).map(at -> copied(seen, at));
            case LEARNING, CORRUPT -> Optional.empty();
        };
    }

    private Refuse copied(MemberView seen, HostView at) {
        return new Refuse(
                ErrorCode.IDENTITY_MISMATCH,
                "%s is not started on host %s: a copy of it runs on another, and both might vote"
                        .formatted(seen.member().label(), at.host().name()),
                "quorate member replace %s -c %s"
                        .formatted(seen.member().label(), situation.spec().name()));
    }

    /// A disk that is slow now and then is nothing to tell while its member serves.
    private static boolean unseen(HostView at) {
        return !at.reachable() && at.trouble().isPresent();
    }

    private static boolean unrecorded(MemberView seen, HostView at) {
        return at.reachable()
                && at.identity()
                        .filter(DataOwner::ours)
                        .filter(who -> who.id().map(seen.member().id()::equals).orElse(true))
                        .isEmpty();
    }

    private Refuse unrecorded(MemberView seen) {
        return new Refuse(
                ErrorCode.IDENTITY_MISMATCH,
                "%s serves, and has no record here: this manager could not start it if it ended"
                        .formatted(seen.member().label()),
                "quorate member replace %s -c %s"
                        .formatted(seen.member().label(), situation.spec().name()));
    }

    private Refuse unseen(MemberView seen, HostView at) {
        return new Refuse(
                ErrorCode.HOST_INSPECTION_FAILED,
                "%s serves, and could not be started if it ended: %s"
                        .formatted(seen.member().label(), at.whyUnseen()),
                situation.letItBeRead(at));
    }

    private Decision silent(MemberView seen) {
        var member = seen.member().label();
        var copy =
                seen.host()
                        .filter(HostView::running)
                        .flatMap(HostView::trouble)
                        .filter(HostView.Trouble::corrupt);
        if (copy.isPresent()) {
            return new Refuse(
                    ErrorCode.DUPLICATE_MEMBER,
                    "another member runs a second time in the place of %s, and may vote twice: %s"
                            .formatted(member, copy.get().text()),
                    "quorate member stop %1$s -c %2$s; then: quorate member replace %1$s -c %2$s"
                            .formatted(member, situation.spec().name()));
        }
        var lasting =
                situation
                        .history()
                        .vigil()
                        .lasting(seen.member().id(), MemberCondition.Kind.SILENT);
        if (lasting.compareTo(PlanContext.PATIENCE) < 0) {
            return new Wait(
                    "waiting for %s to serve".formatted(member),
                    situation.now().plus(PlanContext.PATIENCE).minus(lasting));
        }
        return new Refuse(
                ErrorCode.NOT_SERVING,
                "%s %s%s; a frozen process, a slow or full disk or a cut network"
                                .formatted(
                                        member,
                                        seen.host()
                                                .filter(HostView::unreadable)
                                                .map(at -> "does not serve, and " + at.whyUnseen())
                                                .orElse("runs and does not serve"),
                                        seen.host()
                                                .flatMap(HostView::stranger)
                                                .map(other -> ": " + other.told())
                                                .orElse(""))
                        + " is no loss, so it is left alone",
                seen.host()
                        .filter(HostView::unreadable)
                        .map(at -> situation.letItBeRead(at) + ifItsDiskIsLost(member))
                        .orElse(
                                "read its log: quorate member logs %s -c %s"
                                        .formatted(member, situation.spec().name())));
    }

    /// Nobody can tell a dead disk from one that is slow or closed to us. The member's log lies on
    /// it as well.
    private String ifItsDiskIsLost(String member) {
        return "; if its disk is lost: quorate member replace %s -c %s"
                .formatted(member, situation.spec().name());
    }

    private Refuse unexplained(MemberView seen) {
        var member = seen.member().label();
        var name = situation.spec().name();
        var elsewhere = seen.host().map(at -> at.signs().otherVolume()).orElse("");
        if (!elsewhere.isEmpty()) {
            return new Refuse(
                    ErrorCode.VOLUME_MISSING,
                    "the data of %s is not there, and neither is its volume: %s; nothing is taken"
                                    .formatted(member, elsewhere)
                            + " for lost",
                    "mount it, and it is started; if it is lost: quorate member replace %s -c %s"
                            .formatted(member, name));
        }
        return new Refuse(
                ErrorCode.IDENTITY_MISMATCH,
                "%s is in the member list, and %s"
                        .formatted(
                                member,
                                seen.host()
                                        .map(at ->
                                                "what is on host %s is not it%s"
                                                        .formatted(at.host().name(), owner(at)))
                                        .orElse("none of the specification's hosts carries it")),
                whereItWas(seen)
                        .map(situation::ifItBelongsOn)
                        .orElse("quorate cluster status -c " + name));
    }

    private Optional<HostView> whereItWas(MemberView seen) {
        return seen.host().isPresent()
                ? Optional.empty()
                : situation.view().hosts().stream()
                        .filter(at ->
                                at.identity()
                                        .flatMap(DataOwner::id)
                                        .filter(seen.member().id()::equals)
                                        .isPresent())
                        .findFirst();
    }

    private static String owner(HostView at) {
        return at.identity()
                .filter(DataOwner::ofOthers)
                .map(identity -> ": " + identity.owner())
                .orElse("");
    }

    /// Whether data and record are gone together.
    static boolean recordMissing(MemberView seen) {
        return seen.state() == State.LOST && seen.host().flatMap(HostView::identity).isEmpty();
    }

    /// What a person has to decide before anything else can be done about that.
    Optional<Refuse> notMounted() {
        return situation.view().voters().stream()
                .filter(DegradedConditions::recordMissing)
                .findFirst()
                .map(this::notMounted);
    }

    private Refuse notMounted(MemberView seen) {
        var member = seen.member().label();
        return new Refuse(
                ErrorCode.RECORD_MISSING,
                "host %s has neither the data of %s nor the record beside it: the disk that holds"
                                .formatted(hostName(seen), member)
                        + " both may not be mounted, so nothing is taken for lost",
                "mount it, and it is started; if it is lost: quorate member replace %s -c %s"
                        .formatted(member, situation.spec().name()));
    }

    private Refuse unstarted(MemberView seen) {
        var member = seen.member().label();
        var unreadable = seen.host().filter(at -> at.data() == Data.UNREADABLE).isPresent();
        return new Refuse(
                ErrorCode.NOT_STARTED,
                unreadable
                        ? "the data directory of %s on host %s cannot be read"
                                .formatted(member, hostName(seen))
                        : "%s has a vote and was never started".formatted(member),
                unreadable
                        ? "give it back to the user that runs etcd: chown -R USER "
                                + seen.host().orElseThrow().host().dataDir()
                                + ifItsDiskIsLost(member)
                        : "start it, or take it out: quorate member remove %s -c %s"
                                .formatted(member, situation.spec().name()));
    }

    private static String hostName(MemberView seen) {
        return seen.host().map(at -> at.host().name()).orElse("");
    }

    private Optional<Decision> tooMany() {
        var wanted = situation.spec().members();
        var voters = situation.view().voters().size();
        return voters <= wanted
                ? Optional.empty()
                : Optional.of(
                        new Refuse(
                                ErrorCode.TOO_MANY_VOTERS,
                                "%d voters are wanted and there are %d, all of them alive"
                                        .formatted(wanted, voters),
                                "quorate cluster apply -c " + situation.spec().name()));
    }

    /// A restart on the way to what is asked for would be unasked; so would a change of the
    /// specification to what runs.
    private Optional<Decision> drift(HostView at) {
        if (!at.identity().map(DataOwner::ours).orElse(false) || !at.running()) {
            return Optional.empty();
        }
        var differences = new ArrayList<String>();
        var wanted = situation.spec().version().toString();
        at.answered()
                .map(Answered::version)
                .filter(version -> !version.isEmpty() && !version.equals(wanted))
                .ifPresent(version ->
                        differences.add("it is etcd %s, not %s".formatted(version, wanted)));
        differences.addAll(at.signs().drift());
        if (differences.isEmpty()) {
            return Optional.empty();
        }
        var member = PlanContext.memberOf(at);
        return Optional.of(
                new Refuse(
                        ErrorCode.DRIFT,
                        "%s does not run as the specification says: %s"
                                .formatted(member, String.join("; ", differences)),
                        otherEtcdWritten()
                                .orElse(
                                        "change the specification, or start it as it says: quorate"
                                                + " member restart %s -c %s"
                                                        .formatted(
                                                                member, situation.spec().name()))));
    }

    /// Where no member runs the etcd of the specification, it is that which has changed.
    private Optional<String> otherEtcdWritten() {
        var wanted = situation.spec().version().toString();
        var run =
                situation.view().voters().stream()
                        .flatMap(seen -> seen.answered().stream())
                        .map(Answered::version)
                        .filter(version -> !version.isEmpty())
                        .toList();
        return run.isEmpty() || run.contains(wanted)
                ? Optional.empty()
                : Optional.of(VersionChangeGuard.remedy(situation.spec(), run.getFirst()));
    }
}
