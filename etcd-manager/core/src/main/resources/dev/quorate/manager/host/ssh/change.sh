# The functions that change a server. Each can be interrupted at any point and run again.
# shellcheck disable=SC2154 # common.sh sets the variables.

durable() {
    sync "$@" 2>/dev/null || sync
}

directory() {
    make_parent "$1/."
}

# put FILE MODE OWNER CONTENT. The draft is in a directory that only root can write.
put() {
    draft=${1%/*}
    draft=${draft%/guard}/.quorate-$cluster.new
    printf %s "$4" >"$draft"
    chmod "$2" "$draft"
    chown "$3:" "$draft"
    durable "$draft"
    mv -fT "$draft" "$1"
    durable "${1%/*}"
}

# Takes the lock for changes, and rejects a manager that has lost its claim or the cluster lock. The epoch is the target
# of a symbolic link, which can be written on a full disk.
fence() {
    directory "$state"
    exec 8>>"$state/change.lock"
    flock -w 40 8 || fail TIMED_OUT "an earlier change still holds $state/change.lock"
    require_claim
    record_claim
    [ "$epoch" != - ] || return 0
    accepted=$(readlink "$state/epoch.$cluster_uid") || accepted=0
    [ "$epoch" -ge "$accepted" ] || fail LOCK_LOST "$accepted"
    if [ "$epoch" != "$accepted" ]; then
        ln -sfT "$epoch" "$state/epoch.new"
        mv -fT "$state/epoch.new" "$state/epoch.$cluster_uid"
        durable "$state"
    fi
}

create_user() {
    getent passwd "$user" >/dev/null ||
        useradd --system --user-group --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin "$user"
    [ -d "$state/guard" ] || { mkdir "$state/guard" && durable "$state"; }
    chown -h "$user:" "$state/guard"
    [ -e "$state/guard/lock" ] || put "$state/guard/lock" 0600 "$user" ''
}

# Takes the lock that the start guard and etcd hold.
lock_data() {
    pid=$(etcd_on "$data")
    [ -z "$pid" ] || fail DATA_IN_USE "etcd (PID $pid) is running on $data"
    [ -f "$state/guard/lock" ] || return 0
    take_lock "$state/guard/lock" 2 || fail DATA_IN_USE "$data is in use by another process"
}

# Gives the data directory to etcd's user, unless it has files that may belong to something else.
own_data() {
    make_directory "$data" 0700
    enter "$data"
    if [ "$(stat -c %U .)" != "$user" ]; then
        foreign=$(find . -mindepth 1 -maxdepth 1 ! -name lost+found ! -name 'quarantine-*' -printf %f -quit)
        [ -z "$foreign" ] || fail HOST_OCCUPIED "$data belongs to another user and contains $data/$foreign"
        chown "$user:" .
    fi
    chmod 0700 .
    durable .
    cd /
}

# write_record CONTENT PREVIOUS KIND. The manager has checked that CONTENT may replace PREVIOUS (base64).
write_record() {
    create_user
    if [ "$3" = permit ]; then
        lock_data
        [ ! -e "$data/member" ] || fail HOST_OCCUPIED "the data directory already contains data"
        own_data
    fi
    [ "$(read_start "$record" 2>/dev/null | base64 -w 0)" = "$2" ] || fail HOST_OCCUPIED "the record has just changed"
    put "$record" 0600 "$user" "$1"
}

# receive DIRECTORY CHECKSUMS OWNER MODE. Unpacks standard input into $incoming. Other changes may run meanwhile, so the
# epoch is checked again afterwards.
receive() {
    remove "$1/.incoming-$cluster".*
    incoming=$1/.incoming-$cluster.$$
    trap 'remove "$incoming"' EXIT
    trap 'exit 1' HUP PIPE TERM
    exec 8>&- 9>&-
    unpack "$incoming" "$2" || fail UPLOAD_MISMATCH "the uploaded files do not match their SHA-256 digests"
    hand_over "$3" "$4"
    cd /
    fence
}

# install_binary FILE CHECKSUMS
install_binary() {
    directory "${1%/*}"
    receive "${1%/*}" "$2" root: 0755
    move "$incoming/${1##*/}" "$1"
}

require_no_data() {
    lock_data
    [ ! -e "$data/member" ] || fail DATA_PRESENT "$data/member already exists"
}

install_data() {
    create_user
    require_no_data
    own_data
    remove "$staged"
    receive "$data" "$1" "$user:" go=
    move_into_place "$incoming"
}

move_into_place() {
    require_no_data
    install_member "$1" "$data"
}

# stage_data CHECKSUMS. Receives restored data while the old member is still running.
stage_data() {
    discard_staged
    create_user
    own_data
    receive "$data" "$1" "$user:" go=
    move "$incoming" "$staged"
}

install_staged() {
    move_into_place "$staged"
}

discard_staged() {
    remove "$staged"
}

# key_pair DIRECTORY, then three times FILE CONTENT. etcd reads the files through the link "current".
key_pair() {
    pair=$1
    shift
    generation=$(printf %s "$*" | sha256sum | cut -c 1-16)
    directory "$pair/$generation"
    for _ in 1 2 3; do
        [ "$(cat "$pair/$generation/$1" 2>/dev/null && echo .)" = "$2." ] || put "$pair/$generation/$1" 0600 "$user" "$2"
        shift 2
    done
    if [ "$(readlink "$pair/current")" != "$generation" ]; then
        ln -sfT "$generation" "$pair/next"
        mv -fT "$pair/next" "$pair/current"
        durable "$pair"
        find "$pair" -mindepth 1 -maxdepth 1 -type d ! -name "$generation" -exec rm -r {} +
    fi
}

# record_has FIELD VALUE
record_has() {
    read_start "$record" 2>/dev/null | grep -qxF "  \"$1\": \"$2\","
}

# install_certificates MEMBER, then the arguments of key_pair twice
install_certificates() {
    record_has member "$1" || return 0
    key_pair "$2" "$3" "$4" "$5" "$6" "$7" "$8"
    shift 8
    key_pair "$@"
}

# start UNIT LAUNCHER GUARD ARGUMENTS, then the arguments of install_certificates. Exits with the guard's code if the
# guard refuses.
start() {
    create_user
    directory "$config"
    if record_has state PERMITTED && [ ! -e "$data/member" ]; then own_data; fi
    put "$config/launch.sh" 0644 root "$2"
    put "$config/start-guard.sh" 0644 root "$3"
    put "$config/arguments" 0644 root "$4"
    put "$unit_file" 0644 root "$1"
    put "$config/checksums" 0644 root "$(sha256sum "$unit_file" "$config/launch.sh" "$config/start-guard.sh" "$config/arguments")"
    shift 4
    install_certificates "$@"
    for drop_in in /etc/systemd/system*/"$unit".d/*.conf /run/systemd/system*/"$unit".d/*.conf; do
        [ ! -e "$drop_in" ] || mv -fT "$drop_in" "$drop_in.disabled"
    done
    systemctl -q --no-reload enable "$unit"
    durable "${enabled%/*}"
    systemctl daemon-reload
    : >"/run/$unit.started"
    find_member
    if [ -z "$pid" ]; then
        systemctl reset-failed "$unit" 2>/dev/null || true
        systemctl start "$unit"
    fi
    await 15 guard_has_finished || fail TIMED_OUT "the start guard has not finished after 15s"
    status=$(property ExecMainStatus)
    if [ -z "$pid" ] && [ "$(property ExecMainCode)" = 1 ] && [ "$status" -ge 70 ]; then
        journalctl --sync || true
        member_output 1 >&2
        [ "$status" -lt 200 ] || fail STEP_FAILED "systemd cannot run $unit (status $status)"
        exit "$status"
    fi
}

guard_has_finished() {
    find_member
    [ -z "$pid" ] || grep -qsx etcd "/proc/$pid/comm"
}

has_exited() {
    find_member
    [ -z "$pid" ]
}

# await SECONDS FUNCTION
await() {
    read -r now _ </proc/uptime
    deadline=$((${now%.*} + $1))
    until "$2"; do
        read -r now _ </proc/uptime
        [ "${now%.*}" -le "$deadline" ] || return 1
        sleep 0.1
    done
}

disable() {
    [ ! -L "$enabled" ] || { rm "$enabled" && durable "${enabled%/*}"; }
    # This fails if there is no unit.
    systemctl --no-block stop "$unit" 2>/dev/null || true
}

# stop SECONDS
stop() {
    disable
    pid=$(etcd_on "$data")
    [ -z "$pid" ] || grep -qsF "/$unit" "/proc/$pid/cgroup" || kill "$pid" || true
    await "$1" has_exited || kill -KILL "$pid" || true
    await 10 has_exited || fail HOST_COMMAND_FAILED "etcd (PID $pid) did not exit within 10s after SIGKILL"
}

# quarantine NAME. Prints the directory. The order of the steps is that of Quarantine.java, and so is the choice of
# the directory that an interrupted call has left. It belongs to root, which can still write when etcd has filled the
# disk, and which keeps the data from the next member.
quarantine() {
    # A removed member exits at once, each time that systemd restarts it.
    await 2 has_exited || fail DATA_IN_USE "etcd (PID $pid) is running on $data"
    disable
    await 10 has_exited || true
    lock_data
    if [ -e "$unit_file" ] || [ -e "$config" ]; then
        rm -rf "$unit_file" "$config"
        systemctl daemon-reload
        systemctl reset-failed "$unit" 2>/dev/null || true
    fi
    # Only an in-place restore still needs the data that it has staged.
    case $1 in *-before-restore*) ;; *) discard_staged ;; esac
    has_data=
    case $(stat -c %F "$data/member" 2>&1) in *'No such file or directory'*) ;; *) has_data=yes ;; esac
    [ -n "$has_data" ] || [ -e "$record" ] || return 0
    target=
    for old in "$data"/quarantine-[0-9]*Z-*; do
        [ -d "$old" ] && [ ! -L "$old" ] && [ -O "$old" ] || continue
        if [ -e "$old/quorate.json" ]; then
            [ "$(read_start "$old/quorate.json" | sha256sum)" = "$(read_start "$record" 2>/dev/null | sha256sum)" ] || continue
            [ -z "$has_data" ] || [ ! -e "$old/member" ] || continue
        else
            [ ! -e "$old/member" ] || continue
        fi
        target=$old
    done
    if [ -z "$target" ]; then
        target=$data/$1 number=1
        while [ -e "$target" ] || [ -L "$target" ]; do target=$data/$1-$((number += 1)); done
        make_directory "$target" 0700
    fi
    enter "$target"
    [ -O . ] || fail HOST_OCCUPIED "$target was replaced by another user"
    if [ -e "$record" ] && [ ! -L "$record" ]; then
        content=$(read_start "$record" && echo .)
        put ./quorate.json 0600 root "${content%.}"
    fi
    [ -z "$has_data" ] || move "$data/member" "$target/member"
    remove "$record" "$data/.incoming-$cluster".*
    [ ! -d "$state/guard" ] || durable "$state/guard"
    printf %s "$target"
}

purge() {
    [ -d "$data/$1" ] && [ ! -L "$data/$1" ] || fail NOT_FOUND "$data contains no quarantined data named '$1'"
    pid=$(etcd_on "$data/$1")
    [ -z "$pid" ] || fail DATA_IN_USE "etcd (PID $pid) is running on $data/$1"
    remove "$data/$1"
    inside "$data" durable .
}

# This precedes every call, so no function can leave it out.
fence
