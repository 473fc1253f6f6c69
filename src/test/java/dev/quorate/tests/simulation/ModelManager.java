package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.OperatorException;
import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.adoption.RegistrationService;
import dev.quorate.app.wiring.Services;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.tests.local.gameday.Manager;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;

/// Runs the real command line on the model's ports, and compares each status with the [Truth].
final class ModelManager extends Manager {
    /// A step has two lines in the journal, and about three other side effects.
    private static final double EFFECTS_PER_LINE = 2.5;

    private static final Duration COMMAND_MAX = Duration.ofHours(1);

    final boolean deposed;
    private final Deployment deployment;
    private Optional<ModelDaemon> daemon = Optional.empty();
    private Optional<Instant> began = Optional.empty();
    private Optional<Mishap> mishap = Optional.empty();
    private int mishapAt;
    private int effects;
    private StepListener steps = (_, _) -> {};
    private UnaryOperator<String> answers =
            printed -> printed.endsWith("[y/N] ") ? "y" : Deployment.CLUSTER;

    /// Something that happens in the middle of a command.
    interface Mishap {
        void strike(ModelProgram command) throws IOException;
    }

    /// Runs in a command's thread before each side effect, after each copy of a member's data, and
    /// while a prompt waits. It can let time pass with [ModelProgram#sleep].
    interface StepListener {
        void before(ModelProgram command, boolean prompt) throws IOException;
    }

    ModelManager(Deployment deployment, boolean deposed) {
        this.deposed = deposed;
        this.deployment = deployment;
    }

    /// Plans a mishap before a side effect of the next command, counted from 1.
    void plan(int effect, Mishap next) {
        mishapAt = effect;
        mishap = Optional.of(next);
    }

    /// Replaces the listener for all later commands.
    void atEachStep(StepListener listener) {
        steps = listener;
    }

    /// Replaces the operator, who otherwise confirms every prompt.
    ///
    /// @param operator maps standard error so far to the answer
    void answerWith(UnaryOperator<String> operator) {
        answers = operator;
    }

    /// Returns the number of side effects that the last command has reached.
    int effects() {
        return effects;
    }

    Optional<ModelDaemon> daemon() {
        return daemon;
    }

    @Override
    protected Path stateRoot() {
        return deposed ? deployment.root.resolve("deposed") : deployment.home();
    }

    @Override
    public void log(String text) {
        if (deposed) {
            deployment.manager.log("on the old machine: " + text);
        } else {
            super.log(text);
        }
    }

    @Override
    protected Duration elapsed() {
        began = began.or(() -> Optional.of(deployment.site.now()));
        return Duration.between(began.orElseThrow(), deployment.site.now());
    }

    @Override
    protected CommandRun execute(List<String> command) {
        var model = new ModelPorts(deployment, "command", deposed);
        var result = new AtomicReference<CommandRun>();
        var truths = new ArrayList<Truth>();
        boolean status = command.subList(0, 2).equals(List.of("cluster", "status"));
        effects = 0;
        model.program.atCrashPoint(() -> beforeEffect(model.program));
        model.afterCopy = () -> step(model.program, false);
        model.program.start(() -> {
            if (status) {
                truths.add(Truth.of(deployment));
            }
            var cli =
                    new InProcessCli(
                            stateRoot(),
                            model.program.clock(),
                            Map.of("QUORATE_FIRST_PORT", "2501"));
            result.set(
                    cli.execute(
                            printed -> {
                                step(model.program, true);
                                return answers.apply(printed);
                            },
                            _ -> model.ports(),
                            command.toArray(String[]::new)));
            if (status) {
                truths.add(Truth.of(deployment));
            }
        });
        awaitExit(model.program, command);
        CommandRun run = Objects.requireNonNull(result.get());
        if (run.err().contains("The command may have made changes")
                || (status && !truths.stream().anyMatch(truth -> truth.allows(run)))) {
            throw new AssertionError("false report; the truth is %s\n%s".formatted(truths, run));
        }
        if (run.out().contains("\nOperation ")) {
            // An operator who sees the daemon at work waits before the next check.
            deployment.pass(3);
        }
        return run;
    }

    /// Runs the registration with which `daemon run --spec` begins.
    CommandRun register(Path spec, Path signingKey) {
        String command = "daemon run --spec %s --signing-key %s".formatted(spec, signingKey);
        var model = new ModelPorts(deployment, "command", deposed);
        var result = new AtomicReference<>(new CommandRun(command, KILLED, "", ""));
        Map<String, String> variables = Map.of("QUORATE_HOME", stateRoot().toString());
        effects = 0;
        model.program.atCrashPoint(() -> beforeEffect(model.program));
        model.program.start(() -> {
            try {
                var _ =
                        new Services(variables, model.ports())
                                .registration()
                                .register(
                                        List.of(spec),
                                        signingKey,
                                        RegistrationService.Purpose.MANAGE,
                                        false,
                                        Caller.of(variables),
                                        ProgressListener.NONE);
                result.set(new CommandRun(command, 0, "", ""));
            } catch (OperatorException failed) {
                result.set(
                        new CommandRun(command, failed.failure().exitCode(), "", failed.problem()));
            }
        });
        awaitExit(model.program, List.of(command));
        return logged(result.get());
    }

    /// Code that runs in place of a command.
    interface Process {
        void run(ModelPorts model, Services services) throws Exception;
    }

    /// Runs code in a process of this manager.
    void runInProcess(Process process) throws Exception {
        var model = new ModelPorts(deployment, "command", deposed);
        var services = new Services(Map.of("QUORATE_HOME", stateRoot().toString()), model.ports());
        var task =
                new FutureTask<>(() -> {
                    process.run(model, services);
                    return true;
                });
        model.program.start(task::run);
        awaitExit(model.program, List.of("a test"));
        task.get();
    }

    private void awaitExit(ModelProgram program, List<String> command) {
        Instant limit = deployment.site.now().plus(COMMAND_MAX);
        while (!program.exited()) {
            assertThat(deployment.site.now()).as("the end of %s", command).isBefore(limit);
            deployment.pass(1);
        }
        mishap = Optional.empty();
    }

    private void step(ModelProgram command, boolean prompt) {
        try {
            steps.before(command, prompt);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        command.requireAlive();
    }

    private void beforeEffect(ModelProgram command) {
        step(command, false);
        try {
            if (++effects == mishapAt && mishap.isPresent()) {
                mishap.get().strike(command);
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    @Override
    protected CommandRun kill(List<String> command, int lines) {
        plan((int) (lines * EFFECTS_PER_LINE) + deployment.random.nextInt(3), ModelProgram::kill);
        log("the next command is killed before side effect " + mishapAt);
        return logged(execute(command));
    }

    @Override
    protected void startDaemon() {
        if (daemon.isEmpty()) {
            daemon = Optional.of(new ModelDaemon(deployment, this));
        }
        deployment.pass(5);
    }

    @Override
    protected void killDaemon() {
        if (daemon.isPresent()) {
            daemon.get().kill();
            daemon = Optional.empty();
            // Its threads close their files when they wake up.
            deployment.pass(3);
        }
    }
}
