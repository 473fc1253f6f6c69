# The functions for a node on which a systemd unit runs etcd. They follow properties.sh and node.sh, whose ETCD is the unit's name.
# shellcheck disable=SC2154 # node.sh sets the variables.

# block UNIT. Prints the drop-in that keeps the unit from starting. It is in /etc, so that it outlasts a reboot.
block() {
    echo "/etc/systemd/system/$1.d/zz-quorate-restore.conf"
}

has_drop_in() {
    [ -e "$(block "$1")" ] || [ -e "$(block "$1").partial" ]
}

# program_of UNIT. Prints the path of the program in ExecStart, or nothing if a bare name is not found. systemd searches
# ExecSearchPath or a fixed list of directories, and never the unit's PATH (systemd.service(5)).
program_of() (
    set -f
    name=$(property "$1" ExecStart) || exit 1
    name=$(printf '%s\n' "$name" | sed -n 's/^{ path=\([^;]*\) ;.*/\1/p')
    case $name in */*) echo "$name" && return ;; esac
    search=$(property "$1" ExecSearchPath) || exit 1
    [ -n "$search" ] || search=$(systemd-path search-binaries-default 2>/dev/null) ||
        search=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    IFS=': '
    for directory in $search; do
        if [ -f "$directory/$name" ] && [ -x "$directory/$name" ]; then
            echo "$directory/$name"
            return
        fi
    done
)

# describe UNIT. Prints the unit's properties, systemd's variables for all units, and the environment files in Base64.
describe() {
    show "$1" Id,LoadState,ExecStart,Environment,PassEnvironment,UnsetEnvironment,User,Group,DynamicUser,WorkingDirectory,\
RootDirectory,RootImage,BindPaths,BoundBy,TriggeredBy,UnitFileState
    program=$(program_of "$1")
    echo "Program=$program"
    has_drop_in "$1" || show "$1" NeedDaemonReload
    defaults=$(systemctl show-environment)
    printf '%s\n' "$defaults" | sed 's/^/DefaultVariable=/'
    files=$(property "$1" EnvironmentFiles)
    printf '%s\n' "$files" | while read -r line; do
        pattern=${line% (ignore_errors=*}
        IFS=
        for file in $pattern; do
            if [ -e "$file" ]; then
                text=$(read_file "$file")
                echo "Variables=$(printf '%s\n' "$text" | base64 -w 0)"
            elif [ "${line##*=}" != 'yes)' ]; then
                echo "MissingFile=$file"
            fi
        done
    done
}

# other_files UNIT. Prints a database or log that the running etcd has open outside the expected directories.
other_files() {
    pid=$(property "$1" MainPID)
    find "/proc/$pid/fd" \( -lname '*/member/snap/db' -o -lname '*.wal' \) -printf '%l\n' 2>/dev/null |
        while read -r file; do
            [ "${file%/*}" -ef "$data/member/snap" ] || [ "${file%/*}" -ef "${wal:-$data/member/wal}" ] || echo "$file"
        done | head -n 1
}

# version PROGRAM USER. Prints nothing for a script, which could start anything.
version() {
    [ -x "$1" ] || refuse "$1 is not an executable file"
    [ "$(head -c 4 "$1" | tail -c 3)" != ELF ] ||
        setpriv --reuid "$(id -u "$2")" --regid "$(id -g "$2")" --clear-groups "$1" --version
}

# An unknown state counts as active, so that no data is swapped.
active() {
    case $(property "$1" ActiveState) in inactive | failed) return 1 ;; esac
}

enabled() {
    [ ! -e "$(block "$1")" ] && active "$1"
}

# The drop-in has no effect before systemd has read it.
running() {
    [ ! -e "$(block "$1")" ] || ! property "$1" DropInPaths | grep -qF "$(block "$1")" || active "$1"
}

# require_stoppable UNIT
require_stoppable() {
    file=$(block "$1")
    require_small_files "${file%/*}"
    for setting in RefuseManualStop RefuseManualStart; do
        refused=$(property "$1" $setting)
        [ "$refused" != yes ] || refuse "$1 has $setting=yes"
    done
    require_startable "$1"
}

# require_startable UNIT. A unit keeps running after a change with which it cannot start.
require_startable() {
    required=$(elements "$1" Requires,Requisite,BindsTo)
    for needed in $required; do
        state=$(property "$needed" LoadState)
        [ "$state" = loaded ] || refuse "$1 requires $needed, which is missing or masked"
    done
    program=$(program_of "$1")
    account=${owner%:*} group=${owner#*:}
    groups=$(property "$1" SupplementaryGroups)
    [ -n "$groups" ] ||
        setpriv --reuid "$account" --regid "${group:-$(id -g "$account")}" --init-groups test -x "$program" ||
        refuse "user $account cannot run $program"
    # A unit that is down may lack only what the restore puts back.
    state=$(property "$1" ActiveState)
    [ -e "$data/member" ] && [ "$state" = active ] && ! has_drop_in "$1" || return 0
    working=$(property "$1" WorkingDirectory)
    case $working in /*) [ -d "$working" ] || refuse "the working directory $working of $1 is missing" ;; esac
    # systemd has this option since version 250.
    if systemd-analyze condition --unit "$1" 2>&1 | grep -qE '^(Conditions|Asserts) failed'; then
        refuse "a condition of $1 no longer holds; see: systemd-analyze condition --unit $1"
    fi
}

# stop_etcd UNIT. Units that require etcd, such as Patroni's, keep running.
stop_etcd() {
    file=$(block "$1")
    [ -d "${file%/*}" ] || install -d "${file%/*}"
    cat >"$file.partial" <<EOF
# Quorate has stopped this member, for a restore, a repair, or "quorate member stop" or "remove". Starting etcd now
# could split the cluster. "quorate cluster status" shows how to continue, and "quorate member add" joins a node that is
# no longer a member. To join it with another tool, empty etcd's data directory and delete this file.
[Unit]
AssertPathExists=!$file
EOF
    chmod 644 "$file.partial"
    sync "$file.partial"
    mv -T "$file.partial" "$file"
    sync "${file%/*}" /etc/systemd/system
    systemctl daemon-reload
    systemctl stop --job-mode=ignore-dependencies "$1" 8>&-
}

# start_etcd UNIT
start_etcd() {
    progress started
    unblock_etcd "$1"
}

# restart UNIT. etcd reports that it is ready only once there is a quorum, so this does not wait.
restart() {
    systemctl reset-failed "$1" 2>/dev/null || true
    systemctl start --no-block "$1" 8>&-
}

# activity UNIT. Prints a value of NodeView.Activity.
activity() {
    if has_drop_in "$1"; then
        if running "$1"; then echo PARTLY_BLOCKED; else echo BLOCKED; fi
        return
    fi
    state=$(property "$1" ActiveState) && boot=$(property "$1" UnitFileState) && result=$(property "$1" Result) || exit 1
    case $state:$boot:$result in
        inactive:enabled:*) if exited_as_removed "$1"; then echo FAILED; else echo STOPPED; fi ;;
        # A unit also fails if it is stopped and takes too long to exit.
        inactive:* | deactivating:*:success | failed:disabled:* | failed:masked* | failed:*:timeout) echo STOPPED ;;
        failed:*) echo FAILED ;;
        *) echo RUNNING ;;
    esac
}

# An emptied node starts with its first member ID. If that was replaced, etcd exits with code 0, which only
# Restart=always follows with a restart.
exited_as_removed() {
    [ "$(property "$1" Restart)" != always ] && last_run "$1" | grep -qF 'permanently removed from the cluster'
}

etcd_pid() {
    property "$1" MainPID
}

# member_log UNIT LINES
member_log() {
    journalctl -qa -o cat -n "$2" -u "$1" | tail -c 8000000
}

last_run() {
    journalctl -qa -o cat -n 1000 "_SYSTEMD_INVOCATION_ID=$(property "$1" InvocationID)" 2>/dev/null || true
}

block_etcd() {
    stop_etcd "$1"
}

# unblock_etcd UNIT. The renamed file has no effect. It tells an interrupted start from a stop by the owner.
unblock_etcd() {
    file=$(block "$1")
    [ ! -e "$file" ] || mv -T "$file" "$file.partial"
    [ ! -e "$file.partial" ] || systemctl daemon-reload
    restart "$1"
    rm -f "$file.partial"
    [ ! -d "${file%/*}" ] || { sync "${file%/*}" && rmdir --ignore-fail-on-non-empty "${file%/*}"; }
}

# The clients of a unit are unknown.
restart_clients() {
    :
}
