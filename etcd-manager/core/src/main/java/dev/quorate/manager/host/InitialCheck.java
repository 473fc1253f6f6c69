package dev.quorate.manager.host;

import dev.quorate.manager.spec.value.EtcdVersion;

/// Turns etcd's initial corruption check off for the first start of a restored member.
///
/// A member asks each peer for its hash, and answers only after its own check
/// (`etcdserver/corrupt.go` and `embed/etcd.go`, 3.4 to 3.7). Members that start together therefore
/// wait 7s for each peer, and compare nothing. If only the last member checks, it compares all of
/// them without a timeout.
public final class InitialCheck {
    /// `start-guard.sh` passes a flag with this prefix only to the first start on restored data,
    /// and not when systemd restarts the member.
    private static final String FIRST_START = "--first-start=";

    // Each of these overrides an earlier flag, and keeps the other feature gates.
    private static final String FLAG_OFF = "--" + EtcdVersion.INITIAL_CHECK.flag() + "=false";
    private static final String GATE_OFF =
            "--feature-gates=" + EtcdVersion.INITIAL_CHECK.gate() + "=false";

    private InitialCheck() {}

    /// Returns the argument of the start guard. It must follow etcd's flags.
    public static String skippedOnce(EtcdVersion version) {
        return FIRST_START + (version.usesFeatureGates() ? GATE_OFF : FLAG_OFF);
    }

    /// Returns whether an argument of the guard or of etcd can come from [#skippedOnce].
    public static boolean skips(String argument) {
        return argument.startsWith(FIRST_START)
                || argument.equals(FLAG_OFF)
                || argument.equals(GATE_OFF);
    }
}
