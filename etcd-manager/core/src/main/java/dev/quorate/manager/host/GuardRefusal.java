package dev.quorate.manager.host;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.host.Host.LaunchSpec;

import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Collectors;

/// The reasons for which the start guard refuses to start a member, with the script's exit codes.
public enum GuardRefusal {
    ALREADY_RUNNING(71, ErrorCode.ALREADY_RUNNING),
    DIGEST_MISMATCH(72, ErrorCode.DIGEST_MISMATCH),
    RECORD_MISSING(73, ErrorCode.RECORD_MISMATCH),
    RECORD_MISMATCH(74, ErrorCode.RECORD_MISMATCH),
    RECORD_UNREADABLE(75, ErrorCode.RECORD_MISMATCH),
    DATA_LOST(76, ErrorCode.DATA_LOST),
    DATA_PRESENT(77, ErrorCode.DATA_PRESENT),
    HOST_NOT_WRITABLE(78, ErrorCode.HOST_NOT_WRITABLE),
    BINARY_UNUSABLE(79, ErrorCode.BINARY_UNUSABLE),
    TOOL_MISSING(80, ErrorCode.TOOL_MISSING),
    DATA_NOT_PLACED(81, ErrorCode.DATA_LOST);

    private final int exitCode;
    private final ErrorCode code;

    GuardRefusal(int exitCode, ErrorCode code) {
        this.exitCode = exitCode;
        this.code = code;
    }

    /// Returns all exit codes, separated by spaces.
    public static String exitCodes() {
        return Arrays.stream(values())
                .map(value -> Integer.toString(value.exitCode))
                .collect(Collectors.joining(" "));
    }

    public static Optional<GuardRefusal> of(int exitCode) {
        return Arrays.stream(values()).filter(value -> value.exitCode == exitCode).findFirst();
    }

    /// @param detail the guard's message
    /// @param shell the prefix that runs a command on the member's host
    public OperatorException toException(
            LaunchSpec launch, GuardScript.Paths paths, String detail, String shell) {
        return code.error(
                problem(launch, paths) + " (" + detail + ")",
                "etcd was not started. The data and the member record were not changed.",
                remedy(launch, paths, shell));
    }

    private String problem(LaunchSpec launch, GuardScript.Paths paths) {
        var member = launch.memberRecord().member();
        var dataDir = paths.dataDir();
        return switch (this) {
            case ALREADY_RUNNING ->
                    "cannot start %s: %s is in use by another process".formatted(member, dataDir);
            case DIGEST_MISMATCH ->
                    "cannot start %s: %s does not match its pinned SHA-256"
                            .formatted(member, launch.binary());
            case RECORD_MISSING ->
                    "cannot start %s: the member record for %s is missing"
                            .formatted(member, dataDir);
            case RECORD_MISMATCH ->
                    "cannot start %s: the member record for %s belongs to a different member, cluster or manager"
                            .formatted(member, dataDir);
            case RECORD_UNREADABLE ->
                    "cannot start %s: the member record for %s is unreadable"
                            .formatted(member, dataDir);
            case DATA_LOST ->
                    "cannot start %s: its data is missing from %s, and a member ID must never restart without its data"
                            .formatted(member, dataDir);
            case DATA_PRESENT ->
                    "cannot start %s as a new member: %s already contains data"
                            .formatted(member, dataDir);
            case DATA_NOT_PLACED ->
                    "cannot start %s: %s contains no restored data".formatted(member, dataDir);
            case HOST_NOT_WRITABLE ->
                    "cannot start %s: cannot enter or write next to %s".formatted(member, dataDir);
            case BINARY_UNUSABLE ->
                    "cannot start %s: %s cannot be executed on this host"
                            .formatted(member, launch.binary());
            case TOOL_MISSING ->
                    "cannot start %s: a required program is missing on this host".formatted(member);
        };
    }

    private Remedy remedy(LaunchSpec launch, GuardScript.Paths paths, String shell) {
        var parent = paths.dataDir().replaceFirst("(?<=.)/[^/]*$", "");
        var cluster = launch.memberRecord().cluster();
        var member = launch.memberRecord().member();
        return switch (this) {
            case ALREADY_RUNNING ->
                    Remedy.shell("%sfuser -v '%s'".formatted(shell, paths.lock()))
                            .comment("find the process and stop it")
                            .then(Subcommand.MEMBER_START.on(cluster).with(member));
            case DIGEST_MISMATCH, BINARY_UNUSABLE ->
                    Subcommand.ETCD_LIST
                            .run()
                            .then(
                                    Subcommand.ETCD_INSTALL
                                            .with("VERSION")
                                            .comment("reinstall the affected version"));
            case RECORD_MISSING, RECORD_MISMATCH, RECORD_UNREADABLE ->
                    Remedy.check("check that the correct volume is mounted")
                            .then(
                                    Subcommand.MEMBER_LIST
                                            .on(cluster)
                                            .comment("compare with " + paths.record()))
                            .then(
                                    Subcommand.MEMBER_REPLACE
                                            .on(cluster)
                                            .with(member)
                                            .comment("if the record cannot be recovered"));
            case DATA_LOST ->
                    Remedy.check("if the volume is not mounted, mount it")
                            .then(
                                    Subcommand.MEMBER_REPLACE
                                            .on(cluster)
                                            .with(member)
                                            .comment("if the data is lost"));
            case DATA_PRESENT ->
                    Subcommand.MEMBER_LIST
                            .on(cluster)
                            .comment("find the owner of the data")
                            .then(Subcommand.MEMBER_QUARANTINE_LIST.on(cluster));
            case DATA_NOT_PLACED ->
                    Subcommand.OPS_LIST
                            .run()
                            .comment("find the interrupted restore and run it again");
            case HOST_NOT_WRITABLE ->
                    Remedy.shell("%sdf -h '%s'".formatted(shell, parent))
                            .comment("check free space")
                            .then(
                                    Remedy.shell("%sls -ld '%s'".formatted(shell, parent))
                                            .comment("check permissions"))
                            .then(Subcommand.DOCTOR.run());
            case TOOL_MISSING ->
                    Remedy.check(
                            "install util-linux (setsid, flock) and coreutils (sha256sum, sync)");
        };
    }

    public ErrorCode code() {
        return code;
    }
}
