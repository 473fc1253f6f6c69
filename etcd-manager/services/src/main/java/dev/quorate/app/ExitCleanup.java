package dev.quorate.app;

import dev.quorate.NoticeListener;
import dev.quorate.manager.host.local.ScratchCleanup;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.release.Machine;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;

/// Arranges that no scratch file and no tool outlives this process, and removes what killed
/// processes have left.
public final class ExitCleanup {
    private ExitCleanup() {}

    /// Only the program's entry point calls this, once.
    public static void install(Map<String, String> variables, NoticeListener notices) {
        ScratchCleanup.install(
                pathOrDefault(() -> Machine.current().withVariables(variables).stateRoot()),
                pathOrDefault(() -> ScratchDirectory.outsideState(variables).directory()),
                notices);
    }

    /// A command that needs an undecodable variable reports it.
    private static Path pathOrDefault(Supplier<Path> configured) {
        try {
            return configured.get();
        } catch (InvalidPathException _) {
            return ScratchDirectory.outsideState(Map.of()).directory();
        }
    }
}
