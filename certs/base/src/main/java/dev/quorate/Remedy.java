package dev.quorate;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.RemedyStep.Kind;
import dev.quorate.RemedyStep.Place;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collector;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A remedy tells an operator what to do next. It has steps in order, some of which are
/// alternatives. Its JSON form is the list of steps.
///
/// ```
/// Remedy.check("mount the volume")
///         .or(Subcommand.MEMBER_REPLACE.on(cluster).with(member).comment("if it is lost"))
/// ```
///
/// Code names only the arguments that it knows. The [RemedyRenderer] adds those of the running
/// command.
public record Remedy(@JsonValue List<RemedyStep> steps) {
    public static final Remedy NONE = new Remedy(List.of());

    /// Follows a step that removes the cause of a command's failure.
    public static final Remedy RETRY = check("then run the same command again");

    /// Makes a mounted file accessible.
    public static final Remedy CONTAINER_USER =
            check(
                    "run the container as the owner of that path: --user UID with Docker, or"
                            + " runAsUser in a pod");

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public Remedy {
        steps = List.copyOf(steps);
    }

    static Remedy of(RemedyStep step) {
        return new Remedy(List.of(step));
    }

    /// Suggests something for which there is no command.
    ///
    /// @param sentence one line, in lowercase and without a final period
    public static Remedy check(String sentence) {
        return of(RemedyStep.of(Kind.CHECK, sentence));
    }

    /// Suggests another program.
    ///
    /// @param line is printed unchanged, so add paths and names with [#with]
    public static Remedy shell(String line) {
        return of(RemedyStep.of(Kind.SHELL, line));
    }

    /// Suggests a command that an operator has run before.
    ///
    /// @param recorded the quoted words after `quorate`, as in the journal
    public static Remedy rerun(String recorded) {
        return of(RemedyStep.of(Kind.RERUN, "quorate " + recorded));
    }

    /// Suggests the running command; add an option with [#with].
    public static Remedy repeat() {
        return of(RemedyStep.of(Kind.REPEAT, "run the same command again"));
    }

    /// Suggests the running command with access to a file of another user.
    public static Remedy repeatAsRoot() {
        return of(RemedyStep.of(Kind.REPEAT_AS_ROOT, "run the same command with sudo"))
                .inContainer(CONTAINER_USER);
    }

    /// Collects remedies into one.
    public static Collector<Remedy, ?, Remedy> inOrder() {
        return Collectors.reducing(NONE, Remedy::then);
    }

    /// Adds arguments to the last step. Each is one word, and is quoted when it is printed.
    public Remedy with(Object... arguments) {
        return withAll(Stream.of(arguments).map(String::valueOf).toList());
    }

    /// Adds an override to the last step. The operator must fill in the reason.
    public Remedy overriding(SafetyCheck check) {
        return with("--override", check, "--reason", "REASON");
    }

    public Remedy withAll(List<String> arguments) {
        return changing(steps.size() - 1, step -> step.appending(arguments));
    }

    /// Says what the last step does, or when it applies.
    public Remedy comment(String comment) {
        return changing(steps.size() - 1, step -> step.withComment(comment));
    }

    /// Appends the steps that this remedy does not have yet.
    public Remedy then(Remedy later) {
        return new Remedy(Stream.concat(steps.stream(), later.steps.stream()).distinct().toList());
    }

    /// Adds steps to take instead of these.
    public Remedy or(Remedy other) {
        return then(other.asAlternative());
    }

    /// Marks this remedy as one of several ways out.
    public Remedy asAlternative() {
        // Each place has its own first step.
        var places = new HashSet<Place>();
        var changed = new ArrayList<RemedyStep>();
        for (RemedyStep step : steps) {
            boolean first =
                    changed.isEmpty()
                            || (!places.contains(Place.ANYWHERE)
                                    && step.place() != Place.ANYWHERE
                                    && !places.contains(step.place()));
            places.add(step.place());
            changed.add(first ? step.asAlternative() : step);
        }
        return new Remedy(changed);
    }

    /// Returns these steps on a server, and the others in a container.
    public Remedy inContainer(Remedy instead) {
        return only(Place.SERVER).then(instead.only(Place.CONTAINER));
    }

    /// Writes a cluster's spec to a file, edits that file and applies it.
    ///
    /// @param edit such as `set spec.members: 5`
    public static Remedy changeSpec(String cluster, String edit) {
        return editSpec(cluster, edit)
                .then(Subcommand.CLUSTER_APPLY.on(cluster).with("-f", editedSpec(cluster)));
    }

    /// Like [#changeSpec], without the step that applies [#editedSpec].
    public static Remedy editSpec(String cluster, String edit) {
        return Subcommand.CLUSTER_SPEC
                .on(cluster)
                .with("--to-file", editedSpec(cluster))
                .then(check("in %s, %s".formatted(editedSpec(cluster), edit)));
    }

    /// Returns the file of [#editSpec]. `NAME.yaml` may be the operator's own file.
    public static String editedSpec(String cluster) {
        return cluster + ".new.yaml";
    }

    /// Starts the daemon in the way that it is installed.
    public static Remedy startDaemon() {
        return forDaemon(
                Subcommand.DAEMON_INSTALL.run().comment("or, without systemd: quorate daemon run"),
                shell("sudo systemctl start quorate")
                        .comment("if it exits again: journalctl -u quorate -n 50"),
                Subcommand.DAEMON_RUN.run().comment("as the command of a container"));
    }

    /// Starts or restarts the daemon with one more option.
    public static Remedy startDaemonWith(List<String> option) {
        Remedy install = Subcommand.DAEMON_INSTALL.run().withAll(option);
        return forDaemon(
                install.comment("without systemd, restart quorate daemon run with this option"),
                install,
                Subcommand.DAEMON_RUN
                        .run()
                        .withAll(option)
                        .comment("as the command of the container"));
    }

    /// Restarts the daemon in the way that it is installed.
    ///
    /// @param purpose such as `to apply daemon.yaml`
    public static Remedy restartDaemon(String purpose) {
        return forDaemon(
                check("restart the daemon " + purpose),
                shell("sudo systemctl restart quorate").comment(purpose),
                check("restart the container " + purpose));
    }

    /// Gives the daemon other options. `daemon install` saves them and restarts the unit.
    ///
    /// @param options adds the options and a comment to the command
    public static Remedy configureDaemon(UnaryOperator<Remedy> options) {
        Remedy run = options.apply(Subcommand.DAEMON_RUN.run());
        return forDaemon(run, options.apply(Subcommand.DAEMON_INSTALL.run()), run);
    }

    private static Remedy forDaemon(Remedy withoutUnit, Remedy withUnit, Remedy container) {
        return withoutUnit
                .only(Place.SERVER_WITHOUT_UNIT)
                .then(withUnit.only(Place.SERVER_WITH_UNIT))
                .then(container.only(Place.CONTAINER));
    }

    private Remedy only(Place place) {
        return new Remedy(steps.stream().map(step -> step.only(place)).toList());
    }

    /// Returns only the first step, if there is one.
    public Remedy first() {
        return new Remedy(steps.stream().limit(1).toList());
    }

    /// Replaces an option in all steps, for a command that has another name for it.
    public Remedy renaming(String option, String other) {
        return new Remedy(steps.stream().map(step -> step.renaming(option, other)).toList());
    }

    public Remedy without(Predicate<RemedyStep> unwanted) {
        return new Remedy(steps.stream().filter(unwanted.negate()).toList());
    }

    private Remedy changing(int index, UnaryOperator<RemedyStep> change) {
        if (isEmpty()) {
            return this;
        }
        var changed = new ArrayList<>(steps);
        changed.set(index, change.apply(steps.get(index)));
        return new Remedy(changed);
    }

    public boolean isEmpty() {
        return steps.isEmpty();
    }

    /// Returns this remedy unless it has no steps.
    public Optional<Remedy> ifAny() {
        return isEmpty() ? Optional.empty() : Optional.of(this);
    }

    /// Returns a line for each step. A remedy that was not rendered speaks to a server.
    public List<String> lines() {
        return RemedyRenderer.at(Place.SERVER_WITHOUT_UNIT).render(this).steps.stream()
                .map(RemedyStep::line)
                .toList();
    }

    public String text() {
        return String.join("\n", lines());
    }

    @Override
    public String toString() {
        return text();
    }
}
