# The functions that change nothing on a server.
# shellcheck disable=SC2154 # common.sh sets the variables.

# Prints KEY=VALUE lines for ServerFacts.java. The process comes first, because a start changes the record and the data.
# The daemon runs this every 15 seconds, so a healthy server starts as few programs as possible.
# shellcheck disable=SC2010 # grep reads the error message of ls.
inspect() {
    properties=$(systemctl show -p MainPID,SubState,NRestarts,ExecMainStartTimestampMonotonic,DropInPaths "$unit")
    printf '%s\n' "$properties"
    pid=${properties#*MainPID=}
    pid=${pid%%[!0-9]*}
    [ "$pid" != 0 ] || pid=$(etcd_on "$data")
    name=
    if [ -n "$pid" ] && read -r stat <"/proc/$pid/stat" && read -r name <"/proc/$pid/comm"; then
        printf 'pid=%s\nstat=%s\n' "$pid" "${stat##*) }"
    fi
    command_line=
    [ "$name" != etcd ] || command_line=$(head -c 1000000 "/proc/$pid/cmdline" | base64 -w 0)
    echo "commandLine=$command_line"
    [ -n "$command_line" ] || [ ! -f "$config/arguments" ] || encoded arguments <"$config/arguments"
    read -r uptime _ </proc/uptime
    read -r boot </proc/sys/kernel/random/boot_id
    printf 'uptime=%s\nboot=%s\n' "$uptime" "$boot"

    # A failed disk must not look like a missing file.
    kind='regular file'
    [ -f "$record" ] || kind=$(stat -c %F "$record" 2>&1) || true
    case $kind in
        *'No such file or directory'*) ;;
        *) content=$(read_owned "$record" 5000 && echo .) && printf %s "${content%.}" | encoded record || exit 1 ;;
    esac
    kind=directory
    [ -d "$data/member" ] || kind=$(stat -L -c %F "$data/member" 2>&1) || true
    case $kind in
        directory)
            found=PARTIAL
            for segment in "$data"/member/wal/*.wal; do :; done
            if [ -e "$segment" ]; then
                found=PRESENT
                read_owned "$segment" 256 | encoded wal
                list_data_files "$data/member" "$data/member/wal" | encoded files
            elif ls "$data/member/wal" 2>&1 >/dev/null | grep -qv 'No such file or directory'; then
                found=UNREADABLE
            fi
            ;;
        *'No such file or directory'*) [ -L "$data/member" ] || { [ -L "$data" ] && [ ! -e "$data" ]; } && found=UNREADABLE || found=NONE ;;
        *) found=UNREADABLE ;;
    esac
    echo "data=$found"
    returned=
    for directory in "$data"/quarantine-*Z-before-restore-returned*; do
        # etcd's user can choose these names, and a line break would add a fact.
        case ${directory##*/} in *[!0-9A-Za-z-]*) continue ;; esac
        [ ! -d "$directory" ] || [ -L "$directory" ] || returned="$returned ${directory##*/}"
    done
    echo "returned=$returned"
    near=$data
    until [ -e "$near/" ]; do near=${near%/*}; done
    stat -c device=%d "$near/"
    stat -f -c 'free=%a %S' "$near/"

    [ -L "$enabled" ] || echo disabled=yes
    [ ! -L "$token_link" ] || echo "token=$(readlink "$token_link")"
    [ ! -L "$state/epoch.$cluster_uid" ] || echo "epoch=$(readlink "$state/epoch.$cluster_uid")"
    if [ -f "$config/checksums" ] && ! edited=$(sha256sum --quiet -c "$config/checksums" 2>/dev/null); then
        printf %s "$edited" | encoded edited
    fi
    if [ -z "$name" ] && [ -e "$record" ]; then
        member_output 1000 | tail -c 262144 | encoded log
        if [ ! -w "$near/" ] || [ ! -w "$state" ] || findmnt -no OPTIONS -T "$near/" | grep -q emergency_ro; then
            echo readOnly=yes
        fi
    fi
}

# read_owned FILE BYTES. Prints the start of a file of etcd's user. As that user, it needs none of the checks for links
# for which read_start runs a program in each directory. Root reads the file if that user cannot.
read_owned() {
    setpriv --reuid="$user" --regid="$user" --clear-groups --no-new-privs \
        dd if="$1" iflag=nofollow,nonblock bs="$2" count=1 status=none </dev/null 2>/dev/null || read_start "$1" "$2"
}

log() {
    journalctl -qa -o cat -n "$1" -u "$unit" | tail -c 8000000
}

# Prints the architecture, and the digests of the binaries in the directory $1.
binaries() {
    uname -m
    sha256sum "$1"/*/etcd* 2>/dev/null || true
}

# preflight BINARIES. Prints the architecture, the bytes that an interrupted restore has left, and the reason why a
# restore would fail, if there is one.
preflight() {
    uname -m
    used_bytes "$staged" "$data/.incoming-$cluster".*
    (
        require_programs
        require_writable "$data" "$data/member"
        require_small_files "$state" "$config" "${unit_file%/*}"
        [ -d "$1" ] || require_small_files "$1"
    ) 2>&1 || true
}

as_etcd() {
    setpriv --reuid="$user" --regid="$(id -g "$user")" --clear-groups --no-new-privs "$@"
}

# Runs the etcdutl at $1, and prints its last line if it fails. It only reads, so the member may be running.
check_v2store() {
    output=$(as_etcd "$1" check v2store --data-dir "$data" 2>&1) || printf '%s\n' "${output:-no output}" | tail -n 1
}

quarantined() {
    for directory in "$data"/quarantine-*; do
        [ -d "$directory" ] && [ ! -L "$directory" ] || continue
        printf '%s %s ' "${directory##*/}" "$(inside "$directory" du -sb . | cut -f 1)"
        read_start "$directory/quorate.json" 2>/dev/null | base64 -w 0
        echo
    done
}

# reaches ADDRESS PORT SECONDS. A name that cannot be resolved says nothing about the machine.
reaches() {
    case $1 in
        *:*) ;;
        *[!0-9.]*) timeout "$3" getent ahosts "$1" >/dev/null || fail HOST_UNREACHABLE "cannot resolve $1" ;;
    esac
    result=$(timeout "$3" bash -c 'exec 3<>"/dev/tcp/$1/$2"' - "$1" "$2" 2>&1 && echo exit 0 || echo "exit $?")
    case $result in
        *'exit 0' | *'Connection refused'*) echo yes ;;
        *'exit 124' | *'No route to host'*) echo no ;;
        *) fail HOST_UNREACHABLE "$result" ;;
    esac
}

# copy_data DIRECTORY
copy_data() {
    [ -d "$data/$1" ] || refuse "$data/$1 is missing"
    pack_directory "$data/$1"
}
