package dev.quorate.app.host;

import static dev.quorate.ShellText.quoted;

import dev.quorate.manager.host.local.ScratchAccount;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The printed commands with which root changes the data directory `$DATA` by hand. The runbook and
/// `dr rescue` share them.
///
/// Like the host scripts, they enter a directory without following a link, and then use only
/// relative paths. They run in a subshell that exits at the first error, and delete no data.
@SuppressWarnings("InlineFormatString") // The names tell the steps of the script apart.
public final class DataProcedure {
    private static final String BEGIN =
            """
            ( set -e; umask 077; NOW=$(date +%s)
            enter() {
                [ "$1" = "$(dirname "$1")" ] && cd "$1" && return
                enter "$(dirname "$1")"; next=./$(basename "$1"); [ -e "$next" ] || mkdir -m 700 "$next"
                inode=$(stat -c %d:%i "$next"); cd -P "$next"
                [ "$inode" = "$(stat -c %d:%i .)" ] || { echo "$1 is a link. If it is yours, use the real path."; exit 1; }
            }
            """;

    /// Another account cannot move root's new directory elsewhere, so `..` remains `$DATA`.
    private static final String PREPARE =
            """
            create() { enter "$1"; [ -O . ] && [ -z "$(ls -A)" ] || { echo "$1 already exists"; exit 1; }; }
            if [ -e "$DATA/member/snap/db" ]; then
                enter "$DATA/member/snap"
                [ ! -L db ] && flock -w 60 0 <db || { echo "etcd is still running, or its database is a link"; exit 1; }
            fi
            create "$DATA/restored-$NOW"
            """;

    /// The program gets no terminal, and its processes end with it, so the checked output is final.
    /// It makes paths absolute, and cannot pass through root's directory, hence `/proc/self/cwd`.
    private static final String RUN_UNPRIVILEGED =
            """
            install -m 555 %1$s tool; install -m 444 %2$s snapshot.db; mkdir work; mv tool snapshot.db work; chown %3$d work
            (cd work; unshare --pid --fork setsid -w setpriv --reuid=%3$d --regid=%3$d --clear-groups --no-new-privs \\
                env -i ./tool snapshot restore snapshot.db --data-dir /proc/self/cwd/new \\
                %4$s) </dev/null >log 2>&1 || { cat -v log; exit 1; }
            [ -z "$(find work/new ! -type d ! -type f -o -type f -perm /6111)" ] || { echo "the tool wrote a link or a program"; exit 1; }
            mv work/new new; rm -rf work log
            """;

    private static final String QUARANTINE =
            """
            chown -R --reference=.. new
            [ ! -e ../member ] || mv -T ../member "../member.before-$NOW"
            """;

    /// The new log may be copied to another disk, which is safe only between root's directories.
    private static final String REPLACE_LOG =
            """
            [ "$WAL" = none ] || (exec 4<new/member; create "$WAL/before-$NOW"; mv /proc/self/fd/4/wal new
                find .. -maxdepth 1 -name '*.wal' -exec mv -t . {} +; mv -t .. new/*.wal)
            """;

    /// etcd would replay an old log in a separate directory onto the restored data, and serve the
    /// result.
    private static final String FIND_LOG =
            """
            if [ -e "$DATA/member/wal" ]; then WAL=none; elif [ ! -e "$DATA/member/snap" ]; then WAL=${WAL:-none}; fi
            [ -n "${WAL-}" ] || { echo "$DATA has no log. Set WAL to etcd's --wal-dir, or to none if it has no such flag, and repeat this step."; exit 1; }
            """;

    private DataProcedure() {}

    /// The program that restores a snapshot file.
    ///
    /// @param path absolute, or the name of a release's program on the `PATH`
    /// @param copied whether it comes from a member, so that root must not run it
    public record Tool(String path, boolean copied) {}

    /// Returns the commands that quarantine the member's data and install a snapshot file.
    ///
    /// @param snapshot an absolute path
    /// @param flags lines of quoted flags for `snapshot restore`, without `--data-dir`
    /// @param log etcd's separate log directory. If none is known, the commands use `$WAL` for data
    ///   without a log.
    public static String install(
            Tool tool, String snapshot, List<String> flags, Optional<Path> log) {
        var program = quoted(tool.path());
        var file = quoted(snapshot);
        var arguments = String.join(" \\\n    ", flags);
        var commands = new StringBuilder(BEGIN);
        commands.append(
                        log.map(path ->
                                        "WAL=%s  # must be etcd's --wal-dir\n"
                                                .formatted(quoted(path.toString())))
                                .orElse(FIND_LOG))
                .append(PREPARE);
        if (tool.copied()) {
            commands.append(
                    RUN_UNPRIVILEGED.formatted(program, file, ScratchAccount.COPIED, arguments));
        } else {
            commands.append(
                    "%s snapshot restore %s --data-dir new \\\n    %s\n"
                            .formatted(program, file, arguments));
        }
        commands.append(QUARANTINE).append(REPLACE_LOG);
        return commands.append("mv -T new/member ../member )\n").toString();
    }

    /// Returns the commands that quarantine the member's data, and then run one more command.
    public static String quarantine(String next) {
        return BEGIN
                + """
                if [ -e "$DATA/member" ]; then enter "$DATA"; mv -T member "member.before-$NOW"; fi
                %s )
                """
                        .formatted(next);
    }
}
