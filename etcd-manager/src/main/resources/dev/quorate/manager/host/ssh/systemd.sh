# The functions for a node on which a systemd unit runs etcd. They follow node.sh, whose ETCD is the unit's name.
# shellcheck disable=SC2154 # node.sh sets the variables.

# block UNIT. Prints the drop-in that keeps the unit from starting. It is in /etc, so that it outlasts a reboot.
block() {
    echo "/etc/systemd/system/$1.d/zz-quorate-restore.conf"
}

property() {
    systemctl show -p "$2" --value "$1"
}

# describe UNIT. Prints the unit's properties, followed by its environment files in Base64.
describe() {
    systemctl show "$1" -p Id,LoadState,ExecStart,Environment,EnvironmentFiles,PassEnvironment,UnsetEnvironment \
        -p User,Group,DynamicUser,WorkingDirectory,RootDirectory,RootImage,BindPaths,BoundBy,TriggeredBy
    [ -e "$(block "$1")" ] || systemctl show "$1" -p NeedDaemonReload
    property "$1" EnvironmentFiles | while read -r line; do
        pattern=${line% (ignore_errors=*}
        (
            IFS=
            for file in $pattern; do
                if [ -e "$file" ]; then
                    echo "Variables=$(read_file "$file" | base64 -w 0)"
                elif [ "${line##*=}" = 'no)' ]; then
                    echo "MissingFile=$file"
                fi
            done
        )
    done
}

# other_files UNIT. Prints a database or log that the running etcd has open outside the expected directories.
other_files() {
    find "/proc/$(property "$1" MainPID)/fd" \( -lname '*/member/snap/db' -o -lname '*.wal' \) -printf '%l\n' 2>/dev/null |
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

# stop_etcd UNIT. Units that require etcd, such as Patroni's, keep running.
stop_etcd() {
    file=$(block "$1")
    [ -d "${file%/*}" ] || install -d "${file%/*}"
    cat >"$file.partial" <<EOF
# Quorate is replacing the data of this member, and removes this file afterward. To see how to resume the restore, run
# "quorate cluster status". Starting etcd now could mix old and restored members. If the restore has
# finished without this node, empty etcd's data directory, delete this file, and add the node as a new member.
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
    file=$(block "$1")
    rm -f "$file"
    [ ! -d "${file%/*}" ] || rmdir --ignore-fail-on-non-empty "${file%/*}"
    systemctl daemon-reload
    restart "$1"
}

# restart UNIT. etcd reports that it is ready only once there is a quorum, so this does not wait.
restart() {
    systemctl reset-failed "$1" 2>/dev/null || true
    systemctl start --no-block "$1" 8>&-
}
