package dev.quorate.cli.command;

import dev.quorate.app.wiring.Ports;
import dev.quorate.app.wiring.Services;

import java.io.BufferedReader;
import java.io.Console;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/// The environment variables, input and ports of a command. Tests supply their own.
///
/// @param terminal whether the command runs on an interactive terminal
/// @param input the source of answers to prompts
/// @param repeatsVariables whether suggested commands begin with the variables that select the
///   state. A script exports them, but an operator may have put them before only one command.
public record Environment(
        Map<String, String> variables,
        boolean terminal,
        BufferedReader input,
        Ports ports,
        boolean repeatsVariables) {
    public Environment {
        variables = Map.copyOf(variables);
    }

    public Environment(
            Map<String, String> variables, boolean terminal, BufferedReader input, Ports ports) {
        this(variables, terminal, input, ports, /* repeatsVariables= */ false);
    }

    /// Creates an environment with the real ports.
    public Environment(
            Map<String, String> variables,
            boolean terminal,
            BufferedReader input,
            InstantSource clock) {
        this(variables, terminal, input, Ports.system(variables, clock));
    }

    public static Environment ofProcess() {
        boolean terminal =
                Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false);
        return new Environment(
                System.getenv(),
                terminal,
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)),
                Ports.system(System.getenv(), InstantSource.system()),
                /* repeatsVariables= */ terminal);
    }

    public InstantSource clock() {
        return ports.clock();
    }

    public Services services() {
        return new Services(variables, ports);
    }
}
