package dev.quorate.manager.simulation;

import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostContract;
import dev.quorate.manager.host.MemberRecord.State;
import dev.quorate.manager.host.local.FakeMember;
import dev.quorate.manager.spec.HostSpec;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

@Tag("simulation")
class ModelHostsContractTest extends HostContract {
    private final World world =
            new World(
                    Scenario.scripted(false, 0, Duration.ofDays(1), Duration.ZERO, List.of()),
                    false);

    @BeforeEach
    void runWithoutManager() {
        world.invariants().disable();
    }

    @Override
    protected Host hosts() {
        return (Host)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {Host.class},
                        (_, method, arguments) -> simulate(method, arguments));
    }

    /// The model can be called only from a simulated process.
    private @Nullable Object simulate(Method method, Object[] arguments) throws Throwable {
        var result = new CompletableFuture<@Nullable Object>();
        var process = new SimulatedProcess(world, "test");
        process.start(() -> {
            try {
                result.complete(method.invoke(new ModelHosts(world, process), arguments));
            } catch (InvocationTargetException | IllegalAccessException failed) {
                result.completeExceptionally(failed.getCause());
            }
        });
        world.timeline().runUntil(world.now() + TIMEOUT.toNanos());
        try {
            return result.get();
        } catch (ExecutionException failed) {
            throw failed.getCause();
        }
    }

    @Override
    protected HostSpec host() {
        return world.machines().getFirst().spec();
    }

    @Override
    protected Host.LaunchSpec launch(State state) {
        var flags =
                List.of(
                        "--name=prod-h1",
                        "--initial-cluster-state=" + (state == State.JOINED ? "existing" : "new"));
        return new Host.LaunchSpec(
                world.version(),
                Path.of("/model/etcd"),
                "0".repeat(64),
                flags,
                FakeMember.memberRecord(state));
    }

    @Override
    protected void deleteData() {
        world.machines().getFirst().wipe(false);
    }
}
