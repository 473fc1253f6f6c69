package dev.quorate.cli.command;

import dev.quorate.app.AppContext;

import java.io.BufferedReader;
import java.io.Console;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/// The environment variables, input and clock of a command. Tests supply their own.
///
/// @param terminal whether the command runs on an interactive terminal
/// @param input the source of answers to prompts
public record Environment(
        Map<String, String> variables,
        boolean terminal,
        BufferedReader input,
        InstantSource clock) {
    public Environment {
        variables = Map.copyOf(variables);
    }

    public static Environment ofProcess() {
        return new Environment(
                System.getenv(),
                Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false),
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)),
                InstantSource.system());
    }

    public AppContext app() {
        return new AppContext(variables, clock);
    }
}
