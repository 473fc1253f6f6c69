package dev.quorate.tests.support;

import dev.quorate.app.wiring.Ports;
import dev.quorate.app.wiring.Services;

import java.time.InstantSource;
import java.util.Map;

/// Creates the services with the real ports.
public final class TestServices {
    private TestServices() {}

    public static Services system(Map<String, String> variables, InstantSource clock) {
        return new Services(variables, Ports.system(variables, clock));
    }
}
